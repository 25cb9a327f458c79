#include "replica/reconfig/membership/membership_record.hpp"

#include <fmt/format.h>

namespace breakwater {

namespace {
// These keys are part of the store format.
constexpr std::string_view kMembershipKey = "seat",
                           kReconfigurationKey = "reconfiguration ";  // followed by the next configuration's number
}  // namespace

Record membership_record(const MembershipRecord& membership) {
  return {Table::meta, to_bytes(kMembershipKey),
          Writer().fixed(membership.chain_entry).u8(membership.votes ? 1 : 0).u64(membership.votes_from.value).take()};
}

std::expected<MembershipRecord, StoreError> membership_of(const Store& store) {
  const auto value = store.get(Table::meta, as_bytes(kMembershipKey));
  if (!value) return std::unexpected(value.error());
  if (!*value) return MembershipRecord{store.identity().cluster, true, SequenceNumber(1)};
  Reader in(**value);
  const MembershipRecord membership{in.fixed<Digest>(), in.flag(), SequenceNumber(in.u64())};
  if (!in.finished())
    return std::unexpected(StoreError{fmt::format("{}: its configuration does not decode", store.where())});
  return membership;
}

Record reconfiguration_record(const Reconfiguration& reconfiguration) {
  Writer value;
  encode(value, reconfiguration);
  return {Table::meta, Writer().raw(as_bytes(kReconfigurationKey)).ordered_u64(reconfiguration.next.number).take(),
          value.take()};
}

std::expected<std::vector<Reconfiguration>, StoreError> reconfigurations_of(const Store& store) {
  std::vector<Reconfiguration> reconfigurations;
  bool decodes = true;
  const auto read = store.scan(Table::meta, as_bytes(kReconfigurationKey), [&](ByteView key, ByteView value) {
    if (!as_text(key).starts_with(kReconfigurationKey)) return false;
    Reader in(value);
    reconfigurations.push_back(decode_reconfiguration(in));
    decodes = in.finished();
    return decodes;
  });
  if (!read) return std::unexpected(read.error());
  if (!decodes)
    return std::unexpected(StoreError{fmt::format("{}: its chain of configurations does not decode", store.where())});
  return reconfigurations;
}

}  // namespace breakwater

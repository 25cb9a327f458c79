#include "replica/membership/membership_record.hpp"

namespace breakwater {

namespace {
constexpr std::string_view kSeatKey = "seat", kBorderKey = "border ";  // and the number of what follows
}

Record seat_record(const Seat& seat) {
  return {Table::meta, to_bytes(kSeatKey),
          Writer().fixed(seat.era).u8(seat.votes ? 1 : 0).u64(seat.votes_from.value).take()};
}

std::expected<Seat, StoreError> seat_of(const Store& store) {
  const auto value = store.get(Table::meta, as_bytes(kSeatKey));
  if (!value) return std::unexpected(value.error());
  if (!*value) return Seat{store.identity().cluster, true, SequenceNumber(1)};
  Reader in(**value);
  const Seat seat{in.fixed<Digest>(), in.flag(), SequenceNumber(in.u64())};
  if (!in.finished()) return std::unexpected(StoreError{store.where() + ": its configuration does not decode"});
  return seat;
}

Record border_record(const Border& border) {
  Writer value;
  encode(value, border);
  return {Table::meta, Writer().raw(as_bytes(kBorderKey)).ordered_u64(border.next.number).take(), value.take()};
}

std::expected<std::vector<Border>, StoreError> borders_of(const Store& store) {
  std::vector<Border> borders;
  bool decodes = true;
  const auto read = store.scan(Table::meta, as_bytes(kBorderKey), [&](ByteView key, ByteView value) {
    if (!as_text(key).starts_with(kBorderKey)) return false;
    Reader in(value);
    borders.push_back(decode_border(in));
    decodes = in.finished();
    return decodes;
  });
  if (!read) return std::unexpected(read.error());
  if (!decodes) return std::unexpected(StoreError{store.where() + ": its chain of configurations does not decode"});
  return borders;
}

}  // namespace breakwater

#include "audit/export/origin.hpp"

#include "replica/reconfig/membership/membership_record.hpp"
#include "sdk/verify/proofs.hpp"

namespace breakwater::audit {

void encode_origin(Writer& out, const Origin& origin) {
  out.u64(origin.made_at.value).u32(static_cast<std::uint32_t>(origin.settings.size()));
  for (const auto& [name, value] : origin.settings) out.text(name).text(value);
  for (const std::optional<Digest>* digest : {&origin.last_root, &origin.votes_in}) {
    out.u8(digest->has_value());
    if (*digest) out.fixed(**digest);
  }
  out.u64(origin.group_slot.value).u64(origin.transactions);
  out.u8(origin.was_live).u8(origin.was_cut_off).u8(origin.is_old_copy).u8(origin.is_incomplete);
  out.u8(origin.is_marked_as_liar);
  out.u32(static_cast<std::uint32_t>(origin.evidence.size()));
  for (const Bytes& piece : origin.evidence) out.blob(piece);
}

Origin decode_origin(Reader& in) {
  constexpr std::size_t kMaxTextBytes = 256, kMaxSettings = 2 * kMaxClients;  // one setting for each founding client
  Origin origin;
  origin.made_at = AgreedTime(in.u64());
  for (std::uint32_t left = in.count(kMaxSettings, 2); left > 0; --left) {
    const std::string name = in.text(kMaxTextBytes);
    origin.settings[name] = in.text(kMaxTextBytes);
  }
  for (std::optional<Digest>* digest : {&origin.last_root, &origin.votes_in}) {
    if (in.flag()) *digest = in.fixed<Digest>();
  }
  origin.group_slot = SequenceNumber(in.u64());
  origin.transactions = in.u64();
  for (bool* flag :
       {&origin.was_live, &origin.was_cut_off, &origin.is_old_copy, &origin.is_incomplete, &origin.is_marked_as_liar})
    *flag = in.flag();
  for (std::uint32_t left = in.count(kMaxReplicas, 4); left > 0; --left) {
    const ByteView piece = in.blob(kMaxEvidenceBytes);
    origin.evidence.emplace_back(piece.begin(), piece.end());
  }
  return origin;
}

Origin origin_of(const Store& store, const AuditedGroup& group) {
  Origin origin;
  origin.settings = store.identity().settings;
  origin.transactions = store.head().transactions;
  if (const auto membership = membership_of(store); membership && membership->votes)
    origin.votes_in = membership->chain_entry;

  std::set<ReplicaId> convicted;
  Findings damage;
  read_records(store, Table::evidence, damage, [&](ByteView, ByteView piece) {
    const std::optional<ReplicaId> id = member_convicted_by(piece, group);
    if (id && convicted.insert(*id).second) origin.evidence.emplace_back(piece.begin(), piece.end());
    return true;
  });
  return origin;
}

std::optional<ReplicaId> member_convicted_by(ByteView evidence, const AuditedGroup& group) {
  const std::optional<EvidenceSummary> summary = read_evidence(evidence);
  const Period* const period = summary ? group.named(summary->first.statement.cluster) : nullptr;
  if (period == nullptr || !period->signatures) return std::nullopt;

  const auto conviction = period->signatures->verify_by_roster(evidence, period->replay.roster);
  if (!conviction || group.chain()->is_cleared_after(period->chain_entry->configuration.number, conviction->accused))
    return std::nullopt;
  return conviction->accused;
}

}  // namespace breakwater::audit

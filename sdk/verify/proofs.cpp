#include "sdk/verify/proofs.hpp"

#include <algorithm>

#include "sdk/verify/evidence_by_roster.hpp"
#include "replica/audit/audited_group.hpp"
#include "crypto/keys.hpp"

namespace breakwater::audit {

namespace {

template <class Proof>
std::expected<Opened<Proof>, std::string> open(ByteView file, Chain& trusted, std::optional<Proof> (*decode)(ByteView),
                                               std::size_t most_bytes, const std::string& kind) {
  const auto carried = open_carried(file, trusted);
  if (!carried) return std::unexpected(carried.error());
  if (carried->proof.size() > most_bytes) return std::unexpected("the file is longer than any such proof");
  std::optional<Proof> proof = decode(carried->proof);
  if (!proof || !std::ranges::equal(encode(*proof), carried->proof)) return std::unexpected("the file is not " + kind);
  return Opened<Proof>{std::move(*proof), *trusted.named(carried->made_in)};
}

std::string name_of(const Era& era) { return "configuration " + std::to_string(era.configuration.number); }

std::string signs_no(const std::string& what, const Era& era, const Chain& chain) {
  const std::string who = chain.borders().empty() ? "the roster's group" : name_of(era);
  return who + " signs no " + what + ": its engine is " + era.configuration.engine;
}

}  // namespace

std::expected<Opened<Receipt>, std::string> open_receipt(ByteView file, Chain& trusted) {
  return open(file, trusted, decode_receipt, kMaxReceiptBytes, "a canonical receipt");
}

std::expected<Opened<pbft::Evidence>, std::string> open_evidence(ByteView file, Chain& trusted) {
  return open(file, trusted, pbft::decode_evidence, kMaxEvidenceBytes, "canonical evidence");
}

std::expected<void, std::string> judge(const Opened<Receipt>& receipt, const Chain& trusted) {
  const Era& era = receipt.era;
  if (!era.configuration.kind().signs) return std::unexpected(signs_no("replies", era, trusted));
  const Roster roster = era.roster(Roster(trusted.group()));
  if (auto judged = breakwater::judge(receipt.proof, roster, Ed25519Checker(roster)); !judged) return judged;
  const SequenceNumber slot = receipt.proof.sequence();
  if (const Era& deciding = trusted.of_slot(slot); deciding.name != era.name) {
    return std::unexpected(name_of(era) + " signed it, but slot " + std::to_string(slot.value) + " belongs to " +
                           name_of(deciding));
  }
  return {};
}

std::expected<pbft::Conviction, std::string> judge(const Opened<pbft::Evidence>& evidence, const Chain& trusted,
                                                   const Clients& clients) {
  const Era& era = evidence.era;
  Roster group(trusted.group());
  for (const auto& [id, client] : clients) group.add_client(id, client);
  auto judged = judge_by_roster(evidence.proof, era.roster(group), judging_config(trusted.group(), era));
  if (judged && !era.configuration.kind().signs) return std::unexpected(signs_no("votes", era, trusted));
  return judged;
}

}  // namespace breakwater::audit

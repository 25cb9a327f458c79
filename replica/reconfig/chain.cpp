#include "replica/reconfig/chain.hpp"

#include <fmt/format.h>
#include <algorithm>

#include "core/mutant.hpp"
#include "crypto/hash/digest.hpp"
#include "crypto/keys.hpp"

namespace breakwater {

namespace {

bool is_end_certificate(const Reconfiguration& reconfiguration, const Configuration& ending) {
  const std::size_t needed = mutant(Mutant::begins_uncertified) ? 1 : ending.quorums().quorum;
  if (reconfiguration.votes.size() < needed) return false;
  const Digest name = reconfiguration.name();
  return std::ranges::all_of(reconfiguration.votes, [&](const auto& vote) {
    const Member* const signer = ending.member(ReplicaId(vote.first));
    if (signer == nullptr) return false;
    const Statement statement = end_statement(reconfiguration.previous, signer->id, reconfiguration.slot, name);
    return verify_ed25519(signer->key, statement.encode(), vote.second);
  });
}

void encode_content(Writer& out, const Reconfiguration& reconfiguration) {
  out.fixed(reconfiguration.previous).u64(reconfiguration.slot.value).fixed(reconfiguration.root);
  encode(out, reconfiguration.next);
}

}  // namespace

void encode(Writer& out, const Signatures& signatures) {
  out.u32(static_cast<std::uint32_t>(signatures.size()));
  for (const auto& [signer, signature] : signatures) out.u32(signer).fixed(signature);
}

Signatures decode_signatures(Reader& in) {
  Signatures signatures;
  for (std::uint32_t left = in.count(kMaxReplicas, 4 + Signature::kSize); left > 0; --left) {
    const std::uint32_t signer = in.u32();
    if (!signatures.empty() && signer <= signatures.rbegin()->first) in.fail();
    signatures[signer] = in.fixed<Signature>();
  }
  return signatures;
}

Digest Reconfiguration::name() const {
  Writer out;
  encode_content(out, *this);
  return hash("configuration", out.bytes());
}

Statement end_statement(const Digest& configuration, ReplicaId signer, SequenceNumber slot, const Digest& next) {
  const Digest named = mutant(Mutant::end_vote_unnamed) ? Digest{} : next;
  return {StatementKind::end_vote, configuration, {SignerRole::replica, signer.value}, ViewNumber(0), slot, named};
}

Statement Reconfiguration::statement(std::uint32_t signer) const {
  return end_statement(previous, ReplicaId(signer), slot, name());
}

void encode(Writer& out, const Reconfiguration& reconfiguration) {
  encode_content(out, reconfiguration);
  encode(out, reconfiguration.votes);
}

Reconfiguration decode_reconfiguration(Reader& in) {
  return {.previous = in.fixed<Digest>(),
          .slot = SequenceNumber(in.u64()),
          .root = in.fixed<Digest>(),
          .next = decode_configuration(in),
          .votes = decode_signatures(in)};
}

void encode(Writer& out, std::span<const Reconfiguration> reconfigurations) {
  out.u32(static_cast<std::uint32_t>(reconfigurations.size()));
  for (const Reconfiguration& reconfiguration : reconfigurations) encode(out, reconfiguration);
}

std::vector<Reconfiguration> decode_reconfigurations(Reader& in, std::size_t limit) {
  constexpr std::size_t kMinReconfigurationBytes = 200;
  std::vector<Reconfiguration> reconfigurations;
  for (std::uint32_t left = in.count(limit, kMinReconfigurationBytes); left > 0 && !in.failed(); --left) {
    reconfigurations.push_back(decode_reconfiguration(in));
  }
  return reconfigurations;
}

Roster ChainEntry::roster(const Roster& group) const {
  Roster roster = group.without_replicas(name);
  for (const auto& [id, member] : configuration.replicas) roster.add_replica(id, member.key);
  return roster;
}

const ChainEntry* Chain::named(const Digest& name) const {
  const auto found = std::ranges::find(entries_, name, &ChainEntry::name);
  return found == entries_.end() ? nullptr : &*found;
}

const ChainEntry& Chain::of_slot(SequenceNumber n) const {
  const auto later = std::ranges::lower_bound(entries_, n, {}, &ChainEntry::base);
  return later == entries_.begin() ? *later : *std::prev(later);
}

std::span<const Reconfiguration> Chain::after(const Digest& name) const {
  return {std::ranges::find(reconfigurations_, name, &Reconfiguration::previous), reconfigurations_.end()};
}

const Reconfiguration* Chain::end_of(const ChainEntry& chain_entry) const {
  const std::span<const Reconfiguration> later = after(chain_entry.name);
  return later.empty() ? nullptr : &later.front();
}

const ChainEntry* Chain::entry_with_key(const TransportPublicKey& key) const {
  const auto has_key = [&](const auto& entry) { return entry.second.transport_key == key; };
  for (auto chain_entry = entries_.rbegin(); chain_entry != entries_.rend(); ++chain_entry) {
    if (std::ranges::any_of(chain_entry->configuration.replicas, has_key)) return &*chain_entry;
  }
  return nullptr;
}

std::expected<void, std::string> Chain::add(const Reconfiguration& reconfiguration) {
  const ChainEntry& ending = latest();
  const std::string name = fmt::format("configuration {}", reconfiguration.next.number);
  const std::uint32_t before = ending.configuration.number;
  const bool is_next = reconfiguration.next.number == before + 1;
  if (reconfiguration.previous != ending.name || reconfiguration.slot <= ending.base || !is_next) {
    return std::unexpected(fmt::format("{} does not follow configuration {}", name, before));
  }
  // The certificate comes first. Anybody can claim a configuration, and checking all its keys is dear.
  if (!is_end_certificate(reconfiguration, ending.configuration)) {
    return std::unexpected(fmt::format("{} lacks a valid end certificate of configuration {}", name, before));
  }
  if (const auto fault = validation_error(reconfiguration.next))
    return std::unexpected(fmt::format("{} is not valid: {}", name, *fault));
  entries_.push_back({reconfiguration.next, reconfiguration.name(), reconfiguration.slot});
  reconfigurations_.push_back(reconfiguration);
  return {};
}

std::expected<void, std::string> Chain::follow(std::span<const Reconfiguration> reconfigurations) {
  for (const Reconfiguration& reconfiguration : reconfigurations) {
    if (named(reconfiguration.name()) != nullptr) continue;
    if (auto added = add(reconfiguration); !added) return added;
  }
  return {};
}

Chain Chain::up_to(const ChainEntry& last) const {
  Chain part = *this;
  while (part.latest().name != last.name) {
    part.entries_.pop_back();
    part.reconfigurations_.pop_back();
  }
  return part;
}

bool Chain::is_cleared_after(std::uint32_t number, ReplicaId id, std::uint32_t up_to) const {
  return std::ranges::any_of(reconfigurations_, [&](const Reconfiguration& change) {
    const Member* const member = change.next.member(id);
    return change.next.number > number && change.next.number <= up_to &&
           (member == nullptr || member->standing == Standing::cleared);
  });
}

}  // namespace breakwater

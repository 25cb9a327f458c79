#include "replica/reconfig/chain.hpp"

#include <algorithm>

#include "crypto/digest.hpp"
#include "crypto/keys.hpp"
#include "core/mutant.hpp"

namespace breakwater {

namespace {

bool end_vote_names_successor() { return !mutant(Mutant::end_vote_unnamed); }

bool is_end_certificate(const Border& border, const Configuration& ending) {
  const std::size_t needed = mutant(Mutant::begins_uncertified) ? 1 : ending.quorums().quorum;
  const Digest name = border.name();
  return border.votes.size() >= needed && std::ranges::all_of(border.votes, [&](const auto& vote) {
           const Member* const signer = ending.member(ReplicaId(vote.first));
           if (signer == nullptr) return false;
           const Statement statement = end_statement(border.previous, signer->id, border.slot, name);
           return ed25519_holds(signer->key, statement.encode(), vote.second);
         });
}

void encode_content(Writer& out, const Border& border) {
  out.fixed(border.previous).u64(border.slot.value).fixed(border.root).u8(border.is_break ? 1 : 0);
  encode(out, border.next);
}

}  // namespace

void encode(Writer& out, const Signatures& signatures) {
  out.u32(static_cast<std::uint32_t>(signatures.size()));
  for (const auto& [signer, signature] : signatures) out.u32(signer).fixed(signature);
}

Signatures decode_signatures(Reader& in) {
  Signatures signatures;
  for (std::uint32_t left = in.count(kMostReplicas, 4 + Signature::kSize); left > 0; --left) {
    const std::uint32_t signer = in.u32();
    if (!signatures.empty() && signer <= signatures.rbegin()->first) in.fail();
    signatures[signer] = in.fixed<Signature>();
  }
  return signatures;
}

Digest Border::name() const {
  Writer out;
  encode_content(out, *this);
  return hash("configuration", out.bytes());
}

Statement end_statement(const Digest& configuration, ReplicaId signer, SequenceNumber slot, const Digest& next) {
  const Digest named = end_vote_names_successor() ? next : Digest{};
  return {StatementKind::end_vote, configuration, {SignerRole::replica, signer.value}, ViewNumber(0), slot, named};
}

Statement Border::statement(std::uint32_t signer) const {
  Statement statement = end_statement(previous, ReplicaId(signer), slot, name());
  if (is_break) statement.signer.role = SignerRole::client;
  return statement;
}

void encode(Writer& out, const Border& border) {
  encode_content(out, border);
  encode(out, border.votes);
}

Border decode_border(Reader& in) {
  Border border;
  border.previous = in.fixed<Digest>();
  border.slot = SequenceNumber(in.u64());
  border.root = in.fixed<Digest>();
  border.is_break = in.flag();
  border.next = decode_configuration(in);
  border.votes = decode_signatures(in);
  return border;
}

void encode(Writer& out, std::span<const Border> borders) {
  out.u32(static_cast<std::uint32_t>(borders.size()));
  for (const Border& border : borders) encode(out, border);
}

std::vector<Border> decode_borders(Reader& in, std::size_t most) {
  constexpr std::size_t kLeastBorderBytes = 200;
  std::vector<Border> borders;
  for (std::uint32_t left = in.count(most, kLeastBorderBytes); left > 0 && !in.failed(); --left) {
    borders.push_back(decode_border(in));
  }
  return borders;
}

Roster Era::roster(const Roster& group) const {
  Roster roster = group.without_replicas(name);
  for (const auto& [id, member] : configuration.replicas) roster.add_replica(id, member.key);
  return roster;
}

const Era* Chain::named(const Digest& name) const {
  const auto found = std::ranges::find(eras_, name, &Era::name);
  return found == eras_.end() ? nullptr : &*found;
}

const Era& Chain::of_slot(SequenceNumber n) const {
  const auto later = std::ranges::lower_bound(eras_, n, {}, &Era::base);
  return later == eras_.begin() ? *later : *std::prev(later);
}

std::span<const Border> Chain::after(const Digest& name) const {
  return {std::ranges::find(borders_, name, &Border::previous), borders_.end()};
}

const Border* Chain::end_of(const Era& era) const {
  const std::span<const Border> later = after(era.name);
  return later.empty() ? nullptr : &later.front();
}

const Era* Chain::era_with(const CurvePublicKey& key) const {
  const auto has_key = [&](const auto& entry) { return entry.second.curve_key == key; };
  for (auto era = eras_.rbegin(); era != eras_.rend(); ++era) {
    if (std::ranges::any_of(era->configuration.replicas, has_key)) return &*era;
  }
  return nullptr;
}

std::expected<void, std::string> Chain::add(const Border& border, Breaks breaks) {
  const Era& ending = latest();
  const std::string name = "configuration " + std::to_string(border.next.number);
  const std::uint32_t before = ending.configuration.number;
  // A restore may give up some configurations. Their numbers are not used again.
  const bool is_next = border.is_break ? border.next.number > before : border.next.number == before + 1;
  if (border.previous != ending.name || border.slot <= ending.base || !is_next) {
    return std::unexpected(name + " does not follow configuration " + std::to_string(before));
  }
  if (const auto fault = fault_in(border.next)) return std::unexpected(name + " is not valid: " + *fault);
  if (border.is_break && breaks == Breaks::refused) {
    return std::unexpected(name + " comes from a restore, which only an operator's cluster.toml can confirm");
  }
  if (!border.is_break && !is_end_certificate(border, ending.configuration)) {
    return std::unexpected(name + " lacks a valid end certificate of configuration " + std::to_string(before));
  }
  eras_.push_back({border.next, border.name(), border.slot});
  borders_.push_back(border);
  return {};
}

std::expected<void, std::string> Chain::follow(std::span<const Border> borders, Breaks breaks) {
  for (const Border& border : borders) {
    if (named(border.name()) != nullptr) continue;
    if (auto added = add(border, breaks); !added) return added;
  }
  return {};
}

Chain Chain::up_to(const Era& last) const {
  Chain part = *this;
  while (part.latest().name != last.name) {
    part.eras_.pop_back();
    part.borders_.pop_back();
  }
  return part;
}

}  // namespace breakwater

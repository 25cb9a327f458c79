#include "lab/sim/cluster/host/chain_falsifier.hpp"

#include "breakwater/booking.hpp"
#include "crypto/batch.hpp"
#include "replica/reconfig/codec/codec.hpp"
#include "replica/replica.hpp"

namespace breakwater::sim {

namespace {

// Forges a slot with a sale that no client asked for. Its certificate is valid only if `crypto` is given.
Bytes invented_slot(const ChainEntry& chain_entry, SequenceNumber n, const FakeCrypto* crypto) {
  const Bytes sale = booking::encode(booking::Reserve{{{"V"}, std::nullopt, "A"}, "960000"});
  const Request request = make_request(ClientId(kDesks + 1), RequestNumber(n.value), encode_commands({sale}), {});
  const BatchPtr batch = make_batch(AgreedTime(1), {std::make_shared<const Request>(request)});
  Certificate commits{without_signer({StatementKind::commit, chain_entry.name, {}, {}, n, batch->digest}), {}};
  for (const auto& [id, member] : chain_entry.configuration.replicas) {
    if (commits.entries.size() == chain_entry.configuration.quorums().quorum) break;
    Certificate::Entry& entry = commits.entries.emplace_back(id, Signature{});
    if (crypto != nullptr) entry.signature = crypto->sign(commits.signed_by(entry).statement);
  }
  // If the engine's slots have no certificates, the learner gets a record of another engine, which it must refuse.
  auto encode_slot = lab_of(chain_entry.configuration.engine).encode_slot;
  for (const LabDescriptor* other : labs()) {
    if (encode_slot == nullptr) encode_slot = other->encode_slot;
  }
  return encode_slot != nullptr ? encode_slot(commits, batch) : batch->encoded;
}

}  // namespace

std::shared_ptr<const Bytes> ChainFalsifier::falsify(std::shared_ptr<const Bytes> frame, const Reconfigurator* sender) {
  if (!lies() || !is_chain_frame(*frame)) return frame;
  std::expected<ChainMessage::Body, RejectReason> body = decode_chain_frame(*frame);
  if (!body) return frame;

  if (const auto* slots = std::get_if<CatchUpResponse>(&*body); slots != nullptr && sender != nullptr) {
    body = falsify(*slots, *sender);
  } else if (const auto* chain = std::get_if<ChainResponse>(&*body)) {
    body = falsify(*chain);
  } else if (const auto* vote = std::get_if<EndVote>(&*body)) {
    const std::optional<EndVote> falsified = falsify(*vote);
    if (!falsified) return nullptr;
    body = *falsified;
  }
  return std::make_shared<const Bytes>(encode_chain_frame(*body));
}

std::optional<EndVote> ChainFalsifier::falsify(const EndVote& vote) {
  // Choose the same way throughout one reconfiguration, or a later copy of the vote would undo the choice.
  Random choice(context_.options.seed + vote.slot.value * 131 + host_.index);
  const std::uint64_t how = choice.below(4);
  if (how == 0) return std::nullopt;
  if (how == 1) return context_.random.percent(10) ? std::optional(vote) : std::nullopt;
  if (how == 2 && context_.random.percent(50)) return vote;
  ++context_.counts["false-end-vote"];
  EndVote falsified{vote.slot.plus(context_.random.below(2)), hash("another configuration", vote.next.view()),
                    vote.signature};
  if (context_.random.percent(20) && keys_.current()) {
    const Statement statement = end_statement(host_.engine->name, host_.id, falsified.slot, falsified.next);
    falsified.signature = SigningKey::from_seed(keys_.current()->seed).sign(statement.encode());
  }
  return falsified;
}

CatchUpResponse ChainFalsifier::falsify(CatchUpResponse answer, const Reconfigurator& sender) {
  const Chain& chain = sender.chain();
  const ChainEntry& chain_entry = chain.of_slot(answer.after.next());
  const Reconfiguration* const reconfiguration = chain.end_of(chain_entry);
  std::optional<SequenceNumber> end = sender.replica() == nullptr ? std::nullopt : sender.replica()->group().end();
  if (reconfiguration != nullptr) end = reconfiguration->slot;
  if (answer.slots && end && answer.after <= *end && answer.after.plus(answer.slots->size()) >= *end) {
    // Pipelining may have certified slots after the configuration's last one, so offer one with a valid certificate.
    answer.slots->resize(end->value - answer.after.value);
    answer.slots->push_back(invented_slot(chain_entry, end->next(), &group_.crypto()));
    ++context_.counts["void-slot-offered"];
  } else if (context_.random.percent(60)) {
    if (answer.slots) answer.slots = {invented_slot(chain_entry, answer.after.next(), nullptr)};
    if (answer.checkpoint) answer.checkpoint = Snapshot{answer.executed.plus(4096), {}, hash("another state", {})};
    answer.executed = answer.executed.plus(5000);
    answer.leads = true;
    ++context_.counts["lie-to-learner"];
  }
  return answer;
}

ChainResponse ChainFalsifier::falsify(ChainResponse answer) {
  // With another factor, the liars of tests/lab/sim/runs/newcomer_misses_the_change.toml may no longer hide.
  const bool hides_all = Random(context_.options.seed * 107 + host_.index).below(3) == 0;
  if (hides_all) return {};
  if (context_.random.percent(40)) return answer;
  ++context_.counts["false-chain"];
  answer.votes_in = group_.history().latest().configuration.number;
  if (answer.reconfigurations.empty()) return answer;
  Reconfiguration& reconfiguration = answer.reconfigurations.front();
  const ChainEntry* const chain_entry = group_.history().named(reconfiguration.previous);
  switch (context_.random.below(4)) {
    case 0: ++reconfiguration.next.protocol.pipeline; break;  // under the genuine certificate
    case 1: reconfiguration.votes.clear(); break;
    case 2: answer.reconfigurations.clear(); break;
    default:
      if (chain_entry != nullptr)
        answer.reconfigurations = {forge_reconfiguration(*chain_entry, chain_entry->configuration, all_keys_of(keys_))};
  }
  return answer;
}

Reconfiguration forge_reconfiguration(const ChainEntry& chain_entry, Configuration next,
                                      const std::vector<SecretKeys>& keys) {
  Reconfiguration reconfiguration{chain_entry.name, chain_entry.base.next(), hash("another state", {}),
                                  std::move(next)};
  ++reconfiguration.next.number;
  reconfiguration.next.protocol = {};
  for (const SecretKeys& secret : keys) {
    const SigningKey key = SigningKey::from_seed(secret.seed);
    for (const auto& [id, member] : chain_entry.configuration.replicas) {
      if (member.key == key.public_key())
        reconfiguration.votes[id.value] = key.sign(reconfiguration.statement(id.value).encode());
    }
  }
  return reconfiguration;
}

std::vector<SecretKeys> all_keys_of(const MemoryKeyRing& ring) {
  std::vector<SecretKeys> keys;
  for (const auto& [key, secret] : ring.made()) keys.push_back(secret);
  return keys;
}

}  // namespace breakwater::sim

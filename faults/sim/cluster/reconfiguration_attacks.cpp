// Lies about reconfigurations, lies to learners, and what a thief does with old keys.
#include "crypto/batch.hpp"
#include "faults/sim/cluster/cluster.hpp"
#include "pbft/messages.hpp"

namespace breakwater::sim {

namespace {

std::vector<SecretKeys> all_keys_of(const MemoryKeyRing& ring) {
  std::vector<SecretKeys> keys;
  for (const auto& [key, secret] : ring.made()) keys.push_back(secret);
  return keys;
}

// A slot with a sale that no client asked for. Its certificate holds only if `crypto` signs it.
Bytes invented_slot(const ChainEntry& chain_entry, SequenceNumber n, const FakeCrypto* crypto) {
  const Bytes sale = booking::encode(booking::Reserve{{{"V"}, std::nullopt, "A"}, "960000"});
  const Request request =
      make_request(ClientId(Cluster::kDesks + 1), RequestNumber(n.value), encode_commands({sale}), {});
  const BatchPtr batch = make_batch(AgreedTime(1), {std::make_shared<const Request>(request)});
  Certificate commits{without_signer({StatementKind::commit, chain_entry.name, {}, {}, n, batch->digest}), {}};
  for (const auto& [id, member] : chain_entry.configuration.replicas) {
    if (commits.entries.size() == chain_entry.configuration.quorums().quorum) break;
    Certificate::Entry& entry = commits.entries.emplace_back(id, Signature{});
    if (crypto != nullptr) entry.signature = crypto->sign(commits.signed_by(entry).statement);
  }
  return pbft::encode_archived(commits, batch);
}

}  // namespace

// Returns what the node sends in place of `message` to one receiver, or null for nothing.
MessagePtr Cluster::falsify(const Node& byzantine, const MessagePtr& message) {
  if (!options_.falsifies_chain || !is_byzantine(byzantine.id.value)) return message;
  if (const auto* answer = chain_body<CatchUpResponse>(*message)) return falsify(byzantine, *answer);
  const auto* const vote = chain_body<EndVote>(*message);
  if (vote == nullptr) return message;
  // Its choice lasts for the whole reconfiguration, or a later copy of the vote would undo it.
  Random choice(options_.seed + vote->slot.value * 131 + byzantine.place);
  const std::uint64_t how = choice.below(4);
  if (how == 0) return nullptr;
  if (how == 1) return random_.percent(10) ? message : nullptr;
  if (how == 2 && random_.percent(50)) return message;
  ++counts_["false-end-vote"];
  EndVote falsified{vote->slot.plus(random_.below(2)), hash("another configuration", vote->next.view()),
                    vote->signature};
  if (random_.percent(20)) {
    const Statement statement = end_statement(byzantine.channel.latest, byzantine.id, falsified.slot, falsified.next);
    falsified.signature = SigningKey::from_seed(byzantine.keys->current()->seed).sign(statement.encode());
  }
  return std::make_shared<ChainMessage>(byzantine.id, falsified);
}

MessagePtr Cluster::falsify(const Node& byzantine, CatchUpResponse answer) {
  const Chain& chain = byzantine.reconfigurator->chain();
  const ChainEntry& chain_entry = chain.of_slot(answer.after.next());
  const Reconfiguration* const reconfiguration = chain.end_of(chain_entry);
  const std::optional<SequenceNumber> end =
      reconfiguration != nullptr ? reconfiguration->slot : byzantine.replica->group().end();
  if (answer.slots && end && answer.after <= *end && answer.after.plus(answer.slots->size()) >= *end) {
    // The pipeline may have certified slots after the last one. The liar gets one for free.
    answer.slots->resize(end->value - answer.after.value);
    answer.slots->push_back(invented_slot(chain_entry, end->next(), &crypto_));
    ++counts_["void-slot-offered"];
  } else if (random_.percent(60)) {
    if (answer.slots) answer.slots = {invented_slot(chain_entry, answer.after.next(), nullptr)};
    if (answer.checkpoint) answer.checkpoint = Snapshot{answer.executed.plus(4096), {}, hash("another state", {})};
    answer.executed = answer.executed.plus(5000);
    answer.leads = true;
    ++counts_["lie-to-learner"];
  }
  return std::make_shared<ChainMessage>(byzantine.id, std::move(answer));
}

ChainResponse Cluster::falsify(const Node& byzantine, ChainResponse answer) {
  if (!options_.falsifies_chain || !is_byzantine(byzantine.id.value)) return answer;
  if ((options_.seed + byzantine.place) % 3 == 0) return {};  // this liar never reports a reconfiguration
  if (random_.percent(40)) return answer;
  ++counts_["false-chain"];
  answer.votes_in = history_.latest().configuration.number;
  if (answer.reconfigurations.empty()) return answer;
  Reconfiguration& reconfiguration = answer.reconfigurations.front();
  const ChainEntry* const chain_entry = history_.named(reconfiguration.previous);
  switch (random_.below(4)) {
    case 0: ++reconfiguration.next.protocol.pipeline; break;  // under the genuine certificate
    case 1: reconfiguration.votes.clear(); break;
    case 2: answer.reconfigurations.clear(); break;
    default:
      if (chain_entry != nullptr)
        answer.reconfigurations = {forge_reconfiguration(*chain_entry, all_keys_of(*byzantine.keys))};
  }
  return answer;
}

// Forges another end of `chain_entry`, with the votes of all its members whose keys are among `keys`.
Reconfiguration Cluster::forge_reconfiguration(const ChainEntry& chain_entry,
                                               const std::vector<SecretKeys>& keys) const {
  Reconfiguration reconfiguration{chain_entry.name, chain_entry.base.next(), hash("another state", {}),
                                  chain_entry.configuration};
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

// The thief has every key that a liar ever had, and breaks into every host that runs and knows that a configuration has
// ended.
void Cluster::leak_keys() {
  for (const Reconfiguration& genuine : history_.reconfigurations()) {
    std::vector<SecretKeys> stolen_keys;
    for (const Node& node : nodes_) {
      if (is_byzantine(node.id.value)) {
        std::ranges::copy(all_keys_of(*node.keys), std::back_inserter(stolen_keys));
      } else if (node.replica != nullptr && node.reconfigurator->chain().named(genuine.name()) != nullptr) {
        std::ranges::copy(node.keys->spares(), std::back_inserter(stolen_keys));
        if (node.keys->current()) stolen_keys.push_back(*node.keys->current());
      }
    }
    const ChainResponse forged{{forge_reconfiguration(*history_.named(genuine.previous), stolen_keys)}};
    for (const Node& node : nodes_) {
      schedule({node.place, node.place, std::make_shared<ChainMessage>(node.id, forged), {}}, now_ms_ + 1);
    }
    for (const auto& [id, client] : clients_) deliver_chain_to_client(id, forged);
    took_effect(FaultKind::leak_keys);
  }
}

}  // namespace breakwater::sim

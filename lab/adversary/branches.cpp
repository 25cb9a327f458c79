#include "lab/adversary/branches.hpp"

#include <algorithm>

#include "core/sessions/call.hpp"
#include "crypto/receipt.hpp"
#include "replica/leaf_keys.hpp"
#include "store/layout.hpp"
#include "store/repair.hpp"

namespace breakwater::adversary {

namespace {

constexpr std::size_t kRecentSlots = 256;  // far more than a replica executes before it archives
constexpr std::size_t kOutcomesKept = 4096;

bool is_same_batch(const BatchPtr& a, const BatchPtr& b) {
  return a == nullptr || b == nullptr ? a == b : a->digest == b->digest;
}

std::size_t accepted_commands(const Request& request, const Results& results) {
  const auto commands = decode_commands(request.body);
  if (!commands) return 0;
  return static_cast<std::size_t>(
      std::ranges::count_if(outcomes_of(*commands, results), [](const CommandOutcome& outcome) {
        const std::optional<booking::Result> result = booking::decode_result(outcome.result);
        return result && result->accepted;
      }));
}

}  // namespace

// Each branch has its own roster, so that the replica's real one never learns keys from another branch.
Branches::State::State(const BranchParts& parts)
    : application(machine, initial_roster(parts.roster.group(), parts.roster.clients()),
                  parts.chain_entry.configuration.execution_settings()) {
  application.enter(parts.chain_entry);
}

void Branches::execute(const Committed& slot) {
  const auto fork = forks_.extract(slot.sequence);
  forks_.erase(forks_.begin(), forks_.lower_bound(slot.sequence));

  for (std::size_t version = 0; version < states_.size(); ++version) {
    std::unique_ptr<State>& state = states_[version];
    Committed in_branch = slot;
    if (fork) in_branch.batch = fork.mapped()[version];
    if (state != nullptr && state->executed.next() != slot.sequence) state = nullptr;  // after a state transfer
    if (state == nullptr && !is_same_batch(in_branch.batch, slot.batch)) state = state_before(slot.sequence);
    if (state == nullptr) continue;

    remember(state->application.apply(in_branch));
    state->executed = slot.sequence;
    if (slot.checkpoint_due) state->application.take_unsaved();  // nobody saves these changes; they would pile up
  }

  recent_.push_back(slot);
  if (recent_.size() > kRecentSlots) recent_.pop_front();
}

// Builds a copy of the replica's state before slot `n`, as a restart would. Returns null if the store lacks the data.
std::unique_ptr<Branches::State> Branches::state_before(SequenceNumber n) const {
  const auto checkpoint = checkpoint_of(parts_.store);
  if (!checkpoint || *checkpoint >= n) return nullptr;
  auto state = std::make_unique<State>(parts_);
  bool is_loaded = true;
  const auto scanned = parts_.store.scan(Table::leaves, {}, [&](ByteView key, ByteView value) {
    return is_loaded = state->application.load(leaf_key(key), value);
  });
  if (!scanned || !is_loaded || !state->application.finish_loading()) return nullptr;

  for (state->executed = *checkpoint; state->executed.next() < n; state->executed = state->executed.next()) {
    const std::optional<Committed> slot = executed_slot(state->executed.next());
    if (!slot) return nullptr;
    state->application.apply(*slot);
  }
  return state;
}

std::optional<Committed> Branches::executed_slot(SequenceNumber n) const {
  if (const auto slot = std::ranges::find(recent_, n, &Committed::sequence); slot != recent_.end()) return *slot;
  const auto record = parts_.store.get(Table::archive, sequence_key(n));
  return record && *record ? factory_.read_archived(**record) : std::nullopt;
}

void Branches::remember(Answers answers) {
  std::erase_if(answers, [](const Application::Answer& answer) { return answer.verdict != SessionVerdict::fresh; });
  const auto slot = std::make_shared<const Answers>(std::move(answers));
  for (std::size_t index = 0; index < slot->size(); ++index) {
    const Application::Answer& answer = (*slot)[index];
    const RequestKey key(answer.request->client, answer.request->number);
    const std::size_t accepted = accepted_commands(*answer.request, answer.results);
    if (accepted == 0) continue;
    const auto [known, is_new] = outcomes_.try_emplace(key);
    if (accepted > known->second.accepted) known->second = {slot, index, accepted};
    if (is_new) oldest_first_.push_back(key);
  }
  for (; oldest_first_.size() > kOutcomesKept; oldest_first_.pop_front()) outcomes_.erase(oldest_first_.front());
}

std::optional<Reply> Branches::better_reply(const Reply& honest) const {
  const auto known = outcomes_.find({honest.client, honest.number});
  if (known == outcomes_.end() || honest.status != ReplyStatus::executed) return std::nullopt;
  const Outcome& outcome = known->second;
  const Application::Answer& answer = (*outcome.slot)[outcome.index];
  if (answer.request->digest != honest.request) return std::nullopt;
  if (outcome.accepted <= accepted_commands(*answer.request, honest.results)) return std::nullopt;

  Reply reply = honest;
  reply.sequence = answer.sequence;
  reply.results = answer.results;
  if (parts_.signer != nullptr) sign(reply, outcome);
  return reply;
}

// Signs the reply as a correct replica in that branch would, so that their signatures combine into one receipt.
void Branches::sign(Reply& reply, const Outcome& outcome) const {
  std::vector<Digest> leaves;
  leaves.reserve(outcome.slot->size());
  for (const Application::Answer& a : *outcome.slot)
    leaves.push_back(result_leaf(a.request->client, a.request->number, a.request->digest, a.results));
  const MerkleTree tree(leaves);
  MerklePath path = tree.path(static_cast<std::uint32_t>(outcome.index));

  reply.signed_reply = true;
  reply.root = tree.root();
  reply.signature = parts_.signer->sign(
      reply_statement(parts_.roster.cluster(), parts_.signer->identity(), reply.sequence, reply.root));
  reply.path_index = path.index;
  reply.path_leaves = path.leaves;
  reply.path = std::move(path.siblings);
}

void Branches::clear() {
  forks_.clear();
  states_ = {};
  recent_.clear();
  outcomes_.clear();
  oldest_first_.clear();
}

}  // namespace breakwater::adversary

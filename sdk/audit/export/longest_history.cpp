#include "sdk/audit/export/longest_history.hpp"

#include <fmt/format.h>
#include <algorithm>

#include "replica/leaf_keys.hpp"

namespace breakwater::audit {

namespace {

using Exports = std::map<std::string, ExportFile>;
using Export = Exports::value_type;
using SlotMap = std::map<SequenceNumber, StoredSlot>;

// An export does not know the changes that came after it. What it holds beyond the end of its configuration is void.
const Period& last_period_of(const ExportFile& file, const AuditedGroup& group) {
  return group.periods()[file.reconfigurations.size()];
}

std::vector<StoredSlot> decided_in(const ExportFile& file, const AuditedGroup& group) {
  std::vector<StoredSlot> slots;
  SequenceNumber n = file.sequence;
  if (!file.slot.empty()) slots.push_back(group.of_slot(n).replay.format.decode_slot(file.slot).value());
  for (const Bytes& record : file.decided) {
    n = n.next();
    if (!last_period_of(file, group).ends_before(n))
      slots.push_back(group.of_slot(n).replay.format.decode_slot(record).value());
  }
  return slots;
}

std::expected<SlotMap, std::string> merge_decided(const Exports& exports, const AuditedGroup& group) {
  SlotMap merged;
  std::map<SequenceNumber, std::string_view> source;
  for (const auto& [name, file] : exports) {
    for (const StoredSlot& slot : decided_in(file, group)) {
      source.try_emplace(slot.sequence, name);
      if (merged.try_emplace(slot.sequence, slot).first->second.digest == slot.digest) continue;
      return std::unexpected(fmt::format("{} and {} hold different decisions for slot {}, so the group has forked",
                                         source.at(slot.sequence), name, slot.sequence.value));
    }
  }
  return merged;
}

// Chooses as a new leader would: the highest view of each slot, or the most up-to-date log.
SlotMap merge_undecided(const Exports& exports, const AuditedGroup& group, const Period& period) {
  SlotMap merged;
  std::pair<ViewNumber, SequenceNumber> newest_log;
  for (const auto& [name, file] : exports) {
    if (&last_period_of(file, group) != &period) continue;
    std::vector<StoredSlot> log = decided_in(file, group);
    for (const Bytes& record : file.undecided) log.push_back(verified_undecided(record, period).value());
    std::erase_if(log, [&](const StoredSlot& slot) { return slot.sequence <= period.base(); });
    if (!period.replay.format.votes_per_slot) {
      if (log.empty() || std::pair(log.back().view, log.back().sequence) <= newest_log) continue;
      newest_log = {log.back().view, log.back().sequence};
      merged.clear();
    }
    for (const StoredSlot& slot : log) {
      if (period.ends_before(slot.sequence)) continue;
      if (StoredSlot& chosen = merged[slot.sequence]; chosen.view <= slot.view) chosen = slot;
    }
  }
  return merged;
}

// One of f+1 members who have signed a state is correct.
bool is_proven(const ExportFile& file, const Exports& exports, const AuditedGroup& group) {
  if (!lacks_certificate(file, *group.chain())) return true;
  std::set<std::uint32_t> voters;
  for (const auto& [name, other] : exports) {
    if (other.vote && other.sequence == file.sequence && other.root == file.root) voters.insert(other.replica.value);
  }
  return voters.size() >= group.of_slot(file.sequence).signatures->quorums().weak;
}

SequenceNumber end_of_run(const SlotMap& slots, SequenceNumber after) {
  while (slots.contains(after.next())) after = after.next();
  return after;
}

// Returns `leaves` with the changes of Application::take_unsaved().
auto changed_leaves(std::vector<std::pair<Bytes, Bytes>> leaves, const std::vector<Record>& changes) {
  const auto copy_of = [](ByteView bytes) { return Bytes(bytes.begin(), bytes.end()); };
  std::set<Bytes> keys;
  for (const Record& change : changes) keys.insert(copy_of(leaf_key(change.key)));
  std::erase_if(leaves, [&](const auto& leaf) { return keys.contains(leaf.first); });
  for (const auto& [table, key, sealed_value] : changes) {
    if (sealed_value)
      leaves.emplace_back(copy_of(leaf_key(key)), copy_of(unseal_value(table, key, *sealed_value).value()));
  }
  return leaves;
}

// Executes the slots that follow the checkpoint of `base`, and compares each state that an export holds on the way.
std::expected<LongestHistory, std::string> execute_from(const Export& base, const SlotMap& slots,
                                                        const Exports& exports, const AuditedGroup& group) {
  const std::unique_ptr<StateMachine> machine = group.make_service();
  const Roster founders = initial_roster(base.second.cluster, group.latest().replay.roster.clients());
  Application application(*machine, founders, group.periods().front().replay.execution);
  const auto load = [&](const auto& leaf) { return application.load(leaf.first, leaf.second); };
  if (!std::ranges::all_of(base.second.leaves, load) || !application.finish_loading())
    return std::unexpected(fmt::format("the state in {} does not decode", base.first));

  for (SequenceNumber n = base.second.sequence;; n = n.next()) {
    for (const auto& [name, file] : exports) {
      if (file.sequence == n && file.root != application.root())
        return std::unexpected(
            fmt::format("{} holds another state of slot {} than {} leads to", name, n.value, base.first));
    }
    // Unsigned slots have no proof, but the end of their configuration has.
    if (const Reconfiguration* const end = group.of_slot(n).end;
        end != nullptr && end->slot == n && end->root != application.root())
      return std::unexpected(
          fmt::format("{} does not lead to the state with which configuration {} began", base.first, end->next.number));
    application.enter(*group.of_slot(n.next()).chain_entry);
    const auto next = slots.find(n.next());
    if (next == slots.end() || application.group().end()) {
      return LongestHistory{.decided = n,
                            .last = n,
                            .root = application.root(),
                            .leaves = changed_leaves(base.second.leaves, application.take_unsaved()),
                            .clients = application.group().clients(),
                            .time = application.now()};
    }
    application.apply({next->first, next->second.view, next->second.batch, false});
  }
}

}  // namespace

std::expected<LongestHistory, std::string> longest_history(const Exports& exports, const AuditedGroup& group) {
  auto slots = merge_decided(exports, group);
  if (!slots) return std::unexpected(slots.error());
  const SequenceNumber decided = slots->empty() ? SequenceNumber(0) : slots->rbegin()->first;
  for (const Period& period : group.periods()) slots->merge(merge_undecided(exports, group, period));

  // Of the checkpoints that lead furthest, take a proven one, and of those the latest.
  const auto rank = [&](const Export& one) {
    const ExportFile& file = one.second;
    return std::tuple(end_of_run(*slots, file.sequence), is_proven(file, exports, group), file.sequence);
  };
  const Export& base = *std::ranges::max_element(exports, {}, rank);
  auto history = execute_from(base, *slots, exports, group);
  if (!history) return history;
  history->decided = std::clamp(decided, base.second.sequence, history->last);
  if (!is_proven(base.second, exports, group)) history->unproven = base.first;
  return history;
}

}  // namespace breakwater::audit

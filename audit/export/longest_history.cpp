// For a restore: merges the exports of a group, and executes the longest history that they prove.
#include "audit/export/longest_history.hpp"

#include <fmt/format.h>
#include <algorithm>

#include "replica/command_failure.hpp"
#include "replica/leaf_keys.hpp"

namespace breakwater::audit {

namespace {

using Exports = std::map<std::string, ExportFile>;
using Export = Exports::value_type;
using SlotMap = std::map<SequenceNumber, StoredSlot>;

constexpr std::string_view kChooseHistory = "audit the stores, and give only the exports of the history to keep";

// Returns the configuration in which the export's slots end, or reach a gap. An export does not know later
// reconfigurations, so any slots that it holds beyond the end of that configuration do not count.
const Period& last_period_of(const ExportFile& file, const AuditedGroup& group) {
  const auto is_passed = [&](const Reconfiguration& end) { return end.slot <= file.last_decided(); };
  return group.periods()[static_cast<std::size_t>(std::ranges::count_if(file.reconfigurations, is_passed))];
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
    std::vector<StoredSlot> slots = decided_in(file, group);
    const Period& last_known = group.periods()[file.reconfigurations.size()];
    for (const auto& [n, record] : file.after_gap) {
      if (!last_known.ends_before(n)) slots.push_back(group.of_slot(n).replay.format.decode_slot(record).value());
    }
    for (const StoredSlot& slot : slots) {
      source.try_emplace(slot.sequence, name);
      if (merged.try_emplace(slot.sequence, slot).first->second.digest == slot.digest) continue;
      return std::unexpected(fmt::format("{} and {} hold different decisions for slot {}, so the group has forked; {}",
                                         source.at(slot.sequence), name, slot.sequence.value, kChooseHistory));
    }
  }
  return merged;
}

// Merges the exports' undecided slots as a new leader would: the highest view of each slot, or the most up-to-date log.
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

// A state is proven by a certificate, or by the votes of f+1 members in the exports, because one of those is correct.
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

// Applies `changes`, which come from Application::take_unsaved(), to `leaves`.
auto changed_leaves(Leaves leaves, const std::vector<Record>& changes) {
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

// Returns an error if an export or the chain has another root after slot `n` than the replay from the export `base`.
std::optional<std::string> contradiction_at(SequenceNumber n, Application& application, const std::string& base,
                                            const Exports& exports, const AuditedGroup& group) {
  for (const auto& [name, file] : exports) {
    if (file.sequence == n && file.root != application.root())
      return fmt::format("{} holds another state of slot {} than {} leads to; {}", name, n.value, base, kChooseHistory);
    const bool ends_here = file.last_decided() == n && !last_period_of(file, group).ends_before(n);
    if (ends_here && file.origin.last_root && *file.origin.last_root != application.root()) {
      return fmt::format(
          "{} ends with another state of slot {} than {} leads to here; use the program and the cluster.toml of its "
          "host, or leave that file out",
          name, n.value, base);
    }
  }

  // Unsigned slots have no proof, but the reconfiguration that follows them names the state that they must reach.
  const Reconfiguration* const end = group.of_slot(n).end;
  if (end == nullptr || end->slot != n || end->root == application.root()) return std::nullopt;
  return fmt::format("{} does not lead to the state with which configuration {} began; {}", base, end->next.number,
                     kChooseHistory);
}

// Executes the slots that follow the checkpoint of `base`, and compares each state that an export holds on the way.
std::expected<LongestHistory, std::string> execute_from(const Export& base, const SlotMap& slots,
                                                        const Exports& exports, const AuditedGroup& group) {
  const std::unique_ptr<StateMachine> machine = group.make_service();
  const Roster founders = initial_roster(base.second.cluster, group.latest().replay.roster.clients());
  Application application(*machine, founders, group.periods().front().replay.execution);
  const auto load = [&](const auto& leaf) { return application.load(leaf.first, leaf.second); };
  if (!std::ranges::all_of(base.second.leaves, load) || !application.finish_loading())
    return std::unexpected(fmt::format("the state in {} does not decode; use the program of that group", base.first));

  for (SequenceNumber n = base.second.sequence;; n = n.next()) {
    if (auto error = contradiction_at(n, application, base.first, exports, group))
      return std::unexpected(std::move(*error));
    application.enter(*group.of_slot(n.next()).chain_entry);
    const auto next = slots.find(n.next());
    if (next == slots.end() || application.group().end()) {
      return LongestHistory{.decided = n,
                            .last = n,
                            .root = application.root(),
                            .leaves = changed_leaves(base.second.leaves, application.take_unsaved()),
                            .clients = application.group().clients(),
                            .time = application.now(),
                            .ends_configuration = application.group().end().has_value()};
    }
    try {
      application.apply({next->first, next->second.view, next->second.batch, false});
    } catch (const CommandFailure& failure) {
      return std::unexpected(
          fmt::format("{}; or leave out that slot and all later ones: plan with --until {}", failure.what(), n.value));
    }
  }
}

// Collects the batches of the slots up to `history.last`, backwards until a slot is in no export.
void collect_batches(const SlotMap& slots, const Exports& exports, const AuditedGroup& group, LongestHistory& history) {
  const auto slot_at = [&](SequenceNumber n) -> std::optional<StoredSlot> {
    if (slots.contains(n)) return slots.at(n);
    for (const auto& [name, file] : exports) {
      if (file.earlier.contains(n)) return group.of_slot(n).replay.format.decode_slot(file.earlier.at(n));
    }
    return std::nullopt;
  };
  SequenceNumber n = history.last;
  for (; n > group.chain()->first_state().slot; n = SequenceNumber(n.value - 1)) {
    const std::optional<StoredSlot> slot = slot_at(n);
    if (!slot) break;
    if (slot->batch != nullptr) history.batches.push_back(slot->batch);
  }
  std::ranges::reverse(history.batches);
  history.last_missing = n;
}

// The earliest time at which a host found agreed time ahead of its clock, and exported its store.
std::optional<AgreedTime> first_seen_ahead(const Exports& exports, const Chain& chain) {
  std::optional<AgreedTime> first;
  for (const auto& [name, file] : exports) {
    const AgreedTime made_at = file.origin.made_at;
    if (is_time_ahead(file, chain, made_at)) first = std::min(first.value_or(made_at), made_at);
  }
  return first;
}

// The first time, from `present` on, at which the records of all calls in missing slots have expired. That is only an
// estimate, because the oldest batch does not limit the agreed time before it.
AgreedTime after_unknown_calls(const LongestHistory& history, const Chain& chain, AgreedTime present) {
  if (history.last_missing.value == 0) return present;
  const AgreedTime made_by = history.batches.empty() ? present : std::min(present, history.batches.front()->time);
  return std::max(present, made_by.plus(2 * longest_deadline_us(chain)));  // a record outlasts its deadline by a window
}

// Returns `entry` with the chain's longest idempotency window, under which any call may have executed.
ChainEntry with_longest_window(ChainEntry entry, const Chain& chain) {
  ServiceSettings& settings = entry.configuration.protocol.service;
  for (const ChainEntry& other : chain.entries()) {
    const std::uint64_t window = other.configuration.protocol.service.get(kIdempotencyWindow);
    if (window > settings.get(kIdempotencyWindow)) settings.set(kIdempotencyWindow, window);
  }
  return entry;
}

}  // namespace

FirstTime set_time_back(LongestHistory& history, const Exports& exports, const AuditedGroup& group, AgreedTime clock,
                        MissingSlots if_missing) {
  const std::optional<AgreedTime> seen_ahead = first_seen_ahead(exports, *group.chain());
  if (!seen_ahead) return {history.time};
  const AgreedTime time = after_unknown_calls(history, *group.chain(), std::max(clock, *seen_ahead));
  if (time >= history.time) return {history.time};
  const bool lacks_slots = history.last_missing.value != 0;
  if (lacks_slots && if_missing == MissingSlots::keep_time) return {history.time, lacks_slots};

  const ChainEntry entry = with_longest_window(*group.of_slot(history.last.next()).chain_entry, *group.chain());
  const std::unique_ptr<StateMachine> machine = group.make_service();
  const Roster founders = initial_roster(group.chain()->group(), group.latest().replay.roster.clients());
  Application application(*machine, founders, group.periods().front().replay.execution);
  for (const auto& [key, value] : history.leaves) application.load(key, value);  // cannot fail: an execution made them
  application.finish_loading();
  application.enter(entry);
  if (!application.set_time_back(time, history.batches)) return {history.time};
  history.leaves = changed_leaves(std::move(history.leaves), application.take_unsaved());
  return {time, lacks_slots};
}

std::expected<LongestHistory, std::string> longest_history(const Exports& exports, const AuditedGroup& group,
                                                           std::optional<SequenceNumber> until) {
  const auto decided = merge_decided(exports, group);
  if (!decided) return std::unexpected(decided.error());
  SlotMap slots = *decided;
  for (const Period& period : group.periods()) slots.merge(merge_undecided(exports, group, period));

  SequenceNumber available, earliest(UINT64_MAX), reached = group.latest().base();
  if (!decided->empty()) reached = std::max(reached, decided->rbegin()->first);
  for (const auto& [name, file] : exports) {
    available = std::max(available, end_of_run(slots, file.sequence));
    earliest = std::min(earliest, file.sequence);
    reached = std::max(reached, file.sequence);
  }
  const SequenceNumber limit = until.value_or(available);
  if (limit < earliest) {
    return std::unexpected(fmt::format(
        "--until {}: these exports begin with the state after slot {}; add an older export, or name a later slot",
        limit.value, earliest.value));
  }
  slots.erase(slots.upper_bound(limit), slots.end());

  // Begin from the checkpoint with the longest gapless run of slots after it. Prefer a proven one, and then the latest.
  const auto rank = [&](const Export& one) {
    const ExportFile& file = one.second;
    return std::tuple(file.sequence <= limit, end_of_run(slots, file.sequence), is_proven(file, exports, group),
                      file.sequence);
  };
  const Export& base = *std::ranges::max_element(exports, {}, rank);
  if (const SequenceNumber end = end_of_run(slots, base.second.sequence); end < std::min(limit, available)) {
    return std::unexpected(
        fmt::format("--until {}: no export has slot {}; add one that has it, or name slot {} or an earlier one",
                    limit.value, end.next().value, end.value));
  }
  auto history = execute_from(base, slots, exports, group);
  if (!history) return history;

  history->decided = std::min(end_of_run(*decided, base.second.sequence), history->last);
  history->available = history->ends_configuration ? history->last : available;
  collect_batches(slots, exports, group, *history);
  history->reached = reached;
  for (const auto& [name, file] : exports) {
    if (file.origin.group_slot <= history->reached) continue;
    history->reached = file.origin.group_slot;
    history->claimant = name;
  }
  if (!is_proven(base.second, exports, group)) history->unproven = base.first;
  return history;
}

}  // namespace breakwater::audit

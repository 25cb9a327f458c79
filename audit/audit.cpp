// The audit (audit/audit.hpp): reads each store, compares their slots and states, and forms the verdict.
#include "audit/audit.hpp"

#include <fmt/format.h>
#include <algorithm>
#include <list>

#include "audit/blame.hpp"
#include "audit/models/sales.hpp"
#include "audit/state_comparator.hpp"
#include "audit/store_report.hpp"
#include "crypto/hash/digest.hpp"
#include "replica/reconfig/membership/past_memberships.hpp"
#include "replica/superseded_history.hpp"

namespace breakwater::audit {

namespace {

MemberStores readable(const std::map<ReplicaId, AuditedStore>& stores) {
  MemberStores members;
  for (const auto& [id, audited] : stores) {
    if (audited.store != nullptr) members.emplace(id, audited.store);
  }
  return members;
}

// Two empty Raft slots conflict too if their terms differ: no leader can continue both logs.
Digest decision_of(const StoredSlot& slot) {
  return slot.commits || slot.batch ? slot.batch_digest() : hash("term", Writer().u64(slot.view.value).take());
}

class Auditor {
 public:
  Auditor(const AuditedGroup& group, const std::map<ReplicaId, AuditedStore>& stores, const OnProgress& progress,
          const std::vector<FormerStore>& former, const UnreadableData& unread)
      : group_(group),
        stores_(stores),
        progress_(progress),
        recomputation_(group, readable(stores),
                       {violations_, states_, report_.uncertainties,
                        [this](ReplicaId id) -> Findings& { return summaries_[id].findings; }}) {
    for (const std::string& line : unread) add_uncertainty({.kind = Kind::unreadable_data, .detail = line});
    if (group.chain() != nullptr) report_.chain = *group.chain();
    const FirstState first = group.first_state();
    report_.slots = first.slot.value;
    report_.from = first.slot.next();
    if (first.slot.value > 0) states_.note(first.slot, first.root, "cluster.toml", false);
    for (const auto& [id, audited] : stores) {
      if (audited.store != nullptr) sources_.push_back({id, audited.store, &summaries_[id]});
    }
    for (const auto& [id, store, has_problems] : former) {
      sources_.push_back({id, store, &former_summaries_.emplace_back(), true});
      former_summaries_.back().has_problems = has_problems;
    }
  }

  Report run() {
    list_members();
    recomputation_.prepare();
    read_all_slots();
    find_lagging_stores();
    find_conflicts();
    recompute();
    compare_sales();
    compare_certified_states();
    if (group_.ever_signs()) verify_signatures();
    exceeds_fault_bound_ = count_convictions(group_, held_convictions_, report_);
    account_for_conflicts(group_, report_);
    compare_roots();
    compare_installed_states();
    compare_abandoned_states();
    judge_mismatches();
    conclude();
    return std::move(report_);
  }

 private:
  using Kind = Uncertainty::Kind;

  struct StoreSummary {
    Findings findings;
    bool has_problems = false;  // in its file; the caller reports them
    std::optional<SequenceNumber> first;
    std::optional<SequenceNumber> read_to;  // the last slot that the audit read; the store may have grown since
    SequenceNumber last_unknown;  // the last slot run on a state that was later replaced, and that no replay reaches
    std::map<SequenceNumber, Digest> states;     // recomputed, after each checkpoint of its present history
    std::set<SequenceNumber> installed;          // the checkpoints whose states it fetched from other replicas
    SequenceNumber replayed_to;                  // the last slot that a replay from slot 1 has reached
    std::optional<MembershipRecord> membership;  // nothing if it cannot be read
    std::set<Digest> voted_in;                   // the names of the configurations in which it voted
    InstalledStates installed_before;            // its fetched states when the audit began to read it
  };

  struct Source {
    ReplicaId replica;  // the store's owner
    const Store* store;
    StoreSummary* summary;
    bool is_former = false;
  };

  void add_uncertainty(Uncertainty uncertainty) { report_.uncertainties.push_back(std::move(uncertainty)); }

  void list_members() {
    for (const ReplicaId id : group_.members()) {
      const auto audited = stores_.find(id);
      if (audited == stores_.end()) {
        report_.missing.insert(id);
        continue;
      }
      for (const std::string& problem : audited->second.problems) summaries_[id].findings.add(problem);
    }
  }

  // The members' stores are read last, so that a running learner's store does not seem to be ahead of all of them.
  void read_all_slots() {
    for (const bool is_former : {true, false}) {
      for (const Source& source : sources_) {
        if (source.is_former == is_former) read_slots(source, recomputation_.replay_for(*source.store));
      }
    }
  }

  void read_slots(const Source& source, CheckedReplay& checked) {
    const auto& [id, store, summary, is_former] = source;
    summary->installed_before = installed_states(*store).value_or(InstalledStates{});
    if (const auto membership = membership_of(*store)) summary->membership = *membership;
    if (summary->membership && group_.chain() != nullptr)
      summary->voted_in = voted_in(*store, *summary->membership, *group_.chain()).value_or(std::set<Digest>{});
    note_foreign_reconfigurations(group_, *store, summary->findings);
    const SequenceNumber last = last_archived(*store);
    std::uint64_t slots_read = 0;
    const auto visit = [&](const HistorySlot& history) {
      const StoredSlot& slot = history.slot;
      progress_(id, {++slots_read, last.value - std::min(last, slot.sequence).value});
      summary->read_to = std::max(summary->read_to.value_or(slot.sequence), slot.sequence);
      if (history.validity == SlotValidity::unproven) {
        summary->findings.add(
            fmt::format("{}: the certificate of slot {} does not hold", store->where(), slot.sequence.value));
        if (!is_former) report_.invalid_in.insert(id);
        return true;
      }
      if (slot.commits) {
        for (const Certificate::Entry& vote : slot.commits->entries)
          last_votes_[vote.signer] = std::max(last_votes_[vote.signer], slot.commits->statement.sequence);
      }
      Decision& decision = decided_[slot.sequence];
      const Digest digest = decision_of(slot);
      if (history.period.is_unproven_for(id)) {
        decision.from_non_members.emplace(digest, store);
      } else {
        decision.stores[digest].insert(id);
        decision.views.insert(slot.view);
      }
      if (history.is_superseded && !history.answers)
        summary->last_unknown = std::max(summary->last_unknown, slot.sequence);
      if (history.answers) summary->replayed_to = slot.sequence;
      checked.check(history);
      if (history.state) recomputed_.insert(slot.sequence);
      if (history.state) note_state(slot.sequence, *history.state, source);
      if (history.state && !history.is_superseded) summary->states[slot.sequence] = *history.state;
      return true;
    };
    const HistoryReport history = walk_history(*store, group_, checked.replay(), signatures_, summary->findings, visit);
    summary->first = history.first;
    if (!is_former) report_.slots = std::max(report_.slots, history.last.value);
  }

  // Finds the stores that end before the longest history. Call it after all stores were read: replicas may be running.
  void find_lagging_stores() {
    for (const auto& [id, audited] : stores_) {
      if (audited.store == nullptr) continue;
      const auto end = summaries_[id].findings.check(end_of(*audited.store, group_));
      if (!end) continue;
      // The store keeps no slots. A forged store may claim the highest possible number, so next() may overflow.
      if (!summaries_[id].first && end->decided.value > 0)
        summaries_[id].first = std::max(end->decided, end->decided.next());
      const Reconfiguration* const ahead = reconfiguration_ahead_of(group_, *audited.store);
      const SequenceNumber decided = ahead == nullptr ? end->decided : std::min(end->decided, ahead->slot);
      const LaggingStore store{id, decided, end->known, last_vote_from_its_store(id)};
      if (store.end.value < report_.slots || store.is_old_copy()) report_.lagging_stores.push_back(store);
    }
  }

  // Returns the last slot on which member `id` voted, if its present store must have a record of that vote; otherwise
  // 0. A store forgets the votes of ended configurations, and a replaced replica had another store.
  SequenceNumber last_vote_from_its_store(ReplicaId id) {
    const SequenceNumber last = last_votes_[id];
    const std::optional<MembershipRecord>& membership = summaries_[id].membership;
    const bool is_kept = membership && membership->votes && last >= membership->votes_from;
    return is_kept || last > group_.latest().base() ? last : SequenceNumber(0);
  }

  void find_conflicts() {
    for (auto& [sequence, decision] : decided_) {
      for (const auto& [digest, store] : decision.from_non_members) {
        const bool agrees = decision.stores.empty()
                                ? decision.from_non_members.count(digest) == decision.from_non_members.size()
                                : decision.stores.contains(digest);
        if (agrees || !disputed_.insert(store).second) continue;
        add_uncertainty({.kind = Kind::non_member_differs, .slot = sequence, .detail = store->where()});
      }
      if (decision.stores.size() > 1) report_.conflicts.push_back({sequence, decision.stores, decision.views, {}});
    }
  }

  // Executes what the walks have left out, except for slots that were decided twice.
  void recompute() {
    report_.knows_service = recomputation_.knows_service();
    const auto is_decided = [&](const StoredSlot& slot) {
      const auto found = decided_.find(slot.sequence);
      if (found == decided_.end()) return false;
      const Decision& decision = found->second;
      const Digest digest = decision_of(slot);
      if (decision.stores.empty()) return decision.from_non_members.contains(digest);
      return decision.stores.size() == 1 && decision.stores.contains(digest);
    };
    std::vector<const Store*> stores(sources_.size());
    std::ranges::transform(sources_, stores.begin(), &Source::store);
    report_.recomputed = recomputation_.finish({stores, is_decided, SequenceNumber(report_.slots)});
    decided_.clear();
  }

  bool is_one_history() const { return report_.conflicts.empty() && report_.checkpoints_in_conflict.empty(); }

  // Finds the sales in which conflicting histories differ.
  void compare_sales() {
    if (report_.conflicts.empty()) return;
    std::list<SalesHistory> histories;
    for (const Source& source : sources_) {
      if (!begins_with_the_first_slot(*source.store, group_.periods().front().base()) ||
          disputed_.contains(source.store))
        continue;
      SalesHistory& history = histories.emplace_back();
      Signatures uncounted;  // all this was read before
      Findings known;
      walk_history(*source.store, group_, uncounted, known, [&](const HistorySlot& slot) {
        history.note(slot);
        return slot.answers.has_value();
      });
    }
    for (auto a = histories.begin(); a != histories.end(); ++a) {
      for (auto b = std::next(a); b != histories.end(); ++b) {
        for (const DoubleSale& sale : sold_differently(*a, *b)) violations_.add(sale);
      }
    }
  }

  void verify_signatures() {
    std::vector<const Store*> stores;
    for (const Source& source : sources_) {
      held_convictions_[source.replica].merge(
          signatures_.read_evidence(group_, *source.store, source.summary->findings));
      stores.push_back(source.store);
    }
    for (const Period& period : group_.periods()) {
      if (period.signatures && !is_one_history()) blame(period, stores, report_, signatures_);
    }
    report_.signatures = signatures_.counts();
    report_.evidence = signatures_.evidence();
  }

  // Finds the checkpoints and reconfigurations whose certified state differs from another certified or replayed one.
  void compare_certified_states() {
    std::map<SequenceNumber, std::set<Digest>> certified;
    for (const Period& period : group_.periods()) {
      if (period.end == nullptr) continue;
      if (period.signatures) certified[period.end->slot].insert(period.end->root);
      states_.note(period.end->slot, period.end->root,
                   fmt::format("the beginning of configuration {}", period.end->next.number), !period.signatures);
    }
    for (const Source& source : sources_) {
      const auto stable = source.summary->findings.check(stable_certificate(*source.store, group_));
      if (!stable || !*stable || !certifies_checkpoint(group_, **stable)) continue;
      certified[(*stable)->statement.sequence].insert((*stable)->statement.digest);
      note_state((*stable)->statement.sequence, (*stable)->statement.digest, source);
    }
    for (auto& [sequence, states] : certified) {
      for (const Source& source : sources_) {
        const auto recomputed = source.summary->states.find(sequence);
        if (recomputed != source.summary->states.end()) states.insert(recomputed->second);
      }
      if (states.size() > 1) report_.checkpoints_in_conflict.push_back(sequence);
    }
  }

  // True for the present store of a convicted replica. The replica may have been correct while it used a former store.
  bool is_of_convicted(const Source& source) const {
    return !source.is_former && report_.accused.contains(source.replica);
  }

  // Compares each store's roots with its own slots, and with every other state of the same checkpoint. Roots are not
  // signed. So in a group that signs, a root that differs is only a finding about that store.
  void compare_roots() {
    std::map<SequenceNumber, std::size_t> holders;
    std::size_t compared = 0;
    for (const Source& source : sources_) {
      if (is_of_convicted(source)) continue;
      compared += source.is_former ? 0 : 1;
      StoreSummary& summary = *source.summary;
      const Reconfiguration* const ahead = reconfiguration_ahead_of(group_, *source.store);
      read_records(*source.store, Table::roots, summary.findings, [&](ByteView key, ByteView value) {
        const std::optional<SequenceNumber> sequence = sequence_of_key(key);
        const std::optional<Digest> root = Digest::from(value);
        if (!sequence || !root || (ahead != nullptr && *sequence > ahead->slot)) return true;
        if (!source.is_former) ++holders[*sequence];
        const auto recomputed = summary.states.find(*sequence);
        const bool is_refuted = recomputed != summary.states.end() && recomputed->second != *root;
        // A former store may have been put aside because of such damage.
        if (!is_refuted || !source.is_former) note_state(*sequence, *root, source);
        if (!is_refuted) return true;
        summary.findings.add(fmt::format("{}: its state after checkpoint {} is not the one that its slots lead to",
                                         source.store->where(), sequence->value));
        return true;
      });
    }
    for (const auto& [n, stores] : holders) {
      if (stores == compared) report_.common_checkpoint = n;
    }
  }

  // Compares the states that replicas fetched. Call it after compare_roots(): a fetch meanwhile erases a store's roots.
  void compare_installed_states() {
    for (const Source& source : sources_) {
      if (is_of_convicted(source)) continue;
      const auto installed = source.summary->findings.check(installed_states(*source.store));
      if (installed && *installed != source.summary->installed_before) {
        add_uncertainty({Kind::fetched_during_audit, source.replica});
      }
      source.summary->installed = installed_checkpoints(*source.store).value_or(std::set<SequenceNumber>{});
      for (const auto& [n, root] : installed.value_or(InstalledStates{})) {
        note_state(n, root, source);
        source.summary->installed.insert(n);
      }
    }
  }

  // Where nothing is signed, a member may have answered clients from a wrong state that it abandoned later. Compares
  // each such state with the others of its slot. If there are none, the verdict leaves out the slots up to that one.
  void compare_abandoned_states() {
    for (const Source& source : sources_) {
      const auto states = source.summary->findings.check(abandoned_states(*source.store));
      for (const auto& [chain_entry, n, root] : states.value_or(std::vector<AbandonedState>{})) {
        const Period* const period = group_.named(chain_entry);
        const bool has_expired = !source.summary->first || n < *source.summary->first;
        if (period == nullptr || period->signatures || has_expired || !source.summary->voted_in.contains(chain_entry))
          continue;
        if (period->ends_before(n)) last_unconfirmed_ = std::max(last_unconfirmed_, period->end->slot);
        else if (!states_.knows(n)) last_unconfirmed_ = std::max(last_unconfirmed_, n);
        else note_state(n, root, source);
      }
    }
  }

  // Stores hold states only at checkpoints. But running replicas compare their states between checkpoints too, and note
  // each mismatch. A replica that names itself, or more peers than may lie, is faulty. The booking service gives all
  // other replicas the recomputed state, so the group tolerates some such replicas. Of another service, that is not
  // known.
  void judge_mismatches() {
    const Period& period = group_.latest();
    const bool is_tolerant = period.signatures && report_.knows_service;
    const std::size_t tolerated = is_tolerant ? period.signatures->quorums().f : 0;
    std::vector<std::pair<SequenceNumber, ReplicaId>> faulty;
    for (const auto& [id, audited] : stores_) {
      if (audited.store == nullptr || report_.accused.contains(id)) continue;
      StateMismatches mismatches = state_mismatches(*audited.store, period.name());
      mismatches.insert(audited.mismatches.begin(), audited.mismatches.end());
      std::erase_if(mismatches, [&](const auto& with) { return report_.accused.contains(with.first); });
      if (mismatches.contains(id) || mismatches.size() > tolerated)
        faulty.emplace_back(std::ranges::min_element(mismatches, {}, &StateMismatches::value_type::second)->second, id);
    }
    if (faulty.size() <= tolerated) return;
    const auto [slot, id] = std::ranges::min(faulty);
    report_.states_differ_at = slot;
    add_uncertainty({Kind::reported_mismatch, id, slot});
  }

  void note_state(SequenceNumber n, const Digest& root, const Source& source) {
    const Period& period = group_.of_slot(n);
    states_.note(n, root, source.store->where(), !period.signatures && !period.is_unproven_for(source.replica));
  }

  // Equal batches give equal results only on equal states, and states can be compared only at checkpoints. So a store
  // counts from the first checkpoint after which it holds all slots.
  SequenceNumber comparable_from(const StoreSummary& summary) const {
    const std::uint64_t first = summary.first.value_or(SequenceNumber(1)).value;
    const Period& period = group_.of_slot(SequenceNumber(first));
    if (first == period.base().value + 1) return SequenceNumber(first);
    const std::uint64_t interval = period.replay.execution.checkpoint_interval;
    const std::uint64_t skipped = (interval - (first - 1) % interval) % interval;
    const SequenceNumber from(first + std::min(skipped, UINT64_MAX - first));
    return period.ends_before(from) ? period.end->slot.next() : from;
  }

  // Two replicas may have executed the same slots on different states. Their roots would show that, but an installation
  // erases them. So the verdict leaves out the slots before an installed state, unless a replay confirms both that
  // state and the replaced one. Other stores' roots confirm nothing: f+1 faulty replicas can invent one.
  void exclude_unconfirmed(const Source& source) {
    for (const SequenceNumber n : source.summary->installed) {
      if (n < report_.to && !recomputed_.contains(n)) report_.from = std::max(report_.from, n.next());
    }
    const SequenceNumber last = source.summary->last_unknown;
    if (last < report_.to) {
      report_.from = std::max(report_.from, last.next());
    } else if (last > SequenceNumber(0) && report_.from <= report_.to) {
      add_uncertainty({.kind = Kind::unconfirmed_state,
                       .replica = source.replica,
                       .awaited = std::max(last, SequenceNumber(report_.slots))});
    }
  }

  // Returns the last slot that all unconvicted members have reached. With `of_voters`, only voting members count.
  SequenceNumber common_end(bool of_voters) const {
    const auto counts = [&](ReplicaId id) {
      const std::optional<MembershipRecord>& membership = summaries_.at(id).membership;
      const bool votes = !membership || (membership->votes && membership->chain_entry == group_.latest().name());
      return !report_.accused.contains(id) && (votes || !of_voters);
    };
    SequenceNumber end(report_.slots);
    for (const auto& [id, summary] : summaries_) {
      if (summary.read_to && counts(id)) end = std::min(end, *summary.read_to);
      // This store knows the latest configuration but does not vote, so its member must vote with another store.
      const bool is_learner =
          summary.membership && !summary.membership->votes && summary.membership->chain_entry == group_.latest().name();
      if (is_learner && group_.has_changed() && !report_.accused.contains(id))
        end = std::min(end, group_.latest().base());
    }
    for (const LaggingStore& store : report_.lagging_stores) {
      if (counts(store.replica) || (store.is_old_copy() && !report_.accused.contains(store.replica)))
        end = std::min(end, store.end);
    }
    return end;
  }

  // True if one intact store replays from slot 1 to `end`, and confirms each state that another store began from.
  bool one_replay_covers(SequenceNumber end) const {
    SequenceNumber replayed;
    for (const Source& source : sources_) {
      if (source.summary->findings.lines().empty()) replayed = std::max(replayed, source.summary->replayed_to);
    }
    const auto is_confirmed = [&](SequenceNumber n) { return n <= replayed && recomputed_.contains(n); };
    return replayed >= end && std::ranges::all_of(sources_, [&](const Source& source) {
             const StoreSummary& summary = *source.summary;
             return is_of_convicted(source) || (summary.first <= replayed.next() && summary.last_unknown <= replayed &&
                                                std::ranges::all_of(summary.installed, is_confirmed));
           });
  }

  // Sets the slots that the verdict is about.
  void find_range() {
    if (group_.has_changed() && is_one_history() && one_replay_covers(common_end(true))) {
      report_.to = common_end(true);
      return;
    }
    for (const ReplicaId member : group_.members()) {
      if (!report_.accused.contains(member)) report_.from = std::max(report_.from, comparable_from(summaries_[member]));
    }
    report_.to = common_end(false);
    for (const Source& source : sources_) {
      if (!is_of_convicted(source)) exclude_unconfirmed(source);
    }
  }

  std::optional<StoreCoverage> coverage_of(const Source& source) const {
    const StoreSummary& summary = *source.summary;
    const auto end = end_of(*source.store, group_);
    if (!summary.membership || !end) return std::nullopt;
    const MembershipRecord& membership = *summary.membership;
    const Reconfiguration* const ahead = reconfiguration_ahead_of(group_, *source.store);
    const SequenceNumber decided = ahead == nullptr ? end->decided : std::min(end->decided, ahead->slot);
    SequenceNumber from = summary.first ? comparable_from(summary) : std::max(decided, decided.next());
    if (from > membership.votes_from) from = std::max(from, summary.last_unknown.next());
    const std::vector<Reconfiguration> reconfigurations =
        reconfigurations_of(*source.store).value_or(std::vector<Reconfiguration>{});
    const bool has_left = !membership.votes &&
                          std::ranges::count(reconfigurations, membership.chain_entry, &Reconfiguration::previous) > 0;
    const bool is_intact = !summary.has_problems && summary.findings.lines().empty();
    return StoreCoverage{source.replica, is_intact, summary.voted_in, from, decided, has_left};
  }

  // Lets the verdict begin after the slots for which these stores cannot vouch, in a group that has changed.
  void exclude_coverage_gaps() {
    if (!group_.has_changed()) return;
    std::vector<StoreCoverage> store_coverages;
    for (const Source& source : sources_) {
      const std::optional<StoreCoverage> covered = coverage_of(source);
      if (!covered) continue;
      store_coverages.push_back(*covered);
      // Another store's replay does not show what a present member decided in slots that have expired.
      const bool votes_now =
          source.summary->membership->votes && source.summary->membership->chain_entry == group_.latest().name();
      if (votes_now && !source.is_former && !is_of_convicted(source) &&
          covered->holds_from > group_.latest().base().next())
        report_.from = std::max(report_.from, covered->holds_from);
    }
    Coverage coverage = coverage_of_ended(group_, store_coverages);
    report_.coverage_gaps = std::move(coverage.coverage_gaps);
    report_.from = std::max({report_.from, coverage.from, last_unconfirmed_.next()});
    for (const FaultBoundExceeded& ended : report_.fault_bound_exceeded)
      report_.from = std::max(report_.from, ended.to.next());
  }

  // True if the latest configuration began within the fault bound, and its members have not yet all decided a slot.
  bool has_just_begun() const {
    const SequenceNumber base = group_.latest().base();
    const bool is_guaranteed = report_.fault_bound_exceeded.empty() || report_.fault_bound_exceeded.back().to < base;
    return is_guaranteed && (report_.to == base || report_.slots == base.value);
  }

  // Lets the verdict begin where the recomputed slots do that lead to its last slot. Returns false if there are none.
  bool exclude_slots_not_recomputed() {
    report_.compared_from = report_.from;
    const auto run = std::ranges::find_if(
        report_.recomputed, [&](const RecomputedSlots& slots) { return slots.covers(report_.to, report_.to); });
    if (run == report_.recomputed.end()) return false;
    report_.from = std::max(report_.from, run->after.next());
    return true;
  }

  void add_lack_of_recomputation() {
    const auto later = std::ranges::upper_bound(report_.recomputed, report_.to, {}, &RecomputedSlots::after);
    if (later != report_.recomputed.end()) {
      add_uncertainty({.kind = Kind::behind_recomputation, .slot = report_.to, .awaited = later->after});
    } else {
      const Kind kind = group_.latest().signatures ? Kind::no_certified_checkpoint : Kind::no_equal_checkpoint;
      add_uncertainty({.kind = kind, .slot = report_.to});
    }
  }

  void conclude() {
    for (const auto& [id, summary] : summaries_) {
      for (std::string& line : summary.findings.lines()) report_.damage.push_back({id, std::move(line)});
    }
    for (const StoreSummary& summary : former_summaries_) {
      for (std::string& line : summary.findings.lines()) report_.former_damage.push_back(std::move(line));
    }
    for (auto& [suite, sale] : violations_.double_sold) report_.double_sold.push_back(std::move(sale));
    report_.call_violations = std::move(violations_.calls);
    // The audit needs the decisions of every member that may be honest.
    for (const ReplicaId member : group_.members()) {
      if (report_.accused.contains(member)) continue;
      if (report_.missing.contains(member)) {
        add_uncertainty({Kind::store_missing, member});
      } else if (stores_.at(member).store == nullptr) {
        add_uncertainty({Kind::store_unreadable, member});
      } else if (std::ranges::count(report_.damage, member, &Damage::replica) > 0) {
        add_uncertainty({Kind::store_damaged, member});
      }
    }
    for (const LaggingStore& store : report_.lagging_stores) {
      // A lagging store matters only if its replica voted on a slot that no store here holds.
      if (report_.accused.contains(store.replica) || store.voted.value <= report_.slots) continue;
      add_uncertainty({Kind::vote_without_slot, store.replica});
    }
    find_range();
    if (recomputation_.has_reached_end()) report_.to = std::min(report_.to, report_.recomputed.back().to);
    const bool stores_overlap = report_.from <= report_.to;
    exclude_coverage_gaps();
    const bool has_no_common_slot = report_.slots > group_.periods().front().base().value &&
                                    report_.to < report_.from && !(stores_overlap && has_just_begun());
    if (has_no_common_slot) add_uncertainty({.kind = Kind::no_common_slot, .awaited = report_.from});
    const bool is_recomputed = exclude_slots_not_recomputed();
    // If histories differ, one may lack its beginning or its end here, and the second sale may be in the missing part.
    report_.sales_are_known = is_one_history() && is_recomputed;
    if (!is_recomputed && !has_no_common_slot) add_lack_of_recomputation();
    if (exceeds_fault_bound_) add_uncertainty({Kind::too_many_convicted});
    if (states_.differ_at()) {
      report_.states_differ_at = states_.differ_at();
      add_uncertainty(
          {.kind = Kind::states_differ, .slot = *states_.differ_at(), .detail = states_.differing_stores()});
    }
    const bool states_violate = !report_.checkpoints_in_conflict.empty() || states_.proofs_differ();
    // A backup accepts a request without checking its signature if the client vouched for it. No store records that.
    const bool has_unsigned = report_.signatures.requests_forged != 0;
    if (has_unsigned) add_uncertainty({Kind::forged_request});
    if (!report_.conflicts.empty() || !report_.double_sold.empty() || !report_.call_violations.empty() ||
        (has_unsigned && exceeds_fault_bound_) || states_violate) {
      report_.verdict = Verdict::violated;
      report_.uncertainties.clear();
    } else if (!report_.uncertainties.empty()) {
      report_.verdict = Verdict::indeterminate;
    }
  }

  struct Decision {
    std::map<Digest, std::set<ReplicaId>> stores;
    std::set<ViewNumber> views;
    std::multimap<Digest, const Store*> from_non_members;
  };

  const AuditedGroup& group_;
  const std::map<ReplicaId, AuditedStore>& stores_;
  const OnProgress& progress_;
  Signatures signatures_;
  HeldConvictions held_convictions_;
  Report report_;
  std::map<ReplicaId, StoreSummary> summaries_;  // of the members' present stores
  std::list<StoreSummary> former_summaries_;
  std::vector<Source> sources_;  // every store that can be read
  std::map<SequenceNumber, Decision> decided_;
  std::map<ReplicaId, SequenceNumber> last_votes_;  // from valid certificates
  Violations violations_;
  std::set<const Store*> disputed_;  // non-members' stores whose unsigned slots differ from another store
  StateComparator states_;
  SequenceNumber last_unconfirmed_;      // the last slot of an abandoned state that nothing can be compared with
  std::set<SequenceNumber> recomputed_;  // the checkpoints that the replay of any store reached
  bool exceeds_fault_bound_ = false;
  Recomputation recomputation_;
};

}  // namespace

Report run_audit(const AuditedGroup& group, const std::map<ReplicaId, AuditedStore>& stores, const OnProgress& progress,
                 const std::vector<FormerStore>& former, const UnreadableData& unread) {
  return Auditor(group, stores, progress, former, unread).run();
}

}  // namespace breakwater::audit

// Walks one store's decided slots in order, checks their signatures, and replays them as long as none is missing.
// Installing a state fetched from others abandons the replica's own history, so one store may hold several histories.
#include "audit/history.hpp"

#include <fmt/format.h>
#include <algorithm>
#include <map>
#include <utility>

#include "audit/store_report.hpp"
#include "core/mutant.hpp"
#include "replica/reconfig/membership/past_memberships.hpp"
#include "replica/superseded_history.hpp"
#include "store/repair.hpp"

namespace breakwater::audit {

namespace {

class HistoryWalker {
 public:
  HistoryWalker(const Store& store, const AuditedGroup& group, Replay& replay, Signatures& signatures,
                Findings& findings, const std::function<bool(const HistorySlot&)>& visit)
      : store_(store),
        group_(group),
        signatures_(signatures),
        findings_(findings),
        visit_(visit),
        replay_(replay),
        reconfiguration_ahead_(reconfiguration_ahead_of(group, store)) {}

  HistoryReport run() {
    const auto checkpoint = findings_.check(checkpoint_of(store_));  // first, because a running replica adds slots
    if (auto installed = findings_.check(installed_checkpoints(store_))) installed_checkpoints_ = std::move(*installed);
    forget_impossible_states();
    for (const AbandonedState& state : abandoned_states(store_).value_or(std::vector<AbandonedState>{})) {
      if (!group_.of_slot(state.slot).signatures) abandoned_at_.insert(state.slot);
    }
    const auto listed = store_.scan_keys(Table::transcripts, [&](ByteView key) {
      if (is_superseded_slot(key)) superseded_.emplace(Reader(key).ordered_u64(), Bytes(key.begin(), key.end()));
      return true;
    });
    if (!listed) findings_.add(listed.error().message);

    read_records(store_, Table::archive, findings_, [&](ByteView key, ByteView record) {
      const std::optional<SequenceNumber> n = sequence_of_key(key);
      if (n && begins_another_history(*n)) {
        end_history();
        previous_ = *std::prev(installed_checkpoints_.lower_bound(*n));  // the next slot follows from that state
      }
      if (n && was_transferred(*n)) {
        end_history();
        previous_ = SequenceNumber(n->value - 1);
      }
      if (is_over_) return false;
      read(n.value_or(SequenceNumber(0)), record, true);
      if (n) archived_ = *n;
      return !is_over_;
    });
    if (!is_over_) end_history();
    while (!is_over_ && !superseded_.empty()) {
      const SequenceNumber before(superseded_.begin()->first - 1);
      if (previous_ != before) can_apply_ = false;  // what came before it is gone
      previous_ = before;
      read_superseded(superseded_.begin());
    }
    const SequenceNumber state =
        is_whole_ && !installed_checkpoints_.empty() ? *installed_checkpoints_.rbegin() : SequenceNumber(0);
    if (state > report_.last) report_.last = std::max(report_.last, proven_part(state));
    const bool is_at_its_end = reconfiguration_ahead_ != nullptr && report_.last >= reconfiguration_ahead_->slot;
    if (report_.first && is_whole_ && !is_over_ && !is_at_its_end && checkpoint &&
        std::max(report_.last, state) < *checkpoint) {
      findings_.add(fmt::format("{}: the archive ends at slot {}, before checkpoint {}", store_.where(),
                                report_.last.value, checkpoint->value));
    }
    return report_;
  }

 private:
  using SupersededSlots = std::multimap<std::uint64_t, Bytes>;

  // An installed state comes from a checkpoint, so it cannot be later than the store's current checkpoint.
  void forget_impossible_states() {
    const auto checkpoint = checkpoint_of(store_);
    if (!checkpoint || installed_checkpoints_.empty() || *installed_checkpoints_.rbegin() <= *checkpoint) return;
    findings_.add(fmt::format("{}: it claims to have installed a state at slot {}, after its last checkpoint",
                              store_.where(), installed_checkpoints_.rbegin()->value));
    installed_checkpoints_.erase(installed_checkpoints_.upper_bound(*checkpoint), installed_checkpoints_.end());
  }

  // Returns `state`, the slot of an installed state, or a lower slot if only that is proven. Any store can claim such a
  // state; only a reconfiguration or a stable certificate proves how far the group got.
  SequenceNumber proven_part(SequenceNumber state) const {
    const Period& period = group_.of_slot(state);
    if (!period.signatures || period.end != nullptr) return state;
    const auto stable = verified_stable_certificate(store_, period);
    return stable ? std::min(state, stable->statement.sequence) : period.base();
  }

  // True if slot `n` was fetched along with an installed state, as a learner does where nothing is signed.
  bool was_transferred(SequenceNumber n) const {
    return group_.chain() != nullptr && has_begun_ && installed_checkpoints_.contains(n) && n != previous_.next() &&
           !group_.of_slot(n).signatures;
  }

  // True if a state was installed between the previous slot and this one.
  bool begins_another_history(SequenceNumber n) const {
    const auto installed = installed_checkpoints_.lower_bound(archived_);
    return installed != installed_checkpoints_.end() && *installed < n;
  }

  // Reads the rest of a history that an installed state replaced. Slots above that state are in Table::transcripts.
  void end_history() {
    if (installed_checkpoints_.empty()) return;
    while (!is_over_ && superseded_.contains(previous_.value + 1))
      read_superseded(superseded_.find(previous_.value + 1));
    can_apply_ = has_diverged_ = false;
  }

  void read_superseded(SupersededSlots::iterator entry) {
    const auto record = findings_.check(store_.get(Table::transcripts, entry->second));
    const SequenceNumber n(entry->first);
    superseded_.erase(entry);
    if (record && *record) read(n, **record, false);
  }

  // True if the record comes from a configuration that had ended before slot `n`.
  bool is_void(SequenceNumber n, ByteView record, bool is_archived, bool is_superseded) const {
    const Period& period = group_.of_slot(n);
    if (can_apply_ && period.end == nullptr && replay_.has_ended_before(period, n)) {
      return true;  // the configuration has ended, but no store has its end certificate yet
    }
    const std::span<const Period> ended(group_.periods().data(), &period);
    if (ended.empty()) return false;
    for (const ProofFormat* format : group_.formats()) {
      const auto slot = format->make_checker == nullptr ? std::nullopt : format->decode_slot(record);
      if (!slot || !slot->commits || slot->sequence != n) continue;
      const Period* const signers = group_.named(slot->commits->statement.cluster);
      return signers != nullptr && signers->ends_before(n) && signers->signatures &&
             signers->signatures->certifies(*slot);
    }
    // An unsigned slot names no configuration. A member with a wrong state can miss its configuration's end, and go on.
    const bool missed_an_end = has_diverged_ || !is_archived || (is_superseded && period.signatures) ||
                               (reconfiguration_ahead_ != nullptr && n > reconfiguration_ahead_->slot);
    const auto could_have_written = [&](const Period& p) { return p.replay.format.is_unsigned_slot(record); };
    return missed_an_end && std::ranges::any_of(ended, could_have_written);
  }

  void read(SequenceNumber n, ByteView record, bool is_archived) {
    const bool is_superseded =
        !is_archived || (!installed_checkpoints_.empty() && n <= *installed_checkpoints_.rbegin());
    if (is_void(n, record, is_archived, is_superseded)) return;
    const Period& period = group_.of_slot(n);
    const std::optional<StoredSlot> slot = period.replay.format.decode_slot(record);
    if (!slot || slot->sequence != n) {
      findings_.add(fmt::format("{}: archived slot {} does not decode", store_.where(), n.value));
      is_whole_ = can_apply_ = false;
      return;
    }
    if (!std::exchange(has_begun_, true)) can_apply_ = replay_.begin_at(n, store_);
    else if (n != previous_.next()) note_gap(n);
    if (is_over_) return;
    if (is_archived && !report_.first) report_.first = n;  // abandoned slots may be much older than the archive
    previous_ = n;

    HistorySlot visited{*slot, period, SlotValidity::decided, is_superseded, {}, {}, {}, replay_.application().group()};
    if (period.signatures) visited.validity = signatures_.verify(period, *slot);
    if (visited.validity == SlotValidity::unproven) is_whole_ = false;
    if (visited.validity == SlotValidity::unproven && !mutant(Mutant::audit_uncertified)) can_apply_ = false;
    if (is_whole_ && is_archived) report_.last = n;
    if (can_apply_ && !replay_.agrees_with(*slot)) {
      findings_.add(fmt::format("{}: slot {} changed while it was read", store_.where(), n.value));
      can_apply_ = false;
    }
    if (can_apply_) apply(visited);
    is_over_ = !visit_(visited);
  }

  void apply(HistorySlot& visited) {
    const SequenceNumber n = visited.slot.sequence;
    Replay::AppliedSlot outcome = replay_.apply(visited.slot, abandoned_at_.contains(n));
    visited.answers = std::move(outcome.answers);
    visited.inherited = std::move(outcome.inherited);
    visited.state = outcome.state;
    visited.now = replay_.application().now();
    const Reconfiguration* const end = visited.period.end;
    if (end != nullptr && end->slot == n && visited.state != end->root) {  // the group went on from another state
      has_diverged_ = true;
      can_apply_ = false;
    }
  }

  // Reports a gap in the archive. Replicas archive each slot once and in order, so a missing slot must have been lost.
  void note_gap(SequenceNumber n) {
    is_whole_ = can_apply_ = false;
    if (mutant(Mutant::audit_skips_gap)) {
      is_over_ = true;
      return;
    }
    const std::uint64_t first = previous_.value + 1, last = n.value - 1;
    findings_.add(first == last ? fmt::format("{}: slot {} is missing", store_.where(), first)
                                : fmt::format("{}: slots {} to {} are missing", store_.where(), first, last));
  }

  const Store& store_;
  const AuditedGroup& group_;
  Signatures& signatures_;
  Findings& findings_;
  const std::function<bool(const HistorySlot&)>& visit_;
  Replay& replay_;
  const Reconfiguration* reconfiguration_ahead_;
  bool has_diverged_ = false;  // this history's state at a reconfiguration differs from the one agreed there

  std::set<SequenceNumber> installed_checkpoints_;
  std::set<SequenceNumber> abandoned_at_;
  SupersededSlots superseded_;  // keys in Table::transcripts
  SequenceNumber previous_;     // the slot that was read last
  SequenceNumber archived_;     // the slot that was read last from the archive
  bool can_apply_ = false;      // the state before the next slot is known
  bool has_begun_ = false;
  bool is_whole_ = true;  // no slot so far was missing or unproven
  bool is_over_ = false;
  HistoryReport report_;
};

}  // namespace

HistoryReport walk_history(const Store& store, const AuditedGroup& group, Signatures& signatures, Findings& findings,
                           const std::function<bool(const HistorySlot&)>& visit) {
  Replay replay(group);
  return walk_history(store, group, replay, signatures, findings, visit);
}

HistoryReport walk_history(const Store& store, const AuditedGroup& group, Replay& replay, Signatures& signatures,
                           Findings& findings, const std::function<bool(const HistorySlot&)>& visit) {
  return HistoryWalker(store, group, replay, signatures, findings, visit).run();
}

}  // namespace breakwater::audit

// Restores the engine's state after a restart, from the records of the journal (pbft/journal_records.hpp).
#include <fmt/format.h>

#include "core/mutant.hpp"
#include "pbft/engine.hpp"
#include "pbft/state/removed_rules.hpp"

namespace breakwater::pbft {

namespace {

bool survives_restart(const journal::Entry& entry) {
  if (std::holds_alternative<journal::View>(entry) || std::holds_alternative<journal::Prepared>(entry))
    return remembers_view();
  return !std::holds_alternative<journal::Accepted>(entry) || !mutant(Mutant::forget_votes);
}

// In a view record after view 0, the replica either is still changing to that view, or has the view's new-view.
bool is_consistent(const journal::Entry& entry) {
  const auto* const view = std::get_if<journal::View>(&entry);
  if (view == nullptr) return true;
  const bool is_first = view->view == ViewNumber(0);
  if (view->new_view == nullptr) return view->is_changing != is_first;
  return !view->is_changing && !is_first && view->new_view->view() == view->view;
}

}  // namespace

std::optional<std::string> PbftEngine::recover(const Recovered& recovered) {
  // Sorted by type, so that the view is restored first. The view decides which slot records are current.
  std::multimap<std::size_t, journal::Entry> entries;
  for (const auto& [key, value] : recovered.journal) {
    std::optional<journal::Entry> entry = journal::read(key, value);
    if (!entry || !is_consistent(*entry)) return fmt::format("the journal's record '{}' does not decode", to_hex(key));
    if (survives_restart(*entry)) entries.emplace(entry->index(), std::move(*entry));
  }

  for (const auto& [kind, entry] : entries) {
    if (const auto* view = std::get_if<journal::View>(&entry)) {
      voter_.restart(*view);
      if (view->own_view_change != nullptr) view_change_log_.add(view->own_view_change);
    }
    if (const auto* checkpoint = std::get_if<journal::OwnCheckpoint>(&entry))
      own_checkpoints_.restore(checkpoint->vote);
    log_.restore(entry, view_);
  }
  for (const auto& [n, slot] : log_.slots()) {
    if (slot.prepared && slot.prepared_batch == nullptr && slot.prepared->digest() != kNullDigest)
      return fmt::format("the body of prepared slot {} is missing from the journal", n.value);
  }
  for (const Bytes& record : recovered.evidence) fault_detector_.restore(record);
  deferred_.restore();

  checkpoints_.reconcile_with_stable();  // a state that was wrong before the restart is wrong after it
  end_rollback_check_if_over();
  // The group may still need this replica's vote on the checkpoint at which it joins.
  if (const SnapshotPtr& joined = recovered.checkpoint; joined && config_.is_checkpoint(joined->sequence))
    checkpoints_.take_checkpoint(joined->sequence, joined->root);
  // The journal lacks the new-view's proposals whose batches were missing.
  view_change_protocol_.adopt_proposals_above(log_.low_watermark());
  return std::nullopt;
}

}  // namespace breakwater::pbft

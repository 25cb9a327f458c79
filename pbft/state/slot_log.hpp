// The message log of OSDI '99, section 4.2, between the watermarks of section 4.3.
#pragma once

#include <map>

#include "core/engine/outbox.hpp"
#include "pbft/journal_records.hpp"
#include "pbft/state/decisions.hpp"
#include "pbft/state/slot.hpp"
#include "pbft/state/view_state.hpp"

namespace breakwater::pbft {

// The slots of the log window, and their records in the journal. Only discard_up_to() invalidates a Slot&.
class SlotLog {
 public:
  using Slots = std::map<SequenceNumber, Slot>;

  SlotLog(const Config& config, const Decisions& decisions, Outbox& outbox)
      : config_(config), decisions_(decisions), outbox_(outbox), low_watermark_(config.base) {}

  SequenceNumber low_watermark() const { return low_watermark_; }
  SequenceNumber high_watermark() const { return low_watermark_.plus(config_.log_window); }
  bool is_between_watermarks(SequenceNumber n) const { return n > low_watermark_ && n <= high_watermark(); }
  // Whether the replica takes messages for this slot. Deviation: the window also ends one log window after the last
  // executed slot, so a replica that is far behind casts no votes until it has caught up.
  bool in_window(SequenceNumber n) const;
  const std::optional<Certificate>& stable_certificate() const { return stable_certificate_; }
  // The highest slot that is known to be decided, here or under the stable checkpoint.
  SequenceNumber highest_decided() const { return std::max(decisions_.highest(), low_watermark_); }

  const Slots& slots() const { return slots_; }
  const Slot* find(SequenceNumber n) const;
  // Returns the slot, which it creates if needed. The caller guarantees that the slot is in the window, or exists.
  Slot& find_or_add(SequenceNumber n) { return slots_[n]; }

  // Writes the slot's accepted proposal to the journal, with its batch and this replica's prepare.
  void journal_accepted(Slot& slot);
  // Forgets the proposals of the current view. Certificates, decisions and votes stay.
  void forget_proposals();
  // Discards the slots up to a stable checkpoint. The caller guarantees a valid certificate above the low watermark.
  void discard_up_to(const Certificate& stable);

  // Restores one record of the journal, and ignores those of other parts. The view must be restored already, and the
  // entries must come in the order of the types in journal::Entry.
  void restore(const journal::Entry& entry, const ViewState& view);

 private:
  void journal_body(Slot& slot);
  void restore(const journal::Accepted& entry, const ViewState& view);
  void restore(const journal::Body& entry);
  void restore(const journal::Prepared& entry, const ViewState& view);

  const Config& config_;
  const Decisions& decisions_;
  Outbox& outbox_;
  SequenceNumber low_watermark_;                   // h, the stable checkpoint; it only grows
  std::optional<Certificate> stable_certificate_;  // proves h; absent while h is the base of the configuration
  Slots slots_;                                    // all between the watermarks
};

}  // namespace breakwater::pbft

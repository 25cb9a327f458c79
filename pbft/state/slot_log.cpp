#include "pbft/state/slot_log.hpp"

#include <algorithm>

#include "core/mutant.hpp"
#include "pbft/limits.hpp"

namespace breakwater::pbft {

bool SlotLog::in_window(SequenceNumber n) const {
  if (mutant(Mutant::no_high_watermark)) return n > low_watermark_;
  return is_between_watermarks(n) && n <= decisions_.executed().plus(config_.log_window);
}

const Slot* SlotLog::find(SequenceNumber n) const {
  const auto found = slots_.find(n);
  return found == slots_.end() ? nullptr : &found->second;
}

void SlotLog::journal_body(Slot& slot) {
  const SequenceNumber n = slot.pre_prepare->statement.sequence;
  if (slot.batch == nullptr || std::ranges::count(slot.bodies, slot.batch->digest, &Batch::digest) > 0) return;
  slot.bodies.push_back(slot.batch);
  outbox_.persist(journal::record_of(journal::Body{n, slot.batch}));

  const auto is_unused = [&](const BatchPtr& body) { return !slot.refers_to(body->digest); };
  if (static_cast<std::size_t>(std::ranges::count_if(slot.bodies, is_unused)) <= kMaxBodiesPerSlot) return;
  const auto oldest = std::ranges::find_if(slot.bodies, is_unused);
  outbox_.erase(Table::journal, journal::body_key(n, (*oldest)->digest));
  slot.bodies.erase(oldest);
}

void SlotLog::journal_accepted(Slot& slot) {
  journal_body(slot);
  const auto own_prepare = slot.own_prepare ? std::optional(slot.own_prepare->header) : std::nullopt;
  outbox_.persist(journal::record_of(journal::Accepted{*slot.pre_prepare, own_prepare}));
}

void SlotLog::forget_proposals() {
  for (auto& [n, slot] : slots_) slot.forget_proposals();
}

void SlotLog::discard_up_to(const Certificate& stable) {
  BW_ASSERT(stable.statement.sequence > low_watermark_);
  low_watermark_ = stable.statement.sequence;
  stable_certificate_ = stable;
  outbox_.persist(journal::record_of(journal::Stable{stable}));

  for (auto it = slots_.begin(); it != slots_.end() && it->first <= low_watermark_; it = slots_.erase(it)) {
    const auto& [n, slot] = *it;
    outbox_.erase(Table::journal, journal::accepted_key(n));
    outbox_.erase(Table::journal, journal::prepared_key(n));
    for (const BatchPtr& body : slot.bodies) outbox_.erase(Table::journal, journal::body_key(n, body->digest));
  }
}

void SlotLog::restore(const journal::Entry& entry, const ViewState& view) {
  if (const auto* stable = std::get_if<journal::Stable>(&entry)) {
    stable_certificate_ = stable->votes;
    low_watermark_ = stable->votes.statement.sequence;
  }
  if (const auto* accepted = std::get_if<journal::Accepted>(&entry)) restore(*accepted, view);
  if (const auto* body = std::get_if<journal::Body>(&entry)) restore(*body);
  if (const auto* prepared = std::get_if<journal::Prepared>(&entry)) restore(*prepared, view);
}

void SlotLog::restore(const journal::Accepted& entry, const ViewState& view) {
  const auto& [pre_prepare, own] = entry;
  const Statement& proposal = pre_prepare.statement;
  if (proposal.sequence <= low_watermark_ || view.refusal(proposal.view)) return;

  Slot& slot = slots_[proposal.sequence];
  slot.pre_prepare = slot.claimed = pre_prepare;
  if (!own) return;
  slot.own_prepare = std::make_shared<Prepare>(*own, proposal.signer, pre_prepare.signature);
  slot.prepares[config_.self] = *own;
}

void SlotLog::restore(const journal::Body& entry) {
  if (entry.sequence <= low_watermark_) return;
  Slot& slot = slots_[entry.sequence];
  slot.bodies.push_back(entry.batch);
  if (slot.pre_prepare && slot.pre_prepare->statement.digest == entry.batch->digest) slot.batch = entry.batch;
}

void SlotLog::restore(const journal::Prepared& entry, const ViewState& view) {
  const auto& [prepared, own] = entry;
  if (prepared.sequence() <= low_watermark_) return;

  Slot& slot = slots_[prepared.sequence()];
  slot.prepared = prepared;
  slot.prepared_batch = slot.find_body(prepared.digest());
  slot.commits[config_.self] = own;
  if (!view.refusal(own.statement.view)) slot.own_commit = std::make_shared<Commit>(own);
}

}  // namespace breakwater::pbft

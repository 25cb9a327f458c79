// Writes the engine's journal (pbft/journal_records.hpp), and recovers from it.
#include <algorithm>

#include <fmt/format.h>
#include "core/engine/retention.hpp"
#include "core/mutant.hpp"
#include "pbft/engine.hpp"
#include "pbft/limits.hpp"

namespace breakwater::pbft {

namespace {

bool survives_restart(const journal::Entry& entry) {
  if (std::holds_alternative<journal::View>(entry) || std::holds_alternative<journal::Prepared>(entry))
    return !mutant(Mutant::forget_view);
  return !std::holds_alternative<journal::Accepted>(entry) || !mutant(Mutant::forget_votes);
}

}  // namespace

void PbftEngine::journal_view() {
  const auto own = view_changes_.find(config_.self);
  save(journal::View{view_, view_changing_, own == view_changes_.end() ? nullptr : own->second, new_view_});
  view_record_ = ViewRecord::unsaved;
}

// Stores the new-view of the view just entered, for audits after more than f replicas lied. It holds what a quorum said
// when it left the earlier views. The keys form a ring by view number, which bounds the table without tracking its
// contents.
void PbftEngine::keep_transcript() {
  outbox_.put(Table::transcripts, Writer().ordered_u64(view_.value % kTranscriptsKept).take(),
              encode_transcript(*new_view_));
}

void PbftEngine::journal_body(Slot& slot, SequenceNumber n, const BatchPtr& batch) {
  if (batch == nullptr || std::ranges::find(slot.bodies, batch->digest, &Batch::digest) != slot.bodies.end()) return;
  slot.bodies.push_back(batch);
  save(journal::Body{n, batch});
  const auto unused = [&](const BatchPtr& body) { return !slot.refers_to(body->digest); };
  if (static_cast<std::size_t>(std::ranges::count_if(slot.bodies, unused)) <= kMaxBodiesPerSlot) return;
  const auto oldest = std::ranges::find_if(slot.bodies, unused);
  outbox_.erase(Table::journal, journal::body_key(n, (*oldest)->digest));
  slot.bodies.erase(oldest);
}

void PbftEngine::journal_proposal(Slot& slot) {
  save(journal::Accepted{*slot.pre_prepare, slot.own_prepare ? std::optional(slot.own_prepare->header) : std::nullopt});
}

void PbftEngine::journal_own_checkpoint(const SignedStatement& vote) { save(journal::OwnCheckpoint{vote}); }

// Archives the slot that was just delivered. Drops the oldest slots, including those from before a state transfer.
void PbftEngine::archive(const Certificate& commits, const BatchPtr& batch) {
  const auto key = [](SequenceNumber n) { return Writer().ordered_u64(n.value).take(); };
  deferred_.push_back({delivered_, {Table::archive, key(delivered_), encode_archived(commits, batch)}});
  if (archived_from_.value == 0) archived_from_ = delivered_;
  expire_slots(oldest_archived_, delivered_, first_to_keep(delivered_),
               [&](SequenceNumber n) { deferred_.push_back({delivered_, {Table::archive, key(n), std::nullopt}}); });
  archived_from_ = std::max(archived_from_, oldest_archived_);
}

SequenceNumber PbftEngine::first_to_keep(SequenceNumber last) const {
  return first_kept(last, config_.archive_retention);
}

// Garbage collection: erases all records of slots at or below the stable checkpoint.
void PbftEngine::forget_journal(SequenceNumber up_to) {
  archive_is_due_ = true;  // in the same transaction: a decided slot must be in the journal or the archive
  for (const auto& [n, slot] : log_) {
    if (n > up_to) break;
    outbox_.erase(Table::journal, journal::accepted_key(n));
    outbox_.erase(Table::journal, journal::prepared_key(n));
    for (const BatchPtr& body : slot.bodies) outbox_.erase(Table::journal, journal::body_key(n, body->digest));
  }
}

Record PbftEngine::forgotten_checkpoint(SequenceNumber n) {
  return {Table::journal, journal::checkpoint_key(n), std::nullopt};
}

void PbftEngine::forget_own_checkpoint(SequenceNumber n) { outbox_.persist(forgotten_checkpoint(n)); }

std::optional<std::string> PbftEngine::recover(const Recovered& recovered) {
  delivered_ = executed_ = recovered.delivered;
  stable_ = config_.base;
  archived_from_ = recovered.archived_from;
  state_bytes_ = recovered.state_bytes;
  oldest_archived_ = recovered.oldest_archived;
  std::vector<journal::Entry> entries;
  for (const auto& [key, value] : recovered.journal) {
    std::optional<journal::Entry> entry = journal::read(key, value);
    if (!entry) return fmt::format("the journal's record '{}' does not decode", to_hex(key));
    if (survives_restart(*entry)) entries.push_back(std::move(*entry));
  }
  // The view comes first, to tell which records of slots belong to it.
  for (std::size_t kind = 0; kind < std::variant_size_v<journal::Entry>; ++kind) {
    for (const journal::Entry& entry : entries) {
      if (entry.index() == kind) std::visit([this](const auto& e) { restore(e); }, entry);
    }
  }
  for (const Bytes& bytes : recovered.evidence) {
    const std::optional<Evidence> evidence = decode_evidence(bytes);
    if (evidence && evidence->first.statement.cluster != config_.cluster) {
      if (config_.knows(evidence->signer())) evidence_.inherit(*evidence);
      continue;
    }
    if (!evidence || !config_.knows(evidence->signer())) {  // useless, but not a reason to refuse to start
      reject(RejectReason::bad_evidence);
      continue;
    }
    evidence_.restore(*evidence);
  }
  for (auto& [n, slot] : log_) {
    if (slot.prepared && slot.prepared_batch == nullptr && slot.prepared->digest() != kNullDigest) {
      return fmt::format("the body of prepared slot {} is missing from the journal", n.value);
    }
  }
  // The group may still need this replica's vote on the checkpoint at which it joins.
  if (const SnapshotPtr& joined = recovered.checkpoint; joined && config_.is_checkpoint(joined->sequence)) {
    own_checkpoints_[joined->sequence] = own_vote_on(joined->sequence, joined->root);
    journal_own_checkpoint(own_checkpoints_[joined->sequence]);
    count_own_vote(own_checkpoints_[joined->sequence]);
  }
  // A state that was found wrong before the restart is wrong after it.
  const auto own = own_checkpoints_.find(stable_);
  if (own != own_checkpoints_.end() && stable_certificate_ &&
      own->second.statement.digest != stable_certificate_->statement.digest) {
    quarantine(fmt::format("its state at checkpoint {} differs from the certified one", stable_.value), stable_);
  }
  next_sequence_ = std::max(stable_, delivered_).next();
  for (const auto& [n, slot] : log_) {
    if (slot.pre_prepare) next_sequence_ = std::max(next_sequence_, n.next());
  }
  // Proposals of the O set without a body yet were not journalled: adopt them again.
  if (new_view_ != nullptr) {
    next_sequence_ = std::max(next_sequence_, plan_new_view(new_view_->body.view_changes).max_s().next());
    for (const SignedStatement& pre_prepare : new_view_->body.pre_prepares) {
      const SequenceNumber n = pre_prepare.statement.sequence;
      if (in_window(n) && !log_[n].pre_prepare) adopt_proposal(pre_prepare);
    }
  }
  return std::nullopt;
}

void PbftEngine::restore(const journal::View& entry) {
  view_ = entry.view;
  view_changing_ = entry.is_changing;
  if (entry.own_view_change != nullptr) {
    asked_[config_.self] = entry.own_view_change->header;
    view_changes_[config_.self] = entry.own_view_change;
  }
  new_view_ = entry.new_view;
  view_record_ = ViewRecord::saved;
  must_resign_ = !view_changing_ && is_primary() && !mutant(Mutant::leads_again);
}

void PbftEngine::restore(const journal::Stable& entry) {
  stable_certificate_ = entry.votes;
  stable_ = entry.votes.statement.sequence;
}

void PbftEngine::restore(const journal::Accepted& entry) {
  const auto& [pre_prepare, own] = entry;
  const Statement& proposal = pre_prepare.statement;
  if (proposal.sequence <= stable_ || proposal.view != view_ || view_changing_) return;
  Slot& slot = log_[proposal.sequence];
  slot.pre_prepare = slot.claimed = pre_prepare;
  if (!own) return;
  slot.is_unchecked = !is_repeated(pre_prepare);
  slot.own_prepare = std::make_shared<Prepare>(*own, proposal.signer, pre_prepare.signature);
  slot.prepares[config_.self] = *own;
}

void PbftEngine::restore(const journal::Body& entry) {
  if (entry.sequence <= stable_) return;
  Slot& slot = log_[entry.sequence];
  slot.bodies.push_back(entry.batch);
  if (slot.pre_prepare && slot.pre_prepare->statement.digest == entry.batch->digest) slot.batch = entry.batch;
}

void PbftEngine::restore(const journal::Prepared& entry) {
  const auto& [prepared, own] = entry;
  if (prepared.sequence() <= stable_) return;
  Slot& slot = log_[prepared.sequence()];
  slot.prepared = prepared;
  slot.commits[config_.self] = own;
  if (own.statement.view == view_ && !view_changing_) slot.own_commit = std::make_shared<Commit>(own);
  slot.prepared_batch = slot.find_body(prepared.digest());
}

void PbftEngine::restore(const journal::OwnCheckpoint& entry) {
  const SequenceNumber n = entry.vote.statement.sequence;
  own_checkpoints_[n] = entry.vote;
  if (n > stable_ && is_signed(entry.vote)) checkpoint_votes_[n][config_.self] = entry.vote;
}

}  // namespace breakwater::pbft

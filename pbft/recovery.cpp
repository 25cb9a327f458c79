// The engine's journal: what it must remember to never contradict what it sent.
//
// Keys of Table::journal (sequence numbers big-endian), and values:
//   'V'                     view u64, changing u8, own view-change (statement, body blob; absent: no bytes), new-view
//                           in the same form. In view 0, only a primary that has proposed has this record
//   'S'                     the stable checkpoint's certificate
//   'k' sequence            own checkpoint's statement
//   's' sequence 'a'        accepted pre-prepare, then own prepare's statement if one was sent
//   's' sequence 'b' digest a batch body (canonical)
//   's' sequence 'c'        prepared certificate, then own commit's statement
// The records of one slot are adjacent, so that a transaction touches few pages.
#include <algorithm>

#include <fmt/format.h>
#include "core/mutant.hpp"
#include "core/retention.hpp"
#include "pbft/engine.hpp"
#include "pbft/journal_records.hpp"
#include "pbft/limits.hpp"

namespace breakwater::pbft {

namespace {

Bytes slot_key(SequenceNumber n, char kind) {
  return Writer().u8('s').ordered_u64(n.value).u8(static_cast<std::uint8_t>(kind)).take();
}

Bytes body_key(SequenceNumber n, const Digest& digest) {
  return Writer().u8('s').ordered_u64(n.value).u8('b').fixed(digest).take();
}

Bytes checkpoint_key(SequenceNumber n) { return Writer().u8('k').ordered_u64(n.value).take(); }

// A record's kind and slot. The kind is 0 for an unknown key.
struct JournalKey {
  char kind;
  SequenceNumber sequence;
};
JournalKey read_key(ByteView key) {
  Reader in(key);
  const char first = static_cast<char>(in.u8());
  if (first == 'V' || first == 'S') return {first, SequenceNumber(0)};
  const SequenceNumber n(in.ordered_u64());
  const char kind = first == 's' ? static_cast<char>(in.u8()) : first;
  const bool known = first == 's' ? kind == 'a' || kind == 'b' || kind == 'c' : first == 'k';
  return {known && !in.failed() ? kind : '\0', n};
}

template <class M>
void encode_optional(Writer& out, const std::shared_ptr<const M>& message) {
  out.u8(message != nullptr ? 1 : 0);
  if (message == nullptr) return;
  encode(out, message->header);
  out.blob(message->encoded_body);
}

template <class M, class Decode>
std::shared_ptr<const M> decode_optional(Reader& in, Decode decode_body) {
  if (in.u8() == 0) return nullptr;
  const SignedStatement header = decode_signed_statement(in);
  const ByteView encoded = in.blob(kMaxProofBodyBytes);
  if (in.failed()) return nullptr;
  auto body = decode_body(encoded);
  if (!body) {
    in.fail();
    return nullptr;
  }
  return std::make_shared<M>(header, std::move(*body), Bytes(encoded.begin(), encoded.end()));
}

bool survives_restart(char kind) {
  if (kind == 'V' || kind == 'c') return !mutant(Mutant::forget_view);
  return kind != 'a' || !mutant(Mutant::forget_votes);
}

}  // namespace

void PbftEngine::journal_view() {
  Writer out;
  out.u64(view_.value).u8(view_changing_ ? 1 : 0);
  const auto own = view_changes_.find(config_.self);
  encode_optional(out, own == view_changes_.end() ? ViewChangePtr{} : own->second);
  encode_optional(out, new_view_);
  outbox_.put(Table::journal, to_bytes("V"), out.take());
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
  outbox_.put(Table::journal, body_key(n, batch->digest), batch->encoded);
  const auto unused = [&](const BatchPtr& body) { return !slot.refers_to(body->digest); };
  if (static_cast<std::size_t>(std::ranges::count_if(slot.bodies, unused)) <= kMaxBodiesPerSlot) return;
  const auto oldest = std::ranges::find_if(slot.bodies, unused);
  outbox_.erase(Table::journal, body_key(n, (*oldest)->digest));
  slot.bodies.erase(oldest);
}

void PbftEngine::journal_proposal(Slot& slot) {
  Writer out;
  encode(out, *slot.pre_prepare);
  out.u8(slot.own_prepare != nullptr ? 1 : 0);
  if (slot.own_prepare != nullptr) encode(out, slot.own_prepare->header);
  outbox_.put(Table::journal, slot_key(slot.pre_prepare->statement.sequence, 'a'), out.take());
}

void PbftEngine::journal_prepared(Slot& slot) {
  Writer out;
  encode(out, *slot.prepared);
  encode(out, slot.own_commit->header);
  outbox_.put(Table::journal, slot_key(slot.prepared->sequence(), 'c'), out.take());
}

Record PbftEngine::checkpoint_record(const SignedStatement& vote) {
  Writer out;
  encode(out, vote);
  return {Table::journal, checkpoint_key(vote.statement.sequence), out.take()};
}

void PbftEngine::journal_own_checkpoint(const SignedStatement& vote) { outbox_.persist(checkpoint_record(vote)); }

void PbftEngine::journal_stable() { outbox_.persist(stable_record(*stable_certificate_)); }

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
    outbox_.erase(Table::journal, slot_key(n, 'a'));
    outbox_.erase(Table::journal, slot_key(n, 'c'));
    for (const BatchPtr& body : slot.bodies) outbox_.erase(Table::journal, body_key(n, body->digest));
  }
}

Record PbftEngine::forgotten_checkpoint(SequenceNumber n) { return {Table::journal, checkpoint_key(n), std::nullopt}; }

void PbftEngine::forget_own_checkpoint(SequenceNumber n) { outbox_.persist(forgotten_checkpoint(n)); }

std::optional<std::string> PbftEngine::recover(const Recovered& recovered) {
  delivered_ = executed_ = recovered.delivered;
  stable_ = config_.base;
  archived_from_ = recovered.archived_from;
  state_bytes_ = recovered.state_bytes;
  oldest_archived_ = recovered.oldest_archived;
  // Read the view first, to tell which slot records belong to the current view. Unknown keys come last and mean damage.
  for (const char kind : {'V', 'S', 'a', 'b', 'c', 'k', '\0'}) {
    for (const auto& [key, value] : recovered.journal) {
      if (read_key(key).kind != kind || !survives_restart(kind)) continue;
      if (auto damage = recover_record(key, value)) return damage;
    }
  }
  for (const Bytes& bytes : recovered.evidence) {
    const std::optional<Evidence> evidence = decode_evidence(bytes);
    if (evidence && evidence->first.statement.cluster != config_.cluster) continue;  // of an earlier configuration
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

std::optional<std::string> PbftEngine::recover_record(ByteView key, ByteView value) {
  Reader in(value);
  const auto [kind, n] = read_key(key);
  if (kind == 'V') {
    view_ = ViewNumber(in.u64());
    view_changing_ = in.u8() != 0;
    if (const ViewChangePtr own = decode_optional<ViewChange>(in, decode_view_change_body)) {
      asked_[config_.self] = own->header;
      view_changes_[config_.self] = own;
    }
    new_view_ = decode_optional<NewView>(in, decode_new_view_body);
    view_record_ = ViewRecord::saved;
    must_resign_ = !view_changing_ && is_primary() && !mutant(Mutant::leads_again);
  } else if (kind == 'S') {
    stable_certificate_ = read_stable_record(in.raw(in.remaining()));
    if (stable_certificate_) stable_ = stable_certificate_->statement.sequence;
    else in.fail();
  } else if (kind == 'a') {
    const SignedStatement pre_prepare = decode_signed_statement(in);
    std::optional<SignedStatement> own;
    if (in.u8() != 0) own = decode_signed_statement(in);
    if (!in.failed() && n > stable_ && pre_prepare.statement.view == view_ && !view_changing_) {
      Slot& slot = log_[n];
      slot.pre_prepare = slot.claimed = pre_prepare;
      if (own) {
        slot.is_unchecked = !is_repeated(pre_prepare);
        slot.own_prepare = std::make_shared<Prepare>(*own, pre_prepare.statement.signer, pre_prepare.signature);
        slot.prepares[config_.self] = *own;
      }
    }
  } else if (kind == 'b') {
    const BatchPtr batch = decode_batch(in.raw(in.remaining()));
    if (batch == nullptr) in.fail();
    if (batch != nullptr && n > stable_) {
      Slot& slot = log_[n];
      slot.bodies.push_back(batch);
      if (slot.pre_prepare && slot.pre_prepare->statement.digest == batch->digest) slot.batch = batch;
    }
  } else if (kind == 'c') {
    const PreparedCertificate prepared = decode_prepared_certificate(in);
    const SignedStatement own = decode_signed_statement(in);
    if (!in.failed() && n > stable_) {
      Slot& slot = log_[n];
      slot.prepared = prepared;
      slot.commits[config_.self] = own;
      if (own.statement.view == view_ && !view_changing_) slot.own_commit = std::make_shared<Commit>(own);
      slot.prepared_batch = slot.find_body(prepared.digest());
    }
  } else if (kind == 'k') {
    own_checkpoints_[n] = decode_signed_statement(in);
    if (n > stable_ && is_signed(own_checkpoints_[n])) checkpoint_votes_[n][config_.self] = own_checkpoints_[n];
  } else {
    in.fail();
  }
  if (!in.finished()) return fmt::format("the journal's record '{}' does not decode", to_hex(key));
  return std::nullopt;
}

}  // namespace breakwater::pbft

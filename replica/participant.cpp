// A participant passes inputs to its engine, and performs the effects that need no state: it saves, sends and fetches.
#include "replica/participant.hpp"

#include <fmt/format.h>

#include "core/activity.hpp"
#include "core/assert.hpp"
#include "core/mutant.hpp"
#include "replica/superseded_history.hpp"
#include "store/repair.hpp"

namespace breakwater {

namespace {

std::vector<ReplicaId> donors_in(const Roster& roster) {
  const std::set<ReplicaId> ids = roster.replica_ids();
  return {ids.begin(), ids.end()};
}

// Whether evidence still counts. Its key begins with the member's id and four bytes of the configuration's digest.
bool still_convicts(ByteView key, const Chain& chain) {
  Reader in(key);
  const ReplicaId id(in.u32());
  const std::uint32_t name = in.u32();
  return std::ranges::any_of(chain.entries(), [&](const ChainEntry& entry) {
    return Reader(entry.name.view()).u32() == name && !chain.is_cleared_after(entry.configuration.number, id);
  });
}

}  // namespace

Participant::Participant(const ReplicaParts& parts)
    : self_(parts.self),
      store_(parts.store),
      message_sender_(parts.message_sender),
      transfer_(parts.self, donors_in(parts.roster), parts.store, parts.message_sender) {
  if (parts.observer != nullptr) observers_.push_back(parts.observer);
}

void Participant::use(const ReplicaParts& parts) {
  BW_ASSERT(engine_ == nullptr && !is_paused());
  is_closed_ = false;
  factory_ = &parts.factory;
  chain_entry_ = parts.chain_entry;
  chain_ = parts.chain;
  if (parts.donors) transfer_.change_donors(*parts.donors);
  subscribers_.clear();
}

std::optional<RejectReason> Participant::admit(const RequestHead& request) const {
  return is_paused() ? RejectReason::full_disk : engine_->admit(request);
}

void Participant::report_start(ReplicaObserver& observer) const {
  if (chain_entry_) observer.on_start(*chain_entry_, store_.head().transactions, executed_);
}

std::expected<Recovered, StoreError> Participant::read_journal() {
  Recovered recovered;
  recovered.state_bytes = store_.bytes_in(Table::leaves);
  recovered.delivered = executed_;
  const auto checkpoints = installed_checkpoints(store_);
  if (!checkpoints) return std::unexpected(checkpoints.error());
  const SequenceNumber since = checkpoints->empty() ? SequenceNumber(0) : *checkpoints->rbegin();
  const auto find_first = [&](SequenceNumber from, SequenceNumber& first) {
    return store_.scan(Table::archive, sequence_key(from), [&](ByteView key, ByteView) {
      first = sequence_of_key(key).value_or(SequenceNumber(0));
      return false;
    });
  };
  auto archive = find_first(since, recovered.archived_from);
  if (archive) archive = find_first(SequenceNumber(0), recovered.oldest_archived);
  if (!archive) return std::unexpected(archive.error());
  const auto journal = store_.scan(Table::journal, {}, [&](ByteView key, ByteView value) {
    recovered.journal.emplace_back(Bytes(key.begin(), key.end()), Bytes(value.begin(), value.end()));
    return true;
  });
  if (!journal) return std::unexpected(journal.error());
  const auto evidence = store_.scan(Table::evidence, {}, [&](ByteView key, ByteView value) {
    if (chain_ == nullptr || still_convicts(key, *chain_)) recovered.evidence.emplace_back(value.begin(), value.end());
    return true;
  });
  if (!evidence) return std::unexpected(evidence.error());
  if (recovered.journal.empty()) recovered.checkpoint = load_snapshot();
  if (failure_) return std::unexpected(*failure_);
  return recovered;
}

// Any peer has correctly signed old requests, from batches. screen() keeps it from filling the queue by relaying them.
std::expected<MessagePtr, RejectReason> Participant::admit(MessagePtr message, std::optional<ReplicaId> from) const {
  auto admitted = screen(message, from);
  const std::optional<RejectReason> refusal = admitted ? std::nullopt : std::optional(admitted.error());
  if (from) notify(&ReplicaObserver::on_arrival, *from, *message, refusal);
  return admitted;
}

std::expected<MessagePtr, RejectReason> Participant::screen(MessagePtr message, std::optional<ReplicaId> from) const {
  if (is_paused()) return std::unexpected(RejectReason::full_disk);
  if (const auto refusal = refusal_of_relay(*message)) return std::unexpected(*refusal);
  if (message->kind() == MessageKind::catch_up_request) return message;
  if (!is_for_transfer(*message)) return engine_->admit(std::move(message), from);
  if (const auto reason = transfer_.admit(*message)) return std::unexpected(*reason);
  return message;
}

bool Participant::is_for_transfer(const Message& message) const {
  return message.kind() == MessageKind::state_answer || message.kind() == MessageKind::state_request;
}

bool Participant::step(Authenticated message) {
  if (message.dropped) count_rejected(*message.dropped);
  else if (is_paused()) count_rejected(RejectReason::full_disk);
  if (is_paused()) return false;
  if (message.dropped_message) notify(&ReplicaObserver::on_refusal, *message.dropped_message, *message.dropped);
  if (message.fault) engine_->on_fault(std::move(*message.fault));
  return message.good && step(std::move(*message.good));
}

bool Participant::step(Verified<MessagePtr> verified) {
  const MessagePtr message = *verified;
  if (const auto refusal = refusal_of_relay(*message)) {
    count_rejected(*refusal);
    return false;
  }
  if (message->kind() == MessageKind::state_request || message->kind() == MessageKind::catch_up_request)
    return answer_peer(*message);
  if (is_for_transfer(*message)) {
    const auto refusal = transfer_.step(static_cast<const StateAnswer&>(*message));
    if (refusal) count_rejected(*refusal);
    return !refusal;
  }
  return step_engine(std::move(verified));
}

void Participant::tick(AgreedTime wall_clock) {
  ++ticks_since_retry_;
  wall_clock_ = wall_clock;
  transfer_.tick();
  quota_.tick();
  if (!is_paused()) engine_->tick(wall_clock);
}

std::expected<void, StoreError> Participant::run() {
  // While paused, retry only now and then: a large transaction can take longer than a tick, and input has priority.
  if (is_paused() && ticks_since_retry_ < kRetryTicks) return {};
  ticks_since_retry_ = 0;
  if (is_paused() && !store_.may_have_space()) return {};
  if (!is_paused() || transfer_needs_space_) run_transfer();
  if (!failure_ && !transfer_needs_space_) perform();
  if (failure_) return std::unexpected(*failure_);
  return {};
}

void Participant::perform() {
  const std::expected<void, PersistError> done = effects_.run(*engine_, *this);
  BW_ASSERT(done || failure_ || (out_of_space_ && done.error() == PersistError::no_space));
  if (done && must_commit_ && !persist({})) return;
  if (done) run_transfer();  // a fetch that the engine asked for begins at once
}

void Participant::close(std::vector<Record> records) {
  BW_ASSERT(!is_paused());
  is_closed_ = true;
  engine_->end_at(executed_);
  std::ranges::transform(records, std::back_inserter(with_next_transaction_), sealed);
  must_commit_ = true;
}

// If the disk has no space for fetched data, the replica pauses, as it does for a transaction of its engine.
void Participant::run_transfer() {
  const auto outcome = transfer_.run();
  if (!outcome && !outcome.error().no_space) {
    failure_ = outcome.error();
    return;
  }
  if (!outcome) out_of_space_ = outcome.error();
  else if (transfer_needs_space_) out_of_space_.reset();
  transfer_needs_space_ = !outcome;
  if (outcome && *outcome) engine_->fetched((*outcome)->sequence, (*outcome)->whole);
}

EngineStatus Participant::status(Detail detail) const {
  EngineStatus status = engine_->status(detail);
  const std::string progress = transfer_.progress();
  status.fetches_state = !progress.empty();
  if (status.fetches_state) status.wait_for(WaitCause::state_transfer, progress);
  if (!out_of_space_) return status;
  status.role = ReplicaRole::paused;
  status.wait_for(out_of_space_->limit, fmt::format("disk space: {}", out_of_space_->message));
  status.answers = false;
  return status;
}

std::unexpected<PersistError> Participant::fail(const StoreError& error) {
  failure_ = error;
  return std::unexpected(PersistError::failed);
}

std::expected<SequenceNumber, PersistError> Participant::persist(std::span<const Record> records) {
  const ActivityScope scope(Activity::store);
  std::ranges::transform(records, std::back_inserter(with_next_transaction_), sealed);
  message_sender_.flush();  // messages that are ready must not wait for the disk
  notify(&ReplicaObserver::on_write, records, store_.head().transactions + 1);
  const std::expected<void, StoreError> done = store_.commit_sealed(with_next_transaction_);
  if (!done && done.error().no_space) {
    out_of_space_ = done.error();  // the same records are retried, and counted only once
    return std::unexpected(PersistError::no_space);
  }
  if (!done) return fail(done.error());
  notify(&ReplicaObserver::on_durable);
  out_of_space_.reset();
  ++counters_.transactions;
  counters_.records += with_next_transaction_.size();
  with_next_transaction_ = {};
  must_commit_ = false;
  if (!unsaved_checkpoint_) return SequenceNumber(0);
  const auto held = transfer_.hold(unsaved_checkpoint_->sequence, unsaved_checkpoint_->nodes);
  unsaved_checkpoint_.reset();
  if (held) return SequenceNumber(0);
  return fail(held.error());
}

void Participant::send(const Outbound& outbound) {
  ++counters_.messages_sent;
  notify(&ReplicaObserver::on_send, *outbound.message);
  message_sender_.send(outbound.to, outbound.message);
  if (!outbound.to) push_to_subscribers(outbound.message);
}

SnapshotPtr Participant::load_snapshot() {
  const auto read = [&](Table table, ByteView key) -> std::optional<Bytes> {
    auto value = store_.get(table, key);
    if (value) return std::move(*value);
    failure_ = value.error();
    return std::nullopt;
  };
  const auto checkpoint = checkpoint_of(store_);
  if (!checkpoint) failure_ = checkpoint.error();
  if (!checkpoint || checkpoint->value == 0) return nullptr;
  const std::optional<Bytes> root = read(Table::roots, sequence_key(*checkpoint));
  if (!root) return nullptr;
  Bytes slot = read(Table::archive, sequence_key(*checkpoint)).value_or(Bytes{});
  if (failure_) return nullptr;
  return std::make_shared<Snapshot>(Snapshot{*checkpoint, std::move(slot), Digest::from(*root).value_or(Digest{})});
}

// Erases the roots, and the archived slots that are not kept for audits (replica/superseded_history.hpp).
std::expected<void, StoreError> Participant::supersede_history(const Install& install,
                                                               std::vector<Record>& records) const {
  const SequenceNumber last = install.snapshot.sequence;
  const auto erase = [&](Table table, ByteView key) {
    records.push_back({table, Bytes(key.begin(), key.end()), std::nullopt});
  };
  const auto is_kept = [&](ByteView key) {
    return install.keeps_slots_from && sequence_of_key(key) >= install.keeps_slots_from &&
           !mutant(Mutant::install_erases);
  };
  // Stop at the first slot that is kept. Reading gigabytes of kept slots would put this replica far behind again.
  const auto expired = store_.scan_keys(Table::archive, [&](ByteView key) {
    if (is_kept(key)) return false;
    erase(Table::archive, key);
    return true;
  });
  if (!expired) return expired;
  const auto slots = store_.scan(Table::archive, sequence_key(last.next()), [&](ByteView key, ByteView record) {
    if (!is_kept(key)) return true;
    erase(Table::archive, key);
    records.push_back(
        {Table::transcripts, superseded_slot_key(*sequence_of_key(key), record), Bytes(record.begin(), record.end())});
    return true;
  });
  if (!slots) return slots;
  bool keeps_older_past = false;
  const auto past = store_.scan_keys(Table::transcripts, [&](ByteView key) {
    if (!is_superseded_slot(key)) return true;
    if (Reader(key).ordered_u64() < install.keeps_slots_from.value_or(last).value) erase(Table::transcripts, key);
    else keeps_older_past = true;
    return true;
  });
  if (!past) return past;
  auto checkpoints = installed_checkpoints(store_);
  if (!checkpoints) return std::unexpected(checkpoints.error());
  // Forget the installed checkpoints that lie below the first slot that is kept.
  checkpoints->erase(checkpoints->begin(), checkpoints->lower_bound(install.keeps_slots_from.value_or(last)));
  checkpoints->insert(last);
  records.push_back(installed_checkpoints_record(*checkpoints));
  auto states = installed_states(store_);
  if (!states) return std::unexpected(states.error());
  // Keep an installed root while any slot that executed on it is kept. A moved slot may have run on any earlier state.
  const auto first_kept = states->lower_bound({install.keeps_slots_from.value_or(last), Digest{}});
  if (first_kept != states->begin() && !keeps_older_past) states->erase(states->begin(), std::prev(first_kept));
  states->emplace(last, install.snapshot.root);
  records.push_back(installed_states_record(*states));
  return store_.scan(Table::roots, {}, [&](ByteView key, ByteView) {
    erase(Table::roots, key);
    return true;
  });
}

std::expected<bool, PersistError> Participant::install(const Install& install) {
  // After close(), pending records describe the present state and must reach the disk. The next engine can fetch again.
  if (is_closed_) return false;

  const Snapshot& snapshot = install.snapshot;
  auto leaves = transfer_.installation(snapshot.root);
  if (!leaves) return fail(leaves.error());
  if (!*leaves) return false;
  std::vector<Record> records = install.records;
  if (const auto read = supersede_history(install, records); !read) return fail(read.error());
  std::ranges::move(**leaves, std::back_inserter(records));
  records.push_back({Table::roots, sequence_key(snapshot.sequence), Writer().fixed(snapshot.root).take()});
  records.push_back(checkpoint_record(snapshot.sequence));
  if (!snapshot.slot.empty()) records.push_back({Table::archive, sequence_key(snapshot.sequence), snapshot.slot});
  with_next_transaction_.clear();  // these records belong to an earlier checkpoint
  unsaved_checkpoint_.reset();
  notify(&ReplicaObserver::before_install, snapshot.sequence);
  if (const auto done = persist(records); !done) return std::unexpected(done.error());
  transfer_.installed();
  return true;
}

void Participant::found(const EvidenceFound& evidence) {
  ++counters_.evidence;
  notify(&ReplicaObserver::on_evidence, evidence);
}

void Participant::rejected(const Rejected& r) {
  count_rejected(r.reason);
  if (r.input) notify(&ReplicaObserver::on_refusal, *r.input, r.reason);
}

}  // namespace breakwater

// A replica takes the requests of clients, executes the slots that its engine decides, and answers.
#include "replica/replica.hpp"

#include <fmt/format.h>
#include <algorithm>

#include "core/activity.hpp"
#include "core/assert.hpp"
#include "core/mutant.hpp"
#include "crypto/receipt.hpp"
#include "replica/reconfig/membership/past_memberships.hpp"
#include "replica/repair/hole_filler.hpp"
#include "store/repair.hpp"

namespace breakwater {

namespace {

constexpr std::size_t kProofsKept = 512;

// For a mutant: orders the requests as a container with a different seed on each replica would.
Committed shuffled(Committed slot, ReplicaId self) {
  if (slot.batch == nullptr || self.value % 2 == 0) return slot;
  Batch batch = *slot.batch;
  std::ranges::reverse(batch.requests);
  slot.batch = std::make_shared<const Batch>(std::move(batch));
  return slot;
}

}  // namespace

Replica::Replica(const ReplicaParts& parts)
    : Participant(parts), parts_(parts), application_(parts.machine, parts.roster, parts.execution) {}

std::optional<RejectReason> Replica::admit(const RequestHead& request) const {
  if (is_paused()) return RejectReason::full_disk;
  if (group().client(request.client) == nullptr) return RejectReason::unknown_client;
  const std::optional<RejectReason> refusal = engine_->admit(request);
  // Drop a request without a signature check only if it would get no answer anyway. Other refused requests are still
  // checked, because the client gets an answer: the refusal, or the result of an earlier execution.
  const bool is_wasted = refusal == RejectReason::already_pending || refusal == RejectReason::client_window_full ||
                         refusal == RejectReason::already_executed;
  return is_wasted ? refusal : std::nullopt;
}

std::vector<Record> Replica::leaves_for(std::span<const Hole> holes) { return leaves_in_memory(application_, holes); }

// An authenticator may arrive after its request has executed, and nothing would then end the wait.
void Replica::expect_request(const RequestKey& request, ReplicaId receiver) {
  if (!is_paused() && application_.can_execute(request)) engine_->expect_request(request, receiver);
}

void Replica::add_request_auth(ClientId client, KeyVersion key, const RequestAuth& request_auth) {
  const ClientEntry* const entry = is_paused() ? nullptr : group().client(client);
  if (entry == nullptr) return;
  // An operator's signature is always checked at once. So the engine gets the authenticator without its digest.
  const bool may_defer = entry->role != ClientRole::operator_role || mutant(Mutant::operator_deferred);
  engine_->add_request_auth(client, key, may_defer ? request_auth : RequestAuth{request_auth.number, {}});
}

void Replica::verify_deferred(const GateAuthenticator& gate) {
  const MessagePtr message = is_paused() ? nullptr : std::exchange(to_verify_, nullptr);
  if (message == nullptr) return;
  Authenticated verdict = gate.authenticate(message, message->sender());
  if (verdict.good) return;
  notify(&ReplicaObserver::on_deferred_verification_failed, *message);
  step(std::move(verdict));
}

std::optional<RejectReason> Replica::refusal_of_relay(const Message& message) const {
  const RequestPtr request = message.relayed_client_request();
  if (request == nullptr) return std::nullopt;
  if (application_.cached_result_bytes(*request)) return RejectReason::already_executed;
  if (group().is_outdated(request->client, key_version_of(request->body))) return RejectReason::not_permitted;
  return std::nullopt;
}

bool Replica::step_engine(Verified<MessagePtr> verified) {
  const RequestPtr relayed = (*verified)->relayed_client_request();
  return relayed && may_be_read(*relayed) ? engine_->step_read(std::move(verified))
                                          : engine_->step(std::move(verified));
}

bool Replica::request(Verified<RequestPtr> request) {
  if (is_paused()) {
    count_rejected(RejectReason::full_disk);
    return false;
  }
  if (application_.cached_result_bytes(**request)) {
    resend_reply(*request);
    return false;
  }
  if (const ClientKey key = client_key_of((*request)->body); !group().accepts((*request)->client, key)) {
    count_rejected(RejectReason::not_permitted);
    // Refuse only an outdated key. A newer key may still become valid when this replica has executed more slots.
    const EngineStatus status = engine_->status();
    if (group().is_outdated((*request)->client, key.version) && (status.answers || status.redirect))
      send_refusal(**request, ReplyStatus::key_refused);
    return false;
  }
  if (const std::optional<RejectReason> refusal = engine_->admit(**request)) {
    count_rejected(*refusal);
    if (*refusal != RejectReason::already_pending) {
      send_refusal(**request, *refusal == RejectReason::not_leader ? ReplyStatus::redirected : ReplyStatus::overloaded);
    }
    return false;
  }
  const RequestPtr taken = *request;
  engine_->submit(std::move(request), may_be_read(*taken));
  // The request was relayed to the leader. Also redirect the client, so that it sends the next one there directly.
  if (engine_->has_relayed({taken->client, taken->number})) send_refusal(*taken, ReplyStatus::redirected);
  return true;
}

void Replica::resend_reply(const RequestPtr& request) {
  const EngineStatus status = engine_->status();
  if (status.quarantined || status.withholds_replies) return count_rejected(RejectReason::quarantined);
  // A long answer takes a while to copy. Skip that for a client that does not read its answers.
  const std::optional<std::size_t> bytes = application_.cached_result_bytes(*request);
  if (!bytes || !message_sender_.reaches(request->client, request->number, *bytes)) return;
  answer(*application_.cached_answer(request), status.view);
}

// Whether a request may be answered without a slot. Such a read sees the time of the last slot, so it needs a slot if a
// hold or lease has ended since. Long lists also need slots, because clients take turns for slots.
bool Replica::may_be_read(const Request& request) const {
  return parts_->factory.serves_reads && application_.calls_only_read(request) && application_.is_cheap(request) &&
         application_.reads_same_at(request, wall_clock_);
}

Reply Replica::reply_for(const Request& request, ReplyStatus status, ViewNumber view) const {
  Reply reply{};
  reply.replica = self_;
  reply.client = request.client;
  reply.number = request.number;
  reply.request = request.digest;
  reply.status = status;
  reply.view = view;
  return reply;
}

void Replica::send_refusal(const Request& request, ReplyStatus status) {
  const EngineStatus engine = engine_->status();
  Reply reply = reply_for(request, status, engine.view);
  if (status == ReplyStatus::redirected) reply.leader = engine.redirect;
  message_sender_.reply(reply);
}

std::expected<SequenceNumber, PersistError> Replica::persist(std::span<const Record> records) {
  const ActivityScope scope(Activity::store);
  const auto expired = archive_quota_->reclaim_space(records);
  if (!expired) return fail(expired.error());
  if (!expired->empty()) archive_start_ = sequence_of_key(expired->back().key)->next();
  std::ranges::copy(*expired, std::back_inserter(with_next_transaction_));
  return Participant::persist(records).transform([this](SequenceNumber) { return archive_start_; });
}

Execution Replica::execute(const Committed& slot) {
  BW_ASSERT(slot.sequence == executed_.next() || mutant(Mutant::out_of_order));
  notify(&ReplicaObserver::before_execute);
  message_sender_.flush();  // votes must not wait while the slot executes
  const std::vector<Application::Answer> answers =
      mutant(Mutant::unordered_apply) ? application_.apply(shuffled(slot, self_)) : application_.apply(slot);
  executed_ = slot.sequence;
  history_digests_.add_slot(slot);
  ++counters_.slots;
  for (const Application::Answer& answer : answers) {
    if (answer.verdict == SessionVerdict::fresh) ++counters_.requests;
    counters_.commands += answer.commands;
  }
  notify(&ReplicaObserver::on_execute, slot, answers);
  reply_to(answers, slot.sequence);
  notify(&ReplicaObserver::on_answered, slot.sequence, answers);
  Execution execution;
  execution.extra_work = application_.extra_work();
  if (slot.checkpoint_due) {
    execution.state = checkpoint(slot.sequence);
    execution.state_bytes = store_.bytes_in(Table::leaves);
  }
  record_group_changes(slot.checkpoint_due);
  if (group().end()) engine_->end_at(*group().end());
  // No primary will propose the waiting requests of clients whose keys were invalidated, so their timers must stop.
  for (const ClientId id : application_.take_invalidated_clients())
    execution.spent.emplace_back(id, SpentNumbers::all());
  std::set<ClientId> served;
  for (const Application::Answer& a : answers) {
    if (a.verdict != SessionVerdict::fresh) continue;  // a request that did not execute now changes no session
    if (served.insert(a.request->client).second)
      execution.spent.emplace_back(a.request->client, application_.spent(a.request->client));
    execution.fresh.emplace_back(a.request->client, a.request->number);
  }
  return execution;
}

// One transaction holds the leaves, the root, the engine's checkpoint vote and the archive up to here. A replica that
// catches up may pass several checkpoints before that transaction; their leaves accumulate.
Digest Replica::checkpoint(SequenceNumber sequence) {
  const ActivityScope scope(Activity::store);
  std::ranges::move(application_.take_unsaved(), std::back_inserter(with_next_transaction_));
  const Digest root = application_.root();
  history_digests_.add_checkpoint(sequence, root);
  with_next_transaction_.push_back(sealed({Table::roots, sequence_key(sequence), Writer().fixed(root).take()}));
  with_next_transaction_.push_back(sealed(checkpoint_record(sequence)));
  unsaved_checkpoint_ = UnsavedCheckpoint{sequence, application_.nodes()};
  return root;
}

// Called after each slot. The last slot of a configuration gets a checkpoint, whatever the interval.
void Replica::record_group_changes(bool has_checkpoint) {
  if (group().readiness_check() == executed_) at_readiness_check_ = Fetch{executed_, application_.root()};
  if (group().end() != executed_) return;
  if (!has_checkpoint) checkpoint(executed_);
  must_commit_ = true;
}

// Signs once per slot. The signature covers the Merkle root of the slot's results.
void Replica::reply_to(const std::vector<Application::Answer>& answers, SequenceNumber sequence) {
  const EngineStatus status = engine_->status();
  if (status.quarantined || status.withholds_replies) return;
  if (parts_->signer != nullptr && status.answers) sign_results(answers, sequence);
  for (const Application::Answer& a : answers) {
    if (!status.answers && !engine_->has_relayed({a.request->client, a.request->number})) continue;
    // A Byzantine primary can repeat an executed request without end. If the client asks again, resend_reply() answers.
    if (a.verdict != SessionVerdict::duplicate) answer(a, status.view);
  }
}

void Replica::sign_results(const std::vector<Application::Answer>& answers, SequenceNumber sequence) {
  std::map<std::pair<ClientId, RequestNumber>, std::uint32_t> leaf_index;
  std::vector<Digest> leaves;
  leaves.reserve(answers.size());
  for (const Application::Answer& a : answers) {
    if (a.verdict != SessionVerdict::fresh) continue;
    leaf_index[{a.request->client, a.request->number}] = static_cast<std::uint32_t>(leaves.size());
    leaves.push_back(result_leaf(a.request->client, a.request->number, a.request->digest, a.results));
  }
  if (leaves.empty()) return;
  MerkleTree results(leaves);
  const Signature signature = parts_->signer->sign(
      reply_statement(parts_->roster.cluster(), parts_->signer->identity(), sequence, results.root()));
  proofs_.emplace(sequence, SlotProof{std::move(results), std::move(leaf_index), signature});
  if (proofs_.size() > kProofsKept) proofs_.erase(proofs_.begin());
}

void Replica::answer(const Application::Answer& a, ViewNumber view) {
  ++counters_.replies;
  if (!message_sender_.reaches(a.request->client, a.request->number, a.results.encoded().size())) return;
  const ReplyStatus status = a.verdict == SessionVerdict::expired         ? ReplyStatus::expired
                             : a.verdict == SessionVerdict::number_reused ? ReplyStatus::number_reused
                             : a.verdict == SessionVerdict::key_refused   ? ReplyStatus::key_refused
                                                                          : ReplyStatus::executed;
  Reply reply = reply_for(*a.request, status, view);
  reply.sequence = a.sequence;
  reply.results = a.results;
  const auto proof = proofs_.find(a.sequence);
  if (reply.status == ReplyStatus::executed && proof != proofs_.end()) {
    const SlotProof& signed_slot = proof->second;
    MerklePath path = signed_slot.results.path(signed_slot.leaf_index.at({reply.client, reply.number}));
    reply.signed_reply = true;
    reply.root = signed_slot.results.root();
    reply.signature = signed_slot.signature;
    reply.path_index = path.index;
    reply.path_leaves = path.leaves;
    reply.path = std::move(path.siblings);
  }
  message_sender_.reply(reply);
}

// Answers a read. The state includes everything decided before the read arrived. The request number stays unspent.
void Replica::answer(const RequestPtr& read) {
  if (!application_.calls_only_read(*read))
    return count_rejected(RejectReason::bad_structure);  // only a liar sends this
  notify(&ReplicaObserver::before_execute);
  const Application::Done done = application_.read(*read);
  notify(&ReplicaObserver::on_read, *read, done);
  const Application::Answer result{read, SessionVerdict::fresh, executed_, done.results, done.work, done.commands};
  answer(result, engine_->status().view);
  notify(&ReplicaObserver::on_answered, std::nullopt, std::span(&result, 1));
}

std::expected<bool, PersistError> Replica::install(const Install& given) {
  Install install = given;
  const ChainEntry* const entry = chain_entry_;
  if (install.keeps_slots_from && entry != nullptr && !entry->configuration.descriptor().signs) {
    auto abandoned = abandon_state(store_, {entry->name, executed_, state_digest()}, *install.keeps_slots_from);
    if (!abandoned) return fail(abandoned.error());
    install.records.push_back(std::move(*abandoned));
  }
  const auto installed = Participant::install(install);
  return installed && *installed ? reload(install.snapshot) : installed;
}

std::expected<bool, PersistError> Replica::reload(const Snapshot& snapshot) {
  application_.clear();
  std::expected<void, StoreError> loaded = load_leaves();
  if (loaded && application_.root() != snapshot.root && checks_whole_state()) {
    loaded = std::unexpected(StoreError{fmt::format("{}: the leaves of checkpoint {} do not hash to its root",
                                                    store_.where(), snapshot.sequence.value)});
  }
  if (loaded) loaded = transfer_.hold(snapshot.sequence, application_.nodes());
  if (!loaded) return fail(loaded.error());
  executed_ = snapshot.sequence;
  history_digests_ = {};
  history_digests_.add_checkpoint(executed_, snapshot.root);
  proofs_.clear();
  at_readiness_check_.reset();
  if (group().end()) engine_->end_at(executed_);
  notify(&ReplicaObserver::on_install, executed_);
  return true;
}

}  // namespace breakwater

// One engine under test, its peers played by the test: feeds their messages through the authenticator, and
// collects the effects.
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/assert.hpp"
#include "crypto/authenticator.hpp"
#include "pbft/engine.hpp"
#include "tests/support/pbft_messages.hpp"

namespace breakwater::testing {

class EngineRig : public PbftMessages {
 public:
  explicit EngineRig(std::uint32_t self, std::uint32_t n = 4) : EngineRig(self, Quorums::byzantine(n)) {}
  EngineRig(std::uint32_t self, const Quorums& quorums)
      : PbftMessages(self, quorums), authenticator_(crypto(), config.cluster) {
    signer_ = std::make_unique<sim::FakeSigner>(crypto(), config.signatory(config.self));
    engine = PbftEngine::create(config, *signer_, {}).value();
    tick();
  }

  std::unique_ptr<PbftEngine> engine;
  // Effects since clear().
  std::vector<Outbound> sent;
  std::vector<Committed> executed;
  std::vector<Rejected> rejected;
  std::vector<EvidenceFound> evidence;
  std::vector<ArchiveRead> served;
  std::map<Table, std::map<Bytes, Bytes>> disk;
  bool answer_executions = true;
  bool others_suspect = true;                            // the others suspect the primary whenever this replica does
  std::vector<std::pair<ClientId, SpentNumbers>> spent;  // reported by each execution
  bool one_round = false;  // effects wait for perform(), as in a loop that takes many messages at once

  // --- inputs
  // Returns whether the message was useful.
  bool step(const MessagePtr& message) {
    const auto admitted = engine->admit(message, message->sender());
    if (!admitted) {
      rejected.push_back({admitted.error()});
      return false;
    }
    Authenticated result = authenticator_.authenticate(*admitted, (*admitted)->sender());
    if (result.dropped) rejected.push_back({*result.dropped});
    if (result.fault) engine->on_fault(std::move(*result.fault));
    const bool was_useful = result.good && engine->step(std::move(*result.good));
    if (!one_round) collect();
    return was_useful;
  }
  std::optional<RejectReason> refusal(const MessagePtr& message) const {
    const auto admitted = engine->admit(message, std::nullopt);
    return admitted ? std::nullopt : std::optional(admitted.error());
  }
  // Delivers the view-changes of others, and then repeats them. A replica reads only their senders until it joins the
  // view change. Then it asks for the bodies that it lacks.
  void step_all(const std::vector<ViewChangePtr>& view_changes) {
    for (int i = 0; i < 2; ++i) {
      for (const ViewChangePtr& view_change : view_changes) step(view_change);
    }
  }
  void perform() { collect(); }
  Verified<RequestPtr> verified(RequestPtr request) const {
    return std::move(*authenticator_.authenticate(std::move(request)));
  }
  void submit(RequestPtr request) {
    engine->submit(verified(std::move(request)), false);
    collect();
  }
  void tick(std::uint64_t times = 1) {
    for (; times > 0; --times) {
      engine->tick(AgreedTime(now_us));
      collect();
    }
  }
  // The process dies and starts again from what is durable.
  void restart() {
    Recovered recovered;
    for (const auto& [key, value] : disk[Table::journal]) recovered.journal.emplace_back(key, value);
    for (const auto& [key, value] : disk[Table::evidence]) recovered.evidence.push_back(value);
    const auto& archive = disk[Table::archive];
    if (!archive.empty()) {
      recovered.archived_from = SequenceNumber(Reader(archive.begin()->first).ordered_u64());
      recovered.oldest_archived = recovered.archived_from;
      recovered.delivered = SequenceNumber(Reader(archive.rbegin()->first).ordered_u64());
    }
    engine = PbftEngine::create(config, *signer_, recovered).value();
    clear();
    tick();
  }
  void clear() {
    sent.clear();
    executed.clear();
    rejected.clear();
    evidence.clear();
    served.clear();
  }
  std::uint64_t now_us = kNowUs;

  // --- whole steps of the normal case, as backup `config.self` of view `view`
  // Decides `b` at `sequence` with the votes of all others.
  void decide(std::uint64_t view, std::uint64_t sequence, const BatchPtr& b) {
    if (primary(view) != config.self.value) step(pre_prepare(view, sequence, b));
    for (const ReplicaId id : config.quorums.ids()) {
      if (id != config.self && id.value != primary(view)) step(prepare(id.value, view, sequence, b->digest));
    }
    for (const ReplicaId id : config.quorums.ids()) {
      if (id != config.self) step(commit(id.value, view, sequence, b->digest));
    }
  }

  // --- inspection
  template <class M>
  std::vector<std::shared_ptr<const M>> sent_of() const {
    std::vector<std::shared_ptr<const M>> out;
    for (const Outbound& o : sent) {
      if (auto m = std::dynamic_pointer_cast<const M>(o.message)) out.push_back(m);
    }
    return out;
  }
  bool was_rejected(RejectReason reason) const {
    return std::ranges::any_of(rejected, [&](const Rejected& r) { return r.reason == reason; });
  }
  bool accuses(std::uint32_t replica, EvidenceKind kind) const {
    return std::ranges::any_of(evidence, [&](const EvidenceFound& e) {
      return e.accused == ReplicaId(replica) && e.kind == pbft::name_of(kind) &&
             verify(decode_evidence(e.bytes).value(), crypto(), config).has_value();
    });
  }

 private:
  void collect() {
    std::vector<MessagePtr> echoed;
    for (Ready ready = engine->finish_round(); !ready.empty(); ready = engine->finish_round()) {
      for (const Outbound& o : ready.send) {
        BW_ASSERT(!o.after || *o.after <= ready.token);
        sent.push_back(o);
        const auto* status = dynamic_cast<const Status*>(o.message.get());
        if (status != nullptr && status->suspects_primary && others_suspect) echoed = shared(*status);
      }
      for (const Record& r : ready.persist) {
        if (r.value) {
          disk[r.table][r.key] = *r.value;
        } else {
          disk[r.table].erase(r.key);
        }
      }
      if (!ready.persist.empty()) engine->persisted({ready.token});
      for (const Rejected& r : ready.rejected) rejected.push_back(r);
      for (const EvidenceFound& e : ready.evidence) evidence.push_back(e);
      for (const ArchiveRead& s : ready.serve) served.push_back(s);
      for (const Committed& c : ready.execute) {
        executed.push_back(c);
        if (answer_executions) {
          Execution execution{std::nullopt, spent, {}};
          if (c.batch != nullptr) {
            for (const RequestPtr& r : c.batch->requests) {
              const bool is_fresh = known_.emplace(r->client, r->number).second;
              if (is_fresh) execution.fresh.emplace_back(r->client, r->number);
            }
          }
          if (c.checkpoint_due) execution.state = root_of(c.sequence);
          engine->executed(c, execution);
        }
      }
    }
    for (const MessagePtr& message : echoed) step(message);
  }

  // The statuses of f other backups that share this suspicion.
  std::vector<MessagePtr> shared(const Status& suspicion) const {
    std::vector<MessagePtr> out;
    for (const ReplicaId id : config.quorums.ids()) {
      if (out.size() == config.quorums.f) break;
      if (id == config.self || id == config.primary_of(suspicion.view)) continue;
      auto status = std::make_shared<Status>(suspicion);
      status->from = id;
      status->declines_lead = false;
      out.push_back(std::move(status));
    }
    return out;
  }

  std::set<std::pair<ClientId, RequestNumber>> known_;  // executed
  SignatureAuthenticator authenticator_;
  std::unique_ptr<sim::FakeSigner> signer_;
};

}  // namespace breakwater::testing

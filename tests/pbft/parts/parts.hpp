// The parts of one replica, without the engine. No part acts unless the test calls it. A test takes only the layer that
// its part needs.
#pragma once

#include <boost/test/unit_test.hpp>

#include "pbft/liveness/retransmitter.hpp"
#include "pbft/view_change.hpp"
#include "tests/support/pbft_messages.hpp"

namespace breakwater::testing {

inline SequenceNumber slot(std::uint64_t n) { return SequenceNumber(n); }
inline std::string_view text_of(std::optional<RejectReason> refusal) {
  return refusal ? name_of(*refusal) : "admitted";
}

struct StateParts : PbftMessages {
  explicit StateParts(std::uint32_t self = 1) : PbftMessages(self, Quorums::byzantine(4)) {
    clock.tick(AgreedTime(kNowUs));
  }

  Recovered recovered;
  Outbox outbox;
  Clock clock{config};
  Mode mode{outbox};
  ViewState view{config};
  Decisions decisions{config, {}};
  SlotLog log{config, decisions, outbox};
  Archive archive{config, recovered, decisions, log, outbox};
  OwnCheckpoints own_checkpoints{config, log, outbox};
  ViewChangeLog view_change_log{config};
  Peers peers{config, clock};

  Decision decision(std::uint64_t n) const {
    return {certificate(StatementKind::commit, {0, 2, 3}, 0, n, batch(n)->digest), batch(n)};
  }
  Certificate stable_at(std::uint64_t n) const {
    return certificate(StatementKind::checkpoint, {0, 2, 3}, 0, n, root_of(slot(n)));
  }
  // With view-changes of the replicas 0, 2 and 3. The last one carries `prepared`.
  NewViewPtr new_view_with(std::uint64_t v, std::vector<PreparedCertificate> prepared = {}) const {
    return honest_new_view(v, {view_change(0, v), view_change(2, v), view_change(3, v, 0, {{}, std::move(prepared)})});
  }
  void execute_up_to(std::uint64_t last) {
    for (std::uint64_t n = decisions.executed().value + 1; n <= last; ++n) {
      decisions.add(decision(n));
      archive.add(decisions.deliver_next().value());
      decisions.note_executed(slot(n));
    }
  }
  void pass(std::uint64_t ticks) {
    for (; ticks > 0; --ticks) clock.tick(AgreedTime(kNowUs));
  }

  // These look at the effects since the last Outbox::take().
  template <class M>
  std::size_t sent() {
    const auto is_one = [](const Outbound& o) { return dynamic_cast<const M*>(o.message.get()) != nullptr; };
    return std::ranges::count_if(outbox.ready().send, is_one);
  }
  std::size_t written(Table table) { return std::ranges::count(outbox.ready().persist, table, &Record::table); }
};

struct PaperParts : StateParts {
  explicit PaperParts(std::uint32_t self = 1) : StateParts(self) { mode.begin_voting(); }

  sim::FakeSigner signer{crypto(), config.signatory(config.self)};
  DeferredVerification deferred{config, clock, view, log, outbox};
  FaultDetector fault_detector{config, view, log, deferred, outbox};
  Voter voter{config, signer, mode, view, log, own_checkpoints, outbox};
  NormalCase normal_case{config, clock, mode, view, decisions, log, fault_detector, voter, outbox};
  Checkpoints checkpoints{config, mode, decisions, log, archive, own_checkpoints, fault_detector, voter, outbox};
  ViewChangeProtocol view_change_protocol{config,         mode,  view,        log,         view_change_log,
                                          fault_detector, voter, normal_case, checkpoints, outbox};
};

struct LivenessParts : PaperParts {
  using PaperParts::PaperParts;

  RollbackDetector rollback{config, recovered,       clock,           mode,        view, decisions,
                            log,    own_checkpoints, view_change_log, checkpoints, peers};
  Requests requests{config, view, decisions, log, outbox};
  Proposer proposer{config, clock, decisions, log, voter, normal_case, requests};
  EarlyProposals early{config, clock, decisions, log, fault_detector, outbox};
  StateFetch state_fetch{config,  recovered,       clock,       mode,  decisions, log,
                         archive, own_checkpoints, checkpoints, peers, outbox};
  CatchUp catch_up{config, clock, mode, view, decisions, log, normal_case, peers, early, state_fetch};
  Pacemaker pacemaker{config,          clock,          mode,  view,  decisions, log,
                      view_change_log, fault_detector, voter, peers, requests,  state_fetch};
  StatusExchange statuses{config, clock,    mode,        view,     decisions, log,   view_change_log,
                          peers,  requests, state_fetch, catch_up, pacemaker, outbox};
  Retransmitter retransmitter{config,          clock,           mode,           view,     decisions, log,      archive,
                              own_checkpoints, view_change_log, fault_detector, rollback, pacemaker, statuses, outbox};
};

}  // namespace breakwater::testing

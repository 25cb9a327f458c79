// Detects that a replica's store is an old copy: peers send back statements that it signed, but that its store lacks.
#include "pbft/liveness/rollback_detector.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pbft/state/removed_rules.hpp"

namespace breakwater::pbft {

// An empty journal does not prove new keys: the directory may be a copy from before a reconfiguration.
RollbackDetector::RollbackDetector(const Config& config, const Recovered& recovered, const Clock& clock, Mode& mode,
                                   const ViewState& view, const Decisions& decisions, const SlotLog& log,
                                   const OwnCheckpoints& own_checkpoints, const ViewChangeLog& view_change_log,
                                   const Checkpoints& checkpoints, const Peers& peers)
    : config_(config),
      clock_(clock),
      mode_(mode),
      view_(view),
      decisions_(decisions),
      log_(log),
      own_checkpoints_(own_checkpoints),
      view_change_log_(view_change_log),
      checkpoints_(checkpoints),
      peers_(peers),
      may_have_voted_(!recovered.journal.empty() || (config.base.value > 0 && !recovered.keys_are_new)) {}

// The replica waits until it has heard all peers, but not for ever, because a peer may be down permanently.
bool RollbackDetector::is_over() const {
  constexpr std::uint64_t kShortestTicks = 30;  // time for this replica's status to reach the peers that it heard
  if (!is_on() || !may_have_voted_) return true;
  const bool has_heard_all = peers_.all().size() + 1 == config_.quorums.n && clock_.ticks() > kShortestTicks;
  return has_heard_all || clock_.ticks() > config_.rollback_detection_ticks;
}

std::optional<RejectReason> RollbackDetector::refusal(const PbftMessage& m) const {
  const auto* const own = dynamic_cast<const StatementMessage*>(&m);
  if (own == nullptr || !is_on() || mode_.needs_repair()) return RejectReason::from_self;
  if (own->header.statement.cluster != config_.cluster) return RejectReason::wrong_cluster;
  return is_missing_from_store(own->header.statement) ? std::nullopt : std::optional(RejectReason::from_self);
}

// Each kind of statement below was durable before it was sent. The store does not remember single votes of earlier
// views, or anything below the stable checkpoint.
bool RollbackDetector::is_missing_from_store(const Statement& s) const {
  if (!remembers_view()) return false;  // with that mutant, every store would look like an old copy
  switch (s.kind) {
    case StatementKind::checkpoint:  // the repair of a wrong state takes execution back, but keeps later votes
      return s.sequence > decisions_.executed() && own_checkpoints_.find(s.sequence) == nullptr &&
             !own_checkpoints_.may_have_dropped(s.sequence);
    case StatementKind::view_change:
    case StatementKind::new_view:
    case StatementKind::pre_prepare:
    case StatementKind::prepare: return s.view > view_.number();
    case StatementKind::commit: {
      if (view_.refusal(s.view) || s.sequence <= log_.low_watermark()) return s.view > view_.number();
      const Slot* const slot = log_.find(s.sequence);
      return slot == nullptr || !slot->commits.contains(config_.self);
    }
    default: return false;
  }
}

void RollbackDetector::on_own_statement(const StatementMessage& m) {
  mode_.stop_as_old_copy(
      fmt::format("a peer holds its {} for view {}, slot {}, which its store lacks: the store is an old copy", m.name(),
                  m.view().value, m.sequence().value));
}

// Runs for every status, not only after a peer's restart.
std::vector<MessagePtr> RollbackDetector::statements_to_return(const Status& m) const {
  constexpr std::size_t kMaxCommits = 4;  // one commit that the peer has forgotten is enough
  std::vector<MessagePtr> returned;
  if (!is_on()) return returned;
  const ReplicaId peer = m.sender();

  if (view_change_log_.has_left(peer, m.view))
    returned.push_back(std::make_shared<ViewChangeHeader>(*view_change_log_.highest_of(peer)));
  for (const SignedStatement& vote : checkpoints_.votes_of(peer, m.decided))
    returned.push_back(std::make_shared<Checkpoint>(vote));

  const std::size_t limit = returned.size() + kMaxCommits;
  const SlotLog::Slots& slots = log_.slots();
  for (auto it = slots.rbegin(); it != slots.rend() && it->first > m.decided && returned.size() < limit; ++it) {
    const auto vote = it->second.commits.find(peer);
    if (vote != it->second.commits.end() && std::ranges::count(m.slots, it->first, &Status::Slot::sequence) == 0)
      returned.push_back(std::make_shared<Commit>(vote->second));
  }
  return returned;
}

}  // namespace breakwater::pbft

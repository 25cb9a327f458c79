// How a client of a Raft group finds the leader. raft/descriptor.hpp states the rules.
#include "raft/descriptor.hpp"

namespace breakwater::raft {

namespace {

// A term has at most one leader. News about a later term replaces news about an earlier one.
class RaftRoutingPolicy final : public RoutingPolicy {
 public:
  explicit RaftRoutingPolicy(const Quorums& quorums) : RoutingPolicy(quorums, false) {}

  bool sends_request_auths() const override { return false; }
  std::optional<ReplicaId> presumed_leader(ViewNumber) const override {
    return reaches_leader_ ? leader_ : std::nullopt;
  }
  bool is_searching_leader() const override { return is_searching_; }
  // Only the replicas that get a request answer it. So after a timeout, send to all until the leader itself replies.
  void timed_out() override { reaches_leader_ = false; }

  bool heard(ReplicaId from, const Reply& reply) override {
    if (reply.status == ReplyStatus::redirected) return redirected(from, reply);
    reaches_leader_ |= from == leader_;
    // Followers also answer the requests that they get, so it is only a guess that `from` leads.
    const bool is_news = reply.view > term_ || (reply.view == term_ && known_ == Known::nothing);
    return reply.status == ReplyStatus::executed && is_news && learn(reply.view, Known::guess, from, from);
  }

  bool heard(ReplicaId from, const StatusReport& report) override {
    if (report.role != ReplicaRole::leader || report.view < term_) return false;
    is_searching_ = false;
    return learn(report.view, Known::leader, from, from);
  }

  void link_closed(ReplicaId id) override {
    if (leader_ != id) return;
    known_ = Known::gone;
    leader_.reset();
    is_searching_ = true;
  }

 private:
  // What we know about the leader of `term_`, in the order in which we learn it. `gone` means that the leader said it
  // no longer leads, or that its link closed. Only its own status report can reverse that.
  enum class Known { nothing, guess, leader, gone };

  bool redirected(ReplicaId from, const Reply& reply) {
    if (reply.view < term_) return false;
    if (!reply.leader || *reply.leader == from || !quorums().has(*reply.leader)) {
      denied(from, reply.view);
      return false;
    }
    const bool is_news = reply.view > term_ || known_ < Known::leader;
    // We were redirected again to a leader that did not answer. It may have died without the others knowing yet.
    is_searching_ = !is_news;
    return is_news && learn(reply.view, Known::leader, *reply.leader, from);
  }

  void denied(ReplicaId from, ViewNumber term) {
    is_searching_ = true;
    if (term == term_ && leader_ != from) return;
    known_ = term == term_ && known_ == Known::leader ? Known::gone : Known::nothing;
    term_ = term;
    leader_.reset();
  }

  bool learn(ViewNumber term, Known known, ReplicaId leader, ReplicaId source) {
    const bool is_another = term > term_ || leader_ != leader;
    if (is_another) reaches_leader_ = source == leader;
    term_ = term;
    known_ = known;
    leader_ = leader;
    return is_another;
  }

  ViewNumber term_;
  Known known_ = Known::nothing;
  std::optional<ReplicaId> leader_;
  bool reaches_leader_ = false;
  bool is_searching_ = false;
};

}  // namespace

std::unique_ptr<RoutingPolicy> make_routing_policy(const Quorums& quorums) {
  return std::make_unique<RaftRoutingPolicy>(quorums);
}

}  // namespace breakwater::raft

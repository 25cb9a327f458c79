// Replicas that lie together (hazard 20). The primary among them sends a different order of requests to each half of
// the correct replicas. All liars vote for both orders, and each half sees only its own. The liars know each other's
// ids, but have no extra channel.
#include <algorithm>
#include <utility>

#include "crypto/batch.hpp"
#include "faults/adversary/pbft/adversary.hpp"

namespace breakwater::adversary {

namespace {

// With f+1 liars in total, each half decides its own batch if the network holds back the messages between the halves.
// With fewer liars, the attack is only a clumsy equivocation.
//
// A slot has two branches: a batch, and the same batch in reverse. So a liar that knows one branch knows both. The
// order of the two digests tells all liars which half gets which branch. The correct engine inside each liar follows
// the branch that arrives first. It never sees messages of the other branch, or proofs against an accomplice.
class Colluder final : public PbftAdversary {
 public:
  Colluder(std::unique_ptr<Engine> correct, const Strategy& strategy, const pbft::Config& config, Signer& signer)
      : PbftAdversary(std::move(correct), strategy, config, signer), accomplices_(strategy.own_option.value_or(0)) {
    for (const ReplicaId id : config_.quorums.ids()) {
      if (!is_accomplice(id)) victims_.push_back(id);
    }
  }

  void step(Verified<MessagePtr> message) override {
    if (!is_on_other_branch(**message)) PbftAdversary::step(std::move(message));
  }
  // A batch needs two requests to have two orders. So a primary waits briefly for a second request.
  void submit(Verified<RequestPtr> request, bool relayed) override {
    const auto is_waiting = [&](const Waiting& w) { return (*w.request)->digest == (*request)->digest; };
    if (std::ranges::any_of(waiting_, is_waiting)) return;  // its client asks again
    waiting_.push_back({std::move(request), relayed});
    if (waiting_.size() > 1 || !leads() || !is_active()) submit_waiting();
  }
  void tick(AgreedTime wall_clock) override {
    if (!waiting_.empty() && ++waited_ticks_ >= config_.view_change_timeout_ticks / 4) submit_waiting();
    PbftAdversary::tick(wall_clock);
  }

 protected:
  void observe(const MessagePtr& message) override {
    const auto proposal = std::dynamic_pointer_cast<const pbft::PrePrepare>(message);
    if (proposal != nullptr && is_accomplice(proposal->sender())) learn(*proposal);
  }

  void rewrite(Outbound outbound, std::vector<Outbound>& out) override {
    if (const auto proposal = own_proposal(outbound)) learn(*proposal);
    const auto m = std::dynamic_pointer_cast<const pbft::StatementMessage>(outbound.message);
    const Fork* slot_fork = m != nullptr && m->sender() == config_.self ? fork_at(m->view(), m->sequence()) : nullptr;
    const bool is_forked =
        slot_fork != nullptr && (m->kind() == pbft::MessageKind::pre_prepare ||
                                 m->kind() == pbft::MessageKind::prepare || m->kind() == pbft::MessageKind::commit);
    if (!is_forked) return out.push_back(std::move(outbound));
    for (const ReplicaId to : recipients(outbound)) {
      if (is_accomplice(to)) send_to_accomplice(to, *m, *slot_fork, outbound, out);
      else send_to_victim(to, m->view(), m->sequence(), *slot_fork, outbound.after, out);
    }
  }

  // Sends each half the votes for an accomplice's proposal at once, without waiting for the correct engine.
  void add_unsolicited(std::vector<Outbound>& out) override {
    for (const auto& [view, n] : std::exchange(to_vote_on_, {})) {
      const Fork* slot_fork = fork_at(view, n);
      if (slot_fork == nullptr) continue;
      for (const ReplicaId victim : victims_) send_to_victim(victim, view, n, *slot_fork, std::nullopt, out);
    }
  }

 private:
  struct Branch {
    BatchPtr batch;
    std::optional<SignedStatement> pre_prepare;  // once the primary's signature on it is known
  };
  struct Fork {
    ViewNumber view;
    Branch branches[2];  // by digest
    Digest followed;     // the branch that the correct engine follows
  };
  struct Waiting {
    Verified<RequestPtr> request;
    bool relayed;
  };
  static constexpr std::size_t kForksKept = 1024;  // the latest slots; as many as a log window may have

  bool is_accomplice(ReplicaId id) const {
    return id == config_.self || (id.value < 64 && (accomplices_ >> id.value & 1) != 0);
  }
  bool leads() const { return config_.primary_of(status().view) == config_.self; }
  void submit_waiting() {
    waited_ticks_ = 0;
    for (Waiting& waiting : std::exchange(waiting_, {})) {
      PbftAdversary::submit(std::move(waiting.request), waiting.relayed);
    }
  }

  const Fork* fork_at(ViewNumber view, SequenceNumber n) const {
    const auto slot_fork = forks_.find(n);
    return slot_fork == forks_.end() || slot_fork->second.view != view ? nullptr : &slot_fork->second;
  }
  // The earlier half of the victims gets the branch with the lower digest.
  const Branch& branch_for(ReplicaId victim, const Fork& slot_fork) const {
    const auto place = static_cast<std::size_t>(std::ranges::find(victims_, victim) - victims_.begin());
    return slot_fork.branches[place < victims_.size() / 2 ? 0 : 1];
  }

  void learn(const pbft::PrePrepare& proposal) {
    if (!is_active_at(proposal.sequence()) || proposal.batch == nullptr || proposal.batch->requests.size() < 2) return;
    Fork& slot_fork = forks_[proposal.sequence()];
    if (slot_fork.branches[0].batch == nullptr || slot_fork.view < proposal.view()) slot_fork = fork_of(proposal);
    if (slot_fork.view != proposal.view()) return;
    for (Branch& branch : slot_fork.branches) {
      if (branch.batch->digest == proposal.digest() && !branch.pre_prepare) {
        branch.pre_prepare = proposal.header;
        if (proposal.sender() != config_.self) to_vote_on_.insert({proposal.view(), proposal.sequence()});
      } else if (proposal.sender() == config_.self && !branch.pre_prepare) {
        branch.pre_prepare = sign(StatementKind::pre_prepare, proposal, branch.batch->digest);
      }
    }
    if (forks_.size() > kForksKept) forks_.erase(forks_.begin());
  }
  static Fork fork_of(const pbft::PrePrepare& proposal) {
    std::vector<RequestPtr> reversed = proposal.batch->requests;
    std::ranges::reverse(reversed);
    Fork slot_fork{
        proposal.view(), {{proposal.batch, {}}, {make_batch(proposal.batch->time, reversed), {}}}, proposal.digest()};
    if (slot_fork.branches[1].batch->digest < slot_fork.branches[0].batch->digest)
      std::swap(slot_fork.branches[0], slot_fork.branches[1]);
    return slot_fork;
  }

  // Sends everything that `victim` needs from this replica to decide its branch.
  void send_to_victim(ReplicaId victim, ViewNumber view, SequenceNumber n, const Fork& slot_fork,
                      std::optional<PersistToken> after, std::vector<Outbound>& out) const {
    const Branch& branch = branch_for(victim, slot_fork);
    if (!branch.pre_prepare) return;  // the primary's pre-prepare has not arrived yet
    const Signatory primary = branch.pre_prepare->statement.signer;
    const Digest& digest = branch.batch->digest;
    if (primary.id == config_.self.value) {
      out.push_back({victim, std::make_shared<pbft::PrePrepare>(*branch.pre_prepare, branch.batch), after});
    } else {
      const SignedStatement vote = byzantine_signer_.sign(StatementKind::prepare, view, n, digest);
      out.push_back({victim, std::make_shared<pbft::Prepare>(vote, primary, branch.pre_prepare->signature), after});
    }
    out.push_back({victim,
                   std::make_shared<pbft::Commit>(byzantine_signer_.sign(StatementKind::commit, view, n, digest)),
                   after});
  }

  // Sends both proposals, and votes for both. The accomplice keeps only the branch that its own engine follows.
  void send_to_accomplice(ReplicaId to, const pbft::StatementMessage& m, const Fork& slot_fork,
                          const Outbound& outbound, std::vector<Outbound>& out) const {
    for (const Branch& branch : slot_fork.branches) {
      if (!branch.pre_prepare) continue;
      const Digest& digest = branch.batch->digest;
      if (m.kind() == pbft::MessageKind::pre_prepare) {
        out.push_back({to, std::make_shared<pbft::PrePrepare>(*branch.pre_prepare, branch.batch), outbound.after});
      } else if (m.kind() == pbft::MessageKind::prepare) {
        out.push_back(
            {to,
             std::make_shared<pbft::Prepare>(sign(StatementKind::prepare, m, digest),
                                             branch.pre_prepare->statement.signer, branch.pre_prepare->signature),
             outbound.after});
      } else {
        out.push_back({to, std::make_shared<pbft::Commit>(sign(StatementKind::commit, m, digest)), outbound.after});
      }
    }
  }

  bool is_on_other_branch(const Message& message) {
    if (const auto* proof = dynamic_cast<const pbft::Proof*>(&message)) {
      return is_accomplice(ReplicaId(proof->first.statement.signer.id));
    }
    const auto* m = dynamic_cast<const pbft::StatementMessage*>(&message);
    if (m == nullptr) return false;
    if (const auto* proposal = dynamic_cast<const pbft::PrePrepare*>(m); proposal && is_accomplice(m->sender())) {
      learn(*proposal);
    }
    const bool is_vote = m->kind() == pbft::MessageKind::pre_prepare || m->kind() == pbft::MessageKind::prepare ||
                         m->kind() == pbft::MessageKind::commit;
    const Fork* slot_fork = is_vote ? fork_at(m->view(), m->sequence()) : nullptr;
    return slot_fork != nullptr && m->digest() != slot_fork->followed;
  }

  const std::uint64_t accomplices_;  // a bit per id
  std::vector<ReplicaId> victims_;   // ascending
  std::map<SequenceNumber, Fork> forks_;
  std::set<std::pair<ViewNumber, SequenceNumber>> to_vote_on_;
  std::vector<Waiting> waiting_;  // at most one between inputs
  std::uint64_t waited_ticks_ = 0;
};

}  // namespace

std::unique_ptr<Engine> make_colluder(std::unique_ptr<Engine> correct, const Strategy& strategy,
                                      const pbft::Config& config, Signer& signer) {
  return std::make_unique<Colluder>(std::move(correct), strategy, config, signer);
}

}  // namespace breakwater::adversary

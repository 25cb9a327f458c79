// A primary that sends two new-views, or one that does not follow from its view-changes (hazard 13 in
// docs/contribute/hazards.md).
#include <algorithm>
#include <utility>

#include "crypto/hash/digest.hpp"
#include "lab/pbft/adversary.hpp"
#include "pbft/validation.hpp"

namespace breakwater::adversary {

namespace {

// The view number selects one defect. They cannot be tried in turn, because a convicted replica never leads again.
enum class NewViewDefect { omits_batch, too_few_view_changes, edits_batch, two_new_views };
constexpr std::uint64_t kNewViewDefects = 4;

class BadNewViewer final : public PbftAdversary {
 public:
  using PbftAdversary::PbftAdversary;

 protected:
  void rewrite(Outbound outbound, std::vector<Outbound>& out) override {
    const auto honest = own<pbft::NewView>(outbound);
    if (honest == nullptr || !is_active()) return out.push_back(std::move(outbound));
    if (second_ == nullptr || second_->view() != honest->view()) {
      first_ = honest;
      second_ = falsify(*honest);
    }
    for (const ReplicaId to : recipients(outbound)) out.push_back({to, message_for(to), outbound.after});
  }

 private:
  // If there are two new-views, each goes to half of the backups. A backup that asks again gets the other new-view.
  MessagePtr message_for(ReplicaId to) {
    if (first_ == nullptr) return second_;
    return (to.value + sent_[to]++) % 2 == 0 ? first_ : second_;
  }

  std::shared_ptr<const pbft::NewView> falsify(const pbft::NewView& honest) {
    pbft::NewView::Body body = honest.body;
    const NewViewDefect defect = static_cast<NewViewDefect>((honest.view().value - 1) % kNewViewDefects);
    if (defect == NewViewDefect::two_new_views) return other_new_view(honest);
    first_ = nullptr;
    const auto batch = std::ranges::find_if(body.pre_prepares,
                                            [](const SignedStatement& s) { return s.statement.digest != kNullDigest; });
    if (defect == NewViewDefect::too_few_view_changes || batch == body.pre_prepares.end()) {
      body.view_changes.pop_back();
    } else {
      Digest digest = kNullDigest;
      if (defect == NewViewDefect::edits_batch) digest = hash("made up", batch->statement.digest.view());
      *batch = byzantine_signer_.sign(StatementKind::pre_prepare, honest.view(), batch->statement.sequence, digest);
    }
    return byzantine_signer_.new_view(honest.view(), honest.sequence(), std::move(body));
  }

  // Builds a new-view that is as valid as the honest one, but from different view-changes. For that, this replica signs
  // a second view-change in which nothing is prepared.
  std::shared_ptr<const pbft::NewView> other_new_view(const pbft::NewView& honest) const {
    pbft::NewView::Body body;
    body.view_changes = honest.body.view_changes;
    const auto own = std::ranges::find(body.view_changes, config_.self, &pbft::ViewChange::sender);
    body.view_changes.erase(own == body.view_changes.end() ? own - 1 : own);
    body.view_changes.push_back(byzantine_signer_.view_change(honest.view(), SequenceNumber(0), {}));
    std::ranges::sort(body.view_changes, {}, &pbft::ViewChange::sender);
    const pbft::NewViewPlan plan = pbft::plan_new_view(body.view_changes);
    for (const Statement& s : pbft::pre_prepares_of(plan, honest.view(), config_)) {
      body.pre_prepares.push_back(byzantine_signer_.sign(s.kind, s.view, s.sequence, s.digest));
    }
    return byzantine_signer_.new_view(honest.view(), plan.min_s, std::move(body));
  }

  std::shared_ptr<const pbft::NewView> first_, second_;  // first_ is null if all backups get second_
  std::map<ReplicaId, std::uint32_t> sent_;
};

}  // namespace

std::unique_ptr<Engine> make_bad_new_viewer(AdversaryParts& parts) { return std::make_unique<BadNewViewer>(parts); }

}  // namespace breakwater::adversary

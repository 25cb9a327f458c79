// A replica whose view-changes lie about its prepared slots and its stable checkpoint (hazard 11 in
// docs/contribute/hazards.md).
#include <utility>

#include "crypto/hash/digest.hpp"
#include "lab/pbft/adversary.hpp"

namespace breakwater::adversary {

namespace {

// The defects are used in turn. Only hides_prepared gives a well-formed message. A replica that holds such a message
// treats the sender's later view-changes for the same view as contradictions, and does not check them further.
enum class ViewChangeDefect {
  unproved_checkpoint,
  forged_certificate,
  edited_certificate,
  forged_checkpoint,
  hides_prepared
};
constexpr std::uint64_t kViewChangeDefects = 5;

class BadViewChanger final : public PbftAdversary {
 public:
  using PbftAdversary::PbftAdversary;

  void on_tick() override { asks_ = ticks_ % config_.view_change_timeout_ticks == 0; }

 protected:
  // Each recipient gets a different lie, so that no two hold the same view-change.
  void rewrite(Outbound outbound, std::vector<Outbound>& out) override {
    const auto honest = own<pbft::ViewChange>(outbound);
    if (honest == nullptr || !is_active()) return out.push_back(std::move(outbound));
    last_body_ = honest->body;
    for (const ReplicaId to : recipients(outbound)) {
      out.push_back({to, falsified_view_change(honest->view(), honest->sequence(), honest->body), outbound.after});
    }
  }

  // Asks for the next view once per timeout, without waiting for the others to leave the current view.
  void add_unsolicited(std::vector<Outbound>& out) override {
    if (!std::exchange(asks_, false) || status().role == ReplicaRole::view_changing) return;
    const std::optional<Certificate>& stable = last_body_.stable_checkpoint;
    const SequenceNumber low = stable ? stable->statement.sequence : SequenceNumber(0);
    out.push_back({std::nullopt, falsified_view_change(status().view.next(), low, last_body_), std::nullopt});
  }

 private:
  pbft::ViewChangePtr falsified_view_change(ViewNumber view, SequenceNumber low, pbft::ViewChange::Body body) {
    switch (static_cast<ViewChangeDefect>(sent_++ % kViewChangeDefects)) {
      case ViewChangeDefect::hides_prepared: body.prepared.clear(); break;
      case ViewChangeDefect::forged_certificate: forge_prepared(body, low); break;
      case ViewChangeDefect::edited_certificate:
        if (body.prepared.empty()) forge_prepared(body, low);
        // The votes are genuine, but their batch differs from the proposal's.
        body.prepared.back().pre_prepare.statement.digest = hash("made up", body.prepared.back().digest().view());
        break;
      case ViewChangeDefect::forged_checkpoint: low = forge_checkpoint(body, low); break;
      case ViewChangeDefect::unproved_checkpoint:
        low = forge_checkpoint(body, low);
        body.stable_checkpoint.reset();
        break;
    }
    return byzantine_signer_.view_change(view, low, std::move(body));
  }

  // Adds a well-formed prepared certificate that nobody signed, for view 0 and the first slot above `low`.
  void forge_prepared(pbft::ViewChange::Body& body, SequenceNumber low) const {
    const ReplicaId primary = config_.primary_of(ViewNumber(0));
    Statement s{StatementKind::pre_prepare, config_.cluster, config_.signatory(primary), ViewNumber(0), low.next(),
                hash("made up", {})};
    pbft::PreparedCertificate forged{{s, ByzantineSigner::invalid_signature()}, {}};
    s.kind = StatementKind::prepare;
    forged.prepares = {without_signer(s), forged_entries(config_.quorums.quorum - 1, primary)};
    std::erase_if(body.prepared, [&](const auto& certificate) { return certificate.sequence() == low.next(); });
    body.prepared.insert(body.prepared.begin(), std::move(forged));
  }

  // Claims that the next checkpoint is stable, with an invented root. The slots below it then need no certificates.
  SequenceNumber forge_checkpoint(pbft::ViewChange::Body& body, SequenceNumber low) const {
    const SequenceNumber claimed = low.plus(config_.checkpoint_interval);
    const Statement s{
        StatementKind::checkpoint, config_.cluster, config_.signatory(config_.self), ViewNumber(0), claimed,
        hash("made up", {})};
    body.stable_checkpoint = Certificate{without_signer(s), forged_entries(config_.quorums.quorum, std::nullopt)};
    std::erase_if(body.prepared, [&](const auto& certificate) { return certificate.sequence() <= claimed; });
    return claimed;
  }

  std::vector<Certificate::Entry> forged_entries(std::size_t count, std::optional<ReplicaId> except) const {
    std::vector<Certificate::Entry> entries;
    for (const ReplicaId id : config_.quorums.ids()) {
      if (id != except && entries.size() < count) entries.push_back({id, ByzantineSigner::invalid_signature()});
    }
    return entries;
  }

  pbft::ViewChange::Body last_body_;  // from its last honest view-change
  std::uint64_t sent_ = 0;
  bool asks_ = false;
};

}  // namespace

std::unique_ptr<Engine> make_bad_view_changer(AdversaryParts& parts) { return std::make_unique<BadViewChanger>(parts); }

}  // namespace breakwater::adversary

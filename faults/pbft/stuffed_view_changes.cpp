// A replica that asks for one view after another. Each view-change is valid and holds as many old prepared certificates
// as fit. The certificates are genuine, and checking them takes thousands of verifications.
#include <algorithm>

#include "faults/adversary/options.hpp"
#include "faults/pbft/adversary.hpp"

namespace breakwater::adversary {

namespace {

class ViewChangeStuffer final : public PbftAdversary {
 public:
  explicit ViewChangeStuffer(AdversaryParts& parts)
      : PbftAdversary(parts), pause_ticks_(pause_ticks_of(parts.strategy)) {}

 protected:
  void observe(const MessagePtr& message) override { collect(message); }

  // Drops the liar's later commits. Together with a view-change that omits their slots, they would convict it.
  void rewrite(Outbound outbound, std::vector<Outbound>& out) override {
    collect(outbound.message);
    const auto commit = own<pbft::Commit>(outbound);
    if (commit != nullptr && commit->sequence() > last_slot()) return;
    out.push_back(std::move(outbound));
  }

  void add_unsolicited(std::vector<Outbound>& out) override {
    if (ticks_ < next_tick_) return;
    next_tick_ = ticks_ + pause_ticks_;
    asked_ = std::max(asked_, status().view).next();
    pbft::ViewChange::Body body;
    for (const auto& [n, slot] : slots_) {
      if (slot.is_prepared(config_)) body.prepared.push_back(slot.certificate);
    }
    out.push_back(
        {std::nullopt, byzantine_signer_.view_change(asked_, SequenceNumber(0), std::move(body)), std::nullopt});
  }

 private:
  // Only the first slots are collected, because a view-change from the start of the log needs no checkpoint.
  struct Slot {
    pbft::PreparedCertificate certificate;
    bool is_prepared(const pbft::Config& config) const {
      return certificate.pre_prepare.statement.sequence.value != 0 &&
             certificate.prepares.entries.size() + 1 == config.quorums.quorum;
    }
  };
  SequenceNumber last_slot() const { return SequenceNumber(config_.log_window); }

  void collect(const MessagePtr& message) {
    const auto* received = dynamic_cast<const pbft::StatementMessage*>(message.get());
    if (received == nullptr || received->sequence().value == 0 || received->sequence() > last_slot()) return;
    if (received->view() != ViewNumber(0)) return;
    if (received->kind() == pbft::MessageKind::pre_prepare) take_proposal(received->header);
    if (received->kind() == pbft::MessageKind::prepare) take_prepare(*received);
  }

  void take_proposal(const SignedStatement& proposal) {
    slots_[proposal.statement.sequence].certificate.pre_prepare = proposal;
  }

  void take_prepare(const pbft::StatementMessage& prepare) {
    Slot& slot = slots_[prepare.sequence()];
    Certificate& votes = slot.certificate.prepares;
    if (slot.is_prepared(config_)) return;
    const Statement statement = without_signer(prepare.header.statement);
    if (votes.entries.empty()) votes.statement = statement;
    const auto position = std::ranges::lower_bound(votes.entries, prepare.sender(), {}, &Certificate::Entry::signer);
    const bool is_there = position != votes.entries.end() && position->signer == prepare.sender();
    if (is_there || votes.statement != statement) return;
    votes.entries.insert(position, {prepare.sender(), prepare.header.signature});
  }

  const std::uint64_t pause_ticks_;
  std::uint64_t next_tick_ = 0;
  ViewNumber asked_;
  std::map<SequenceNumber, Slot> slots_;  // at most as many as the log window
};

}  // namespace

std::unique_ptr<Engine> make_view_change_stuffer(AdversaryParts& parts) {
  return std::make_unique<ViewChangeStuffer>(parts);
}

}  // namespace breakwater::adversary

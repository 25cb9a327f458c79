// A replica that asks for one view after another. Each view-change is valid and holds as many old prepared certificates
// as fit. The certificates are genuine, and checking them takes thousands of verifications.
#include <algorithm>

#include "lab/pbft/adversary.hpp"

namespace breakwater::adversary {

namespace {

class ViewChangeStuffer final : public PbftAdversary {
 public:
  explicit ViewChangeStuffer(AdversaryParts& parts)
      : PbftAdversary(parts), pause_ticks_(parts.strategy.own_option.value_or(kPauseMs) / parts.strategy.tick_ms) {}

 protected:
  // Drops this replica's commits above last_slot(). With a view-change that omits their slots, they would convict it.
  void rewrite(Outbound outbound, std::vector<Outbound>& out) override {
    observe(outbound.message);
    const auto commit = own<pbft::Commit>(outbound);
    if (commit != nullptr && commit->sequence() > last_slot()) return;
    out.push_back(std::move(outbound));
  }

  void add_unsolicited(std::vector<Outbound>& out) override {
    if (ticks_ < next_tick_) return;
    next_tick_ = ticks_ + std::max<std::uint64_t>(1, pause_ticks_);
    asked_ = std::max(asked_, status().view).next();
    pbft::ViewChange::Body body;
    for (const auto& [n, certificate] : slots_) {
      if (is_complete(certificate)) body.prepared.push_back(certificate);
    }
    out.push_back(
        {std::nullopt, byzantine_signer_.view_change(asked_, SequenceNumber(0), std::move(body)), std::nullopt});
  }

 private:
  // Only the first slots are collected, because a view-change from the start of the log needs no checkpoint.
  SequenceNumber last_slot() const { return SequenceNumber(config_.log_window); }
  bool is_complete(const pbft::PreparedCertificate& certificate) const {
    return certificate.pre_prepare.statement.sequence.value != 0 &&
           certificate.prepares.entries.size() + 1 == config_.quorums.quorum;
  }

  void observe(const MessagePtr& message) override {
    const auto* received = dynamic_cast<const pbft::StatementMessage*>(message.get());
    if (received == nullptr || received->sequence().value == 0 || received->sequence() > last_slot()) return;
    if (received->view() != ViewNumber(0)) return;
    if (received->kind() == MessageKind::pre_prepare) slots_[received->sequence()].pre_prepare = received->header;
    if (received->kind() == pbft::MessageKind::prepare) take_prepare(*received);
  }

  void take_prepare(const pbft::StatementMessage& prepare) {
    if (is_complete(slots_[prepare.sequence()])) return;
    Certificate& votes = slots_[prepare.sequence()].prepares;
    const Statement statement = without_signer(prepare.header.statement);
    if (votes.entries.empty()) votes.statement = statement;
    const auto position = std::ranges::lower_bound(votes.entries, prepare.sender(), {}, &Certificate::Entry::signer);
    const bool is_there = position != votes.entries.end() && position->signer == prepare.sender();
    if (is_there || votes.statement != statement) return;
    votes.entries.insert(position, {prepare.sender(), prepare.header.signature});
  }

  static constexpr std::uint64_t kPauseMs = 500;  // between two view-changes, by default
  const std::uint64_t pause_ticks_;
  std::uint64_t next_tick_ = 0;
  ViewNumber asked_;
  std::map<SequenceNumber, pbft::PreparedCertificate> slots_;  // at most as many as the log window
};

}  // namespace

std::unique_ptr<Engine> make_view_change_stuffer(AdversaryParts& parts) {
  return std::make_unique<ViewChangeStuffer>(parts);
}

}  // namespace breakwater::adversary

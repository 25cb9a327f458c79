// The strategy `slowest`: a primary that is as slow as it can be without being replaced.
#include "lab/pbft/slowest.hpp"

#include <fmt/ranges.h>

#include <deque>
#include <map>

#include "lab/pbft/request_holder.hpp"

namespace breakwater::adversary {

SlowMoves SlowMoves::from_digits(std::uint64_t digits) {
  std::array<std::uint64_t, 5> chosen{};
  for (std::size_t field = chosen.size(); field-- > 0; digits /= 10)
    chosen[field] = kValues[field][std::min<std::size_t>(digits % 10, kValues[field].size() - 1)];
  return {chosen[0], chosen[1], chosen[2], chosen[3], chosen[4] == 1};
}

std::string SlowMoves::describe() const {
  std::vector<std::string> parts;
  if (new_view_delay_ms > 0) parts.push_back(fmt::format("begins its view {} ms late", new_view_delay_ms));
  if (first_pause_ms > 0) parts.push_back(fmt::format("waits {} ms before its first proposal", first_pause_ms));
  if (hold_percent > 1000) parts.push_back(fmt::format("holds each request for {} ms", kMaxHoldMs));
  else if (hold_percent > 0) parts.push_back(fmt::format("holds each request for {} % of a slot's time", hold_percent));
  if (pause_every_ms > 0) parts.push_back(fmt::format("pauses for {} ms in every {} ms", kPauseMs, pause_every_ms));
  if (withholds_votes) parts.emplace_back("does not vote as a backup");
  parts.emplace_back("never resigns");
  return fmt::format("{}", fmt::join(parts, ", "));
}

namespace {

class Slowest final : public RequestHolder {
 public:
  explicit Slowest(AdversaryParts& parts)
      : RequestHolder(parts),
        moves_(SlowMoves::from_digits(parts.strategy.own_option.value_or(SlowMoves::kBestFound))) {}

  void set_timing(const Timing& timing) override {
    now_us_ = timing.now_us;
    RequestHolder::set_timing(timing);

    for (Held& held : held_) {
      if (!held.since_us) held.since_us = now_us_;
    }
    while (!held_.empty() && (release_time_us() <= now_us_ || !is_lying_primary())) {
      pass_on(std::move(held_.front().input));
      held_.pop_front();
    }
  }
  std::uint64_t wake_time_us() const override {
    const std::uint64_t own = held_.empty() || !held_.front().since_us ? 0 : release_time_us();
    const std::uint64_t correct = RequestHolder::wake_time_us();
    return own == 0 || correct == 0 ? own + correct : std::min(own, correct);
  }

  void executed(const Committed& slot, const Execution& execution) override {
    if (const auto proposed = proposed_at_us_.extract(slot.sequence); !proposed.empty())
      slot_us_ = (7 * slot_us_ + std::min(now_us_ - proposed.mapped(), 2 * slot_us_ + 1000)) / 8;
    RequestHolder::executed(slot, execution);
  }

 protected:
  void rewrite(Outbound outbound, std::vector<Outbound>& out) override {
    const Message& message = *outbound.message;
    const bool is_vote = message.kind() == MessageKind::prepare || message.kind() == MessageKind::commit;
    if (is_vote && moves_.withholds_votes && is_active() && !is_lying_primary()) return;

    if (const auto new_view = own<pbft::NewView>(outbound); new_view != nullptr && is_active()) {
      if (std::exchange(led_view_, new_view->view()) != new_view->view()) begin_tenure(new_view);
      if (late_new_view_ != nullptr) return;
    }
    if (const auto proposal = own_proposal(outbound)) {
      // Its engine proposes the requests that it has inherited at once, and repeats each proposal that a backup lacks.
      if (now_us_ < first_proposal_us_) return;
      proposed_at_us_.try_emplace(proposal->sequence(), now_us_);
    }
    out.push_back(std::move(outbound));
  }

  void add_unsolicited(std::vector<Outbound>& out) override {
    if (late_new_view_ != nullptr && now_us_ >= new_view_us_)
      out.push_back({std::nullopt, std::exchange(late_new_view_, nullptr), std::nullopt});
  }

 private:
  struct Held {
    Input input;
    std::optional<std::uint64_t> since_us = {};  // set in the round that has brought it
  };

  void begin_tenure(MessagePtr new_view) {
    new_view_us_ = now_us_ + 1000 * moves_.new_view_delay_ms;
    first_proposal_us_ = new_view_us_ + 1000 * moves_.first_pause_ms;
    late_new_view_ = moves_.new_view_delay_ms > 0 ? std::move(new_view) : nullptr;
    proposed_at_us_.clear();
  }

  bool is_held(const Request& request) const override {
    return request.client.value < SlowMoves::kFirstAccomplice && is_lying_primary();
  }
  void hold(ClientId, Input input) override {
    constexpr std::size_t kMaxHeld = 4096;  // a client repeats a request that is dropped
    if (held_.size() < kMaxHeld) held_.push_back({std::move(input)});
  }

  // When the oldest held request goes to the engine. A pause is the end of each period of `pause_every_ms`.
  std::uint64_t release_time_us() const {
    const std::uint64_t hold_us = std::min(slot_us_ * moves_.hold_percent / 100, 1000 * SlowMoves::kMaxHoldMs);
    const std::uint64_t due_us = std::max(*held_.front().since_us + hold_us, first_proposal_us_);
    if (moves_.pause_every_ms == 0) return due_us;

    const std::uint64_t period_us = 1000 * moves_.pause_every_ms;
    const std::uint64_t left_us = period_us - (due_us - first_proposal_us_) % period_us;
    return left_us <= 1000 * SlowMoves::kPauseMs ? due_us + left_us : due_us;
  }

  const SlowMoves moves_;
  std::uint64_t now_us_ = 0;
  std::deque<Held> held_;                                   // oldest first
  std::map<SequenceNumber, std::uint64_t> proposed_at_us_;  // of its open slots
  std::uint64_t slot_us_ = 1000;                            // from proposal to execution; a moving average
  ViewNumber led_view_;
  MessagePtr late_new_view_;  // null once it is sent
  std::uint64_t new_view_us_ = 0, first_proposal_us_ = 0;
};

}  // namespace

std::unique_ptr<Engine> make_slowest(AdversaryParts& parts) { return std::make_unique<Slowest>(parts); }

}  // namespace breakwater::adversary

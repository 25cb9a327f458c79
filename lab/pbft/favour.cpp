// A primary that serves one accomplice client at once, and the other clients only now and then. It still looks busy.
#include <deque>
#include <map>
#include <variant>

#include "lab/pbft/adversary.hpp"

namespace breakwater::adversary {

namespace {

class Favour final : public PbftAdversary {
 public:
  explicit Favour(AdversaryParts& parts)
      : PbftAdversary(parts),
        colluder_(chosen_client(parts.strategy)),
        pause_ticks_(kPauseMs / parts.strategy.tick_ms) {}

  void submit(Verified<RequestPtr> request, bool is_read) override {
    const RequestPtr input = *request;
    if (!is_held(*input)) return PbftAdversary::submit(std::move(request), is_read);
    hold(input->client, std::move(request));
  }
  bool step(Verified<MessagePtr> message) override {
    const RequestPtr request = (*message)->relayed_client_request();
    if (request == nullptr || !is_held(*request)) return PbftAdversary::step(std::move(message));
    hold(request->client, std::move(message));
    return true;
  }
  void on_tick() override {
    if (!is_lying_primary()) held_.clear();  // the clients have also sent these requests to the other replicas
    for (auto& [client, held] : held_) {
      if (held.waiting.empty() || ticks_ < held.next_turn) continue;
      held.next_turn = ticks_ + pause_ticks_;
      std::visit([this](auto& next) { pass_on(std::move(next)); }, held.waiting.front());
      held.waiting.pop_front();
    }
  }

 private:
  using Input = std::variant<Verified<RequestPtr>, Verified<MessagePtr>>;
  struct ClientQueue {
    std::deque<Input> waiting;
    std::uint64_t next_turn = 0;
  };
  static constexpr std::uint64_t kPauseMs = 1000;
  static constexpr std::size_t kMaxHeld = 1024;  // per client; a dropped request can be repeated later

  bool is_held(const Request& request) const { return is_lying_primary() && request.client != colluder_; }
  void hold(ClientId client, Input input) {
    std::deque<Input>& waiting = held_[client].waiting;
    if (waiting.size() < kMaxHeld) waiting.push_back(std::move(input));
  }
  void pass_on(Verified<RequestPtr> request) { PbftAdversary::submit(std::move(request), false); }
  void pass_on(Verified<MessagePtr> message) { PbftAdversary::step(std::move(message)); }

  const ClientId colluder_;
  const std::uint64_t pause_ticks_;
  std::map<ClientId, ClientQueue> held_;
};

}  // namespace

std::unique_ptr<Engine> make_favourer(AdversaryParts& parts) { return std::make_unique<Favour>(parts); }

}  // namespace breakwater::adversary

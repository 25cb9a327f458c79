// A primary that serves one accomplice client at once, and the other clients only now and then. It still looks busy.
#include <deque>
#include <map>

#include "lab/pbft/request_holder.hpp"

namespace breakwater::adversary {

namespace {

class Favour final : public RequestHolder {
 public:
  explicit Favour(AdversaryParts& parts)
      : RequestHolder(parts),
        colluder_(chosen_client(parts.strategy)),
        pause_ticks_(kPauseMs / parts.strategy.tick_ms) {}

  void on_tick() override {
    if (!is_lying_primary()) held_.clear();  // the clients have also sent these requests to the other replicas
    for (auto& [client, held] : held_) {
      if (held.waiting.empty() || ticks_ < held.next_turn) continue;
      held.next_turn = ticks_ + pause_ticks_;
      pass_on(std::move(held.waiting.front()));
      held.waiting.pop_front();
    }
  }

 private:
  struct ClientQueue {
    std::deque<Input> waiting;
    std::uint64_t next_turn = 0;
  };
  static constexpr std::uint64_t kPauseMs = 1000;
  static constexpr std::size_t kMaxHeld = 1024;  // per client; a dropped request can be repeated later

  bool is_held(const Request& request) const override { return is_lying_primary() && request.client != colluder_; }
  void hold(ClientId client, Input input) override {
    std::deque<Input>& waiting = held_[client].waiting;
    if (waiting.size() < kMaxHeld) waiting.push_back(std::move(input));
  }

  const ClientId colluder_;
  const std::uint64_t pause_ticks_;
  std::map<ClientId, ClientQueue> held_;
};

}  // namespace

std::unique_ptr<Engine> make_favourer(AdversaryParts& parts) { return std::make_unique<Favour>(parts); }

}  // namespace breakwater::adversary

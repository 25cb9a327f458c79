#include "lab/pbft/throughput.hpp"

#include "lab/pbft/slowest.hpp"
#include "lab/sim/cluster/cluster.hpp"
#include "net/codec/hint.hpp"

namespace breakwater::sim {

namespace {

constexpr std::uint32_t kCorrectClients = 4, kLyingClients = 8;
constexpr std::uint32_t kFirstLyingClient = adversary::SlowMoves::kFirstAccomplice;

ClusterOptions options_of(const ThroughputTrial& trial) {
  ClusterOptions options;
  options.replicas = trial.replicas;
  options.min_delay_ms = 4;
  options.max_delay_ms = 8;
  options.checkpoint_interval = 128;
  options.log_window = 512;
  options.checks_all_invariants = false;
  for (std::uint32_t liars = 0; liars < options.max_byzantine() && !trial.strategy.empty(); ++liars)
    options.byzantine[trial.replicas - 1 - liars] = trial.strategy;
  return options;
}

class Load {
 public:
  explicit Load(const ThroughputTrial& trial) : attack_(trial.clients), world_(options_of(trial)) {}

  // Runs until replica 0, which is correct, is in `view` or a later one, or until the group seems to be stuck.
  void run_until_view(std::uint64_t view) {
    constexpr std::uint64_t kMaxViewMs = 120'000;
    while (view_.value < view && world_.now_ms() < view_began_ms_ + kMaxViewMs) {
      if (world_.now_ms() % kTickMs == 0 && world_.host(0).is_up()) note_view(world_.host(0).status().view);
      for (std::uint32_t client = 1; client <= kCorrectClients; ++client) calls_ += call_again(client, 1) ? 1 : 0;
      if (attack_ != ClientAttack::none) attack();
      world_.run_for(1);
    }
  }

  double calls() const { return static_cast<double>(calls_); }
  double views() const { return static_cast<double>(view_.value); }
  double seconds() const { return static_cast<double>(world_.now_ms()) / 1000; }

 private:
  void note_view(ViewNumber view) {
    if (std::exchange(view_, view) != view) view_began_ms_ = world_.now_ms();
  }

  // Makes the client's next call, unless its last is still open. Returns whether it did.
  bool call_again(std::uint32_t client, std::size_t commands) {
    const auto last = last_calls_.find(client);
    if (last != last_calls_.end() && world_.clients().submission(last->second).is_open) return false;
    const Bytes command = booking::encode(booking::Cancel{std::string(commands > 1 ? 60 : 1, 'x')});
    last_calls_[client] = world_.clients().submit_commands(client, std::vector(commands, command));
    return true;
  }

  void attack() {
    constexpr std::uint64_t kFloodMs = 1000, kAuthEveryMs = 100;
    const Quorums quorums = Quorums::byzantine(world_.options().replicas);
    const ReplicaId primary = quorums.in_turn(view_.value);
    const bool is_accomplice = world_.options().is_byzantine(primary.value);
    const bool blames = !is_accomplice || attack_ == ClientAttack::blame_all_primaries;
    const bool floods =
        blames ? world_.now_ms() < view_began_ms_ + kFloodMs : attack_ == ClientAttack::flood_byzantine_primaries;

    for (std::uint32_t i = 0; floods && i < kLyingClients; ++i) call_again(kFirstLyingClient + i, 100);
    if (!blames || floods || world_.now_ms() % kAuthEveryMs != 0) return;
    const DirectAuth auth{{number_in(SessionId(1), world_.now_ms()), {}}, {}, primary};
    for (const ReplicaId id : quorums.ids())
      world_.clients().send_frame(ClientId(kFirstLyingClient), id, make_frame(encode_frame(auth)));
  }

  const ClientAttack attack_;
  Cluster world_;
  ViewNumber view_;
  std::uint64_t view_began_ms_ = 0, calls_ = 0;
  std::map<std::uint32_t, std::size_t> last_calls_;  // each client's latest submission
};

}  // namespace

Throughput measure_throughput(const ThroughputTrial& trial) {
  Load load(trial);
  load.run_until_view(trial.replicas);
  const double calls = load.calls(), views = load.views(), seconds = load.seconds();

  load.run_until_view(std::uint64_t{trial.replicas} * (1 + trial.rotations));
  const double measured = std::max(load.seconds() - seconds, 1.0);
  return {(load.calls() - calls) / measured, (load.views() - views) / measured};
}

}  // namespace breakwater::sim

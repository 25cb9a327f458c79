// The groups that the adversary attacks. Their timeouts and windows are tiny, so that a short run passes through many
// views and checkpoints.
#include <fmt/format.h>

#include "pbft/codec/codec.hpp"
#include "pbft/factory.hpp"
#include "raft/codec/codec.hpp"
#include "raft/factory.hpp"
#include "tests/fuzz/adversary/adversary.hpp"
#include "tests/fuzz/targets.hpp"

namespace breakwater::fuzz {

namespace {

std::string describe_pbft(const Message& message) {
  if (const auto* m = dynamic_cast<const pbft::StatementMessage*>(&message)) {
    return fmt::format("{} of {}, view {}, slot {}, {}", m->name(), m->sender().value, m->view().value,
                       m->sequence().value, to_hex(m->digest().view().first(2)));
  }
  const auto* const m = dynamic_cast<const pbft::Status*>(&message);
  if (m == nullptr) return std::string(message.name());
  return fmt::format("status, view {}{}{}{}, decided {}", m->view.value, m->view_changing ? ", changing" : "",
                     m->suspects_primary ? ", complains" : "", m->declines_lead ? ", declines" : "", m->decided.value);
}

MessagePtr through_pbft_wire(const Message& message) {
  return decode_pbft_frame(encode_frame(dynamic_cast<const pbft::PbftMessage&>(message))).value_or(nullptr);
}

std::string describe_raft(const Message& message) {
  const auto* const m = dynamic_cast<const raft::RaftMessage*>(&message);
  return m == nullptr ? std::string(message.name()) : fmt::format("{}, term {}", m->name(), m->term.value);
}

// These settings mean the same in both engines.
Setup draw_shared_settings(auto& config, Dice& dice) {
  config.checkpoint_interval = dice.one_of({2, 4});
  config.log_window = config.checkpoint_interval * dice.one_of({2, 3});
  config.archive_retention = dice.one_of<std::uint64_t>({config.log_window, 1000});
  config.pipeline = dice.one_of({1, 2, 8});
  config.max_batch_requests = 2;
  config.checks_all_invariants = true;
  return {.quorums = config.quorums,
          .whole_rounds = dice.percent(40),
          .checkpoint_interval = config.checkpoint_interval,
          .log_window = config.log_window};
}

// Mostly f. With more, a correct replica must still keep its promises, its bounds and its store.
std::set<ReplicaId> draw_byzantine(const Quorums& quorums, Dice& dice) {
  const std::size_t count = dice.percent(85) ? quorums.f : dice.between(quorums.f + 1, quorums.n - 1);
  std::set<ReplicaId> byzantine;
  if (dice.percent(50)) byzantine.insert(quorums.first);
  while (byzantine.size() < count) byzantine.insert(dice.one_of(quorums.ids()));
  return byzantine;
}

}  // namespace

bool pbft_group(ByteView input) {
  Dice dice = dice_of_setup(input);
  pbft::Config config;
  config.cluster = World::id();
  config.quorums = Quorums::byzantine(dice.percent(85) ? 4 : dice.one_of({5, 7}));
  config.view_change_timeout_ticks = 6;
  config.view_change_timeout_cap_ticks = 192;
  config.primary_term_ticks = dice.one_of({12, 40});
  config.status_interval_ticks = 2;
  config.idle_status_interval_ticks = dice.one_of({4, 16});
  config.rollback_detection_ticks = dice.one_of({0, 3});

  Setup setup = draw_shared_settings(config, dice);
  setup.byzantine = draw_byzantine(config.quorums, dice);
  setup.signs = true;
  setup.timeout_ticks = config.view_change_timeout_ticks;
  setup.make_factory = [&config](ReplicaId id, Signer& signer) {
    pbft::Config own = config;
    own.self = id;
    return std::make_unique<pbft::PbftFactory>(std::move(own), signer);
  };
  setup.through_wire = through_pbft_wire;
  setup.describe = describe_pbft;
  for (const ReplicaId id : setup.byzantine) trace(fmt::format("replica {} of {} lies", id.value, config.quorums.n));

  World world(std::move(setup));
  ByzantineReplicas byzantine(world, config, dice);
  world.on_send = [&](const MessagePtr& message) {
    const bool is_signed = message->kind() != MessageKind::status && dynamic_cast<const SignedMessage*>(message.get());
    if (is_signed && through_pbft_wire(*message) == nullptr) fail("a correct replica sends what nobody can decode");
    byzantine.knowledge().learn(message);
  };
  play(world, &byzantine, dice, input);
  return input.size() > kWordBytes;
}

bool raft_group(ByteView input) {
  Dice dice = dice_of_setup(input);
  raft::Config config;
  config.quorums = Quorums::crash(dice.one_of({3, 3, 4, 5}));
  config.heartbeat_ticks = 2;
  config.election_timeout_ticks = 6;
  config.snapshot_lag = dice.one_of({4, 1000});

  Setup setup = draw_shared_settings(config, dice);
  setup.timeout_ticks = config.election_timeout_ticks;
  setup.make_factory = [&config](ReplicaId id, Signer&) {
    raft::Config own = config;
    own.self = id;
    return std::make_unique<raft::RaftFactory>(own);
  };
  setup.describe = describe_raft;

  World world(std::move(setup));
  std::map<ViewNumber, ReplicaId> leaders;
  world.on_send = [&](const MessagePtr& message) {
    const auto* const m = dynamic_cast<const raft::RaftMessage*>(message.get());
    if (m == nullptr) return;
    if (!decode_raft_frame(encode_frame(*m))) fail("a correct replica sends what nobody can decode");
    if (m->kind() == MessageKind::append_entries && leaders.emplace(m->term, m->sender()).first->second != m->sender())
      fail(fmt::format("election safety: term {} has two leaders", m->term.value));
  };
  play(world, nullptr, dice, input);
  return input.size() > kWordBytes;
}

Bytes random_moves(std::uint64_t seed) {
  Random random(seed);
  Writer out;
  for (std::size_t word = 0; word <= kMaxMoves; ++word) out.u32(static_cast<std::uint32_t>(random.next()));
  return out.take();
}

// libFuzzer keeps the inputs that have reached rare code. A run is too slow for its usual small changes.
Bytes continue_differently(ByteView input, std::uint64_t seed) {
  Dice dice(~seed);
  Bytes changed = random_moves(seed);
  const std::size_t kept_words = dice.percent(70) ? 0 : dice.below(std::min(input.size(), changed.size()) / kWordBytes);
  std::copy_n(input.begin(), kept_words * kWordBytes, changed.begin());
  return changed;
}

}  // namespace breakwater::fuzz

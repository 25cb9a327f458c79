#include "tests/fuzz/adversary/adversary.hpp"

#include <fmt/format.h>

namespace breakwater::fuzz {

namespace {

class Adversary {
 public:
  Adversary(World& world, ByzantineReplicas* byzantine) : world_(world), byzantine_(byzantine) {}

  // --- time

  void tick(Dice& dice) { pass(world_.correct(), dice.between(1, 2), dice); }

  void wait_a_timeout(Dice& dice) { pass(world_.correct(), world_.setup().timeout_ticks + 1, dice); }

  void hurry_one_clock(Dice& dice) {
    const ReplicaId id = any(dice);
    pass({id}, dice.between(1, 2 * world_.setup().timeout_ticks), dice);
  }

  // --- clients

  void send_requests(Dice& dice) {
    const std::uint32_t reached_percent = dice.one_of({30, 100, 100});
    for (auto left = dice.one_of({1, 1, 2, 5}); left > 0; --left) {
      const RequestPtr request = world_.new_request(ClientId(std::uint32_t(dice.between(1, World::kClients - 1))));
      if (byzantine_ != nullptr) byzantine_->knowledge().requests.push_back(request);
      for (const ReplicaId id : world_.correct()) {
        if (dice.percent(reached_percent)) world_.submit(id, request);
        else world_.send_request_auth(id, *request);
      }
      if (left > 1) world_.settle();
    }
  }

  // --- the network

  void hold_link(Dice& dice) { any_link(dice).is_held = true; }

  void isolate(Dice& dice) {
    const ReplicaId id = mostly_leader(dice);
    const bool loses = dice.percent(50);
    for (const ReplicaId other : world_.correct()) {
      for (Link* const link : {&world_.link(id, other), &world_.link(other, id)}) {
        link->is_held = true;
        if (loses) link->waiting.clear();
      }
    }
  }

  // From now on, some links lose a kind of message that is in use.
  void lose_a_kind(Dice& dice) {
    const MessagePtr sample = any_link(dice).last;
    if (sample == nullptr) return;
    const MessageKind kind = dice.percent(50) ? sample->kind() : dice.one_of(kDecisiveKinds);
    for_some_links(dice, dice.one_of({30, 70, 100}), [&](Link& link) { link.loses.insert(kind); });
  }

  void lose_waiting(Dice& dice) {
    for_some_links(dice, dice.one_of({50, 100}), [](Link& link) { link.waiting.clear(); });
  }

  void repair_links(Dice& dice) {
    for_some_links(dice, dice.one_of({50, 100, 100}), [](Link& link) {
      link.is_held = false;
      link.loses.clear();
    });
  }

  // One waiting message overtakes the others, also on a link that is held. A copy may stay.
  void deliver_one(Dice& dice) {
    const ReplicaId from = any(dice), to = any(dice);
    std::deque<MessagePtr>& waiting = world_.link(from, to).waiting;
    if (waiting.empty()) return;
    const auto chosen = waiting.begin() + std::ptrdiff_t(dice.below(waiting.size()));
    const MessagePtr message = *chosen;
    if (dice.percent(70)) waiting.erase(chosen);
    world_.deliver(from, to, message);
  }

  // --- hosts

  void restart(Dice& dice) {
    const ReplicaId id = mostly_leader(dice);
    world_.crash(id);
    world_.start(id);
    pass(dice.percent(50) ? world_.correct() : std::vector{id}, dice.below(world_.setup().timeout_ticks), dice);
  }

  void crash(Dice& dice) {
    const ReplicaId id = mostly_leader(dice);
    if (dice.percent(50)) world_.crash(id);
    else world_.crash_at_commit(id, dice.below(3));
  }

  void fill_disk(Dice& dice) { world_.disk(any(dice)).set_full(true); }

  // A Raft leader with a slow disk hands over, without a restart that would make it forget what it has been told.
  void slow_down_disk(Dice& dice) {
    const ReplicaId id = mostly_leader(dice);
    world_.set_timing(id, {.is_slow_host = true});
    world_.submit(id, world_.new_request(ClientId(1)));
    pass(world_.correct(), world_.setup().timeout_ticks / 2 + 1, dice);
    if (dice.percent(90)) world_.set_timing(id, {});
  }

  // Some replicas see their links to one or two members close, whether or not those still run.
  void close_links(Dice& dice) {
    ReplicaSet closed;
    closed.set(mostly_leader(dice).value);
    if (dice.percent(30)) closed.set(world_.setup().quorums.in_turn(dice.below(world_.setup().quorums.n)).value);
    const std::uint32_t percent = dice.one_of({40, 100});
    for (const ReplicaId id : world_.correct()) {
      if (!closed[id.value] && dice.percent(percent)) world_.set_timing(id, {.closed_links = closed});
    }
    pass(world_.correct(), dice.between(1, 6), dice);
    for (const ReplicaId id : world_.correct()) {
      if (dice.percent(80)) world_.set_timing(id, {});
    }
  }

  // The process may end before its hand-over does.
  void stop(Dice& dice) {
    const ReplicaId id = mostly_leader(dice);
    world_.set_timing(id, {.is_stopping = true});
    pass(world_.correct(), dice.between(1, 3), dice);
    world_.crash(id);
    if (dice.percent(70)) world_.start(id);
  }

  void lengthen_round_trip(Dice& dice) { world_.set_timing(any(dice), {.round_trip_us = 10'000}); }

  void repair_hosts(Dice&) {
    for (const ReplicaId id : world_.correct()) {
      world_.disk(id).set_full(false);
      world_.start(id);
    }
  }

  // --- liars

  void lie(Dice& dice) {
    if (byzantine_ != nullptr) byzantine_->move(dice);
  }

  void change_claim(Dice& dice) {
    if (byzantine_ != nullptr) byzantine_->change_claim(dice);
  }

  // The liars repeat this move at every tick, each time for the state that they find. So they can wait for their turn.
  void lie_from_now_on(Dice& dice) {
    constexpr std::size_t kMaxRepeated = 4;
    if (byzantine_ == nullptr) return;
    if (repeated_moves_.size() == kMaxRepeated)
      repeated_moves_.erase(repeated_moves_.begin() + std::ptrdiff_t(dice.below(kMaxRepeated)));
    repeated_moves_.push_back(dice);
    byzantine_->move(dice);
  }

  // What the liars do between two ticks.
  void keep_lying(Dice& dice) {
    if (byzantine_ == nullptr) return;
    if (++ticks_ % 3 == 0) byzantine_->send_statuses();
    for (const Dice& repeated : repeated_moves_) byzantine_->move(repeated);
    byzantine_->use_turn(dice);
  }

 private:
  static constexpr auto kDecisiveKinds = {MessageKind::prepare,     MessageKind::commit,   MessageKind::checkpoint,
                                          MessageKind::view_change, MessageKind::new_view, MessageKind::append_entries};

  void pass(const std::vector<ReplicaId>& ids, std::uint64_t ticks, Dice& dice) {
    for (; ticks > 0; --ticks) {
      world_.tick(ids);
      world_.settle();
      world_.check();
      keep_lying(dice);
    }
  }

  ReplicaId any(Dice& dice) const { return dice.one_of(world_.correct()); }

  ReplicaId mostly_leader(Dice& dice) const {
    const ReplicaId chosen = any(dice);
    const auto leader =
        std::ranges::find_if(world_.correct(), [&](ReplicaId id) { return is_leading(world_.status(id).role); });
    return dice.percent(60) && leader != world_.correct().end() ? *leader : chosen;
  }

  Link& any_link(Dice& dice) {
    const ReplicaId from = any(dice);
    return world_.link(from, any(dice));
  }

  void for_some_links(Dice& dice, std::uint32_t percent, const auto& change) {
    for (const ReplicaId from : world_.correct()) {
      for (const ReplicaId to : world_.correct()) {
        if (dice.percent(percent)) change(world_.link(from, to));
      }
    }
  }

  World& world_;
  ByzantineReplicas* const byzantine_;
  std::vector<Dice> repeated_moves_;
  std::uint64_t ticks_ = 0;
};

struct MoveKind {
  void (Adversary::*make)(Dice&);
  std::string_view name;
  std::uint32_t weight;
};

constexpr MoveKind kMoves[] = {
    {&Adversary::lie, "lie", 20},
    {&Adversary::tick, "tick", 6},
    {&Adversary::slow_down_disk, "slow down a disk", 6},
    {&Adversary::repair_links, "repair links", 6},
    {&Adversary::repair_hosts, "repair hosts", 4},
    {&Adversary::send_requests, "send requests", 8},
    {&Adversary::restart, "restart", 4},
    {&Adversary::change_claim, "change a status claim", 4},
    {&Adversary::lie_from_now_on, "lie from now on", 2},
    {&Adversary::wait_a_timeout, "wait a timeout", 3},
    {&Adversary::hurry_one_clock, "hurry one clock", 2},
    {&Adversary::hold_link, "hold a link", 2},
    {&Adversary::isolate, "isolate a replica", 1},
    {&Adversary::lose_a_kind, "lose a kind of message", 2},
    {&Adversary::lose_waiting, "lose waiting messages", 2},
    {&Adversary::deliver_one, "deliver one message", 4},
    {&Adversary::crash, "crash", 1},
    {&Adversary::fill_disk, "fill a disk", 1},
    {&Adversary::lengthen_round_trip, "lengthen a round trip", 1},
    {&Adversary::close_links, "close links", 3},
    {&Adversary::stop, "stop", 1},
};
constexpr std::size_t kBasicMoves = 6;  // the first rows; every run has them, so that the group gets somewhere

}  // namespace

Dice dice_of_setup(ByteView input) { return Dice(Reader(input).u32()); }

void play(World& world, ByzantineReplicas* byzantine, Dice& setup, ByteView input) {
  const Mix mix(kMoves, setup);
  const std::uint32_t settle_percent = setup.one_of({60, 100, 100});
  Adversary adversary(world, byzantine);
  world.tick(world.correct());
  world.settle();
  world.check();

  for (std::size_t word = 1; word <= kMaxMoves && (word + 1) * kWordBytes <= input.size(); ++word) {
    Dice dice(Reader(input.subspan(word * kWordBytes)).u32());
    const MoveKind& move = kMoves[dice.percent(25) ? dice.below(kBasicMoves) : mix.draw(dice)];
    const bool settles = dice.percent(settle_percent);
    if (is_tracing) trace(fmt::format("move {}: {}", word, move.name));
    if (byzantine != nullptr) byzantine->use_turn(dice);
    (adversary.*move.make)(dice);
    if (settles) world.settle();
    world.check();
  }

  trace("the faults end, and the liars go on");
  world.heal();
  world.settle();
  world.check();
  if (!world.setup().has_too_many_senders()) world.check_progress([&] { adversary.keep_lying(setup); });
}

}  // namespace breakwater::fuzz

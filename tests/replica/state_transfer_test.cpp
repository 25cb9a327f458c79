// State transfer: what a source sends, and how a fetcher handles true and false answers.
#include <boost/test/unit_test.hpp>
#include <functional>

#include "core/quorum.hpp"
#include "replica/leaf_keys.hpp"
#include "replica/transfer/state_fetcher.hpp"
#include "store/memory_disk.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::state_transfer_test {
namespace {

using State = std::map<std::string, std::string>;

// A replica's store with the state of one checkpoint in it.
struct Peer {
  explicit Peer(ReplicaId id) : self(id), source(id) {
    auto opened = Store::open(disk, {Digest{}, id});
    BOOST_REQUIRE(opened);
    BOOST_REQUIRE(opened->claim());
    store = std::make_unique<Store>(*opened);
  }
  void save(std::uint64_t sequence, const State& next) {
    std::vector<Record> records;
    for (const auto& [key, value] : state) {
      if (next.contains(key)) continue;
      records.push_back({Table::leaves, stored_leaf_key(as_bytes(key)), std::nullopt});
      tree.erase(as_bytes(key));
    }
    for (const auto& [key, value] : next) {
      records.push_back({Table::leaves, stored_leaf_key(as_bytes(key)), to_bytes(value)});
      tree.put(as_bytes(key), as_bytes(value));
    }
    state = next;
    BOOST_REQUIRE(store->commit(records));
    tree.root();
    source.add({SequenceNumber(sequence), tree.nodes(), std::move(*store->freeze(Table::leaves))});
  }
  Fetch checkpoint() { return {source.latest()->sequence, source.latest()->root()}; }
  State stored() const {
    State out;
    BOOST_REQUIRE(store->scan(Table::leaves, {}, [&](ByteView key, ByteView value) {
      const ByteView own = leaf_key(key);
      out[std::string(own.begin(), own.end())] = std::string(value.begin(), value.end());
      return true;
    }));
    return out;
  }
  std::size_t rows(Table table) const {
    std::size_t count = 0;
    BOOST_REQUIRE(store->scan(table, {}, [&](ByteView, ByteView) { return ++count > 0; }));
    return count;
  }

  ReplicaId self;
  MemoryDisk disk;
  std::unique_ptr<Store> store;
  StateTree tree;
  State state;
  StateSource source;
};

State some_state(int leaves, const std::string& value = "value") {
  State state;
  for (int i = 0; i < leaves; ++i) state["key-" + std::to_string(i)] = value + std::to_string(i);
  return state;
}

// Replica 0 fetches from 1, 2 and 3. `tamper` may change an answer, or drop it by returning null.
struct Group {
  using Tamper = std::function<std::shared_ptr<StateAnswer>(ReplicaId from, std::shared_ptr<StateAnswer> answer)>;

  // One round: every request is answered. False once the fetch is over.
  bool round(const Tamper& tamper = nullptr) {
    auto records = fetcher.take_staged();
    leaves_fetched += records.size();
    BOOST_REQUIRE(peers[0].store->commit(records));
    const auto state = fetcher.advance(peers[0].source.latest(), *peers[0].store);
    BOOST_REQUIRE(state.has_value());
    last = *state;
    if (last != StateFetcher::State::working) return false;
    for (const auto& outgoing : fetcher.take_requests()) {
      const auto request = std::dynamic_pointer_cast<const StateRequest>(outgoing.request);
      BOOST_REQUIRE(!StateSource::admit(*request));
      asked[outgoing.to] += request->wants.empty() ? 0 : 1;
      const auto given = peers[outgoing.to.value].source.answer(*request);
      BOOST_REQUIRE(given.has_value());
      auto answer = std::make_shared<StateAnswer>(dynamic_cast<const StateAnswer&>(*given->message));
      if (tamper) answer = tamper(outgoing.to, answer);
      if (answer == nullptr) continue;
      if (const auto reason = fetcher.take(*answer)) ++rejected[*reason];
    }
    for (Peer& peer : peers) peer.source.tick();
    fetcher.tick();
    return true;
  }
  void fetch(const Tamper& tamper = nullptr) {
    for (int i = 0; i < 5000; ++i) {
      if (!round(tamper)) return;
    }
    BOOST_FAIL("no end: " + fetcher.progress());
  }
  void install() {
    const auto records = fetcher.installation(peers[0].source.latest(), *peers[0].store);
    BOOST_REQUIRE(records);
    BOOST_REQUIRE(*records);
    BOOST_REQUIRE(peers[0].store->commit(**records));
  }
  void donors_hold(std::uint64_t sequence, const State& state) {
    for (std::size_t id = 1; id < 4; ++id) peers[id].save(sequence, state);
  }

  std::array<Peer, 4> peers{Peer(ReplicaId(0)), Peer(ReplicaId(1)), Peer(ReplicaId(2)), Peer(ReplicaId(3))};
  StateFetcher fetcher{ReplicaId(0), Quorums::byzantine(4).ids()};
  StateFetcher::State last = StateFetcher::State::working;
  std::map<ReplicaId, int> asked;
  std::map<RejectReason, int> rejected;
  std::size_t leaves_fetched = 0;
};

BOOST_AUTO_TEST_SUITE(state_transfer)

BOOST_AUTO_TEST_CASE(an_empty_replica_gets_everything_from_all_donors) {
  Group group;
  const State state = some_state(20'000);
  group.donors_hold(128, state);
  group.fetcher.start(group.peers[1].checkpoint());
  group.fetch();
  BOOST_TEST(group.last == StateFetcher::State::complete);
  group.install();
  BOOST_TEST(group.peers[0].stored() == state);
  BOOST_TEST(group.peers[0].rows(Table::staging) == 0u);
  for (std::uint32_t id = 1; id < 4; ++id) BOOST_TEST(group.asked[ReplicaId(id)] >= group.asked[ReplicaId(1)] - 1);
  BOOST_TEST(group.rejected.empty());
  BOOST_TEST(group.fetcher.bytes() < state.size() * Digest::kSize);  // it needs no digests of leaves
}

BOOST_AUTO_TEST_CASE(only_what_differs_is_fetched) {
  Group group;
  State state = some_state(20'000);
  group.peers[0].save(128, state);
  state.erase("key-7");
  state["key-8"] = "another";
  state["new"] = "leaf";
  group.donors_hold(256, state);
  group.fetcher.start(group.peers[1].checkpoint());
  group.fetch();
  group.install();
  BOOST_TEST(group.peers[0].stored() == state);
  BOOST_TEST(group.leaves_fetched == 2u);
  BOOST_TEST(group.fetcher.bytes() < 20'000u);
}

BOOST_AUTO_TEST_CASE(an_empty_state_and_an_equal_one_need_nothing_or_little) {
  Group group;
  group.peers[0].save(128, some_state(10));
  group.donors_hold(256, {});
  group.fetcher.start(group.peers[1].checkpoint());
  group.fetch();
  group.install();
  BOOST_TEST(group.peers[0].stored().empty());

  Group equal;
  equal.peers[0].save(128, some_state(10));
  equal.donors_hold(256, some_state(10));
  equal.fetcher.start(equal.peers[1].checkpoint());
  equal.fetch();
  BOOST_TEST(equal.last == StateFetcher::State::complete);
  BOOST_TEST(equal.asked.empty());
  equal.install();
  BOOST_TEST(equal.peers[0].stored() == some_state(10));
}

// One donor tells each kind of lie. No lie is accepted, and the other donors complete the transfer.
BOOST_AUTO_TEST_CASE(a_liar_is_found_out_and_set_aside) {
  const std::function<void(StateAnswer&)> forgeries[] = {
      [](StateAnswer& a) {
        if (!a.given[0].digests.empty()) a.given[0].digests[0].bytes[3] ^= 1;
      },
      [](StateAnswer& a) {
        if (!a.given[0].leaves.empty()) a.given[0].leaves[0].value.push_back('x');
      },
      [](StateAnswer& a) {
        if (!a.given[0].leaves.empty()) a.given[0].leaves[0].position ^= 1;
      },
      [](StateAnswer& a) {
        if (!a.given[0].leaves.empty()) a.given[0].leaves[0].position = UINT32_MAX;
      },
      [](StateAnswer& a) { a.given[0].index = UINT32_MAX; },
      [](StateAnswer& a) {
        if (a.part == StatePart::leaves) a.given[0].index ^= 1;
      },
      [](StateAnswer& a) {
        if (a.part == StatePart::leaves) a.given[0].index = 5000;
      },
      [](StateAnswer& a) {
        if (a.part == StatePart::bucket && !a.given[0].digests.empty()) a.given[0].digests.pop_back();
      },
      [](StateAnswer& a) {
        if (a.part == StatePart::bucket && !a.given[0].leaves.empty()) a.given[0].leaves.pop_back();
      },
  };
  const State state = some_state(20'000);
  for (const auto& forgery : forgeries) {
    Group group;
    group.peers[0].save(64, some_state(3000, "old"));  // half of the buckets come whole, and half with digests first
    group.donors_hold(128, state);
    group.fetcher.start(group.peers[1].checkpoint());
    group.fetch([&](ReplicaId from, std::shared_ptr<StateAnswer> answer) {
      for (std::size_t i = 0; from == ReplicaId(2) && i < std::min<std::size_t>(answer->given.size(), 9); ++i) {
        forgery(*answer);
        std::ranges::rotate(answer->given, answer->given.begin() + 1);
      }
      return answer;
    });
    group.install();
    BOOST_TEST(group.peers[0].stored() == state);
    BOOST_TEST(group.rejected[RejectReason::bad_chunk] == 1);
  }
}

BOOST_AUTO_TEST_CASE(silent_and_stale_donors_are_rotated_out) {
  Group group;
  const State state = some_state(20'000);
  group.peers[1].save(128, some_state(5));  // has another checkpoint only
  for (const std::size_t id : {2u, 3u}) group.peers[id].save(256, state);
  group.fetcher.start(group.peers[2].checkpoint());
  group.fetch(
      [&](ReplicaId from, std::shared_ptr<StateAnswer> answer) { return from == ReplicaId(2) ? nullptr : answer; });
  group.install();
  BOOST_TEST(group.peers[0].stored() == state);
  BOOST_TEST(group.asked[ReplicaId(1)] + group.asked[ReplicaId(2)] == 0);
}

BOOST_AUTO_TEST_CASE(dead_donors_cause_no_timeout) {
  Group group;
  group.donors_hold(128, some_state(40));
  group.fetcher.start(group.peers[1].checkpoint());
  std::uint64_t rounds = 0;
  while (group.round([](ReplicaId from, auto answer) { return from == ReplicaId(3) ? answer : nullptr; })) ++rounds;
  BOOST_TEST(group.last == StateFetcher::State::complete);
  BOOST_TEST(rounds < Pull::kMinTimeoutTicks);
}

// Two donors moved on to the next checkpoint, and the third is silent. The fetcher must not keep waiting for the third.
BOOST_AUTO_TEST_CASE(a_newer_checkpoint_comes_before_a_silent_donor) {
  Group group;
  State state = some_state(40);
  group.donors_hold(128, state);
  const Fetch old = group.peers[1].checkpoint();
  state["key-3"] = "moved on";
  for (const std::size_t id : {1u, 2u}) group.peers[id].source.clear();
  for (const std::size_t id : {1u, 2u}) group.peers[id].save(256, state);
  const auto third_is_silent = [](ReplicaId from, auto answer) { return from == ReplicaId(3) ? nullptr : answer; };
  group.fetcher.start(old);
  std::uint64_t rounds = 0;
  while (group.round(third_is_silent)) ++rounds;
  BOOST_TEST(group.last == StateFetcher::State::no_donor);
  BOOST_TEST(rounds <= StateFetcher::kDonorPollTicks + 5);
  group.fetcher.start(old);  // no newer checkpoint is known, so the fetcher waits for the third
  for (rounds = 0; group.round(third_is_silent);) ++rounds;
  BOOST_TEST(group.last == StateFetcher::State::no_donor);
  BOOST_TEST(rounds >= StateFetcher::kDonorPollTicks);
  group.fetcher.start(group.peers[1].checkpoint());
  for (rounds = 0; group.round(third_is_silent);) ++rounds;
  BOOST_TEST(group.last == StateFetcher::State::complete);
  BOOST_TEST(rounds <= 20u);
}

BOOST_AUTO_TEST_CASE(a_target_that_comes_round_again_is_fetched_from_its_only_holder) {
  Group group;
  group.peers[1].save(256, some_state(2000));
  for (int cycle = 0; cycle < 2; ++cycle) {
    for (const Fetch& target : {Fetch{SequenceNumber(128), Digest{{1}}}, group.peers[1].checkpoint()}) {
      group.fetcher.start(target);
      group.fetch();
    }
  }
  BOOST_TEST(group.last == StateFetcher::State::complete);
}

BOOST_AUTO_TEST_CASE(digests_survive_a_change_of_target) {
  Group group;
  State state = some_state(20'000);
  group.donors_hold(128, state);
  group.fetcher.start(group.peers[1].checkpoint());
  group.fetch();
  const std::uint64_t before = group.fetcher.bytes();
  state["key-3"] = "moved on";
  group.donors_hold(256, state);
  group.fetcher.start(group.peers[1].checkpoint());
  group.fetch();
  group.install();
  BOOST_TEST(group.peers[0].stored() == state);
  BOOST_TEST(group.fetcher.bytes() - before < state.size() * Digest::kSize / 2);
}

// To see whether the fetcher looks at its leaves again, the test takes them away.
BOOST_AUTO_TEST_CASE(unchanged_buckets_are_not_read_again_for_a_new_target) {
  Group group;
  State state = some_state(2000);
  group.donors_hold(128, state);
  group.fetcher.start(group.peers[1].checkpoint());
  group.fetch();
  std::vector<Record> erased;
  for (const auto& [key, value] : state) erased.push_back({Table::staging, stored_leaf_key(as_bytes(key)), {}});
  BOOST_REQUIRE(group.peers[0].store->commit(erased));
  state["key-3"] = "moved on";
  group.donors_hold(256, state);
  group.fetcher.start(group.peers[1].checkpoint());
  group.fetch();
  BOOST_TEST(group.leaves_fetched < state.size() + 10);
}

BOOST_AUTO_TEST_CASE(a_leaf_that_another_target_overwrote_is_fetched_again) {
  Group group;
  const State first = some_state(200), second = some_state(200, "other");
  group.donors_hold(128, first);
  const Fetch earlier = group.peers[1].checkpoint();
  group.fetcher.start(earlier);
  group.fetch();
  group.donors_hold(256, second);
  for (const Fetch& target : {group.peers[1].checkpoint(), earlier}) {
    group.fetcher.start(target);
    group.fetch();
  }
  group.install();
  BOOST_TEST(group.peers[0].stored() == first);
}

BOOST_AUTO_TEST_CASE(late_answers_count) {
  Group group;
  const State state = some_state(40);
  group.donors_hold(128, state);
  group.fetcher.start(group.peers[1].checkpoint());
  std::multimap<int, std::shared_ptr<StateAnswer>> on_their_way;
  for (int now = 0; now < 20'000 && group.last != StateFetcher::State::complete; ++now) {
    while (const auto arrived = on_their_way.extract(now)) BOOST_TEST(!group.fetcher.take(*arrived.mapped()));
    const auto has_parts = [](const auto& answer) { return !answer.second->given.empty(); };
    BOOST_TEST_REQUIRE(std::ranges::count_if(on_their_way, has_parts) <= 3);  // one from each donor
    group.round([&](ReplicaId, const auto& answer) {
      on_their_way.emplace(now + 700, answer);
      return nullptr;
    });
    if (group.last == StateFetcher::State::no_donor) group.fetcher.start(group.peers[1].checkpoint());
  }
  group.install();
  BOOST_TEST(group.peers[0].stored() == state);
}

// The third donor may be a liar that sends a leaf now and then, so that it never counts as silent.
BOOST_AUTO_TEST_CASE(a_newer_checkpoint_comes_before_a_lone_slow_donor) {
  Group group;
  State state = some_state(20'000);
  group.donors_hold(128, state);
  const Fetch old = group.peers[1].checkpoint();
  for (const std::size_t id : {1u, 2u}) group.peers[id].source.clear();
  group.fetcher.start(old);
  group.fetch([](ReplicaId, auto answer) {
    answer->given.resize(std::min<std::size_t>(answer->given.size(), 1));
    return answer;
  });
  BOOST_TEST(group.last == StateFetcher::State::no_donor);
  group.fetcher.start(old);  // nothing newer is known
  group.fetch();
  BOOST_TEST(group.last == StateFetcher::State::complete);
}

BOOST_AUTO_TEST_CASE(a_fetch_without_donors_ends_and_a_newer_checkpoint_reuses_its_data) {
  Group group;
  State state = some_state(20'000);
  group.donors_hold(128, state);
  group.fetcher.start(group.peers[1].checkpoint());
  while (group.leaves_fetched < 500) BOOST_REQUIRE(group.round());
  state["key-3"] = "moved on";
  for (std::size_t id = 1; id < 4; ++id) group.peers[id].source.clear();
  group.fetch();
  BOOST_TEST(group.last == StateFetcher::State::no_donor);

  group.donors_hold(256, state);
  group.fetcher.start(group.peers[1].checkpoint());
  group.fetch();
  group.install();
  BOOST_TEST(group.peers[0].stored() == state);
  BOOST_TEST(group.leaves_fetched <= 20'000u + 64);
}

BOOST_AUTO_TEST_CASE(a_crash_in_mid_transfer_costs_nothing_again) {
  Group group;
  const State state = some_state(20'000);
  group.donors_hold(128, state);
  group.fetcher.start(group.peers[1].checkpoint());
  while (group.leaves_fetched < 500) BOOST_REQUIRE(group.round());
  const std::size_t staged = group.peers[0].rows(Table::staging);
  BOOST_REQUIRE(staged >= 500);
  BOOST_REQUIRE(staged < 19'000);
  BOOST_TEST(group.peers[0].stored().empty());  // no partial state

  Group resumed;
  resumed.donors_hold(128, state);
  std::vector<Record> kept;
  BOOST_REQUIRE(group.peers[0].store->scan(Table::staging, {}, [&](ByteView key, ByteView value) {
    kept.push_back({Table::staging, Bytes(key.begin(), key.end()), Bytes(value.begin(), value.end())});
    return true;
  }));
  BOOST_REQUIRE(resumed.peers[0].store->commit(kept));
  resumed.fetcher.start(resumed.peers[1].checkpoint());
  resumed.fetch();
  resumed.install();
  BOOST_TEST(resumed.peers[0].stored() == state);
  BOOST_TEST(resumed.leaves_fetched == state.size() - staged);
}

// The replica's own checkpoint advances during the fetch, and removes leaves that the fetcher relied on.
BOOST_AUTO_TEST_CASE(local_leaves_may_vanish_during_a_fetch) {
  Group group;
  const State state = some_state(20'000);
  State half = some_state(10'000);
  group.peers[0].save(128, half);
  group.donors_hold(512, state);
  group.fetcher.start(group.peers[1].checkpoint());
  while (group.leaves_fetched < 500) BOOST_REQUIRE(group.round());
  group.peers[0].save(256, some_state(300, "others"));
  group.fetch();
  BOOST_TEST(group.last == StateFetcher::State::complete);
  group.install();
  BOOST_TEST(group.peers[0].stored() == state);
}

BOOST_AUTO_TEST_CASE(a_state_with_leaves_larger_than_a_window) {
  Group group;
  State state = some_state(100);
  for (const char* key : {"large-1", "large-2"}) state[key] = std::string(kMaxWindowBytes + 1, 'x');
  group.donors_hold(128, state);
  group.fetcher.start(group.peers[1].checkpoint());
  group.fetch();
  group.install();
  BOOST_TEST(group.peers[0].stored() == state);
}

BOOST_AUTO_TEST_CASE(an_answer_that_nobody_asked_for_changes_nothing) {
  Group group;
  group.donors_hold(128, some_state(10));
  const StateAnswer unasked(ReplicaId(1), 1, SequenceNumber(128), StatePart::nodes, true);
  BOOST_TEST(group.fetcher.admit(unasked) == RejectReason::unwanted_chunk);
  group.fetcher.start(group.peers[1].checkpoint());
  BOOST_REQUIRE(group.fetcher.advance(nullptr, *group.peers[0].store).has_value());
  const auto requests = group.fetcher.take_requests();
  BOOST_REQUIRE(!requests.empty());
  const auto request = std::dynamic_pointer_cast<const StateRequest>(requests[0].request);
  const StateAnswer by_a_stranger(ReplicaId(7), request->id, SequenceNumber(128), StatePart::nodes, true);
  const StateAnswer too_early(requests[0].to, request->id + 100, SequenceNumber(128), StatePart::nodes, true);
  const StateAnswer of_another_checkpoint(requests[0].to, request->id, SequenceNumber(256), StatePart::nodes, true);
  for (const StateAnswer& answer : {by_a_stranger, too_early, of_another_checkpoint}) {
    BOOST_TEST(group.fetcher.take(answer) == RejectReason::unwanted_chunk);
  }
}

BOOST_AUTO_TEST_SUITE_END()

BOOST_AUTO_TEST_SUITE(state_source)

StateRequest request(std::uint32_t from, std::uint64_t checkpoint, StatePart part, StateRequest::Want want) {
  return {ReplicaId(from), 1, SequenceNumber(checkpoint), part, {std::move(want)}};
}

BOOST_AUTO_TEST_CASE(hostile_requests_are_refused) {
  Peer donor(ReplicaId(0));
  donor.save(128, some_state(10));
  for (const StateRequest& bad :
       {request(1, 128, StatePart::nodes, {2, {}}), request(1, 128, StatePart::nodes, {128, {}}),
        request(1, 128, StatePart::nodes, {1, {0}}), request(1, 128, StatePart::bucket, {4096, {}}),
        request(1, 128, StatePart::leaves, {4096, {0}}), request(1, 128, StatePart::leaves, {0, {}}),
        request(1, 128, StatePart::leaves, {0, {1, 0}})}) {
    BOOST_TEST(StateSource::admit(bad) == RejectReason::bad_structure);
  }
  BOOST_TEST(!StateSource::admit(request(1, 128, StatePart::bucket, {0, {}})));
}

BOOST_AUTO_TEST_CASE(what_is_fetched_stays_for_a_while_and_no_longer) {
  Peer donor(ReplicaId(0));
  const auto is_held = [&](std::uint64_t checkpoint) {
    const auto answer = donor.source.answer(request(1, checkpoint, StatePart::nodes, {1, {}}));
    BOOST_REQUIRE(answer.has_value());
    return dynamic_cast<const StateAnswer&>(*answer->message).held;
  };
  BOOST_TEST(!is_held(1));
  for (std::uint64_t n = 1; n <= 3; ++n) donor.save(n, some_state(static_cast<int>(n)));
  BOOST_TEST(is_held(1));
  for (std::uint64_t n = 4; n <= 8; ++n) donor.save(n, some_state(static_cast<int>(n)));
  BOOST_TEST(is_held(1));                       // since it was asked for
  for (const std::uint64_t n : {6u, 7u, 8u}) {  // others ask for other ones
    BOOST_REQUIRE(donor.source.answer(request(2, n, StatePart::nodes, {1, {}})).has_value());
  }
  donor.save(9, some_state(9));
  BOOST_TEST(is_held(1));
  BOOST_TEST(!is_held(2));
  BOOST_TEST(is_held(9));
  std::uint64_t kept = 0;
  for (; kept < 2 * StateSource::kMaxPinTicks && is_held(1); ++kept) donor.source.tick();
  BOOST_TEST(kept <= StateSource::kMaxPinTicks + 1);
  BOOST_TEST(kept > StateSource::kPinTicks);
  for (std::uint64_t n = 10; n <= 12; ++n) donor.save(n, some_state(static_cast<int>(n)));
  for (std::uint64_t tick = 0; tick <= StateSource::kPinTicks; ++tick) donor.source.tick();
  BOOST_TEST(!is_held(11));  // nobody has asked for anything
  BOOST_TEST(is_held(12));
}

// A request names many buckets, and leaves that may not exist. The search still reads each bucket.
BOOST_AUTO_TEST_CASE(parts_that_do_not_exist_cost_what_was_read_for_them) {
  Peer donor(ReplicaId(0));
  donor.save(128, some_state(20'000, std::string(2'000, 'v')));  // buckets of about 10 KB
  StateRequest nothing = request(1, 128, StatePart::leaves, {0, {4'000'000'000}});
  for (std::uint32_t bucket = 1; bucket < kMaxStateWants; ++bucket) nothing.wants.push_back({bucket, {4'000'000'000}});
  BOOST_REQUIRE(!StateSource::admit(nothing));
  const auto answer = donor.source.answer(nothing);
  BOOST_REQUIRE(answer.has_value());
  BOOST_TEST(answer->cost > kMaxWindowBytes);          // the last bucket is read to its end, and paid for
  BOOST_TEST(answer->cost < kMaxWindowBytes * 5 / 4);  // only the last bucket may exceed the limit
  BOOST_TEST(dynamic_cast<const StateAnswer&>(*answer->message).given.size() < kMaxStateWants / 2);
}

BOOST_AUTO_TEST_CASE(donors_that_were_silent_are_asked_again_beside_a_slow_one) {
  Group group;
  group.donors_hold(128, some_state(20'000));
  group.fetcher.start(group.peers[1].checkpoint());
  int round = 0;
  const auto tamper = [&](ReplicaId from, std::shared_ptr<StateAnswer> answer) {
    if (from != ReplicaId(3)) return round < 900 ? nullptr : answer;
    answer->given.resize(std::min<std::size_t>(answer->given.size(), 1));
    return answer;
  };
  while (round < 1500 && group.round(tamper)) ++round;
  BOOST_TEST(group.last == StateFetcher::State::complete);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::state_transfer_test

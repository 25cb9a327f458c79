// Exactly once per (client, number): verdicts, the window's edges, and leaves that a donor may have forged.
#include "core/sessions/sessions.hpp"

#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>
#include <map>
#include <numeric>

#include "tests/support/assertions.hpp"

namespace breakwater::sessions_test {
namespace {

constexpr std::uint64_t kLast = kMaxPosition;
constexpr ClientId kClient(7);
const Digest kBody{{1}};
const Digest kOtherBody{{2}};

CachedResult result(std::uint64_t sequence) {
  return {kBody, SequenceNumber(sequence), {to_bytes("first"), to_bytes("")}};
}

std::string classified(const SessionTable& table, std::uint64_t number, const Digest& body = kBody,
                       ClientId client = kClient) {
  switch (table.classify(client, RequestNumber(number), body)) {
    case SessionVerdict::fresh: return "fresh";
    case SessionVerdict::duplicate: return "duplicate";
    case SessionVerdict::number_reused: return "number_reused";
    case SessionVerdict::expired: return "expired";
    case SessionVerdict::key_refused: return "key_refused";
  }
  return "?";
}

SessionTable table_with(const std::vector<std::uint64_t>& numbers) {
  SessionTable table;
  for (const std::uint64_t n : numbers) table.remember(kClient, RequestNumber(n), result(n));
  return table;
}

Bytes key_of(ClientId client) { return Writer().u8('s').u32(client.value).take(); }
Bytes long_key_of(ClientId client, RequestNumber number) {
  return Writer().u8('s').u32(client.value).ordered_u64(number.value).take();
}

BOOST_AUTO_TEST_SUITE(sessions)

BOOST_AUTO_TEST_CASE(a_number_executes_once_with_one_body) {
  SessionTable table;
  BOOST_TEST(classified(table, 1) == "fresh");
  table.remember(kClient, RequestNumber(1), result(10));
  BOOST_TEST(classified(table, 1) == "duplicate");
  BOOST_TEST(classified(table, 1, kOtherBody) == "number_reused");
  BOOST_TEST(classified(table, 1, kBody, ClientId(8)) == "fresh");
  const std::optional<CachedResult> cached = table.find(kClient, RequestNumber(1));
  BOOST_REQUIRE(cached.has_value());
  BOOST_TEST(cached->sequence == SequenceNumber(10));
  BOOST_TEST(cached->results == result(10).results);
  BOOST_TEST(!table.find(kClient, RequestNumber(2)));
  BOOST_TEST(!table.find(ClientId(8), RequestNumber(1)));
}

BOOST_AUTO_TEST_CASE(number_zero_is_never_fresh) {
  BOOST_TEST(classified(SessionTable{}, 0) == "expired");
  BOOST_TEST(classified(table_with({5}), 0) == "expired");
}

BOOST_AUTO_TEST_CASE(numbers_may_arrive_in_any_order_within_the_window) {
  SessionTable table = table_with({9, 3});
  BOOST_TEST(classified(table, 3) == "duplicate");
  BOOST_TEST(classified(table, 4) == "fresh");
  BOOST_TEST(classified(table, 10) == "fresh");
}

BOOST_AUTO_TEST_CASE(the_edge_of_the_window) {
  // Until the highest number exceeds the window, only number zero is spent.
  BOOST_TEST(classified(table_with({kSessionWindow}), 1) == "fresh");
  BOOST_TEST(classified(table_with({1, kSessionWindow}), 1) == "duplicate");

  const SessionTable table = table_with({1, 2, kSessionWindow + 1});
  BOOST_TEST(classified(table, 1) == "expired");
  BOOST_TEST(classified(table, 1, kOtherBody) == "expired");
  BOOST_TEST(!table.find(kClient, RequestNumber(1)));
  BOOST_TEST(classified(table, 2) == "duplicate");
  BOOST_TEST(classified(table, 3) == "fresh");
}

BOOST_AUTO_TEST_CASE(a_leap_to_the_last_number_harms_its_client_alone) {
  SessionTable table = table_with({1});
  table.remember(kClient, RequestNumber(kLast), result(2));
  BOOST_TEST(classified(table, kLast) == "duplicate");
  BOOST_TEST(classified(table, 1) == "expired");
  BOOST_TEST(classified(table, kLast - kSessionWindow) == "expired");
  BOOST_TEST(classified(table, kLast - kSessionWindow + 1) == "fresh");
  BOOST_TEST(classified(table, kLast - 1) == "fresh");
  BOOST_TEST(classified(table, 1, kBody, ClientId(8)) == "fresh");
  table.remember(kClient, RequestNumber(kLast - 1), result(3));
  BOOST_TEST(classified(table, kLast) == "duplicate");
}

BOOST_AUTO_TEST_CASE(what_is_cached_is_bounded_by_the_window) {
  SessionTable table;
  for (std::uint64_t n = 1; n <= 3 * kSessionWindow; ++n) table.remember(kClient, RequestNumber(n), result(n));
  std::uint64_t cached = 0;
  for (std::uint64_t n = 0; n <= 3 * kSessionWindow; ++n) cached += classified(table, n) == "duplicate" ? 1 : 0;
  BOOST_TEST(cached == kSessionWindow);
  const Bytes leaf = table.leaf(key_of(kClient)).value();
  Reader in(leaf);
  in.u64();
  BOOST_TEST(in.u32() == kSessionWindow);
}

// A client that asks for long listings must not fill every replica's memory, and must not lose its requests in flight.
BOOST_AUTO_TEST_CASE(what_is_cached_is_bounded_in_bytes) {
  SessionTable table;
  const CachedResult large{kBody, SequenceNumber(1), {Bytes(kMaxCachedBytesPerSession / 4 - 8, 7)}};
  for (std::uint64_t n = 1; n <= 9; ++n) table.remember(kClient, RequestNumber(2 * n), large);
  SessionTable restored;
  for (const Bytes& key : table.take_changed()) {
    if (const auto leaf = table.leaf(key)) BOOST_REQUIRE(restored.load_leaf(key, *leaf));
  }
  for (const SessionTable* each : {&table, &restored}) {
    // A request whose result was dropped does not execute again. A number that was never used still may.
    for (std::uint64_t n = 1; n <= 9; ++n) BOOST_TEST(classified(*each, 2 * n) == (n > 5 ? "duplicate" : "expired"), n);
    BOOST_TEST(classified(*each, 10, kOtherBody) == "number_reused");
    BOOST_TEST(classified(*each, 1) == "fresh");
    BOOST_TEST(classified(*each, 9) == "fresh");
  }
  table.remember(kClient, RequestNumber(30), {kBody, SequenceNumber(1), {Bytes(2 * kMaxCachedBytesPerSession, 7)}});
  BOOST_TEST(classified(table, 30) == "duplicate");  // the newest stays, whatever its size
  BOOST_TEST(classified(table, 18) == "expired");
}

BOOST_AUTO_TEST_CASE(changed_keys_are_reported_once_in_byte_order) {
  SessionTable table;
  // Little-endian: 256 sorts before 1 as bytes.
  for (const std::uint32_t client : {1u, 256u, 2u, 1u}) {
    table.remember(ClientId(client), RequestNumber(table.find(ClientId(client), RequestNumber(1)) ? 2 : 1), result(1));
  }
  const std::vector<Bytes> expected = {key_of(ClientId(256)), key_of(ClientId(1)), key_of(ClientId(2))};
  BOOST_TEST(table.take_changed() == expected);
  BOOST_TEST(table.take_changed().empty());
  BOOST_TEST(SessionTable::owns(expected[0]));
  BOOST_TEST(!SessionTable::owns(as_bytes("b")));
  BOOST_TEST(!SessionTable::owns({}));
}

BOOST_AUTO_TEST_CASE(golden_leaf) {
  SessionTable table;
  CachedResult cached{Digest{}, SequenceNumber(0x0a), {to_bytes("ok")}};
  cached.request.bytes.fill(0xdd);
  table.remember(kClient, RequestNumber(5), cached);
  BOOST_TEST(to_hex(key_of(kClient)) == "7307000000");
  BOOST_TEST(to_hex(table.leaf(key_of(kClient)).value()) ==
             "0000000000000000"  // floor
             "01000000"          // cached numbers
             "0500000000000000"  // number
             "dddddddddddddddddddddddddddddddddddddddddddddddddddddddddddddddd"
             "0a00000000000000"  // sequence
             "0a000000"          // bytes of the results
             "01000000"          // results
             "020000006f6b");
}

BOOST_AUTO_TEST_CASE(a_leaf_restores_the_session) {
  for (const std::vector<std::uint64_t>& numbers :
       {std::vector<std::uint64_t>{1}, {4, 2, 9}, {1, 300, 299}, {1, kLast, kLast - 5}}) {
    const SessionTable original = table_with(numbers);
    const Bytes leaf = original.leaf(key_of(kClient)).value();
    SessionTable restored;
    BOOST_REQUIRE(restored.load_leaf(key_of(kClient), leaf));
    BOOST_TEST(restored.leaf(key_of(kClient)) == leaf);
    BOOST_TEST(restored.take_changed().empty());
    for (const std::uint64_t n :
         {std::uint64_t{1}, std::uint64_t{2}, std::uint64_t{44}, std::uint64_t{300}, kLast - 5}) {
      BOOST_TEST(classified(restored, n) == classified(original, n));
      BOOST_TEST(classified(restored, n, kOtherBody) == classified(original, n, kOtherBody));
    }
    BOOST_TEST(!restored.load_leaf(key_of(kClient), leaf));  // a second load would overwrite
  }
  BOOST_TEST(!SessionTable{}.leaf(key_of(kClient)).has_value());
}

// A bound on the count that is too strict refuses our own small leaves.
BOOST_AUTO_TEST_CASE(the_smallest_leaf_restores) {
  SessionTable table;
  table.remember(kClient, RequestNumber(1), CachedResult{kBody, SequenceNumber(1), {}});
  SessionTable restored;
  BOOST_TEST(restored.load_leaf(key_of(kClient), table.leaf(key_of(kClient)).value()));
}

BOOST_AUTO_TEST_CASE(keys_of_another_shape_are_refused) {
  const Bytes leaf = table_with({1}).leaf(key_of(kClient)).value();
  for (const Bytes& key : {Bytes{}, to_bytes("s"), to_bytes("s123"), to_bytes("s12345"), to_bytes("b1234")}) {
    SessionTable table;
    BOOST_TEST(!table.load_leaf(key, leaf));
    BOOST_TEST(!table_with({1}).leaf(key).has_value());
  }
}

BOOST_AUTO_TEST_CASE(truncated_or_lengthened_leaves_are_refused) {
  Bytes leaf = table_with({1, 2}).leaf(key_of(kClient)).value();
  for (std::size_t size = 0; size < leaf.size(); ++size) {
    SessionTable table;
    BOOST_TEST(!table.load_leaf(key_of(kClient), ByteView(leaf).first(size)));
    BOOST_TEST(classified(table, 1) == "fresh");
  }
  leaf.push_back(0);
  SessionTable table;
  BOOST_TEST(!table.load_leaf(key_of(kClient), leaf));
}

struct HostileLeaf {
  const char* what;
  std::uint64_t floor;
  std::vector<std::uint64_t> numbers;
  bool accepted = false;
};
std::ostream& operator<<(std::ostream& out, const HostileLeaf& leaf) { return out << leaf.what; }

std::vector<std::uint64_t> numbers_from(std::uint64_t first, std::uint64_t count) {
  std::vector<std::uint64_t> numbers;
  for (std::uint64_t i = 0; i < count; ++i) numbers.push_back(first + i);
  return numbers;
}

const HostileLeaf kLeaves[] = {
    {"a good one, to show that the others are refused for what they are", 0, {3, 5}, true},
    {"a floor above the window's end", 4, {5, 9}},
    {"a full window", 9, numbers_from(10, kSessionWindow), true},
    {"nothing cached", 5, {}},
    {"all zero", 0, {}},
    {"number zero", 0, {0, 5}},
    {"only number zero", 0, {0}},
    {"the same number twice", 0, {5, 5}},
    {"descending", 0, {5, 3}},
    {"at the floor", 9, {9, kSessionWindow + 9}},
    {"a floor below the window's end", 8, {kSessionWindow + 9}},
    {"more than a window", 8, numbers_from(9, kSessionWindow + 1)},
};

BOOST_DATA_TEST_CASE(a_leaf_that_no_session_gives_is_refused, kLeaves, hostile) {
  Writer out;
  out.u64(hostile.floor).u32(static_cast<std::uint32_t>(hostile.numbers.size()));
  for (const std::uint64_t n : hostile.numbers) out.u64(n).fixed(kBody).u64(1).u32(10).u32(1).blob(as_bytes("ok"));
  SessionTable table;
  BOOST_TEST(table.load_leaf(key_of(kClient), out.bytes()) == hostile.accepted);
  BOOST_TEST(table.leaf(key_of(kClient)).has_value() == hostile.accepted);
}

BOOST_AUTO_TEST_CASE(counts_that_the_bytes_cannot_hold_are_refused) {
  SessionTable table;
  BOOST_TEST(!table.load_leaf(key_of(kClient), Writer().u64(5).u32(0xffffffff).bytes()));
  Writer results;
  results.u64(5).u32(1).u64(5).fixed(kBody).u64(1).u32(4).u32(0xffffffff);
  BOOST_TEST(!table.load_leaf(key_of(kClient), results.bytes()));
  Writer blob;
  blob.u64(5).u32(1).u64(5).fixed(kBody).u64(1).u32(8).u32(1).u32(0xffffffff);
  BOOST_TEST(!table.load_leaf(key_of(kClient), blob.bytes()));
}

Bytes long_key(std::uint64_t number) { return Writer().u8('s').u32(kClient.value).ordered_u64(number).take(); }
CachedResult long_result(std::size_t bytes) { return {kBody, SequenceNumber(1), {Bytes(bytes, 7)}}; }

BOOST_AUTO_TEST_CASE(long_results_lie_in_a_leaf_of_their_own) {
  constexpr std::size_t kFraming = 8;  // a count and a length
  SessionTable table = table_with({1});
  table.remember(kClient, RequestNumber(2), long_result(kMaxSharedResultBytes - kFraming));
  BOOST_TEST(table.take_changed() == std::vector<Bytes>{key_of(kClient)});
  BOOST_TEST(!table.leaf(long_key(2)).has_value());
  table.remember(kClient, RequestNumber(3), long_result(kMaxSharedResultBytes - kFraming + 1));
  BOOST_TEST(table.take_changed() == (std::vector{key_of(kClient), long_key(3)}));
  BOOST_TEST(table.leaf(long_key(3)).value().size() == kMaxSharedResultBytes + 1);
  // One more small result does not change the long result's leaf. That leaf is removed when it leaves the window.
  table.remember(kClient, RequestNumber(4), result(4));
  BOOST_TEST(table.take_changed() == std::vector<Bytes>{key_of(kClient)});
  table.remember(kClient, RequestNumber(kSessionWindow + 3), result(5));
  BOOST_TEST(table.take_changed() == (std::vector{key_of(kClient), long_key(3)}));
  BOOST_TEST(!table.leaf(long_key(3)).has_value());
}

BOOST_AUTO_TEST_CASE(long_results_are_restored_in_any_order) {
  SessionTable table = table_with({1});
  table.remember(kClient, RequestNumber(2), long_result(1000));
  table.remember(kClient, RequestNumber(3), long_result(2000));
  std::vector<Bytes> keys = table.take_changed();
  BOOST_REQUIRE(keys.size() == 3u);
  do {
    SessionTable restored;
    for (const Bytes& key : keys) BOOST_REQUIRE(restored.load_leaf(key, table.leaf(key).value()));
    for (const Bytes& key : keys) {
      BOOST_TEST(restored.leaf(key) == table.leaf(key));
      BOOST_TEST(!restored.load_leaf(key, table.leaf(key).value()));
    }
    for (const std::uint64_t n : {1, 2, 3}) {
      BOOST_TEST(restored.find(kClient, RequestNumber(n))->results == table.find(kClient, RequestNumber(n))->results);
    }
    BOOST_TEST(restored.take_changed().empty());
  } while (std::ranges::next_permutation(keys).found);
}

// A hundred clients with 4 MiB each must not fill the memory either. A client with few results keeps them. A replica
// that loaded the state drops the same results as the others.
BOOST_AUTO_TEST_CASE(long_results_of_all_clients_are_bounded) {
  SessionTable table, restored;
  table.remember(ClientId(500), RequestNumber(1), long_result(100000));
  const auto fill = [](SessionTable& each, std::uint64_t number) {
    for (std::uint32_t c = 1; c <= 50; ++c) each.remember(ClientId(c), RequestNumber(number), long_result(1000000));
  };
  const auto leaves = [](SessionTable& each) {
    std::map<Bytes, Bytes> all;
    for (std::uint32_t c = 1; c <= 500; ++c) {
      for (std::uint64_t n = 0; n <= 5; ++n) {
        const Bytes key = n == 0 ? key_of(ClientId(c)) : long_key_of(ClientId(c), RequestNumber(n));
        if (auto leaf = each.leaf(key)) all.emplace(key, std::move(*leaf));
      }
    }
    return all;
  };
  const auto bytes_of = [](const std::map<Bytes, Bytes>& all) {
    return std::accumulate(all.begin(), all.end(), std::size_t{0},
                           [](std::size_t sum, const auto& leaf) { return sum + leaf.second.size(); });
  };
  for (std::uint64_t n = 1; n <= 3; ++n) {
    fill(table, n);
    BOOST_TEST(bytes_of(leaves(table)) < kMaxLongBytes + 50 * 1000);
  }
  for (const auto& [key, leaf] : leaves(table)) BOOST_REQUIRE(restored.load_leaf(key, leaf));
  table.take_changed();
  for (SessionTable* each : {&table, &restored}) fill(*each, 4);
  BOOST_TEST(table.take_changed() == restored.take_changed());
  BOOST_TEST(leaves(table) == leaves(restored));
  BOOST_TEST(table.find(ClientId(500), RequestNumber(1))->results.size() == 1u);

  // The results that a replica keeps only locally are bounded, too.
  SessionTable here;
  for (std::uint32_t c = 1; c <= 50; ++c) here.remember_locally(ClientId(c), RequestNumber(1), long_result(1000000));
  std::size_t kept = 0;
  for (std::uint32_t c = 1; c <= 50; ++c) kept += here.find(ClientId(c), RequestNumber(1))->results.size();
  BOOST_TEST(kept > 0);
  BOOST_TEST(kept <= kMaxLongBytes / 1000000);
}

// A replica keeps a listing locally as long as there is capacity, and does not share it with other replicas.
BOOST_AUTO_TEST_CASE(listings_are_not_part_of_the_state) {
  SessionTable table = table_with({1});
  for (std::uint64_t n = 2; n <= 6; ++n) {
    table.remember_locally(kClient, RequestNumber(n), long_result(kMaxCachedBytesPerSession / 4 - 100));
  }
  BOOST_TEST(table.take_changed() == std::vector<Bytes>{key_of(kClient)});
  BOOST_TEST(classified(table, 2) == "expired");
  BOOST_TEST(classified(table, 3) == "duplicate");

  SessionTable restored;
  BOOST_REQUIRE(restored.load_leaf(key_of(kClient), table.leaf(key_of(kClient)).value()));
  BOOST_TEST(classified(restored, 1) == "duplicate");
  BOOST_TEST(classified(restored, 6) == "expired");
  for (SessionTable* each : {&table, &restored}) each->remember(kClient, RequestNumber(7), long_result(1000));
  BOOST_TEST(table.leaf(key_of(kClient)) == restored.leaf(key_of(kClient)));
}

BOOST_AUTO_TEST_CASE(long_results_that_no_session_names_are_refused) {
  SessionTable table = table_with({1});
  table.remember(kClient, RequestNumber(2), long_result(1000));
  const Bytes session = table.leaf(key_of(kClient)).value(), results = table.leaf(long_key(2)).value();
  const Bytes short_results = Writer().u32(1).blob(as_bytes("ok")).take();
  const Bytes other_length = Writer().u32(1).blob(Bytes(1001)).take();
  for (const auto& [key, value] : {std::pair(long_key(1), results),
                                   {long_key(3), results},
                                   {long_key(2), other_length},
                                   {long_key(1), short_results},
                                   {long_key(2), Bytes(1000)}}) {
    SessionTable before, after;
    if (before.load_leaf(key, value)) BOOST_TEST(!before.load_leaf(key_of(kClient), session));
    BOOST_TEST(after.load_leaf(key_of(kClient), session));
    BOOST_TEST(!after.load_leaf(key, value));
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::sessions_test

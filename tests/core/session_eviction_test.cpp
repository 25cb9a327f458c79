// A client's sessions: each has its own window, few are kept, and no number executes again after an eviction.
#include <boost/test/unit_test.hpp>
#include <map>
#include <random>

#include "core/sessions/sessions.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::session_eviction_test {
namespace {

constexpr ClientId kClient(7);
const Digest kBody{{1}};

RequestNumber number(std::uint64_t session, std::uint64_t position) {
  return number_in(SessionId(static_cast<std::uint16_t>(session)), position);
}

struct Table : SessionTable {
  void execute(RequestNumber n, std::size_t result_bytes = 8) {
    remember(kClient, n, {kBody, SequenceNumber(++slot), {Bytes(result_bytes, 1)}});
  }
  bool is(SessionVerdict verdict, RequestNumber n) const { return classify(kClient, n, kBody) == verdict; }
  // Brings `saved` up to date, as a checkpoint does.
  void save() {
    for (const Bytes& key : take_changed()) {
      if (const auto value = leaf(key)) saved[key] = *value;
      else saved.erase(key);
    }
  }
  Table reloaded() {
    save();
    Table copy;
    copy.slot = slot;
    copy.saved = saved;
    for (const auto& [key, value] : saved) BOOST_REQUIRE(copy.load_leaf(key, value));
    return copy;
  }

  std::uint64_t slot = 0;
  std::map<Bytes, Bytes> saved;
};

using enum SessionVerdict;

BOOST_AUTO_TEST_SUITE(session_eviction)

BOOST_AUTO_TEST_CASE(a_busy_session_spends_no_number_of_another) {
  Table table;
  for (const std::uint64_t session : {0u, 1u, 3u}) table.execute(number(session, 2));
  table.execute(number(2, 100'000));
  for (const std::uint64_t session : {0u, 1u, 3u}) {
    BOOST_TEST(table.is(fresh, number(session, 1)));
    BOOST_TEST(table.is(duplicate, number(session, 2)));
  }
  BOOST_TEST(table.is(expired, number(2, 1)));
  BOOST_TEST(table.is(fresh, number(4, 1)));
  BOOST_TEST(table.is(expired, number(4, 0)));
  BOOST_TEST(table.last_position(kClient, kSharedSession) == 2u);
  BOOST_TEST(table.last_position(kClient, SessionId(1)) == 100'000u);
  BOOST_TEST(table.last_position(ClientId(8), SessionId(1)) == 0u);
}

BOOST_AUTO_TEST_CASE(the_least_recently_used_session_goes_but_never_the_shared_one) {
  Table table;
  table.execute(number(0, 1));
  for (std::uint64_t session = 1; session <= kMaxSessions; ++session) table.execute(number(session, 10 * session));
  table.execute(number(1, 11));
  table.execute(number(1000, 5));
  BOOST_TEST(table.is(expired, number(2, 20)));
  BOOST_TEST(table.is(fresh, number(2, 21)));
  BOOST_TEST(table.is(expired, number(2000, 20)));  // the table does not know which session it evicted
  for (const RequestNumber kept : {number(0, 1), number(1, 10), number(3, 30), number(1000, 5)})
    BOOST_TEST(table.is(duplicate, kept));
  for (const RequestNumber open : {number(0, 2), number(1, 9), number(1000, 4)}) BOOST_TEST(table.is(fresh, open));

  table.execute(number(2, 21));  // it returns
  BOOST_TEST(table.is(expired, number(2, 20)));
}

// One replica reloads its table from the leaves again and again. The other never does.
BOOST_AUTO_TEST_CASE(random_numbers_execute_once_within_bounded_memory) {
  std::mt19937_64 random(1);
  Table steady, restarted;
  std::set<RequestNumber> executed;
  std::vector<RequestNumber> sent;
  for (std::uint64_t step = 0; step < 4000; ++step) {
    const bool repeats = !sent.empty() && random() % 3 == 0;
    const std::uint64_t session = random() % (2 * kMaxSessions);
    const RequestNumber n = repeats ? sent[random() % sent.size()] : number(session, step + random() % 300);
    sent.push_back(n);
    const SessionVerdict verdict = steady.classify(kClient, n, kBody);
    BOOST_REQUIRE(restarted.is(verdict, n));
    BOOST_REQUIRE(steady.spent(kClient).contains(n) == (verdict == expired));
    if (verdict != fresh) continue;
    BOOST_REQUIRE(executed.insert(n).second);
    const std::size_t bytes = random() % 4 == 0 ? 2 * kMaxSharedResultBytes : 8;
    for (Table* table : {&steady, &restarted}) table->execute(n, bytes);
    if (random() % 50 == 0) restarted = restarted.reloaded();
  }
  steady.save();
  restarted.save();
  BOOST_TEST(steady.saved == restarted.saved);
  BOOST_TEST(executed.size() > 1000u);
  BOOST_TEST(steady.spent(kClient).floors.size() == kMaxSessions + 1);
  BOOST_TEST(steady.saved.size() < 3 * kMaxSessions);  // the long results of evicted sessions are gone too
}

BOOST_AUTO_TEST_CASE(leaves_that_no_table_gives_are_refused) {
  const auto key = [](std::uint16_t session) { return Writer().u8('s').u32(kClient.value).u16(session).take(); };
  const auto leaf = [](RequestNumber floor, RequestNumber only) {
    return Writer().u64(floor.value).u32(1).u64(only.value).fixed(kBody).u64(1).u32(0).take();
  };
  SessionTable table;
  BOOST_TEST(!table.load_leaf(key(0), leaf(number(0, 0), number(0, 5))));
  BOOST_TEST(!table.load_leaf(key(1), leaf(number(2, 0), number(2, 5))));
  BOOST_TEST(!table.load_leaf(key(1), leaf(number(0, 0), number(1, 5))));
  for (std::uint16_t session = 1; session <= kMaxSessions + 1; ++session)
    BOOST_TEST(table.load_leaf(key(session), leaf(number(session, 3), number(session, 5))) ==
               (session <= kMaxSessions));
  const Bytes evicted = Writer().u8('s').u32(kClient.value).u8('e').take();
  for (const std::uint64_t position : {std::uint64_t{0}, kMaxPosition + 1})
    BOOST_TEST(!table.load_leaf(evicted, Writer().u64(position).bytes()));
  BOOST_TEST(table.load_leaf(evicted, Writer().u64(3).bytes()));
  BOOST_TEST(!table.load_leaf(evicted, Writer().u64(3).bytes()));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::session_eviction_test

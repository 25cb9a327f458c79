// Which positions a journal takes, and the ids that it gives out.
#include <boost/test/unit_test.hpp>

#include "admin/files.hpp"
#include "crypto/hash/digest.hpp"
#include "gateway/feed/event_recorder.hpp"
#include "gateway/feed/shared_copies.hpp"
#include "replica/reconfig/history_digest.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/scratch.hpp"

namespace breakwater::feed::position_test {
namespace {

using Standing = Journal::Standing;

// Each letter of a log is a slot with one event. A dot is a slot without a batch.
Digest batch_of(char letter) {
  return letter == '.' ? HistoryDigest::of_batch({}).batch : hash("test", as_bytes(std::string(1, letter)));
}

struct Follower {
  explicit Follower(std::string_view log, std::uint64_t retention = 100) {
    recorder.on_recovered(journal, 0, [](std::uint64_t) { return Digest{}; });
    for (std::uint64_t slot = 0; const char letter : log) {
      if (letter != '.') recorder.add({}, {.type = booking::Event::Type::closed, .voyages = {"V"}});
      recorder.end_slot(++slot, batch_of(letter), ids);
      recorder.write(journal, retention, {});
    }
  }
  EventId end() const { return ids.end_of(recorder.span().last, recorder.written_mark()); }
  Standing standing_of(EventId id) { return journal.standing_of(ids.position_of(*EventId::parse(id.text())).value()); }

  testing::Scratch scratch{testing::fast_temp_directory()};
  Journal journal{scratch.path() / "events.sqlite"};
  EventIds ids;
  EventRecorder recorder;
};

BOOST_AUTO_TEST_SUITE(feed_position)

BOOST_AUTO_TEST_CASE(the_end_of_a_log_is_known_only_to_logs_that_begin_with_it) {
  const EventId end = Follower("ab.").end();
  for (const char* const log : {"ab.", "ab.c"}) BOOST_TEST(Follower(log).standing_of(end) == Standing::known, log);
  for (const char* const log : {"ac.", "abc", "a..c"})
    BOOST_TEST(Follower(log).standing_of(end) == Standing::other_history, log);
  BOOST_TEST(Follower("ab.c", 1).standing_of(end) == Standing::known);
  BOOST_TEST(Follower("ac.c", 1).standing_of(end) == Standing::other_history);
  BOOST_TEST(Follower("ab.cd", 1).standing_of(end) == Standing::gone);
}

BOOST_AUTO_TEST_CASE(an_id_leads_to_the_next_event_with_and_without_its_mark) {
  Follower follower("abc");
  const std::vector<Journal::Line> lines = follower.journal.read({{0}}, 1000).value().lines;
  BOOST_REQUIRE(lines.size() == 3u);
  BOOST_TEST(lines[1].json.starts_with(R"({"id":")" + lines[1].id.text() + R"(","slot":2,)"));
  for (const EventId after : {lines[1].id, EventId{2, 0}, EventId{2}}) {
    const auto page = follower.journal.read(follower.ids.position_of(after).value(), 1000);
    BOOST_TEST(page.value().lines.at(0).json == lines[2].json);
  }
  BOOST_TEST(Follower("axc").standing_of(lines[1].id) == Standing::other_history);
}

BOOST_AUTO_TEST_CASE(a_slot_that_executes_again_must_have_its_first_batch) {
  for (const char again : {'b', 'x'}) {
    Follower follower("abc");
    follower.recorder.end_slot(2, batch_of(again), follower.ids);
    BOOST_TEST(follower.recorder.contradicts(follower.journal) == (again == 'x'));
  }
}

BOOST_AUTO_TEST_CASE(a_learner_that_took_a_checkpoint_cannot_confirm_a_mark_of_its_slot) {
  Follower late("");
  late.recorder.skip_to(late.journal, 2);
  BOOST_TEST(late.standing_of(Follower("ab").end()) == Standing::gone);
  BOOST_TEST(late.standing_of(late.end()) == Standing::known);
}

BOOST_AUTO_TEST_CASE(a_reader_gets_a_free_copy_that_has_its_next_events) {
  const testing::Scratch scratch{testing::fast_temp_directory()};
  const std::filesystem::path& followers = scratch.path();
  const auto add_copy = [&](const char* name, std::uint64_t retention) {
    create_directory(followers / name);
    Follower("abcd", retention).journal.copy_to(followers / name / "events.sqlite");
  };
  add_copy("changes-1", 1);
  add_copy("changes-2", 3);
  add_copy("database-3030-1", 4);
  BOOST_TEST(choose_copy(followers, 3) == followers / "changes-1");
  BOOST_TEST(choose_copy(followers, 2) == followers / "changes-2");
  BOOST_TEST(choose_copy(followers, 5).empty());

  FileLock of_another_run(followers / "changes-2/lock");
  BOOST_REQUIRE(of_another_run.take());
  BOOST_TEST(choose_copy(followers, 2) == followers / "changes-3");
  BOOST_TEST(!exists(followers / "database-3030-1"));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::feed::position_test

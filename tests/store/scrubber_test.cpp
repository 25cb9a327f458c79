// A pass over the files of a store that is in use, and the repair of what it finds from the writer's memory.
#include "store/damage/scrubber.hpp"

#include <boost/test/unit_test.hpp>

#include "replica/repair/store_guard.hpp"
#include "store/damage/losses.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/scratch.hpp"

namespace breakwater::scrubber_test {
namespace {

// Its leaves take several pieces. One vote is in LMDB, and one in the write-ahead log.
struct Running {
  Running() {
    BOOST_REQUIRE(open->store.claim().has_value());
    write_leaves('a', {{Table::journal, to_bytes("V"), to_bytes("the flushed vote")}});
    BOOST_REQUIRE(
        open->store.commit(std::vector<Record>{{Table::journal, to_bytes("W"), to_bytes("the logged vote")}}));
  }

  static Bytes key_of(std::uint64_t n) { return Writer().ordered_u64(n).take(); }
  void write_leaves(char version, std::vector<Record> records = {}) {
    for (std::uint64_t n = 1; n <= 3000; ++n)
      records.push_back({Table::leaves, key_of(n), to_bytes("leaf " + std::to_string(n) + std::string(900, version))});
    BOOST_REQUIRE(open->store.commit(records).has_value());
  }
  void spoil(const char* file, std::string_view text, std::string_view with = "?") {
    const Bytes content = testing::content_of_file(scratch.path() / file);
    BOOST_REQUIRE(as_text(content).contains(text));
    // A page that was split may still show old copies.
    for (std::size_t at = 0; (at = as_text(content).find(text, at)) != std::string_view::npos; ++at)
      std::fstream(scratch.path() / file).seekp(static_cast<std::streamoff>(at)) << with;
  }
  std::optional<StoreDamage> scrub(const ScrubPause& pause = [](double) { return true; }) {
    return scrub_store(scratch.path(), pause).value();
  }

  testing::Scratch scratch;
  const StoreIdentity identity{Digest{{1}}, ReplicaId(2)};
  std::optional<TrustedStore> open = open_trusted(scratch.path(), identity).value();
};

BOOST_FIXTURE_TEST_SUITE(scrubber, Running)

BOOST_AUTO_TEST_CASE(writes_during_a_pass_are_no_damage) {
  char version = 'b';
  const auto rewrite = [&](double share) {
    for (int i = 0; i < 3 && share > 0.05; ++i) write_leaves(version++);
    return true;
  };
  BOOST_TEST(!scrub(rewrite).has_value());
  BOOST_TEST(version > 'e');
  BOOST_TEST(!scrub_store(scratch.path(), [](double) { return false; }).has_value());
}

BOOST_AUTO_TEST_CASE(a_vote_that_stays_in_the_log_at_a_checkpoint_is_no_damage) {
  write_leaves('b', {{Table::roots, key_of(1), to_bytes("a root")}});
  BOOST_REQUIRE(!as_text(testing::content_of_file(scratch.path() / kDataFile)).contains("the logged vote"));
  BOOST_TEST(!scrub().has_value());
}

BOOST_AUTO_TEST_CASE(it_finds_each_damaged_leaf) {
  for (const char* const leaf : {"leaf 7a", "leaf 2999a"}) spoil(kDataFile, leaf);
  const std::vector<Hole> holes = scrub().value().leaf_holes;
  BOOST_REQUIRE(holes.size() == 2u);
  BOOST_TEST(holes[0].key == key_of(7));
  BOOST_TEST(holes[1].key == key_of(2999));
}

BOOST_AUTO_TEST_CASE(it_finds_an_intact_record_of_another_version) {
  const auto sealed_leaf = [](char version) {
    return seal_value(Table::leaves, key_of(2000), to_bytes("leaf 2000" + std::string(900, version)));
  };
  spoil(kDataFile, as_text(sealed_leaf('a')), as_text(sealed_leaf('b')));
  BOOST_TEST(scrub().value().what == "table leaves differs from its head");
}

BOOST_AUTO_TEST_CASE(memory_restores_votes_that_the_files_have_lost) {
  spoil(kWalFile, "the logged vote");
  BOOST_TEST(scrub().value().what.contains("write-ahead log"));
  spoil(kDataFile, "the flushed vote");
  BOOST_TEST(scrub().value().what.contains("journal"));

  const Memtable memory = open->disk->abandon();
  open.reset();
  BOOST_TEST(!open_trusted(scratch.path(), identity).has_value());
  open = open_trusted(scratch.path(), identity, {}, FoundDamage{"it is damaged", memory}).value();
  BOOST_TEST(open->store.get(Table::journal, as_bytes("V")).value().value() == to_bytes("the flushed vote"));
  BOOST_TEST(open->store.get(Table::journal, as_bytes("W")).value().value() == to_bytes("the logged vote"));
  BOOST_TEST(!losses_of(open->store).value().any());
  BOOST_TEST(!scrub().has_value());
}

BOOST_AUTO_TEST_CASE(a_promise_that_replaces_a_damaged_one_leaves_a_sound_store) {
  const Bytes sealed = seal_value(Table::journal, as_bytes("V"), as_bytes("the flushed vote"));
  spoil(kDataFile, as_text(sealed), "another checksum");
  BOOST_REQUIRE(open->store.commit(std::vector<Record>{{Table::journal, to_bytes("V"), to_bytes("a later vote")}}));
  open.reset();
  BOOST_TEST(std::holds_alternative<Sound>(inspect_store(scratch.path()).value().verdict));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::scrubber_test

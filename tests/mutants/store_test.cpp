// Directed scenarios for the mutants of what a replica writes and reads: a store on a real disk, an installed state.
// Without a mutant they pass.
#include <sys/wait.h>
#include <unistd.h>

#include <boost/test/unit_test.hpp>

#include "replica/repair/store_guard.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/scratch.hpp"
#include "tests/support/scripted_replica.hpp"

namespace breakwater::testing::store_test {
namespace {

const StoreIdentity kOurs{Digest{{1}}, ReplicaId(2)};

// Overwrites 100 KB many times, and returns the file's length.
std::uintmax_t size_after_work(TrustedStore& trusted) {
  for (int round = 0; round < 400; ++round) {
    std::vector<Record> records;
    for (std::uint8_t i = 0; i < 200; ++i) {
      records.push_back({Table::leaves, Bytes{i, i, i}, Bytes(500, static_cast<std::uint8_t>(round))});
    }
    BOOST_REQUIRE(trusted.store.commit(records).has_value());
  }
  return std::filesystem::file_size(std::filesystem::path(trusted.disk->where()) / "data.mdb");
}

TrustedStore opened(const std::filesystem::path& directory) {
  auto trusted = open_trusted(directory, kOurs);
  BOOST_REQUIRE(trusted.has_value(), (trusted ? "" : trusted.error().message));
  if (trusted->store.is_empty()) BOOST_REQUIRE(trusted->store.claim().has_value());
  return std::move(*trusted);
}

// The reader process. It starts on a signal from the test, reports when it is mid-read, and waits for a second signal.
[[noreturn]] void read_slowly(const std::filesystem::path& directory, bool in_one_transaction, int input_fd,
                              int output_fd) {
  char byte = 0;
  const auto pause = [&] { return ::write(output_fd, "r", 1) == 1 && ::read(input_fd, &byte, 1) == 1; };
  if (::read(input_fd, &byte, 1) != 1) ::_exit(1);
  const auto disk = LmdbDisk::open(directory, OpenMode::read_only);
  if (!disk) ::_exit(1);
  if (in_one_transaction) {
    const auto frozen = (*disk)->freeze(Table::leaves);
    pause();
  }
  static_cast<void>((*disk)->scan(Table::leaves, {}, [&](ByteView, ByteView) { return pause() && false; }));
  ::_exit(0);
}

// The store's size after work, while a reader has died in a transaction or is blocked on its output.
std::uintmax_t size_beside_a_reader(const std::filesystem::path& directory, bool is_killed) {
  int to_reader[2], to_writer[2];
  BOOST_REQUIRE(::pipe(to_reader) == 0);
  BOOST_REQUIRE(::pipe(to_writer) == 0);
  const pid_t reader = ::fork();
  if (reader == 0) {
    ::close(to_reader[1]);  // so that it ends with this process
    read_slowly(directory, is_killed, to_reader[0], to_writer[1]);
  }
  char byte = 0;
  std::uintmax_t size = 0;
  {
    TrustedStore trusted = opened(directory);
    BOOST_REQUIRE(::write(to_reader[1], "b", 1) == 1);
    BOOST_REQUIRE(::read(to_writer[0], &byte, 1) == 1);
    if (is_killed) {
      BOOST_REQUIRE(trusted.store.commit(std::array{Record{Table::leaves, Bytes{1}, Bytes{1}}}));  // it sees the reader
      ::kill(reader, SIGKILL);
      ::waitpid(reader, nullptr, 0);
    }
    size = size_after_work(trusted);
  }
  BOOST_REQUIRE(::write(to_reader[1], "e", 1) == 1);
  if (!is_killed) ::waitpid(reader, nullptr, 0);
  for (const int fd : {to_reader[0], to_reader[1], to_writer[0], to_writer[1]}) ::close(fd);
  return size;
}

BOOST_AUTO_TEST_SUITE(directed)

// `breakwater log | head -1`, or an audit that somebody interrupts, while the replica works.
BOOST_AUTO_TEST_CASE(dead_readers_stay) {
  const Scratch scratch;
  const auto store = scratch.path() / "store";
  std::uintmax_t alone = 0;
  {
    TrustedStore trusted = opened(store);
    alone = size_after_work(trusted);
  }
  for (const bool is_killed : {true, false}) {
    const std::uintmax_t size = size_beside_a_reader(store, is_killed);
    if (size > alone + (std::uintmax_t{16} << 20)) {
      BOOST_ERROR("violated: bounded-store: " << size << " bytes beside a reader that "
                                              << (is_killed ? "died" : "waits") << ", " << alone << " without");
    }
  }
}

// After a failed write, LMDB's meta page holds the new trees under the old transaction number. That number is put back
// so that nobody reads the new trees. The store has its content from before that transaction.
BOOST_AUTO_TEST_CASE(failed_write_condemns) {
  const Scratch scratch;
  const auto store = scratch.path() / "store", file = store / "data.mdb";
  constexpr std::size_t kPage = 4096, kNumber = 16 + 136 - 8;  // offset of a meta page's transaction number
  {
    opened(store);
    const auto disk = LmdbDisk::open(store, OpenMode::read_write).value();
    BOOST_REQUIRE(Store::open(*disk, kOurs)->commit(std::array{Record{Table::leaves, Bytes{1}, Bytes{1}}}).has_value());
  }
  Bytes bytes = content_of_file(file);
  const auto number = [&](std::size_t page) { return Reader(ByteView(bytes).subspan(page * kPage + kNumber)).u64(); };
  const std::size_t newest = number(0) > number(1) ? 0 : 1;
  const std::uint64_t last = number(newest);
  const Bytes old = Writer().u64(last - 2).take();
  std::ranges::copy(old, bytes.begin() + static_cast<std::ptrdiff_t>(newest * kPage + kNumber));
  write_to_file(file, bytes);
  // The cause could also be a flipped bit, and the transaction could hold a promise.
  BOOST_TEST(!open_trusted(store, kOurs).has_value());
  // The same holds if an unknown write has failed, or a later one.
  for (const std::optional<std::uint64_t> last_good : {std::optional<std::uint64_t>(), std::optional(last)}) {
    BOOST_REQUIRE(mark_write_failure(store, last_good));
    BOOST_TEST(!open_trusted(store, kOurs).has_value());
  }
  BOOST_REQUIRE(mark_write_failure(store, last - 1));
  for (int starts = 0; starts < 2; ++starts) {
    const auto trusted = open_trusted(store, kOurs);
    if (!trusted) BOOST_ERROR("violated: recovery: " << trusted.error().message);
    if (!trusted) return;
    BOOST_TEST(!std::filesystem::exists(write_failure_marker(store)));
  }
}

// A fetch completes while the replica's own newer checkpoint is not saved yet. That checkpoint is saved in the same
// round as the installation.
BOOST_AUTO_TEST_CASE(installs_unverified) {
  Member donor(0), follower(1);
  donor.perform(executing(1, 24));
  donor.perform(voting(24));
  const Fetch target{SequenceNumber(24), donor.replica().state_digest()};
  follower.perform(executing(1, 4));
  follower.perform(voting(4));
  follower.perform(executing(5, 8));
  follower.perform(fetching(target));
  fetch(donor, follower);
  Ready round = installing(target);
  round.persist = a_vote(8);
  follower.perform(std::move(round));
  if (follower.engine().has_installed == false) {
    follower.perform(fetching(target));
    fetch(donor, follower);
    follower.perform(installing(target));
  }
  if (follower.replica().state_digest() != target.root) {
    BOOST_ERROR("violated: checkpoint-digests: a state of two checkpoints");
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::testing::store_test

// Request numbers: durable, shared by processes, and never so far apart that one in use falls out of the window.
#include "sdk/client/request_numbers.hpp"

#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>
#include <deque>
#include <fstream>
#include <limits>
#include <mutex>
#include <thread>

#include "core/sessions/sessions.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/scratch.hpp"

namespace breakwater::request_numbers_test {
namespace {

namespace fs = std::filesystem;
using testing::Scratch;

// The number that a process gets when it takes `count` numbers at a time, uses one, and ends.
auto taken(const fs::path& directory, std::uint64_t count = 1) {
  return RequestNumbers(directory, count).take(RequestNumber(0));
}
std::uint64_t allocated(const fs::path& directory, std::uint64_t count = 1) {
  const auto first = taken(directory, count);
  return first && *first ? (*first)->value : 0;
}

// Returns 0 if the caller has to wait.
std::uint64_t next(RequestNumbers& numbers, std::uint64_t spent = 0) {
  const auto number = numbers.take(RequestNumber(spent));
  BOOST_REQUIRE(number.has_value(), number.error());
  return *number ? (*number)->value : 0;
}

BOOST_AUTO_TEST_SUITE(request_numbers)

BOOST_AUTO_TEST_CASE(numbers_start_at_one_and_never_repeat) {
  const Scratch scratch;
  BOOST_TEST(allocated(scratch.path()) == 1u);  // number zero is never fresh
  BOOST_TEST(allocated(scratch.path()) == 2u);
  BOOST_TEST(allocated(scratch.path(), 10) == 3u);
  BOOST_TEST(allocated(scratch.path()) == 13u);
}

BOOST_AUTO_TEST_CASE(a_counter_set_by_hand_is_the_last_number_used) {
  const Scratch scratch;
  std::ofstream(scratch.path() / "counter") << "41\n";
  BOOST_TEST(allocated(scratch.path()) == 42u);
}

// A number of the same length overwrites the old digits. A longer number needs a new file.
BOOST_AUTO_TEST_CASE(a_counter_grows_by_digits) {
  const Scratch scratch;
  for (std::uint64_t last = 8; last < 1200; last += 7) {
    std::ofstream(scratch.path() / "counter") << last << "\n";
    BOOST_TEST(allocated(scratch.path(), 5) == last + 1);
    std::ifstream in(scratch.path() / "counter");
    std::string text((std::istreambuf_iterator<char>(in)), std::istreambuf_iterator<char>());
    BOOST_TEST(text == std::to_string(last + 5) + "\n");
  }
}

BOOST_AUTO_TEST_CASE(what_a_crash_left_half_written_is_ignored) {
  const Scratch scratch;
  allocated(scratch.path(), 7);
  std::ofstream(scratch.path() / "counter.new") << "99999999";
  BOOST_TEST(allocated(scratch.path()) == 8u);
  BOOST_TEST(allocated(scratch.path()) == 9u);
}

BOOST_AUTO_TEST_CASE(threads_share_a_client) {
  constexpr std::size_t kThreads = 4, kEach = 25, kCount = 3;
  const Scratch scratch;
  std::mutex mutex;
  std::vector<std::uint64_t> firsts;
  std::vector<std::thread> threads;
  for (std::size_t t = 0; t < kThreads; ++t) {
    threads.emplace_back([&] {
      for (std::size_t i = 0; i < kEach; ++i) {
        const std::uint64_t first = allocated(scratch.path(), kCount);
        const std::lock_guard lock(mutex);
        firsts.push_back(first);
      }
    });
  }
  for (std::thread& thread : threads) thread.join();
  std::ranges::sort(firsts);
  BOOST_REQUIRE(firsts.size() == kThreads * kEach);
  for (std::size_t i = 0; i < firsts.size(); ++i) BOOST_TEST(firsts[i] == 1 + kCount * i);  // none twice, none lost
}

BOOST_AUTO_TEST_CASE(processes_share_a_client) {
  constexpr int kProcesses = 3, kEach = 30;
  const Scratch scratch;
  int pipe_fds[2];
  BOOST_REQUIRE(::pipe(pipe_fds) == 0);
  std::vector<pid_t> children;
  for (int p = 0; p < kProcesses; ++p) {
    const pid_t pid = ::fork();
    BOOST_REQUIRE(pid >= 0);
    if (pid == 0) {
      for (int i = 0; i < kEach; ++i) {
        const std::uint64_t number = allocated(scratch.path());
        if (::write(pipe_fds[1], &number, sizeof number) != sizeof number) ::_exit(1);  // atomic: below PIPE_BUF
      }
      ::_exit(0);
    }
    children.push_back(pid);
  }
  ::close(pipe_fds[1]);
  std::vector<std::uint64_t> numbers;
  for (std::uint64_t number = 0; ::read(pipe_fds[0], &number, sizeof number) == sizeof number;) {
    numbers.push_back(number);
  }
  ::close(pipe_fds[0]);
  for (const pid_t pid : children) ::waitpid(pid, nullptr, 0);
  std::ranges::sort(numbers);
  BOOST_REQUIRE(numbers.size() == static_cast<std::size_t>(kProcesses * kEach));
  for (std::size_t i = 0; i < numbers.size(); ++i) BOOST_TEST(numbers[i] == i + 1);
}

const std::string kDamaged[] = {
    "", "\n", "7", "77", "7x\n", "x\n", "-7\n", "7 \n", "7\n\n", "18446744073709551616\n", std::string(40, '1') + "\n"};

// Guessing could reuse numbers. A second request under one number is refused or, worse, never considered.
BOOST_DATA_TEST_CASE(a_damaged_counter_is_refused_and_left_alone, kDamaged, text) {
  const Scratch scratch;
  std::ofstream(scratch.path() / "counter") << text;
  const auto first = taken(scratch.path());
  BOOST_REQUIRE(!first.has_value());
  BOOST_TEST(first.error().starts_with((scratch.path() / "counter").string() + ": "), first.error());
  std::ifstream in(scratch.path() / "counter");
  BOOST_TEST(std::string(std::istreambuf_iterator<char>(in), {}) == text);
}

// Only a counter that never existed starts from zero.
BOOST_AUTO_TEST_CASE(a_counter_that_cannot_be_opened_is_refused) {
  const Scratch scratch;
  fs::create_symlink("counter", scratch.path() / "counter");  // to itself; permissions would not stop root
  BOOST_TEST(!taken(scratch.path()).has_value());
  BOOST_TEST(fs::is_symlink(scratch.path() / "counter"));
}

BOOST_AUTO_TEST_CASE(numbers_run_out_without_wrapping) {
  const Scratch scratch;
  constexpr std::uint64_t kLast = kMaxPosition;  // the next number belongs to another session
  std::ofstream(scratch.path() / "counter") << kLast - 2 << "\n";
  BOOST_TEST(!taken(scratch.path(), 3).has_value());
  BOOST_TEST(allocated(scratch.path(), 2) == kLast - 1);
  BOOST_TEST(!taken(scratch.path()).has_value());
}

BOOST_AUTO_TEST_CASE(no_number_moves_the_window_past_one_in_use) {
  const Scratch scratch;
  RequestNumbers patient(scratch.path(), 1), busy(scratch.path(), 1);
  BOOST_TEST(next(patient) == 1u);
  for (std::uint64_t number = 2; number <= kSessionWindow; ++number) {
    BOOST_TEST(next(busy) == number);
    busy.release(RequestNumber(number));
  }
  BOOST_TEST(next(busy) == 0u);
  BOOST_TEST(next(patient) == 0u);  // its own number in use blocks it, too
  patient.release(RequestNumber(1));
  BOOST_TEST(next(busy) == kSessionWindow + 1);
}

// For example, a process is suspended at a terminal. Its pending request is later recognized by its expired number.
BOOST_AUTO_TEST_CASE(a_number_in_use_for_too_long_blocks_nobody) {
  const Scratch scratch;
  RequestNumbers suspended(scratch.path(), 1), busy(scratch.path(), 1);
  BOOST_TEST(next(suspended) == 1u);
  const auto take_a_window = [&] {
    for (std::uint64_t taken = 0;; ++taken) {
      const std::uint64_t number = next(busy);
      if (number == 0) return taken;
      busy.release(RequestNumber(number));
      if (taken == 3 * kSessionWindow) return taken;
    }
  };
  BOOST_TEST(take_a_window() == kSessionWindow - 1);
  std::fstream times(scratch.path() / "counter.lock", std::ios::in | std::ios::out | std::ios::binary);
  const auto long_ago = std::chrono::system_clock::now() - RequestNumbers::kLongestUse;
  const std::int64_t seconds = std::chrono::duration_cast<std::chrono::seconds>(long_ago.time_since_epoch()).count();
  times.seekp(sizeof seconds).write(reinterpret_cast<const char*>(&seconds), sizeof seconds).flush();
  BOOST_TEST(take_a_window() == 3 * kSessionWindow);
}

// Blocks shrink where the window cannot hold a whole one.
BOOST_AUTO_TEST_CASE(many_who_take_blocks_share_a_window) {
  const Scratch scratch;
  std::deque<RequestNumbers> processes;
  for (const std::uint64_t expected : {1u, 101u, 201u, 0u, 0u}) {
    BOOST_TEST(next(processes.emplace_back(scratch.path(), 100)) == expected);
  }
  BOOST_TEST(as_text(testing::content_of_file(scratch.path() / "counter")) == std::to_string(kSessionWindow) + "\n");
}

BOOST_AUTO_TEST_CASE(a_block_that_others_left_behind_is_dropped) {
  const Scratch scratch;
  RequestNumbers idle(scratch.path(), 64), busy(scratch.path(), 1);
  BOOST_TEST(next(idle) == 1u);
  idle.release(RequestNumber(1));
  std::uint64_t last = 0;
  for (std::uint64_t i = 0; i < kSessionWindow; ++i) {
    last = next(busy);
    busy.release(RequestNumber(last));
  }
  BOOST_TEST(next(idle) == last + 1);  // 2 would have expired
}

BOOST_AUTO_TEST_CASE(a_process_that_dies_uses_no_number) {
  const Scratch scratch;
  int ready[2], end[2];
  BOOST_REQUIRE(::pipe(ready) == 0);
  BOOST_REQUIRE(::pipe(end) == 0);
  const pid_t child = ::fork();
  BOOST_REQUIRE(child >= 0);
  char byte = 0;
  if (child == 0) {
    ::close(end[1]);
    RequestNumbers numbers(scratch.path(), 1);
    const bool has_one = numbers.take(RequestNumber(0)).has_value();
    if (!has_one || ::write(ready[1], "x", 1) != 1) ::_exit(1);
    const ssize_t ended = ::read(end[0], &byte, 1);
    ::_exit(ended == 0 ? 0 : 1);  // releases nothing by itself
  }
  ::close(end[0]);
  BOOST_REQUIRE(::read(ready[0], &byte, 1) == 1);
  std::ofstream(scratch.path() / "counter") << kSessionWindow << "\n";
  RequestNumbers numbers(scratch.path(), 1);
  BOOST_TEST(next(numbers) == 0u);
  ::close(end[1]);
  ::waitpid(child, nullptr, 0);
  BOOST_TEST(next(numbers) == kSessionWindow + 1);
  ::close(ready[0]);
  ::close(ready[1]);
}

BOOST_AUTO_TEST_CASE(a_counter_that_is_set_back_gives_no_number_twice) {
  const Scratch scratch;
  RequestNumbers numbers(scratch.path(), 4);
  for (std::uint64_t number = 1; number <= 3; ++number) BOOST_TEST(next(numbers) == number);
  std::ofstream(scratch.path() / "counter") << "1\n";
  BOOST_TEST(next(numbers) == 5u);
}

BOOST_AUTO_TEST_CASE(what_the_group_has_seen_is_not_taken_again) {
  const Scratch scratch;
  RequestNumbers numbers(scratch.path(), 64);
  BOOST_TEST(next(numbers) == 1u);
  numbers.release(RequestNumber(1));
  BOOST_TEST(next(numbers, 5000) == 5001u);
  BOOST_TEST(next(numbers, 5000) == 5002u);
}

// Root may book for other users. A link that such a user created must not redirect root to another file.
BOOST_AUTO_TEST_CASE(no_link_is_followed) {
  const Scratch scratch;
  const fs::path target = scratch.path() / "target";
  for (const char* const name : {"counter.lock", "counter"}) {
    fs::create_directory(scratch.path() / "client");
    std::ofstream(target) << "1\n";
    fs::create_symlink(target, scratch.path() / "client" / name);
    static_cast<void>(taken(scratch.path() / "client"));
    std::string content;
    std::getline(std::ifstream(target), content, '\0');
    BOOST_TEST(content == "1\n", name);
    fs::remove_all(scratch.path() / "client");
  }
}

BOOST_AUTO_TEST_CASE(a_missing_directory_is_named) {
  const Scratch scratch;
  const auto first = taken(scratch.path() / "nobody");
  BOOST_REQUIRE(!first.has_value());
  BOOST_TEST(first.error().starts_with((scratch.path() / "nobody").string()), first.error());
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::request_numbers_test

// Runs the adversary without libFuzzer, in any build. It shortens a failing input, and prints its moves and messages.
//   test_adversary TARGET FIRST_SEED LAST_SEED     plays random inputs, and stops at the first that fails
//   test_adversary TARGET FIRST_SEED --seconds N   the same, for this long
//   test_adversary TARGET FILE                     plays one input, such as a finding of scripts/dev/fuzz
// TARGET is pbft_group or raft_group. BW_MUTANT switches a mutant on.
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <iterator>

#include "core/text/plural.hpp"
#include "core/text/whole_number.hpp"
#include "lab/scenario/mutants.hpp"
#include "tests/fuzz/adversary/adversary.hpp"
#include "tests/fuzz/targets.hpp"

namespace {

using namespace breakwater;  // NOLINT: a stand-alone program

using Clock = std::chrono::steady_clock;

// A failure aborts, so each input runs in a process of its own.
bool passes(const fuzz::Target& target, ByteView input, bool traces = false) {
  constexpr unsigned kHangSeconds = 120;
  std::fflush(stdout);
  if (::fork() == 0) {
    fuzz::is_tracing = traces;
    ::dup2(traces ? STDOUT_FILENO : ::open("/dev/null", O_WRONLY), STDERR_FILENO);
    ::alarm(kHangSeconds);
    target.run(input);
    ::_exit(0);
  }
  int status = 1;
  ::wait(&status);
  return status == 0;
}

// Removes moves for as long as the input still fails.
Bytes shrink(const fuzz::Target& target, Bytes input) {
  input.resize(std::min(input.size(), (fuzz::kMaxMoves + 1) * fuzz::kWordBytes));
  for (const std::size_t moves : {64, 16, 4, 1, 1}) {
    for (std::size_t end = input.size() / fuzz::kWordBytes; end > 1; end -= std::min(moves, end - 1)) {
      const auto at = [](Bytes& bytes, std::size_t word) { return bytes.begin() + long(word * fuzz::kWordBytes); };
      Bytes shorter = input;
      shorter.erase(at(shorter, end - std::min(moves, end - 1)), at(shorter, end));
      if (!passes(target, shorter)) input = std::move(shorter);
    }
  }
  return input;
}

int explain(const fuzz::Target& target, const Bytes& input) {
  passes(target, shrink(target, input), true);
  return 1;
}

int play_seeds(const fuzz::Target& target, std::uint64_t first, std::uint64_t last, Clock::time_point end) {
  constexpr std::uint64_t kSeedsPerLine = 1000;
  const StateNodes empty_tree;  // computed once, and not in each child
  for (std::uint64_t seed = first;; ++seed) {
    if (const Bytes input = fuzz::random_moves(seed); !passes(target, input)) {
      explain(target, input);
      const std::string prefix =
          scenario::requested_mutant().empty() ? "" : fmt::format("BW_MUTANT={} ", scenario::requested_mutant());
      fmt::print("seed {0} fails; to repeat it, run: {1}test_adversary {2} {0} {0}\n", seed, prefix, target.name);
      return 1;
    }
    const bool is_last = seed == last || Clock::now() >= end;
    if (is_last || (seed - first + 1) % kSeedsPerLine == 0)
      fmt::print("{}: no failure in {} from {}\n", target.name, plural(seed - first + 1, "seed"), first);
    if (is_last) return 0;
  }
}

int refuse(std::string_view line) {
  fmt::print(stderr, "test_adversary: {}\n", line);
  return 2;
}

}  // namespace

int main(int argc, char** argv) {
  constexpr std::string_view kUsage =
      "give pbft_group or raft_group, and then FILE, or FIRST_SEED LAST_SEED, or FIRST_SEED --seconds N";
  const std::vector<std::string> arguments(argv + 1, argv + argc);
  const fuzz::Target* const target = arguments.size() < 2 ? nullptr : fuzz::find_target(arguments[0]);
  if (target == nullptr || !target->takes_moves || crypto_init()) return refuse(kUsage);
  if (const auto activated = scenario::activate_mutant(scenario::requested_mutant()); !activated)
    return refuse(activated.error());

  if (arguments.size() == 2) {
    std::ifstream file(arguments[1], std::ios::binary);
    if (!is_regular_file(std::filesystem::path(arguments[1])) || !file)
      return refuse(fmt::format("{} cannot be read; {}", arguments[1], kUsage));
    const Bytes input(std::istreambuf_iterator<char>(file), {});
    if (!passes(*target, input)) return explain(*target, input);
    fmt::print("{} passes in this build\n", arguments[1]);
    return 0;
  }

  const auto first = whole_number(arguments[1]), limit = whole_number(arguments.back());
  if (first && limit && arguments.size() == 3) {
    if (*first > *limit) return refuse("give the lower seed first");
    return play_seeds(*target, *first, *limit, Clock::time_point::max());
  }
  if (first && limit && arguments.size() == 4 && arguments[2] == "--seconds" && *limit <= UINT32_MAX)
    return play_seeds(*target, *first, UINT64_MAX, Clock::now() + std::chrono::seconds(*limit));
  return refuse(kUsage);
}

// Runs the adversary without libFuzzer, in any build. It shortens a failing input, and prints its moves and messages.
//   test_adversary TARGET FIRST_SEED LAST_SEED   plays random inputs, and stops at the first that fails
//   test_adversary TARGET FILE                   plays one input, such as a finding of scripts/fuzz
// TARGET is pbft_group or raft_group. BW_MUTANT switches a mutant on.
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdlib>
#include <fstream>
#include <iterator>

#include "core/mutant.hpp"
#include "tests/fuzz/adversary/adversary.hpp"
#include "tests/fuzz/targets.hpp"

namespace {

using namespace breakwater;  // NOLINT: a stand-alone program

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

int play_seeds(const fuzz::Target& target, std::uint64_t first, std::uint64_t last) {
  constexpr std::uint64_t kSeedsPerLine = 1000;
  const StateNodes empty_tree;  // computed once, and not in each child
  for (std::uint64_t seed = first; seed <= last; ++seed) {
    if (const Bytes input = fuzz::random_moves(seed); !passes(target, input)) {
      explain(target, input);
      fmt::print("seed {0} fails; to repeat it, run: test_adversary {1} {0} {0}\n", seed, target.name);
      return 1;
    }
    if (seed == last || (seed - first + 1) % kSeedsPerLine == 0)
      fmt::print("{}: seeds {} to {} pass\n", target.name, first, seed);
  }
  return 0;
}

int refuse(std::string_view line) {
  fmt::print(stderr, "test_adversary: {}\n", line);
  return 2;
}

}  // namespace

int main(int argc, char** argv) {
  constexpr std::string_view kUsage = "give pbft_group or raft_group, and then a file, or the first and the last seed";
  const fuzz::Target* const target = argc == 3 || argc == 4 ? fuzz::find_target(argv[1]) : nullptr;
  if (target == nullptr || !target->takes_moves || crypto_init()) return refuse(kUsage);
  if (const auto activated = activate_mutant(requested_mutant()); !activated) return refuse(activated.error());

  if (argc == 4) {
    const std::uint64_t first = std::strtoull(argv[2], nullptr, 10), last = std::strtoull(argv[3], nullptr, 10);
    return first == 0 || last < first ? refuse("seeds begin at 1; give the lower one first")
                                      : play_seeds(*target, first, last);
  }
  std::ifstream file(argv[2], std::ios::binary);
  if (!file) return refuse(fmt::format("{} cannot be read; {}", argv[2], kUsage));
  const Bytes input(std::istreambuf_iterator<char>(file), {});
  return passes(*target, input) ? !passes(*target, input, true) : explain(*target, input);
}

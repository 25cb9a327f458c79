#include "admin/stores/isolated_read.hpp"

#include <fmt/format.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>
#include <cstdlib>

#include <algorithm>
#include <array>
#include <cerrno>

#include "admin/stores/supported_lmdb.hpp"
#include "core/assert.hpp"
#include "sdk/config/user_error.hpp"

namespace breakwater {

namespace {

constexpr std::array kCrashSignals{SIGBUS, SIGSEGV, SIGABRT, SIGFPE, SIGILL};

}  // namespace

void continue_in_child_process() {
  expect_supported_lmdb();
  const pid_t parent = ::getpid();
  const pid_t child = ::fork();
  if (child < 0) throw UserError("cannot start another process; raise this user's process limit (ulimit -u)");
  if (child == 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (::getppid() != parent) ::_exit(EXIT_FAILURE);
    const rlimit no_core{0, 0};
    ::setrlimit(RLIMIT_CORE, &no_core);
    return;
  }
  int ended = 0;
  while (::waitpid(child, &ended, 0) < 0) BW_ASSERT(errno == EINTR);
  if (WIFEXITED(ended)) ::_exit(WEXITSTATUS(ended));
  const int fatal_signal = WTERMSIG(ended);
  if (std::ranges::find(kCrashSignals, fatal_signal) == kCrashSignals.end()) {  // it was killed: die of the same signal
    ::signal(fatal_signal, SIG_DFL);
    ::raise(fatal_signal);
  }
  throw UserError(
      fmt::format("a store changed while it was read, or its disk fails (signal {}); copy the cluster directory, and "
                  "run this again with --dir COPY",
                  fatal_signal));
}

}  // namespace breakwater

#include "admin/process/process.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <fstream>

#include "core/text/printable.hpp"
#include "node/monitoring/health.hpp"
#include "node/os/replica_lock.hpp"
#include "store/files/durable_tree.hpp"
#include "store/files/new_files.hpp"

namespace breakwater {

namespace {

[[noreturn]] void exec_child(const std::filesystem::path& file, const std::vector<std::string>& words,
                             const std::string& log, Lifetime lifetime) noexcept {
  ::setsid();
  if (lifetime != Lifetime::independent)
    ::prctl(PR_SET_PDEATHSIG, lifetime == Lifetime::ends_with_caller ? SIGTERM : SIGKILL);
  const int in = ::open("/dev/null", O_RDONLY);
  const int out = ::open(log.c_str(), O_WRONLY | O_APPEND);
  if (in < 0 || out < 0) ::_exit(127);
  ::dup2(in, 0);
  ::dup2(out, 1);
  ::dup2(out, 2);
  ::closefrom(3);  // unlike close_range(2), it also works before Linux 5.9, and in sandboxes that forbid that call
  for (const int number : {SIGINT, SIGTERM, SIGHUP, SIGQUIT}) {
    if (::signal(number, SIG_DFL) == SIG_IGN) ::signal(number, SIG_IGN);
  }
  sigset_t none;
  sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
  std::vector<char*> argv;
  argv.reserve(words.size() + 1);
  for (const std::string& word : words) argv.push_back(const_cast<char*>(word.c_str()));
  argv.push_back(nullptr);
  ::execv(file.c_str(), argv.data());
  ::dprintf(STDERR_FILENO, "%s cannot be started: %s\n", argv.front(), std::strerror(errno));
  ::_exit(127);
}

constexpr const char* kLauncherVariable = "BREAKWATER_LAUNCHER";
bool has_launcher() {
  const char* const launcher = std::getenv(kLauncherVariable);
  return launcher != nullptr && *launcher != '\0';
}

// Returns the file that starts this program. If a script starts it through a dynamic loader, as in the release archive,
// /proc names that loader. Such a script therefore names itself in BREAKWATER_LAUNCHER.
std::string own_executable() {
  if (has_launcher()) return std::getenv(kLauncherVariable);

  constexpr std::string_view kReplaced = " (deleted)";  // /proc appends this after an upgrade replaced the file
  std::string program = std::filesystem::read_symlink("/proc/self/exe").string();
  if (program.ends_with(kReplaced)) program.resize(program.size() - kReplaced.size());
  return program;
}

// Returns the process's state letter from proc(5), or 'X' if the process is gone.
char state_of_process(pid_t pid) {
  std::ifstream status(fmt::format("/proc/{}/status", pid));
  for (std::string line; std::getline(status, line);) {
    if (line.starts_with("State:\t")) return line[7];
  }
  return 'X';
}

// Waits for a process to exit. It need not be our child, nor be reaped. Returns false if it still runs.
bool wait_for_end(pid_t pid, std::chrono::milliseconds timeout) {
  const int fd = static_cast<int>(::syscall(SYS_pidfd_open, pid, 0));
  if (fd < 0) {  // the process is gone, or a sandbox forbids pidfd_open
    const auto deadline = std::chrono::steady_clock::now() + timeout;
    while (!std::string_view("XZ").contains(state_of_process(pid))) {
      if (std::chrono::steady_clock::now() >= deadline) return false;
      ::poll(nullptr, 0, 10);
    }
    return true;
  }
  pollfd item{fd, POLLIN, 0};
  const bool ended = ::poll(&item, 1, static_cast<int>(std::max<std::int64_t>(0, timeout.count()))) > 0;
  ::close(fd);
  return ended;
}

}  // namespace

const Executable& Executable::running() {
  static const Executable program = [] {
    Executable own(own_executable());
    if (has_launcher()) return own;
    own.file_ = "/proc/self/exe";  // in a forked child, it still leads to the file that its parent runs
    own.stamp_.reset();
    return own;
  }();
  return program;
}

bool is_running(const ClusterDir& cluster, ReplicaId id) { return is_locked(cluster.replica_dir(id)); }

// Asks the lock or the health socket for the pid, because the pid file may be deleted, or could not be written.
std::optional<pid_t> replica_pid(const ClusterDir& cluster, ReplicaId id) {
  if (!is_running(cluster, id)) return std::nullopt;
  const std::optional<pid_t> holder = lock_holder(cluster.replica_dir(id));
  return holder ? holder : health_listener_pid(cluster.replica_dir(id));
}

bool is_suspended(pid_t pid) { return std::string_view("Tt").contains(state_of_process(pid)); }

std::optional<std::string> host_problem_of(const ClusterDir& cluster, ReplicaId id) {
  const std::optional<StatusReport> report = ask_health(cluster.replica_dir(id), std::chrono::milliseconds(300));
  return report && report->has_host_problem() ? std::optional(printable(report->waiting_for)) : std::nullopt;
}

pid_t spawn_program(std::vector<std::string> words, const std::filesystem::path& log, Lifetime lifetime) {
  return spawn_program(Executable(own_executable()), std::move(words), log, lifetime);
}

pid_t spawn_program(const Executable& program, std::vector<std::string> words, const std::filesystem::path& log,
                    Lifetime lifetime) {
  words.insert(words.begin(), program.name());
  create_empty_file(log);
  // Until exec, the child has our signal handlers, which would swallow a request to stop. So block signals for now.
  sigset_t all, before;
  sigfillset(&all);
  ::sigprocmask(SIG_SETMASK, &all, &before);
  const pid_t pid = ::fork();
  if (pid != 0) ::sigprocmask(SIG_SETMASK, &before, nullptr);
  if (pid < 0) throw UserError("cannot start another process; raise this user's process limit (ulimit -u)");
  if (pid == 0) exec_child(program.file(), words, log.string(), lifetime);
  return pid;
}

pid_t spawn_replica(const ClusterDir& cluster, ReplicaId id, const std::string& byzantine, Lifetime lifetime) {
  std::vector<std::string> words = {"replica", "--dir", cluster.dir.string(), "--id", std::to_string(id.value)};
  if (!byzantine.empty()) words.insert(words.end(), {"--byzantine", fmt::format("{}={}", id.value, byzantine)});
  create_directories_durably(cluster.replica_dir(id));
  const pid_t pid = spawn_program(std::move(words), cluster.replica_dir(id) / "log", lifetime);
  for (int tries = 1000; tries > 0 && !is_running(cluster, id); --tries) {
    if (wait_for_end(pid, std::chrono::milliseconds(5))) break;
  }
  return pid;
}

bool has_ended(pid_t pid) {
  const bool ended = wait_for_end(pid, std::chrono::milliseconds(0));
  if (ended) ::waitpid(pid, nullptr, WNOHANG);  // reap it if it is our child
  return ended;
}

std::vector<pid_t> stop_processes(std::vector<pid_t> pids, std::chrono::milliseconds timeout) {
  using Clock = std::chrono::steady_clock;
  for (const pid_t pid : pids) {
    if (::kill(pid, SIGTERM) != 0 && errno == EPERM) {
      throw UserError(fmt::format("process {} is another user's; stop it as that user", pid));
    }
    ::kill(pid, SIGCONT);  // a suspended process could not stop cleanly
  }
  const auto deadline = Clock::now() + timeout;
  for (const pid_t pid : pids) {
    wait_for_end(pid, std::chrono::duration_cast<std::chrono::milliseconds>(deadline - Clock::now()));
  }
  std::erase_if(pids, has_ended);
  for (const pid_t pid : pids) {
    ::kill(pid, SIGKILL);
    wait_for_end(pid, std::chrono::seconds(5));
    has_ended(pid);
  }
  return pids;
}

std::string last_log_line(const ClusterDir& cluster, ReplicaId id) {
  constexpr std::streamoff kTailBytes = 64 << 10;  // a log may have any size
  std::ifstream in(cluster.replica_dir(id) / "log", std::ios::ate);
  in.seekg(std::max<std::streamoff>(0, in.tellg() - kTailBytes));
  std::string last;
  for (std::string line; std::getline(in, line);) {
    if (!line.empty()) last = line;
  }
  return last;
}

}  // namespace breakwater

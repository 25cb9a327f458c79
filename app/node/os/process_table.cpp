#include "app/node/os/process_table.hpp"

#include <fmt/format.h>
#include <poll.h>
#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <fstream>
#include <sstream>
#include <string>
#include <vector>

#include "app/node/default_dir.hpp"
#include "store/lmdb/store_guard.hpp"

namespace breakwater {

namespace {

namespace fs = std::filesystem;

std::vector<std::string> words_in(const fs::path& file) {
  std::ifstream in(file, std::ios::binary);
  std::vector<std::string> words;
  for (std::string word; std::getline(in, word, '\0');) words.push_back(word);
  return words;
}

// "--name value" or "--name=value"; the last one counts.
std::optional<std::string> option(const std::vector<std::string>& words, const std::string& name) {
  std::optional<std::string> found;
  for (std::size_t i = 0; i < words.size(); ++i) {
    if (words[i] == name && i + 1 < words.size()) found = words[i + 1];
    if (words[i].starts_with(name + "=")) found = words[i].substr(name.size() + 1);
  }
  return found;
}

template <class Number>
std::optional<Number> decimal(const std::string& text) {
  Number number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc{} && end == text.data() + text.size() ? std::optional(number) : std::nullopt;
}

// Returns the cluster directory of a `breakwater replica` process with these arguments.
fs::path cluster_of(const fs::path& process, const std::vector<std::string>& words) {
  const std::string variable = option(words_in(process / "environ"), kDirVariable).value_or("");
  std::error_code unreadable;  // the process belongs to another user, or has exited
  const fs::path working_dir = fs::read_symlink(process / "cwd", unreadable);
  return fs::weakly_canonical(working_dir / resolve_cluster_dir(option(words, "--dir").value_or(""), variable),
                              unreadable);
}

// Checks the first argument that is neither an option nor an option's value; the program's name does not matter. A
// debugger or tracer does not match, because its first such argument is the program itself.
bool is_replica_command(const std::vector<std::string>& words) {
  constexpr std::string_view kWithValue[] = {"--dir", "--timeout", "--id", "--byzantine", "--as"};
  for (std::size_t i = 1; i < words.size(); ++i) {
    if (!words[i].starts_with("-")) return words[i] == "replica";
    if (std::ranges::count(kWithValue, words[i]) > 0) ++i;
  }
  return false;
}

bool runs(const fs::path& process, const fs::path& cluster, std::uint32_t id) {
  const std::vector<std::string> words = words_in(process / "cmdline");
  const std::string unnamed = std::ranges::count(words, "--learn") > 0 ? std::to_string(kUnnamedLearner) : "";
  if (!is_replica_command(words) || decimal<std::uint32_t>(option(words, "--id").value_or(unnamed)) != id) return false;
  std::string name;
  std::getline(std::ifstream(process / "comm"), name);
  if (name == kStoreCheckName) return false;
  return cluster_of(process, words) == cluster;
}

std::vector<pid_t> processes_of(const fs::path& cluster, std::uint32_t id) {
  std::error_code unreadable;
  const fs::path place = fs::weakly_canonical(cluster, unreadable);
  std::vector<pid_t> found;
  fs::directory_iterator entry("/proc", unreadable);
  for (; !unreadable && entry != fs::directory_iterator(); entry.increment(unreadable)) {
    const std::optional<pid_t> pid = decimal<pid_t>(entry->path().filename().string());
    if (pid && *pid != ::getpid() && runs(entry->path(), place, id)) found.push_back(*pid);
  }
  return found;
}

}  // namespace

// A killed process stays listed until the kernel has cleaned it up, and longer if nobody reaps it.
bool is_ending(pid_t pid) {
  std::ifstream stat_file(fmt::format("/proc/{}/stat", pid));
  std::string stat;
  std::getline(stat_file, stat, '\0');           // reads nothing if the process just exited; an iterator would throw
  const std::size_t name_end = stat.rfind(')');  // the name may hold anything
  if (name_end == std::string::npos) return true;
  std::istringstream fields(stat.substr(name_end + 1));
  char state = 0;
  std::int64_t ppid = 0, group = 0, session = 0, tty = 0, tty_group = 0;
  std::uint64_t flags = 0;
  fields >> state >> ppid >> group >> session >> tty >> tty_group >> flags;
  constexpr std::uint64_t kExiting = 0x4;  // PF_EXITING
  if (state == 'Z' || state == 'X' || (flags & kExiting) != 0) return true;
  // Look for a pending SIGKILL.
  std::ifstream status(fmt::format("/proc/{}/status", pid));
  for (std::string line; std::getline(status, line);) {
    const bool pending = line.starts_with("SigPnd:") || line.starts_with("ShdPnd:");
    if (pending && (std::stoull(line.substr(7), nullptr, 16) & (1ull << (SIGKILL - 1))) != 0) return true;
  }
  return false;
}

std::optional<pid_t> running_replica(const fs::path& cluster, std::uint32_t id) {
  for (const pid_t pid : processes_of(cluster, id)) {
    if (!is_ending(pid)) return pid;
  }
  return std::nullopt;
}

bool is_suspended(pid_t pid) {
  std::ifstream status(fmt::format("/proc/{}/status", pid));
  for (std::string line; std::getline(status, line);) {
    if (line.starts_with("State:")) return line.contains("\tT") || line.contains("\tt");
  }
  return false;
}

void wait_for_predecessor(const fs::path& cluster, std::uint32_t id) {
  for (const pid_t pid : processes_of(cluster, id)) {
    if (!is_ending(pid)) continue;
    const int fd = static_cast<int>(::syscall(SYS_pidfd_open, pid, 0));
    if (fd < 0) continue;  // it is gone
    pollfd item{fd, POLLIN, 0};
    ::poll(&item, 1, 10'000);
    ::close(fd);
  }
}

}  // namespace breakwater

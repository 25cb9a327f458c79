#include "node/monitoring/systemd.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/stat.h>

#include <cstdlib>
#include <map>
#include <mutex>
#include <ranges>
#include <thread>
#include <utility>

#include "node/os/unix_address.hpp"
#include "store/files/file_descriptor.hpp"
#include "store/files/system_errors.hpp"

namespace breakwater {

namespace {

// All services share the queue of systemd's socket, so it may be full. sd_notify() waits then, but a replica must not.
// And nothing may be dropped: without READY=1, the unit would stay "activating" for ever. So a thread waits instead.
class Notifier {
 public:
  explicit Notifier(const char* socket_name) : address_(socket_name) {}

  void notify(const std::string& lines) {
    const std::lock_guard lock(mutex_);
    for (const auto part : std::views::split(lines, '\n')) {
      const std::string line(part.begin(), part.end());
      unsent_[line.substr(0, line.find('='))] = line;
    }
    if (has_thread_) return;
    if (send(unsent_, MSG_DONTWAIT)) return unsent_.clear();

    try {
      std::thread([this] { send_until_done(); }).detach();
      has_thread_ = true;
    } catch (const std::system_error&) {  // NOLINT(bugprone-empty-catch): the lines go with the next notification
    }
  }

 private:
  using Assignments = std::map<std::string, std::string>;  // the latest line for each variable

  // Returns false if another attempt may succeed.
  bool send(const Assignments& assignments, int flags) const {
    const std::string text = fmt::format("{}", fmt::join(std::views::values(assignments), "\n"));
    const FileDescriptor socket(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    const bool is_sent = socket.is_open() && ::sendto(socket.get(), text.data(), text.size(), flags | MSG_NOSIGNAL,
                                                      address_.get(), address_.size()) >= 0;
    return is_sent || !(errno == EINTR || errno == ENOBUFS || is_transient_errno(errno));
  }

  void send_until_done() {
    std::unique_lock lock(mutex_);
    while (!unsent_.empty()) {
      const Assignments taken = std::exchange(unsent_, {});
      lock.unlock();
      while (!send(taken, 0)) std::this_thread::sleep_for(std::chrono::milliseconds(100));
      lock.lock();
    }
    has_thread_ = false;
  }

  const UnixAddress address_;
  std::mutex mutex_;  // guards the next two fields
  Assignments unsent_;
  bool has_thread_ = false;
};

}  // namespace

void notify_systemd(const std::string& lines) {
  const char* const name = std::getenv("NOTIFY_SOCKET");
  if (name == nullptr) return;
  static auto& notifier = *new Notifier(name);  // never destroyed, because its thread may outlast main()
  notifier.notify(lines);
}

// Compares JOURNAL_STREAM with stderr itself, because a child inherits the variable even if its stderr goes elsewhere.
bool is_stderr_journal() {
  const char* const journal = std::getenv("JOURNAL_STREAM");
  struct stat own{};
  return journal != nullptr && ::fstat(STDERR_FILENO, &own) == 0 &&
         fmt::format("{}:{}", own.st_dev, own.st_ino) == journal;
}

std::string journal_prefix(Severity severity) { return fmt::format("<{}>", static_cast<int>(severity)); }

}  // namespace breakwater

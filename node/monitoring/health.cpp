#include "node/monitoring/health.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>

#include "core/text/named_replicas.hpp"

namespace breakwater {

namespace {

constexpr int kMaxPendingQueries = 32;
constexpr std::size_t kMaxHealthBytes = 16 * 1024;

struct stat status_of(const std::filesystem::path& path) {
  struct stat found{};
  ::stat(path.c_str(), &found);
  return found;
}

// Names the abstract socket by the directory's device and inode, so that every path to the directory gives one name.
UnixAddress health_address(const std::filesystem::path& data_dir) {
  const struct stat directory = status_of(data_dir);
  return UnixAddress(fmt::format("@breakwater-health-{}-{}", directory.st_dev, directory.st_ino));
}

// Connects to the health socket, and checks which user listens there, because anybody can bind an abstract name.
std::optional<ucred> connect_to_replica(const FileDescriptor& socket, const std::filesystem::path& data_dir) {
  const UnixAddress address = health_address(data_dir);
  ucred peer{};
  socklen_t size = sizeof peer;
  if (::connect(socket.get(), address.get(), address.size()) != 0 ||
      ::getsockopt(socket.get(), SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0)
    return std::nullopt;
  for (const uid_t trusted :
       {uid_t{0}, ::geteuid(), status_of(data_dir).st_uid, status_of(data_dir / "store").st_uid}) {
    if (peer.uid == trusted) return peer;
  }
  return std::nullopt;
}

}  // namespace

std::string describe_replica(const StatusReport& report) {
  if (report.engine.empty()) return "not started";
  std::string line =
      fmt::format("{}, view {}, executed {}", name_of(report.role), report.view.value, report.executed.value);
  if (!report.silent_peers.empty()) line += "; hears nothing from " + named_replicas(report.silent_peers);
  return line;
}

HealthListener::HealthListener(const std::filesystem::path& data_dir)
    : address_(health_address(data_dir)),
      listener_(::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)) {
  listen();
}

// Binds the socket if it is not bound yet. That may take several calls: the previous process may still hold the name.
void HealthListener::listen() {
  if (!listener_.is_open()) return;
  is_listening_ = is_listening_ || (::bind(listener_.get(), address_.get(), address_.size()) == 0 &&
                                    ::listen(listener_.get(), kMaxPendingQueries) == 0);
  spare_.emplace(::fcntl(listener_.get(), F_DUPFD_CLOEXEC, 0));
}

void HealthListener::answer(const StatusReport& report) {
  spare_.reset();
  for (int i = 0; i < kMaxPendingQueries; ++i) {
    const FileDescriptor asker(::accept4(listener_.get(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
    if (!asker.is_open()) break;
    const Bytes packet = encode_frame(report);
    ::send(asker.get(), packet.data(), packet.size(), MSG_NOSIGNAL);
  }
  listen();
}

std::optional<pid_t> health_listener_pid(const std::filesystem::path& data_dir) {
  const FileDescriptor socket(::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  const std::optional<ucred> peer = connect_to_replica(socket, data_dir);
  return peer && peer->pid > 0 ? std::optional(peer->pid) : std::nullopt;
}

std::optional<StatusReport> ask_health(const std::filesystem::path& data_dir, std::chrono::milliseconds timeout) {
  const FileDescriptor socket(::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0));
  timeout = std::max(timeout, std::chrono::milliseconds(1));  // to a socket, 0 means no limit
  const timeval socket_timeout{timeout.count() / 1000, timeout.count() % 1000 * 1000};
  for (const int option : {SO_SNDTIMEO, SO_RCVTIMEO})
    ::setsockopt(socket.get(), SOL_SOCKET, option, &socket_timeout, sizeof socket_timeout);
  Bytes packet(kMaxHealthBytes);
  const ssize_t got = connect_to_replica(socket, data_dir) ? ::recv(socket.get(), packet.data(), packet.size(), 0) : 0;
  if (got <= 0) return std::nullopt;
  packet.resize(static_cast<std::size_t>(got));
  const auto answer = decode_answer_frame(packet);
  const auto* const report = answer ? std::get_if<StatusReport>(&*answer) : nullptr;
  return report == nullptr ? std::nullopt : std::optional(*report);
}

}  // namespace breakwater

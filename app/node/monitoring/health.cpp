#include "app/node/monitoring/health.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include "app/node/os/unix_address.hpp"
#include "core/named_replicas.hpp"

namespace breakwater {

namespace {

constexpr int kMaxPendingQueries = 32;
constexpr std::size_t kMaxHealthBytes = 16 * 1024;

UnixAddress health_address(pid_t pid) { return UnixAddress(fmt::format("@breakwater-health-{}", pid)); }

}  // namespace

std::string describe_replica(const StatusReport& report) {
  std::string line = fmt::format("{}, view {}, executed {}", report.role, report.view.value, report.executed.value);
  if (!report.unheard.empty()) line += "; hears nothing from " + named_replicas(report.unheard);
  return line;
}

HealthListener::HealthListener() : listener_(::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)) {
  const UnixAddress address = health_address(::getpid());
  if (listener_ < 0 ||
      (::bind(listener_, address.get(), address.size()) == 0 && ::listen(listener_, kMaxPendingQueries) == 0))
    return;
  ::close(listener_);
  listener_ = -1;
}

HealthListener::~HealthListener() {
  if (is_open()) ::close(listener_);
}

void HealthListener::answer(const StatusReport& report) const {
  for (int i = 0; is_open() && i < kMaxPendingQueries; ++i) {
    const int asker = ::accept4(listener_, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (asker < 0) return;
    const Bytes packet = encode_frame(report);
    ::send(asker, packet.data(), packet.size(), MSG_NOSIGNAL);
    ::close(asker);
  }
}

// Anybody can take an abstract name, so it checks which process listens there.
std::optional<StatusReport> ask_health(pid_t pid, std::chrono::milliseconds timeout) {
  const int fd = ::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
  if (fd < 0) return std::nullopt;
  const timeval socket_timeout{timeout.count() / 1000, timeout.count() % 1000 * 1000};
  for (const int option : {SO_SNDTIMEO, SO_RCVTIMEO})
    ::setsockopt(fd, SOL_SOCKET, option, &socket_timeout, sizeof socket_timeout);
  const UnixAddress address = health_address(pid);
  ucred peer{};
  socklen_t size = sizeof peer;
  const bool is_it = ::connect(fd, address.get(), address.size()) == 0 &&
                     ::getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 && peer.pid == pid;
  Bytes packet(kMaxHealthBytes);
  const ssize_t got = is_it ? ::recv(fd, packet.data(), packet.size(), 0) : 0;
  ::close(fd);
  if (got <= 0) return std::nullopt;
  packet.resize(static_cast<std::size_t>(got));
  const auto answer = decode_answer_frame(packet);
  const auto* const report = answer ? std::get_if<StatusReport>(&*answer) : nullptr;
  return report == nullptr ? std::nullopt : std::optional(*report);
}

}  // namespace breakwater

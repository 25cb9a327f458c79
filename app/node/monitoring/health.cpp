#include "app/node/monitoring/health.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include "app/node/os/unix_address.hpp"
#include "core/printable.hpp"

namespace breakwater {

namespace {

constexpr int kMaxPendingQueries = 32;
constexpr std::size_t kMaxHealthBytes = 1024;

UnixAddress health_address(pid_t pid) { return UnixAddress(fmt::format("@breakwater-health-{}", pid)); }

}  // namespace

Health health_of(const EngineStatus& status, const std::set<ReplicaId>& unheard, const Quorums& quorums) {
  const std::string& role = status.role;
  const bool has_active_role =
      role == "primary" || role == "backup" || role == "leader" || role == "follower" || role == "learner";
  const bool is_isolated = unheard.size() > quorums.n - quorums.quorum;
  const bool is_without_source =
      (role == "learner" || role == "follower") && !status.waiting_for.empty() && status.executed >= status.chosen;
  Health health{has_active_role && !is_isolated && !is_without_source && !status.fetches_state,
                fmt::format("{}, view {}, executed {}", role, status.view.value, status.executed.value)};
  if (!unheard.empty()) health.line += "; hears nothing from replica";
  for (const ReplicaId id : unheard) health.line += fmt::format(" {}", id.value);
  if (!health.is_healthy && !status.waiting_for.empty()) health.line += "; waits for " + printable(status.waiting_for);
  return health;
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

void HealthListener::answer(const Health& health) const {
  for (int i = 0; is_open() && i < kMaxPendingQueries; ++i) {
    const int asker = ::accept4(listener_, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (asker < 0) return;
    const std::string packet = (health.is_healthy ? '+' : '-') + health.line.substr(0, kMaxHealthBytes - 1);
    ::send(asker, packet.data(), packet.size(), MSG_NOSIGNAL);
    ::close(asker);
  }
}

// Anybody can take an abstract name, so it checks which process listens there.
std::optional<Health> ask_health(pid_t pid, std::chrono::milliseconds timeout) {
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
  char packet[kMaxHealthBytes];
  const ssize_t got = is_it ? ::recv(fd, packet, sizeof packet, 0) : 0;
  ::close(fd);
  if (got <= 0) return std::nullopt;
  return Health{packet[0] == '+', printable(std::string(packet + 1, packet + got))};
}

}  // namespace breakwater

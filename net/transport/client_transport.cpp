// A client's connections: a link to the clients' listener of each replica.
#include <algorithm>

#include "net/transport/link.hpp"
#include "net/transport/tcp_connector.hpp"

namespace breakwater {

std::shared_ptr<ClientIo> make_client_io() { return std::make_shared<ClientIo>(); }
void interrupt_wait(ClientIo& io) { io.interrupt(); }

namespace {

using Clock = std::chrono::steady_clock;
using FrameHandler = std::function<void(ReplicaId, ByteView frame)>;

class TcpClientTransport final : public ClientTransport {
 public:
  explicit TcpClientTransport(ClientTransportConfig& config)
      : io_(config.io != nullptr ? config.io : make_client_io()),
        identity_(config.keys.secret_key),
        limits_(config.limits) {
    constexpr int kMaxHighWaterMark = 1024;
    wipe(config.keys.secret_key);
    limits_.high_water_mark = std::min(limits_.high_water_mark, kMaxHighWaterMark);
  }

  void send(ReplicaId to, ByteView frame) override {
    const auto link = links_.find(to);
    if (link != links_.end() && std::ssize(frame) <= limits_.client_message_bytes) link->second->send(frame);
  }
  std::size_t poll(std::chrono::milliseconds timeout, const FrameHandler& on_frame) override;
  ReceiveOverhead take_overhead() override { return take_overhead_of(links_); }
  std::optional<TransportError> renew(std::map<ReplicaId, ClientTransportConfig::Server> servers) override;
  void replace_link(ReplicaId server, std::chrono::milliseconds pause) override {
    if (!links_.contains(server)) return;
    if (pause.count() > 0) links_.at(server)->suspend(Clock::now() + pause);
    else links_.at(server)->replace();
  }
  ReplicaSet open_links() const override { return peers_whose_link(links_, &Link::is_connected); }
  std::set<ReplicaId> with_other_wire_version() const override { return peers_with_other_wire_version(links_); }
  ReplicaSet closed_links() const override { return peers_whose_link(links_, &Link::is_closed); }
  ReplicaSet with_other_keys() const override { return peers_whose_link(links_, &Link::has_met_other_keys); }
  ReplicaSet turned_away() const override { return peers_whose_link(links_, &Link::was_turned_away); }
  void set_idle(bool is_idle) override {
    for (const auto& [id, link] : links_) link->set_idle(is_idle);
  }
  void maintain(Clock::time_point now) {
    for (const auto& [id, link] : links_) {
      link->maintain(now);
      link->flush();
    }
  }
  bool may_have_input() const {
    return std::ranges::any_of(links_, [](const auto& entry) { return entry.second->has_work(); });
  }
  bool has_overhead() const {
    return std::ranges::any_of(links_, [](const auto& entry) { return entry.second->has_overhead(); });
  }
  // Returns the earlier of `time` and the next deadline of any link; a time in the past if a link has work now.
  Clock::time_point due(Clock::time_point time) const {
    for (const auto& [id, link] : links_) time = std::min(time, link->has_work() ? Clock::time_point() : link->due());
    return time;
  }
  ClientIo& io() { return *io_; }

 private:
  std::shared_ptr<ClientIo> io_;  // outlives every socket below
  const TlsIdentity identity_;
  TransportLimits limits_;
  TransportCounters counters_;
  std::map<ReplicaId, ClientTransportConfig::Server> servers_;
  std::map<ReplicaId, std::unique_ptr<Link>> links_;
};

std::optional<TransportError> TcpClientTransport::renew(std::map<ReplicaId, ClientTransportConfig::Server> servers) {
  for (auto& [id, link] : std::exchange(links_, {})) {
    const auto next = servers.find(id);
    const ClientTransportConfig::Server& before = servers_.at(id);
    if (next != servers.end() && next->second.endpoint == before.endpoint &&
        next->second.accepts_any_key == before.accepts_any_key && (next->second == before || link->can_change_keys())) {
      link->renew(next->second.key, false);
      links_.emplace(id, std::move(link));
    }
  }
  servers_ = std::move(servers);
  std::optional<TransportError> failure;
  for (const auto& [id, server] : servers_) {
    if (links_.contains(id)) continue;
    auto link = Link::open(
        [&] { return std::make_unique<TcpConnector>(*io_, limits_); }, {io_->resolver, identity_, limits_, counters_},
        {server.endpoint, server.key, static_cast<std::size_t>(limits_.replica_message_bytes), server.accepts_any_key});
    if (!link) {
      failure = link.error();
      continue;
    }
    (*link)->let_frames_wait_until(Clock::time_point::max());
    links_.emplace(id, std::move(*link));
  }
  return failure;
}

std::size_t TcpClientTransport::poll(std::chrono::milliseconds timeout, const FrameHandler& on_frame) {
  constexpr std::size_t kFramesPerPoll = 256;  // from each replica, so that one that floods cannot hide the others
  const Clock::time_point deadline = Clock::now() + timeout;
  if (!may_have_input()) io_->wait({});  // notices new input even if `timeout` is 0
  for (;;) {
    const Clock::time_point now = Clock::now();
    maintain(now);
    std::size_t delivered = 0;
    for (const auto& [id, link] : links_) {
      for (std::size_t frames = 0, cost = 0; frames < kFramesPerPoll; ++frames, ++delivered) {
        const std::optional<Channel::Frame> frame = link->receive(cost);
        if (!frame) break;
        on_frame(id, frame->bytes);
      }
    }
    // Check the descriptors without waiting, or the next call would again see only a replica that floods.
    if (may_have_input()) io_->wait({});
    if (delivered > 0 || has_overhead() || now >= deadline) return delivered;
    io_->wait(std::chrono::ceil<std::chrono::milliseconds>(due(deadline) - now));
  }
}

}  // namespace

// Poll the descriptors every time, so that a flooding replica cannot block the answers of the others.
std::vector<ClientTransport*> ClientTransport::wait_any(const std::vector<ClientTransport*>& transports,
                                                        std::chrono::milliseconds timeout) {
  if (transports.empty()) return {};
  const auto own = [](ClientTransport* transport) { return static_cast<TcpClientTransport*>(transport); };
  const auto has_input = [&](ClientTransport* transport) {
    return own(transport)->may_have_input() || own(transport)->has_overhead();
  };
  const Clock::time_point now = Clock::now();
  Clock::time_point until = now + std::min(timeout, kPollInterval);
  for (ClientTransport* transport : transports) {
    own(transport)->maintain(now);
    until = own(transport)->due(until);
  }
  own(transports.front())->io().wait(std::chrono::ceil<std::chrono::milliseconds>(until - now));
  std::vector<ClientTransport*> found;
  std::ranges::copy_if(transports, std::back_inserter(found), has_input);
  return found;
}

std::expected<std::unique_ptr<ClientTransport>, TransportError> ClientTransport::open(ClientTransportConfig config) {
  if (auto error = limits_error(config.limits)) return std::unexpected(std::move(*error));
  try {
    auto transport = std::make_unique<TcpClientTransport>(config);
    if (auto error = transport->renew(std::move(config.servers))) return std::unexpected(std::move(*error));
    return transport;
  } catch (const std::exception& error) {
    return std::unexpected(setup_error(error));
  }
}

}  // namespace breakwater

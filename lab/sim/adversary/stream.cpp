#include "lab/sim/adversary/stream.hpp"

#include <fmt/format.h>

#include "crypto/batch.hpp"
#include "lab/sim/network/transports.hpp"
#include "net/codec/client.hpp"
#include "net/codec/frame.hpp"

namespace breakwater::sim {

namespace {

// These bound what a stream costs the simulator itself.
constexpr std::size_t kMaxBytesPerTick = std::size_t{2} << 20, kMaxArchiveBytes = std::size_t{24} << 20;
constexpr std::size_t kMaxLongRequests = 4096, kMaxExecutedLongRequests = 32;  // for each receiver

}  // namespace

Stream::Stream(Context& context, const Group& group, Network& network, Hosts& hosts, Clients& clients,
               const Source& source)
    : context_(context),
      group_(group),
      network_(network),
      hosts_(hosts),
      clients_(clients),
      source_(source),
      liar_(hosts[source.replica.value].is_byzantine() ? &hosts[source.replica.value] : nullptr),
      random_(source.seed),
      forger_(group, network, clients, liar_, source.seed + 1) {
  kind_ = random_.next();
  sends_requests_ = liar_ == nullptr && random_.percent(40);
  is_for_client_port_ = liar_ != nullptr && random_.percent(50);
  if (random_.percent(60) && !sends_requests_) victim_ = random_.next();
  has_other_settings_ = random_.percent(10);
  repeats_frame_ = random_.percent(50);

  draw_pace();
  // Lies in answers that the victim has asked for: slots, parts of the state, reconfigurations and replies.
  if (liar_ != nullptr && random_.percent(25)) liar_->tamper = [this](ByteView frame) { return tampered(frame); };
  for (std::size_t i = 0; sends_requests_ && i <= hosts.size(); ++i) versions_.push_back(draw_version());
}

// Draws how long the stream lasts, and how fast it sends. Requests are slow to simulate, so their bursts are rarer.
void Stream::draw_pace() {
  const std::uint64_t lasts = random_.below(4);
  ends_ms_ = lasts >= 2 ? UINT64_MAX : context_.now_ms() + kTickMs + (lasts == 0 ? 0 : random_.below(5000));
  every_ticks_ = sends_requests_ ? 100 : 20;
  if (!source_.is_flood) return;

  // A flood is about as fast as a token bucket allows, or up to ten times faster.
  if (sends_requests_ && random_.percent(70)) last_client_ = ClientId(kLastFlooder);
  burst_ = sends_requests_ ? 4 >> random_.below(2) : victim_ ? 1 << random_.below(4) : 1;
  every_ticks_ = std::uint64_t{sends_requests_ ? 5U : 1U} * (random_.percent(80) ? 1 : 5);
  if (random_.percent(repeats_frame_ ? 80 : 0)) padded_bytes_ = (kMaxBytesPerTick >> random_.below(5)) / burst_;
}

Stream::Version Stream::draw_version() {
  constexpr std::size_t kMostCommands = kMaxRequestBodyBytes / kMaxCommandBytes - 1;
  const std::size_t commands = std::array<std::size_t, 3>{0, 1, kMostCommands}[random_.below(source_.is_flood ? 3 : 2)];
  return {commands, random_.percent(70) ? 0 : random_.below(context_.options.max_delay_ms), random_.percent(85)};
}

std::string Stream::describe() const {
  const std::string what = sends_requests_
                               ? "different requests under one number"
                               : fmt::format("frames of kind {}, padded to {} bytes", kind_ % 12, padded_bytes_);
  return fmt::format("{} sends {} {} every {} ms to {} {}, {}", liar_ != nullptr ? liar_->name() : "each lying client",
                     burst_, what, every_ticks_ * kTickMs, victim_ ? "one" : "every",
                     is_for_client_port_ ? "client" : "replica",
                     ends_ms_ == UINT64_MAX ? "without end" : fmt::format("until {} ms", ends_ms_));
}

void Stream::tick() {
  if (context_.now_ms() > ends_ms_ || ticks_++ % every_ticks_ != 0) return;
  if (!repeats_frame_) frame_.reset();
  if (liar_ == nullptr) send_as_clients();
  else if (liar_->is_running()) send_as_replica();
}

std::optional<Bytes> Stream::tampered(ByteView frame) {
  constexpr std::size_t kMaxTamperedBytes = 32 * 1024;  // so not the padded frames of a flood
  if (context_.now_ms() > ends_ms_ || frame.size() > kMaxTamperedBytes || !random_.percent(30)) return std::nullopt;
  ++context_.counts["frame-tampered"];
  return forger_.damaged(Bytes(frame.begin(), frame.end()));
}

const Frame& Stream::next_frame(bool is_for_client, std::uint32_t settings_checksum) {
  if (!frame_) {
    Bytes bytes = forger_.forge(kind_, is_for_client);
    const std::size_t limit = liar_ != nullptr ? wire::kMaxReplicaFrameBytes : wire::kMaxClientFrameBytes;
    bytes.resize(std::max(bytes.size(), std::min(padded_bytes_, limit)));
    // Whatever a client sends in its own name is its request.
    const auto decoded = liar_ == nullptr ? decode_client_frame(bytes) : std::unexpected(RejectReason::unknown_client);
    const RequestPtr* const request = decoded ? std::get_if<RequestPtr>(&*decoded) : nullptr;
    if (request != nullptr && is_byzantine_client((*request)->client) && context_.observer != nullptr)
      context_.observer->submitted(**request);
    frame_ = {std::make_shared<const Bytes>(std::move(bytes)), settings_checksum + (has_other_settings_ ? 1 : 0)};
  }
  context_.count(source_.counter);
  return *frame_;
}

void Stream::send_as_replica() {
  VirtualReplicaTransport& transport = *liar_->host()->listener;
  const std::uint32_t checksum = transport.config().settings_checksum;
  if (!is_for_client_port_) {
    std::uint64_t index = 0;
    for (const auto& [id, peer] : transport.config().peers) {
      if (!is_victim(index++, transport.config().peers.size())) continue;
      for (std::uint64_t i = 0; i < burst_; ++i) transport.send_frame(id, next_frame(false, checksum));
    }
    return;
  }

  // One victim is all the connections of one client, or those of all learners and anonymous peers.
  for (const std::shared_ptr<Connection>& connection : transport.client_connections()) {
    Party& reader = *connection->down.to;
    const bool is_chosen =
        connection->up.sender > kLastClient.value ? is_victim(0, 3) : is_victim(connection->up.sender, kDesks);
    for (std::uint64_t i = 0; i < burst_ && is_chosen && !reader.is_byzantine(); ++i)
      network_.send({connection, &connection->down}, next_frame(reader.host() == nullptr, checksum));
  }
}

void Stream::send_as_clients() {
  position_ += burst_;
  for (ClientId client(kDesks + 1); client <= last_client_; client = client.next()) {
    if (!is_byzantine_client(client)) continue;
    if (sends_requests_) send_requests(client);
    for (std::uint32_t id = 0; id < context_.options.hosts() && !sends_requests_; ++id) {
      for (std::uint64_t i = 0; i < burst_ && is_victim(id, context_.options.replicas); ++i)
        clients_.send_frame(client, ReplicaId(id), next_frame(false, 0));
    }
  }
}

void Stream::send_requests(ClientId client) {
  const auto is_full = [](const Host& host) { return host.disk().bytes_in(Table::archive) > kMaxArchiveBytes; };
  const bool leader_gets_short = versions_.back().is_sent && versions_.back().commands <= 1;
  const std::size_t most = leader_gets_short ? kMaxLongRequests : kMaxExecutedLongRequests;
  const bool may_be_long = (requests_ += burst_) <= most && std::ranges::none_of(hosts_, is_full);
  if (!may_be_long && client.value > kDesks + kByzantineClients) return;
  const SessionId session(static_cast<std::uint16_t>(1 + kind_ % UINT16_MAX));

  for (const Host& host : hosts_) {
    if (!host.is_up() || host.index() >= context_.options.hosts()) continue;
    const Version& version = is_leading(host.status().role) ? versions_.back() : versions_[host.index()];
    if (!version.is_sent) continue;

    // The commands mean nothing to the service. The body is hashed only once, and signed anew under each number.
    const std::size_t commands = may_be_long ? version.commands : 0;
    const auto [body, is_new] = bodies_.try_emplace({client, commands});
    if (is_new) {
      std::vector<Bytes> list(commands, Bytes(kMaxCommandBytes, 0xff));
      list.push_back({0xff});
      body->second = make_request(client, {}, encode_commands(list), {});
    }
    Request& request = body->second;
    for (std::uint64_t position = position_ - burst_ + 1; position <= position_; ++position) {
      request.number = number_in(session, position);
      request.signature = group_.crypto().sign(request_statement(group_.id(), request));
      if (context_.observer != nullptr) context_.observer->submitted(request);
      const Frame frame{std::make_shared<const Bytes>(encode_frame(request))};
      context_.scheduler.after(version.delay_ms,
                               [this, client, to = host.id(), frame] { clients_.send_frame(client, to, frame); });
      context_.count(source_.counter);
    }
  }
}

}  // namespace breakwater::sim

#include "app/node/process_host.hpp"

#include "app/node/engines/engine_config.hpp"
#include "app/node/os/ports.hpp"
#include "app/node/startup/former_stores.hpp"
#include "net/codec/codec.hpp"
#include "net/discovery.hpp"

namespace breakwater {

ProcessHost::ProcessHost(const ClusterConfig& cluster, Options options, spdlog::logger& log)
    : cluster_(cluster), options_(std::move(options)), log_(log), group_(cluster.roster()), clients_(cluster.clients) {}

std::expected<Equipment, std::string> ProcessHost::equip(const Station& station) {
  if (on_leaving) on_leaving();
  sender_.release(
      Links::Clock::time_point::max());  // a frame of this configuration must not go out under the next keys
  const ChainEntry& latest = station.chain.latest();
  const bool has_crossed = duty_ && latest_.name != latest.name;
  const Bytes farewell = has_crossed ? encode_chain_frame(answer_from(station.chain, latest_.name)) : Bytes();
  const std::optional<Duty> before = std::exchange(duty_, station.duty);
  if (has_crossed) newcomers_.clear();
  latest_ = latest;
  links_.keep_only(latest.configuration.quorums());
  leavers_ = station.leavers;
  keys_ = station.keys.channel();
  changes_.reset();
  if (const ChainEntry* const own = station.chain.chain_entry_with(keys_.public_key)) {
    address_ = *own->configuration.member(options_.self);
  }
  if (auto connected = connect(farewell); !connected) return std::unexpected(connected.error());

  adapter_.reset();
  roster_.emplace(station.chain_entry.roster(group_));
  adapter_ = make_engine_adapter(cluster_, station.chain_entry, options_.self, station.keys.seed, *roster_);
  std::vector<ReplicaId> peers;
  for (const auto& [id, peer] : transport_config().peers) peers.push_back(id);
  sender_.connect(*transport_, *adapter_, std::move(peers));
  Equipment equipment{*roster_, adapter_->factory(), adapter_->reply_signer(), adapter_->slot_checker()};
  strategy_.reset();
  if (const auto strategy = parse_strategy(latest.configuration, options_.byzantine.value_or(""))) {
    strategy_ = *strategy;
    strategy_->tick_ms = latest.configuration.protocol.tick_ms;
    equipment.decorate = [this](std::unique_ptr<Engine> correct) {
      return adapter_->corrupt(std::move(correct), *strategy_);
    };
  }

  const bool begins_restored =
      before == Duty::learns && station.duty == Duty::votes && station.chain.reconfigurations().back().is_break;
  if (begins_restored) give_up_former_stores(options_.home, latest.base);
  announce(station, before, has_crossed);
  if (on_equipped) on_equipped();
  return equipment;
}

void ProcessHost::announce(const Station& station, std::optional<Duty> before, bool has_crossed) const {
  const Configuration& c = latest_.configuration;
  if (station.duty == Duty::votes && before) {
    log_.info("configuration {} begins after slot {}: {}, {}", c.number, latest_.base.value, c.engine,
              survives(c.kind(), c.quorums()));
  } else if (station.duty == Duty::learns && (before != Duty::learns || has_crossed)) {
    log_.info("following configuration {} as a learner, without a vote", c.number);
  } else if (station.duty == Duty::leaves && before != Duty::leaves) {
    log_.info("this process has no keys of configuration {}; it serves its store until that one has begun", c.number);
  }
}

std::expected<void, std::string> ProcessHost::connect(ByteView farewell) {
  if (transport_ != nullptr) {
    if (const auto error = transport_->renew(transport_config(), farewell)) return std::unexpected(error->message);
    return {};
  }
  auto transport = ReplicaTransport::prepare(transport_config());
  if (!transport) return std::unexpected(transport.error().message);
  transport_ = std::move(*transport);
  return {};
}

ReplicaTransportConfig ProcessHost::transport_config() const {
  ReplicaTransportConfig config;
  config.self = options_.self;
  config.keys = keys_;
  config.guest = guest_keys(cluster_.cluster);
  if (address_) {
    config.bind_replicas = tcp_endpoint(address_->host, address_->replica_port);
    config.bind_clients = tcp_endpoint(address_->host, address_->client_port);
  }
  const bool learns = duty_ == Duty::learns;
  for (const auto& [id, peer] : latest_.configuration.replicas) {
    if (duty_ == Duty::leaves)
      config.expected.insert(tcp_endpoint(peer.host, peer.replica_port));  // they fetch from it
    if (duty_ == Duty::leaves || peer.is_vacant() || peer.curve_key == keys_.public_key) continue;
    config.peers[id] = {tcp_endpoint(peer.host, learns ? peer.client_port : peer.replica_port), peer.curve_key, learns};
  }
  for (const Member& leaver : leavers_) {
    config.peers[leaver.id] = {tcp_endpoint(leaver.host, leaver.client_port), leaver.curve_key, true};
  }
  config.clients = admitted();
  config.limits = cluster_.limits;
  config.rules = mark_of(store_identity(cluster_, options_.self).rules);
  return config;
}

std::map<ClientId, CurvePublicKey> ProcessHost::admitted() const {
  std::map<ClientId, CurvePublicKey> keys;
  for (const auto& [id, client] : clients_) {
    if (!client.is_revoked) keys[id] = client.curve_key;
  }
  for (const auto& [id, member] : latest_.configuration.replicas) {
    if (!member.is_vacant()) keys[kFirstLateMember.plus(id.value)] = member.curve_key;
  }
  for (const auto& [id, member] : newcomers_) keys[kFirstNewcomer.plus(id.value)] = member.curve_key;
  return keys;
}

std::expected<void, std::string> ProcessHost::admit(const GroupState& group) {
  if (std::exchange(changes_, group.changes()) == group.changes()) return {};
  // What a slow link still holds may have come under a key that is replaced now.
  if (merge(clients_, group.clients())) links_.drop(Links::Way::from_clients);
  newcomers_.clear();
  const PlannedChange* const plan = group.plan();
  if (plan != nullptr && plan->ends == latest_.name) newcomers_ = plan->next.replicas;
  std::erase_if(newcomers_, [](const auto& entry) { return entry.second.is_vacant(); });
  const auto own = newcomers_.find(options_.self);
  if (own != newcomers_.end() && own->second.curve_key == keys_.public_key && address_ != own->second) {
    address_ = own->second;
    return connect({});
  }
  transport_->admit_clients(admitted());
  return {};
}

bool ProcessHost::has_role(ClientId id, ClientRole role) const {
  const auto client = clients_.find(id);
  return client != clients_.end() && client->second.role == role && !client->second.is_revoked;
}

std::string ProcessHost::why_not(const Member& self, const Configuration& next) const {
  if (std::string why = misfit(next, cluster_.limits); !why.empty()) return why;
  if (!cluster_.bench.warning().empty() || cluster_.bench.signed_requests)
    return "this cluster was made for a measurement";
  const bool stays_on_host = address_ && address_->host == self.host;
  for (const bool of_clients : {false, true}) {
    const std::uint16_t port = of_clients ? self.client_port : self.replica_port;
    const bool is_own_port = address_ && port == (of_clients ? address_->client_port : address_->replica_port);
    if (is_own_port && stays_on_host) continue;
    if (!can_listen(self.host, is_own_port && may_overlap(address_->host, self.host) ? 0 : port)) {
      return "it cannot listen on " + self.host + ", port " + std::to_string(port);
    }
  }
  return "";
}

}  // namespace breakwater

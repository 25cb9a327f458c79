#include "sdk/client/cluster_client.hpp"

#include <unistd.h>
#include <algorithm>
#include <tuple>

#include "crypto/transport_key.hpp"
#include "crypto/unsigned.hpp"
#include "sdk/client/private_numbers.hpp"
#include "sdk/client/request_numbers.hpp"

namespace breakwater {

namespace {
// The client signs requests if the engine requires it, or if `bench` measures what that costs.
std::unique_ptr<RoutingPolicy> routing_policy_of(const Configuration& configuration, const BenchSettings& bench) {
  auto policy = configuration.descriptor().routing_policy(configuration.quorums());
  policy->signs_requests |= bench.signed_requests;
  return policy;
}

std::shared_ptr<NumberSource> numbers_from(const std::filesystem::path& client_dir, std::uint64_t at_a_time) {
  // A read-only directory, such as a mounted secret, cannot hold the counter. Nor can a full disk.
  constexpr std::uintmax_t kMinFreeBytes = std::uintmax_t{4} << 20;
  std::error_code is_unknown;
  const bool is_full = std::filesystem::space(client_dir, is_unknown).available < kMinFreeBytes;
  if (is_full || ::access(client_dir.c_str(), W_OK) != 0) return std::make_shared<PrivateNumbers>(random_u64);
  return std::make_shared<RequestNumbers>(client_dir, at_a_time);
}
}  // namespace

ClusterClient::ClusterClient(const ClusterDir& cluster, const std::string& name, const std::shared_ptr<ClientIo>& io,
                             std::uint64_t numbers)
    : ClusterClient(cluster, name, io, numbers_from(cluster.client_dir(name), numbers)) {}

ClusterClient::ClusterClient(const ClusterDir& cluster, const std::string& name, const std::shared_ptr<ClientIo>& io,
                             std::shared_ptr<NumberSource> numbers)
    : name_(name),
      cluster_file_(cluster.cluster_file()),
      io_(io),
      bench_(cluster.config.bench),
      limits_(cluster.config.limits),
      chain_(cluster.config.chain()),
      group_(cluster.config.roster()),
      followed_(cluster.config.number),
      numbers_(std::move(numbers)) {
  const SecretKeys keys = keys_of_client(cluster, name);
  const auto& [id, entry] = *cluster.config.client_named(name);
  const Signatory signatory{SignerRole::client, id.value, entry.version};
  // Only the signature is left out, so that `bench` measures nothing else. Authenticators and replies stay as they are.
  if (bench_.insecure_unsigned_requests) signer_ = std::make_unique<PlaceholderSigner>(signatory);
  else signer_ = std::make_unique<Ed25519Signer>(SigningKey::from_seed(keys.seed), signatory);
  auto transport = ClientTransport::open({io, keys.channel(), servers_of(cluster.config), limits_});
  if (!transport) throw UserError(transport.error().message).passing_if(transport.error().is_transient);
  transport_ = std::move(*transport);
  const ClientIdentity identity{id, cluster.config.cluster, random_u64(), {entry.version, entry.key}};
  client_ = std::make_unique<ClientProxy>(identity, routing_policy_of(cluster.config, bench_), *transport_, *signer_);
  client_->enable_request_auths();
  client_->on_reconfigurations = [this](const ChainResponse& answer) {
    std::ignore = chain_.follow(answer.reconfigurations);  // a false reconfiguration changes nothing
    must_save_chain_ |= chain_.latest().configuration.number != followed_;
  };
  session_ = std::make_unique<ClientSession>(*client_, *numbers_);
}

ClusterClient::~ClusterClient() {
  if (must_save_chain_)
    std::ignore = update_cluster_config(cluster_file_, chain_);  // if that fails, the next run asks again
}

void ClusterClient::drive(ClientProxy::Clock::time_point now, bool may_discover) {
  expect_same_wire_version();
  if (may_discover) discover(now);
  if (chain_.latest().configuration.number != followed_) follow(now);
  if (const auto driven = session_->drive(now); !driven) throw UserError(driven.error());
  client_->drive(now);
}

// Throws if members with another wire version leave no quorum. Fewer do not count: liars alone must not stop a client.
void ClusterClient::expect_same_wire_version() const {
  const std::set<ReplicaId> others = transport_->with_other_wire_version();
  if (others.empty()) return;
  const Quorums quorums = chain_.latest().configuration.quorums();
  if (others.size() > quorums.n - quorums.quorum) throw UserError(wire_version_error(others));
}

void ClusterClient::discover(ClientProxy::Clock::time_point now) {
  constexpr std::chrono::seconds kDiscoveryInterval{5};
  const Quorums quorums = chain_.latest().configuration.quorums();
  // A correct member announces each reconfiguration. While one is connected, give links to new members time to open.
  const bool hears_correct = quorums.weak > 1 && transport_->open_links().count() >= quorums.weak;
  const std::chrono::milliseconds timeout(hears_correct ? 800 : 0);
  if (transport_->open_links().count() >= quorums.quorum) {
    discovery_.reset();
    next_discovery_ = now + Discovery::kAfter;
  } else if (now >= next_discovery_ + timeout) {
    // Read cluster.toml again: only it can reveal a restore, or a group that has moved away from all known hosts.
    if (const auto file = load_cluster_config(cluster_file_)) learn(file->chain());
    discovery_.emplace(chain_, Discovery::Asks::anybody, limits_, [this](ClientTransportConfig config) {
      config.io = io_;
      return ClientTransport::open(std::move(config));
    });
    next_discovery_ = now + kDiscoveryInterval;
  }
  if (discovery_)
    discovery_->poll(now, {}, [this](ReplicaId, const ChainResponse& answer) { client_->on_reconfigurations(answer); });
}

void ClusterClient::learn(const Chain& checked) {
  if (checked.entries().size() > chain_.entries().size() && checked.named(chain_.latest().name) != nullptr)
    chain_ = checked;
}

void ClusterClient::follow(ClientProxy::Clock::time_point now) {
  const Configuration& latest = chain_.latest().configuration;
  if (const auto error = transport_->renew(servers_of(latest))) throw UserError(error->message);
  followed_ = latest.number;
  discovery_.reset();
  next_discovery_ = now + Discovery::kAfter;
  if (receipt_timeout_) want_receipts(*receipt_timeout_);
  client_->follow(routing_policy_of(latest, bench_), now);
  client_->enable_request_auths();
}

void ClusterClient::want_receipts(ClientProxy::Clock::duration timeout) {
  receipt_timeout_ = timeout;
  while (verifiers_.size() < chain_.entries().size()) {
    const ChainEntry& chain_entry = chain_.entries()[verifiers_.size()];
    const ReceiptVerifier& verifier = verifiers_.emplace_back(chain_entry.roster(group_));
    const std::size_t needed =
        chain_entry.configuration.descriptor().signs ? chain_entry.configuration.quorums().weak : 0;
    client_->want_receipts(verifier.roster, verifier.checker, timeout, chain_entry.base, needed);
  }
}

void poll_clients(const std::vector<ClusterClient*>& clients, std::chrono::milliseconds timeout) {
  std::vector<ClientTransport*> transports;
  transports.reserve(clients.size());
  const auto begun = ClientProxy::Clock::now();
  for (ClusterClient* c : clients) {
    c->drive(begun, false);  // what was submitted since the last call must leave before the wait
    transports.push_back(&c->transport());
  }
  const std::vector<ClientTransport*> ready = ClientTransport::wait_any(transports, timeout);
  const auto now = ClientProxy::Clock::now();
  ClusterClient* first = clients.empty() ? nullptr : clients.front();
  for (ClusterClient* c : clients) {
    if (std::ranges::find(ready, &c->transport()) != ready.end()) c->client().receive(now);
    // The first client discovers and checks reconfigurations for all.
    if (c->chain().group() != first->chain().group()) first = c;
    first->learn(c->chain());
    c->learn(first->chain());
    c->drive(now, c == first);
  }
}

}  // namespace breakwater

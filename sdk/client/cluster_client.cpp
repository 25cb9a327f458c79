#include "sdk/client/cluster_client.hpp"

#include <unistd.h>
#include <algorithm>
#include <tuple>

#include "core/activity.hpp"
#include "crypto/transport_key.hpp"
#include "sdk/client/private_numbers.hpp"
#include "sdk/client/request_numbers.hpp"
#include "sdk/client/shared_cluster.hpp"

namespace breakwater {

namespace {
std::shared_ptr<NumberSource> numbers_from(const std::filesystem::path& client_dir, std::uint64_t at_a_time) {
  // A read-only directory, such as a mounted secret, cannot hold the counter. Nor can a full disk.
  constexpr std::uintmax_t kMinFreeBytes = std::uintmax_t{4} << 20;
  std::error_code is_unknown;
  const bool is_full = std::filesystem::space(client_dir, is_unknown).available < kMinFreeBytes;
  if (is_full || ::access(client_dir.c_str(), W_OK) != 0) return std::make_shared<PrivateNumbers>(random_u64);
  return std::make_shared<RequestNumbers>(client_dir, at_a_time);
}

GroupClient::Parts parts_of(const ClusterDir& cluster, const std::string& name, const std::shared_ptr<ClientIo>& io,
                            std::shared_ptr<NumberSource> numbers) {
  const SecretKeys keys = keys_of_client(cluster, name);
  const auto& [id, entry] = *cluster.config.client_named(name);
  const auto open_transport = [io](ClientTransportConfig config) {
    config.io = io;
    return ClientTransport::open(std::move(config));
  };
  const auto load_chain = [dir = cluster.dir]() -> std::optional<Chain> {
    try {
      return open_shared_cluster(dir)->config.chain();
    } catch (const std::runtime_error&) {  // the group may still answer
      return std::nullopt;
    }
  };
  return {.id = id,
          .key = {entry.version, entry.key},
          .secret = keys,
          .chain = cluster.config.chain(),
          .numbers = std::move(numbers),
          .open_transport = open_transport,
          .random = random_u64,
          .bench = cluster.config.bench,
          .limits = cluster.config.limits,
          .load_chain = load_chain};
}
}  // namespace

ClusterClient::ClusterClient(const ClusterDir& cluster, const std::string& name, const std::shared_ptr<ClientIo>& io,
                             std::uint64_t numbers)
    : ClusterClient(cluster, name, io, numbers_from(cluster.client_dir(name), numbers)) {}

ClusterClient::ClusterClient(const ClusterDir& cluster, const std::string& name, const std::shared_ptr<ClientIo>& io,
                             std::shared_ptr<NumberSource> numbers)
    : GroupClient(parts_of(cluster, name, io, std::move(numbers)), Clock::now()),
      name_(name),
      cluster_file_(cluster.cluster_file()) {}

ClusterClient::~ClusterClient() {
  if (has_learned_from_group())
    std::ignore = update_cluster_config(cluster_file_, chain());  // if that fails, the next run asks again
}

void poll_clients(const std::vector<ClusterClient*>& clients, std::chrono::milliseconds timeout) {
  const ActivityScope scope(Activity::messages);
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
    if (std::ranges::contains(ready, &c->transport())) c->receive(now);
    // The first client discovers and checks reconfigurations for all.
    if (c->chain().group() != first->chain().group()) first = c;
    first->learn(c->chain());
    c->learn(first->chain());
    c->drive(now, c == first);
  }
}

}  // namespace breakwater

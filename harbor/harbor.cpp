#include "harbor/harbor.hpp"

#include <algorithm>

#include "harbor/engine_tools.hpp"

namespace breakwater {

void expect_cluster_file_of(const std::filesystem::path& dir) {
  if (std::filesystem::exists(dir / "cluster.toml") || !std::filesystem::is_directory(dir)) return;
  for (const auto& entry : std::filesystem::directory_iterator(dir)) {
    if (!entry.path().filename().string().starts_with("replica-")) continue;
    throw UserError((dir / "cluster.toml").string() + " is missing, but " + entry.path().filename().string() +
                    " is in that directory; copy the file from another host, or from a backup");
  }
}

Harbor open_harbor(const std::filesystem::path& dir) {
  expect_cluster_file_of(dir);
  if (!std::filesystem::exists(dir / "cluster.toml")) {
    throw UserError("no harbor at " + dir.string() + "; start one with: " + command_for(dir, "start --detach") +
                    ", or name yours with --dir");
  }
  if (!std::filesystem::is_regular_file(dir / "cluster.toml")) {  // reading a pipe could block forever
    throw UserError((dir / "cluster.toml").string() + " is not a file; put the harbor's cluster.toml there");
  }
  auto config = load_cluster_config(dir / "cluster.toml");
  if (!config) throw UserError(config.error().message);
  return {dir, std::move(*config)};
}

std::string start_command(const Harbor& harbor) { return command_for(harbor.dir, "start --detach"); }

HarborClient::HarborClient(const Harbor& harbor, const std::string& name, const std::shared_ptr<ClientIo>& io,
                           std::uint64_t numbers)
    : name_(name) {
  const std::filesystem::path directory = harbor.client_dir(name);
  const ClientConfigEntry* entry = harbor.config.client_named(name);
  if (entry == nullptr) {
    throw UserError("no client '" + name + "' in " + harbor.cluster_file().string() +
                    "; it has 'operator' and desks such as 'desk-1'");
  }
  const auto keys = load_secret_keys(directory / "key");
  if (!keys) throw UserError(keys.error().message);
  SigningKey key = SigningKey::from_seed(keys->seed);
  if (key.public_key() != entry->key) {
    throw UserError((directory / "key").string() + " is not the key that cluster.toml names for " + name +
                    "; restore the right one");
  }
  signer_ = std::make_unique<Ed25519Signer>(std::move(key), Signatory{SignerRole::client, entry->id.value, {}});
  ClientTransportConfig config;
  config.io = io;
  config.keys = {entry->curve_key, keys->curve};
  for (const auto& [id, r] : harbor.config.replicas) {
    config.servers[id] = {tcp_endpoint(r.host, r.client_port), r.curve_key};
  }
  config.limits = harbor.config.limits;
  config.liars = harbor.quorums().weak - 1;
  auto transport = ClientTransport::open(std::move(config));
  if (!transport) throw UserError(transport.error().message);
  transport_ = std::move(*transport);
  const std::uint64_t nonce = Reader(SigningKey::random_seed().view()).u64();
  const ClientIdentity identity{entry->id, harbor.config.cluster, nonce};
  client_ = std::make_unique<Client>(identity, guide_of(harbor.config), *transport_, *signer_);
  numbers_ = std::make_unique<RequestNumbers>(directory, numbers);
  session_ = std::make_unique<ClientSession>(*client_, *numbers_);
}

void HarborClient::drive(Client::Clock::time_point now) {
  if (const auto driven = session_->drive(now); !driven) throw UserError(driven.error());
  client_->drive(now);
}

void pump(const std::vector<HarborClient*>& clients, std::chrono::milliseconds patience) {
  std::vector<ClientTransport*> transports;
  transports.reserve(clients.size());
  for (HarborClient* c : clients) transports.push_back(&c->transport());
  const std::vector<ClientTransport*> ready = ClientTransport::wait_any(transports, patience);
  const auto now = Client::Clock::now();
  for (HarborClient* c : clients) {
    if (std::ranges::find(ready, &c->transport()) != ready.end()) c->client().receive(now);
    c->drive(now);
  }
}

}  // namespace breakwater

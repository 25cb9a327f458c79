#include "admin/reconfig/client_change.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "admin/files.hpp"
#include "admin/reconfig/data_dirs.hpp"
#include "admin/reconfig/key_request.hpp"
#include "sdk/config/key_files.hpp"
#include "store/files/durable_tree.hpp"

namespace breakwater {

namespace {

void catch_up(OperatorSession& session) {
  session.expect_agreed_report();
  session.save();
}

const Clients::value_type& known_client(const ClusterDir& cluster, const std::string& name) {
  const auto* const client = cluster.config.client_named(name);
  if (client == nullptr) throw refused(fmt::format("the group has no client '{}'; see 'breakwater client list'", name));
  return *client;
}

// Returns spare (next) keys that the group has never had. Admitted keys stay spare until the client next runs here.
std::optional<SecretKeys> unused_spare(const ClusterDir& cluster, const std::string& name) {
  const auto* const known = cluster.config.client_named(name);
  for (const SecretKeys& spare : KeyFiles(cluster.client_dir(name)).spares()) {
    const PublicKeys keys = spare.public_keys();
    if (known == nullptr || (known->second.keys() != keys && std::ranges::count(known->second.earlier, keys) == 0))
      return spare;
  }
  return std::nullopt;
}

PublicKeys requested_keys(OperatorSession& session, const std::string& name, const std::string& request) {
  const PublicKeys keys = read_client_request(request, session.cluster().id(), name);
  session.progress() << request << " has keys with the fingerprint " << fingerprint(keys) << std::endl;
  return keys;
}

// Makes the client's spare keys its current ones, if they are on this machine and the group has admitted them.
void use_new_keys(const ClusterDir& cluster, const ClientEntry& client) {
  const bool is_here = KeyFiles(cluster.client_dir(client.name)).has_spare(client.keys());
  if (is_here && !client.is_revoked) keys_of_client(cluster, client.name);
}

ClientEntry rotated(ClientEntry client, const PublicKeys& keys) {
  if (client.keys() == keys) return client;
  client.earlier.push_back(client.keys());
  client.key = keys.key;
  client.transport_key = keys.transport_key;
  client.version = client.version.next();
  return client;
}

}  // namespace

void expect_client_name(const std::string& name) {
  if (!is_client_name(name)) {
    throw UserError(fmt::format("'{}' is not a valid client name; use up to {} letters, digits, '-' and '_'", name,
                                kMaxClientNameBytes));
  }
}

PublicKeys unused_client_keys(const ClusterDir& cluster, const std::string& name) {
  if (const auto* const known = cluster.config.client_named(name)) use_new_keys(cluster, known->second);
  const std::optional<SecretKeys> spare = unused_spare(cluster, name);
  return spare ? spare->public_keys() : new_keys_in(cluster, cluster.client_dir(name));
}

// Approves the change and saves it. Afterwards it asks the group only for a new client's id, because an operator who
// has changed its own keys cannot ask anything.
Clients::value_type approve_for_client(OperatorSession& session, const Proposal& proposal) {
  const ClusterDir& cluster = session.cluster();
  session.approve(proposal);
  std::string name;
  if (const auto* add = std::get_if<AddClient>(&proposal)) {
    name = add->name;
    const auto deadline = OperatorSession::Clock::now() + session.timeout();
    while (cluster.config.client_named(name) == nullptr && OperatorSession::Clock::now() < deadline)
      session.agreed_report(session.timeout());
    if (cluster.config.client_named(name) == nullptr) {
      throw GroupCommandError(GroupCommandError::Reason::no_quorum,
                              name + " was added, but too few replicas report its id; run 'breakwater client list'");
    }
    session.save();
  } else if (const auto* rotate = std::get_if<RotateClient>(&proposal)) {
    const auto& [id, client] = known_client(cluster, name = rotate->name);
    session.save({{id, rotated(client, rotate->keys)}});
  } else {
    auto [id, client] = known_client(cluster, name = std::get<RevokeClient>(proposal).name);
    client.is_revoked = true;
    session.save({{id, client}});
  }
  use_new_keys(cluster, known_client(cluster, name).second);
  return known_client(cluster, name);
}

Clients::value_type add_client(OperatorSession& session, const std::string& name, ClientRole role,
                               const std::string& request) {
  expect_client_name(name);
  catch_up(session);
  const auto* const known = session.cluster().config.client_named(name);
  const KeyFiles files(session.cluster().client_dir(name));
  if (known != nullptr && request.empty() && (files.current() || files.spares().empty())) {
    throw refused(fmt::format("a client has or had the name {}; choose another", name));
  }
  // If the client is known already, its spare keys are from an interrupted attempt, which this one finishes.
  const PublicKeys keys = request.empty() ? next_keys_in(session.cluster(), session.cluster().client_dir(name))
                                          : requested_keys(session, name, request);
  return approve_for_client(session, AddClient{name, role, keys});
}

Clients::value_type rotate_client(OperatorSession& session, const std::string& name, const std::string& request) {
  catch_up(session);
  const ClientEntry client = known_client(session.cluster(), name).second;
  if (client.is_revoked) throw refused(fmt::format("the client {} was revoked; add one with another name", name));
  const PublicKeys keys =
      request.empty() ? unused_client_keys(session.cluster(), name) : requested_keys(session, name, request);
  if (keys == client.keys()) {
    throw refused(name +
                  " has these keys already; for newer ones, give it this cluster.toml, and let it make a new request");
  }
  return approve_for_client(session, RotateClient{name, client.version, keys});
}

Clients::value_type revoke_client(OperatorSession& session, const std::string& name) {
  catch_up(session);
  known_client(session.cluster(), name);
  return approve_for_client(session, RevokeClient{name});
}

bool finish_own_rotation(const ClusterDir& cluster, const std::string& name, std::ostream& progress) {
  const auto* const known = cluster.config.client_named(name);
  const std::optional<SecretKeys> spare = unused_spare(cluster, name);
  if (known == nullptr || !spare) return false;
  // Try the spare keys from a copy, because constructing a client would make them the current ones.
  const TemporaryDirectory scratch(cluster.dir / ("trial-" + to_hex(random_bytes(4))));
  ClusterDir assumed{scratch.path(), cluster.config};
  create_directories_durably(assumed.client_dir(name));
  or_throw(write_secret_keys(assumed.client_dir(name) / "key", *spare));
  const ClientEntry client = assumed.config.clients[known->first] = rotated(known->second, spare->public_keys());
  constexpr std::chrono::seconds kTimeout{2};
  if (!OperatorSession(assumed, name, kTimeout, progress).agreed_report(kTimeout)) return false;
  const auto saved =
      or_throw(update_cluster_config(cluster.cluster_file(), cluster.config.chain(), {{known->first, client}}));
  use_new_keys({cluster.dir, saved}, client);
  progress << "breakwater: this only finished an earlier rotation; for still newer keys, run the command again\n";
  return true;
}

}  // namespace breakwater

// The clients, host keys and first configuration of a simulated group.
#pragma once

#include "crypto/keys.hpp"
#include "lab/cluster_options.hpp"
#include "replica/reconfig/chain.hpp"

namespace breakwater::sim {

inline constexpr std::uint32_t kDesks = 16;            // the correct clients that book: ids 1 to 16
inline constexpr std::uint32_t kByzantineClients = 2;  // their ids follow those of the kDesks clients
inline constexpr std::uint32_t kCoordinators = 4;
inline constexpr std::uint32_t kSecondOperator = 19;  // a client id
inline constexpr std::uint32_t kLastFlooder = 25;     // the clients from kSecondOperator + 1 to here lie only in floods
inline bool is_byzantine_client(ClientId id) {
  return id.value > kDesks && id.value <= kLastFlooder && id.value != kSecondOperator;
}
ClientRole role_of(ClientId client);
std::string client_name(ClientId client);

// Derives a host's key pair number `number`. These keys sign the steps of a reconfiguration, with real Ed25519.
SecretKeys keys_of_host(const Digest& cluster, std::uint32_t host, std::uint64_t number);
// The keys with which a client begins, in every simulated group.
SecretKeys first_keys_of(ClientId client);
Member member_at(ReplicaId id, const PublicKeys& keys);
// Returns a configuration whose members have no keys yet. Its settings may be invalid, because tests use extreme ones.
Configuration first_configuration(const ClusterOptions& options);

}  // namespace breakwater::sim

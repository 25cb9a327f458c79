// Creates the directory of a new cluster: keys, empty stores and cluster.toml (`breakwater init`).
#pragma once

#include "sdk/config/cluster_dir.hpp"

namespace breakwater {

inline constexpr std::uint32_t kDefaultDesks = 8;

struct InitArguments {
  std::string engine;                     // empty: default_engine()
  std::optional<std::uint32_t> replicas;  // absent: as many as the engine needs to survive one fault
  std::uint32_t base_port = 0;            // 0: free ports
  std::vector<std::string> hosts;         // HOST or HOST:PORT
  std::optional<std::uint32_t> desks;     // clients that may book; absent: kDefaultDesks
  bool fault_injection = false;
  std::string_view service = kBookingService;
  // Replicas whose hosts have made their own keys. They replace `replicas`, `base_port` and `hosts`.
  std::map<ReplicaId, Member> members = {};
};

// Makes the directory of a member of the first configuration: its new keys and its unused store. Throws UserError.
void make_founder_dir(const ClusterDir& cluster, ReplicaId id, const SecretKeys& keys);

// Returns ports that are free on this machine now. Throws UserError.
std::vector<std::uint16_t> free_ports(std::size_t count);

// Returns the options that contradict the existing cluster, such as "--desks, --hosts".
std::string conflicting_options(const InitArguments& arguments, const ClusterConfig& made);
// Creates the keys, the stores and last of all cluster.toml. Never overwrites a cluster. Throws UserError.
// `expect_usable` may refuse the new configuration by throwing, and then no cluster is left.
using ConfigCheck = void (*)(const ClusterConfig&);
ClusterConfig init_cluster(const std::filesystem::path& dir, InitArguments arguments,
                           ConfigCheck expect_usable = nullptr);

}  // namespace breakwater

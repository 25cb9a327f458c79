// A request file: public keys that a host asks an operator to admit. The secret keys never leave that host.
#pragma once

#include "sdk/config/cluster_dir.hpp"
#include "store/files/input_file.hpp"

namespace breakwater {

inline constexpr const char* kNewCluster = "new";  // in place of the id of a group that does not exist yet
inline constexpr InputKind kRequestFile{"a request file", 1024, "name a file that a 'request' command has written"};

// Lines of the form "NAME VALUE", for people to read. `cluster` is ClusterDir::id(). All functions throw UserError.
void write_request(const std::filesystem::path& file, const std::string& cluster, const Member& member,
                   bool replaces = false);
void write_request(const std::filesystem::path& file, const std::string& cluster, const std::string& client,
                   const PublicKeys& keys);
bool is_request_for(const std::filesystem::path& file, const PublicKeys& keys);
Member read_member_request(const std::filesystem::path& file, const std::string& cluster);
// The files must have the ids 0, 1, 2 and so on, in any order.
std::map<ReplicaId, Member> read_founding_requests(const std::vector<std::string>& files);
PublicKeys read_client_request(const std::filesystem::path& file, const std::string& cluster, const std::string& name);

// A short digest of the keys, which the host's owner and the operator can compare over the telephone.
std::string fingerprint(const PublicKeys& keys);

}  // namespace breakwater

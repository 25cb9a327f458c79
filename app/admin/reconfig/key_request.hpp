// A request file: public keys that a host asks an operator to admit. The secret keys never leave that host.
#pragma once

#include "sdk/config/cluster_dir.hpp"

namespace breakwater {

// Lines of the form "NAME VALUE", for people to read. All functions throw UserError.
void write_request(const std::filesystem::path& file, const ClusterDir& cluster, const Member& member);
void write_request(const std::filesystem::path& file, const ClusterDir& cluster, const std::string& client,
                   const PublicKeys& keys);
Member read_member_request(const std::filesystem::path& file, const ClusterDir& cluster);
// The same for a member of a group that does not exist yet.
void write_founding_request(const std::filesystem::path& file, const Member& member);
// The files must have the ids 0, 1, 2 and so on, in any order.
std::map<ReplicaId, Member> read_founding_requests(const std::vector<std::string>& files);
PublicKeys read_client_request(const std::filesystem::path& file, const ClusterDir& cluster, const std::string& client);

// A few digits that the host's owner and the operator can compare over the telephone.
std::string fingerprint(const PublicKeys& keys);

}  // namespace breakwater

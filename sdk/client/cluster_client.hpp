// ClusterClient: a client with the keys and addresses from a cluster directory, and the loop that drives such clients.
#pragma once

#include "sdk/client/group_client.hpp"
#include "sdk/config/cluster_dir.hpp"

namespace breakwater {

// A GroupClient in a process, with real sockets and the real clock. It saves new configurations in cluster.toml when it
// is destroyed.
class ClusterClient : public GroupClient {
 public:
  // `numbers` is how many request numbers the client takes from its directory at a time; use kOne for a command that
  // sends one request. Throws UserError for an unknown client or an unreadable key.
  static constexpr std::uint64_t kOne = 1, kMany = 64;
  ClusterClient(const ClusterDir& cluster, const std::string& name, const std::shared_ptr<ClientIo>& io = nullptr,
                std::uint64_t numbers = kMany);
  // Takes its request numbers from `numbers`, which no other client may use at the same time.
  ClusterClient(const ClusterDir& cluster, const std::string& name, const std::shared_ptr<ClientIo>& io,
                std::shared_ptr<NumberSource> numbers);
  ~ClusterClient();

  // For ClientTransport::wait_any().
  ClientTransport& transport() { return links().transport(); }
  const std::string& name() const { return name_; }
  // The timeout starts now. poll_clients() sends the request.
  void submit(std::vector<Bytes> commands, Clock::duration timeout, ClientProxy::Done done) {
    GroupClient::submit(std::move(commands), Clock::now(), timeout, std::move(done));
  }

 private:
  std::string name_;
  std::filesystem::path cluster_file_;
};

// Sends what was submitted, waits at most `timeout` for input to any client, and then handles the input of all.
void poll_clients(const std::vector<ClusterClient*>& clients,
                  std::chrono::milliseconds timeout = std::chrono::milliseconds(5));

}  // namespace breakwater

// ClusterClient: a client with the keys and addresses from a cluster directory, and the loop that drives such clients.
#pragma once

#include <deque>
#include <memory>

#include "crypto/keys.hpp"
#include "replica/reconfig/discovery/discovery.hpp"
#include "sdk/client/session.hpp"
#include "sdk/config/cluster_dir.hpp"

namespace breakwater {

// A client of the group with its keys and connections. It follows the group from configuration to configuration, and
// saves new ones in cluster.toml when it is destroyed. It cannot be moved, because its members refer to each other.
class ClusterClient {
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
  ClusterClient(const ClusterClient&) = delete;
  ClusterClient& operator=(const ClusterClient&) = delete;

  ClientProxy& client() { return *client_; }
  ClientTransport& transport() { return *transport_; }
  const std::string& name() const { return name_; }
  // Like ClientSession::submit(), with the timeout starting now. poll_clients() sends the request.
  void submit(std::vector<Bytes> commands, ClientProxy::Clock::duration timeout, ClientProxy::Done done) {
    session_->submit(std::move(commands), ClientProxy::Clock::now(), timeout, std::move(done));
  }
  std::size_t outstanding() const { return session_->outstanding(); }
  void forget_spent() { session_->forget_spent(); }
  // Sends the requests that are due. Throws UserError if it cannot take a request number.
  // With `may_discover`, a client that reaches no quorum asks whether it has missed a reconfiguration.
  void drive(ClientProxy::Clock::time_point now, bool may_discover = true);

  const Chain& chain() const { return chain_; }
  // Adopts the later configurations of `checked`, a chain that the caller has verified.
  void learn(const Chain& checked);
  void want_receipts(ClientProxy::Clock::duration timeout);

 private:
  struct ReceiptVerifier {
    explicit ReceiptVerifier(Roster members) : roster(std::move(members)) {}
    Roster roster;
    Ed25519Checker checker{roster};
  };
  void expect_same_wire_version() const;
  void discover(ClientProxy::Clock::time_point now);
  void follow(ClientProxy::Clock::time_point now);

  std::string name_;
  std::filesystem::path cluster_file_;
  std::shared_ptr<ClientIo> io_;
  BenchSettings bench_;
  TransportLimits limits_;
  Chain chain_;
  Roster group_;
  std::uint32_t followed_;        // the number of the configuration that we are connected to
  bool must_save_chain_ = false;  // `chain_` has configurations that cluster.toml may lack
  std::optional<Discovery> discovery_;
  ClientProxy::Clock::time_point next_discovery_ = ClientProxy::Clock::now() + Discovery::kAfter;
  std::optional<ClientProxy::Clock::duration> receipt_timeout_;
  std::deque<ReceiptVerifier> verifiers_;  // one for each configuration
  std::unique_ptr<Signer> signer_;
  std::unique_ptr<ClientTransport> transport_;
  std::unique_ptr<ClientProxy> client_;
  std::shared_ptr<NumberSource> numbers_;
  std::unique_ptr<ClientSession> session_;
};

// Sends what was submitted, waits at most `timeout` for input to any client, and then handles the input of all.
void poll_clients(const std::vector<ClusterClient*>& clients,
                  std::chrono::milliseconds timeout = std::chrono::milliseconds(5));

}  // namespace breakwater

// harbor/ manages a group of real processes on this machine. This file: its directory, and clients made from it.
#pragma once

#include <memory>

#include "client/session.hpp"
#include "crypto/keys.hpp"
#include "harbor/user_error.hpp"
#include "node/cluster_config.hpp"
#include "node/commands_to_type.hpp"

namespace breakwater {

struct Harbor {
  std::filesystem::path dir;
  ClusterConfig config;

  std::filesystem::path cluster_file() const { return dir / "cluster.toml"; }
  std::filesystem::path replica_dir(ReplicaId id) const { return dir / ("replica-" + std::to_string(id.value)); }
  std::filesystem::path client_dir(const std::string& name) const { return dir / "clients" / name; }
  Quorums quorums() const { return config.quorums(); }
};

// Throws UserError if a harbor lost its cluster.toml. Creating a new harbor in its place would lose the bookings.
void expect_cluster_file_of(const std::filesystem::path& dir);

// Throws UserError. If there is no harbor, the error says how to start one.
Harbor open_harbor(const std::filesystem::path& dir);

// Returns the command that starts the harbor.
std::string start_command(const Harbor& harbor);

// A client of the group with its keys and connections. Not movable: parts refer to each other.
class HarborClient {
 public:
  // `numbers`: how many request numbers it takes at a time; kOne for commands that send one request. Throws UserError
  // for an unknown client or an unreadable key.
  static constexpr std::uint64_t kOne = 1, kMany = 64;
  HarborClient(const Harbor& harbor, const std::string& name, const std::shared_ptr<ClientIo>& io = nullptr,
               std::uint64_t numbers = kMany);
  HarborClient(const HarborClient&) = delete;
  HarborClient& operator=(const HarborClient&) = delete;

  Client& client() { return *client_; }
  ClientTransport& transport() { return *transport_; }
  const std::string& name() const { return name_; }
  // Like ClientSession::submit(), with the timeout starting now. pump() sends the request.
  void submit(std::vector<Bytes> commands, Client::Clock::duration timeout, Client::Done done) {
    session_->submit(std::move(commands), Client::Clock::now(), timeout, std::move(done));
  }
  std::size_t outstanding() const { return session_->outstanding(); }
  // Sends the requests that are due. Throws UserError if it cannot take a request number.
  void drive(Client::Clock::time_point now);

 private:
  std::string name_;
  std::unique_ptr<Ed25519Signer> signer_;
  std::unique_ptr<ClientTransport> transport_;
  std::unique_ptr<Client> client_;
  std::unique_ptr<RequestNumbers> numbers_;
  std::unique_ptr<ClientSession> session_;
};

// Waits for input of any of the clients, at most `patience`; then receives and drives all of them.
void pump(const std::vector<HarborClient*>& clients, std::chrono::milliseconds patience = std::chrono::milliseconds(5));

}  // namespace breakwater

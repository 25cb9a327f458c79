// The gateway's HTTP API for a booking site: the routes under /v1, their OpenAPI file, and the page for receipts.
#pragma once

#include "gateway/api/writes.hpp"
#include "sdk/config/cluster_dir.hpp"

namespace breakwater::gateway {

// A gateway may run only to show the dashboard, with whatever key it has. So a missing key stops only the routes that
// need it: they answer 503, and the log says why. For the server's thread.
class BookingApi {
 public:
  struct Options {
    ClusterDir cluster;
    std::string writer, reader;  // the names of the clients that book and read; empty: any whose key is on this machine
    std::string operator_client;  // if empty, voyages cannot be opened or closed
    std::chrono::milliseconds timeout, probe_timeout;
  };
  // Create it before any other thread. Throws UserError for a client that was named and cannot be used.
  BookingApi(HttpServer& server, const Options& options);

  const std::vector<Route>& routes() const { return routes_; }
  // Null if the gateway cannot follow the log.
  const ReadReplica* read_replica() const { return read_replica_ ? &*read_replica_ : nullptr; }
  // The 503 response of the routes that are disabled.
  const HttpResponse& refusal() const { return refusal_; }
  bool takes_writes() const { return writer_.has_value(); }
  WriteMonitor::State write_state() const { return monitor_.state(); }
  // Answers /readyz: 200 if a request of the gateway's desk (the client that books) has just executed, the local
  // state includes it, and agreed time fits this host's clock. Without a recent request, it sends a test command. It
  // blocks; call it from one other thread.
  HttpResponse readiness();
  // True unless the gateway knows a reason why a write would fail. It sends nothing.
  bool expects_to_write() const;
  void tick() {
    if (read_replica_) read_replica_->tick();
  }

 private:
  void open_clients(HttpServer& server, const Options& options);
  void on_execute(const OwnExecution& execution);
  void close_missing_routes(const std::string& why);
  HttpResponse readiness_for_deadlines(const feed::EmbeddedLearner::Progress& progress) const;
  bool needs_probe();
  Client::Answer probe();

  std::chrono::milliseconds probe_timeout_;
  FileStamp probed_stamp_;  // of cluster.toml, at the last call of readiness()
  WriteMonitor monitor_;
  std::optional<Client> writer_, receipt_client_, operator_client_;
  std::optional<ReadReplica> read_replica_;  // its thread uses the clients, so it ends before them
  std::vector<Route> routes_;
  HttpResponse refusal_;
};

}  // namespace breakwater::gateway

// Sends a booking trace to a live group, and counts the outcomes. Progress goes to stderr.
#pragma once

#include "bench/live/capacities.hpp"
#include "bench/live/load.hpp"
#include "bench/live/trace_queue.hpp"
#include "sdk/client/cluster_client.hpp"

namespace breakwater {

struct ReplayArguments {
  std::string trace, capacity;
  std::vector<std::string> columns;
  std::uint32_t desks = 8, bundle = 1, outstanding = 1;
};

class TraceReplay {
 public:
  // `arguments` and `trace` must outlive the replay.
  TraceReplay(const ClusterDir& cluster, std::chrono::milliseconds timeout, const ReplayArguments& arguments,
              const Trace& trace, Capacities capacities);

  // Opens every (voyage, class) of the trace. Returns false if a request got no answer. Throws UserError if a class
  // cannot be opened, or exists with another size than --capacity gives it.
  bool open_voyages();

  void run();

  // Returns the totals; call it after the last send. Commands in flight count as unknown, because they may still run.
  const LoadTotals& settle();
  double seconds() const { return std::chrono::duration<double>(finished_ - started_).count(); }

 private:
  static constexpr std::size_t kOpensPerRequest = 64;

  // One client's share of the trace. Only its next commands are encoded, so that a long trace takes little memory.
  struct Share {
    std::deque<std::uint32_t> unqueued;  // indexes into the trace
    TraceQueue queue;
  };

  // Sends one request as the operator, and waits for its results. Returns nothing if it got none.
  std::optional<std::vector<Bytes>> ask(std::vector<Bytes> commands);
  // Compares these classes of an open voyage with --capacity. It returns and throws like open_voyages().
  bool check_capacities(const std::string& voyage, const std::set<std::string>& classes);
  void count(const RequestOutcome& outcome, std::size_t sent);
  // Sends the share's next commands as one request. Returns false if none may be sent now.
  bool send_bundle(ClusterClient& desk, Share& share, std::size_t& left);

  std::chrono::milliseconds timeout_;
  const ReplayArguments& arguments_;
  const Trace& trace_;
  const Capacities capacities_;
  bool has_classes_of_unknown_size_ = false;  // they were open already, and --capacity does not name them
  std::shared_ptr<ClientIo> io_;
  ClusterClient operator_;
  std::vector<std::unique_ptr<ClusterClient>> desks_;
  std::vector<ClusterClient*> clients_;
  LoadTotals totals_;
  std::uint64_t unanswered_ = 0;  // requests in a row that timed out
  std::size_t under_way_ = 0;     // commands in flight
  ClientProxy::Clock::time_point started_{}, finished_{};
};

}  // namespace breakwater

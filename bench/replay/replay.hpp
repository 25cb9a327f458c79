// Sends a booking trace to a live group, and counts the outcomes. Progress goes to stderr.
#pragma once

#include "bench/replay/capacities.hpp"
#include "bench/replay/trace_queue.hpp"
#include "sdk/client/cluster_client.hpp"

namespace breakwater {

// One desk keeps the file's order. Several race each other.
struct ReplayOptions {
  std::uint32_t desks, bundle, outstanding;
  std::chrono::milliseconds timeout;  // of each request
};

class TraceReplay {
 public:
  // `trace` must outlive the replay.
  TraceReplay(const ClusterDir& cluster, const ReplayOptions& options, const Trace& trace, Capacities capacities);

  // Opens every (voyage, class) of the trace. Returns false if a request got no answer. Throws UserError if a class
  // cannot be opened, or exists with another size than --capacity gives it.
  bool open_voyages();

  // Returns whether every line has an outcome, from this run or an earlier one. Throws UserError.
  bool run();

  // Returns the totals; call it after the last send. Commands in flight count as unknown, because they may still run.
  const LoadTotals& settle();
  Bookmark::Progress before() const { return queues_.empty() ? Bookmark::Progress() : queues_.front().before(); }
  double seconds() const { return std::chrono::duration<double>(finished_ - started_).count(); }

 private:
  static constexpr std::size_t kOpensPerRequest = 64;

  // Sends one request as the operator, and waits for its results. Returns nothing if it got none.
  std::optional<std::vector<Bytes>> ask(std::vector<Bytes> commands);
  // Compares these classes of an open voyage with --capacity. It returns and throws like open_voyages().
  bool check_capacities(const std::string& voyage, const std::set<std::string>& classes);
  void make_queues();
  void send_next(ClusterClient& desk, TraceQueue& queue);

  const ReplayOptions options_;
  const Trace& trace_;
  const Capacities capacities_;
  bool has_classes_of_unknown_size_ = false;  // they were open already, and --capacity does not name them
  std::shared_ptr<ClientIo> io_;
  ClusterClient operator_;
  std::vector<std::unique_ptr<ClusterClient>> desks_;
  std::vector<ClusterClient*> clients_;
  std::vector<ClientId> desk_ids_;
  LoadTotals totals_;
  std::deque<TraceQueue> queues_;               // one for each desk
  std::vector<std::function<void()>> answers_;  // they wait until the clients have returned, because they may throw
  ClientProxy::Clock::time_point started_{}, finished_{};
};

}  // namespace breakwater

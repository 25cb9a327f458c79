// Sends a booking trace to a live group, and counts the outcomes. Progress goes to stderr.
#pragma once

#include "bench/live/booking_trace.hpp"
#include "bench/live/load.hpp"
#include "sdk/client/cluster_client.hpp"

namespace breakwater {

struct ReplayArguments {
  std::string trace, capacity;
  std::uint32_t desks = 8, bundle = 1, outstanding = 1;
};

// Reads "A=60,D=20,default=6". Throws UserError.
std::map<std::string, std::uint32_t> parse_capacities(const std::string& text);

class TraceReplay {
 public:
  TraceReplay(const ClusterDir& cluster, std::chrono::milliseconds timeout, const ReplayArguments& arguments);

  // Opens every (voyage, class) of the trace. Returns false if a request got no answer. Throws UserError if a class
  // cannot be opened, or exists with another size than --capacity gives it.
  bool open_voyages(const std::vector<TraceEvent>& events);

  void run(const std::vector<TraceEvent>& events);

  // Returns the totals; call it after the last send. Commands in flight count as unknown, because they may still run.
  const LoadTotals& settle();
  double seconds() const { return std::chrono::duration<double>(finished_ - started_).count(); }

 private:
  static constexpr std::size_t kOpensPerRequest = 64;
  static constexpr std::uint32_t kDefaultCapacity = 10;

  std::optional<std::uint32_t> given_capacity(const std::string& suite_class) const;
  std::uint32_t capacity_of(const std::string& suite_class) const {
    return given_capacity(suite_class).value_or(kDefaultCapacity);
  }
  // Sends one request as the operator, and waits for its results. Returns nothing if it got none.
  std::optional<std::vector<Bytes>> ask(std::vector<Bytes> commands);
  // Compares these classes of an open voyage with --capacity. It returns and throws like open_voyages().
  bool check_capacities(const std::string& voyage, const std::set<std::string>& classes);
  void count(const RequestOutcome& outcome, std::size_t sent);
  // Sends the queue's next commands as one request. Returns false if none may be sent now.
  bool send_bundle(ClusterClient& desk, TraceQueue& queue, std::size_t& left);

  std::chrono::milliseconds timeout_;
  const ReplayArguments& arguments_;
  const std::map<std::string, std::uint32_t> capacities_;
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

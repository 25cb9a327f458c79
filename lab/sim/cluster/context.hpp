// What all parts of a simulated cluster share: its options, its time, its randomness, and where they report.
#pragma once

#include "core/random.hpp"
#include "core/work_meter.hpp"
#include "lab/adversary/replica_faults.hpp"
#include "lab/cluster_options.hpp"
#include "lab/sim/cluster/observer.hpp"
#include "lab/sim/cluster/scheduler.hpp"

namespace breakwater::sim {

// Each hook is optional. Hosts are named by their indexes.
struct Hooks {
  std::function<void(const std::string&)> trace;  // one line for each fault, and for its effects on a store
  // Like `trace`, but for programs: called once per recipient when a message is sent.
  std::function<void(std::uint64_t now_ms, std::uint32_t from, std::uint32_t to, const Message&)> on_send;
  // For message diagrams: what the rules do to each message, and why a message is lost for another reason.
  std::function<void(std::uint32_t from, std::uint32_t to, const Message&, const adversary::Delivery&)> on_transmit;
  std::function<void(std::uint32_t from, std::uint32_t to, const Message&, const char* why)> on_loss;
  // The same for a request that has reached a host, and for a reply that leaves it.
  std::function<void(std::uint32_t to, const Request&, const adversary::Delivery&)> on_request;
  std::function<void(std::uint32_t from, const Reply&, const adversary::Delivery&)> on_reply;
  // Called when any replica starts, correct or not, once Cluster::observe() has run. It may add an observer.
  std::function<void(std::uint32_t index, Participant&)> on_start;
  std::function<void()> on_tick;  // every kTickMs
  // Called with each durable transaction, in the form that the disk received: with checksums.
  std::function<void(std::uint32_t index, std::span<const Record> sealed)> on_commit;
};

// How often each kind of fault took effect, and other events of a run, by name.
using FaultCounts = std::map<std::string, std::uint64_t, std::less<>>;

using MakeStepObserver = std::function<std::unique_ptr<ReplicaObserver>(ReplicaId)>;

struct Context {
  explicit Context(ClusterOptions given) : options(std::move(given)), random(options.seed) {}

  std::uint64_t now_ms() const { return scheduler.now_ms(); }
  // Null for a Byzantine replica, and while nobody observes.
  Observer* observer_of(ReplicaId id) const { return options.is_byzantine(id.value) ? nullptr : observer; }
  // Tells the observer of a replica's event. Checking it costs the replica no modelled time.
  void tell(ReplicaId id, auto event, const auto&... arguments) const {
    const WorkMeter::Exemption exemption;
    if (Observer* const told = observer_of(id)) (told->*event)(id, arguments...);
  }
  void report(Violation found) {
    if (!reported_violation) reported_violation = std::move(found);
  }
  void count(std::string_view name, std::uint64_t times = 1) {
    if (times > 0) counts[std::string(name)] += times;
  }
  void note(const std::string& line) const {
    if (hooks.trace) hooks.trace(line);
  }

  ClusterOptions options;
  Random random;  // all parts draw from it, so the order of their draws decides the run
  Scheduler scheduler;
  FaultCounts counts;
  Hooks hooks;
  Observer* observer = nullptr;
  MakeStepObserver make_step_observer;
  std::string violation;                        // set if a replica started on a damaged store, or a member cannot go on
  std::optional<Violation> reported_violation;  // the first that the oracles of hosts and clients have reported
};

}  // namespace breakwater::sim

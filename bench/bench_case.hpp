// Describes one case of the benchmark: one group under one load.
#pragma once

#include <optional>
#include <string>

#include "bench/regions.hpp"
#include "sdk/engines.hpp"

namespace breakwater::bench {

// The group of a case: its engine, its size, and which messages it signs. The defaults are the engine's own.
struct GroupKind {
  const EngineDescriptor* engine = &default_engine();
  std::uint32_t replicas = engine->min_replicas;
  bool signed_votes = engine->signs, signed_requests = engine->signs;
  bool is_control = false;  // a duplicate of another group, to measure the noise

  bool operator==(const GroupKind&) const = default;
  Quorums quorums() const { return engine->quorums(replicas); }
  bool has_primary_terms() const;
  // Whether it leaves out signatures that its engine needs against Byzantine replicas, in order to measure their cost.
  bool is_insecure() const { return engine->signs && !(signed_votes && signed_requests); }
  // "raft-3", "raft-3-signed", "pbft-4-unsigned", "pbft-4-signed-votes", "pbft-4", "pbft-4-control".
  std::string name() const;
  // For sentences and legends, and the same for all sizes: "Raft", "unsigned PBFT", "PBFT".
  std::string title() const;
};

// The fault that is injected into one replica in the middle of a measurement.
struct Fault {
  static constexpr std::string_view kCrash = "crash";

  std::string strategy;         // as --byzantine takes it, or kCrash for SIGKILL
  bool strikes_backup = false;  // if false, it strikes the primary or leader

  // The fault in the syntax of --fault.
  std::string name() const { return (strikes_backup ? "backup=" : "") + strategy; }
  bool is_possible_under(const EngineDescriptor& engine) const;
};

// The number of clients in a case with `bundling` off. Each has its own key and its own connections.
inline constexpr std::uint32_t kUnbundledClients = 64;

// One group under one load. The defaults are the shipped configuration, with a few busy clients.
struct BenchCase {
  GroupKind kind = {};
  bool durable = true;
  std::uint32_t bundle = 1;          // commands in a call
  std::uint32_t outstanding = 256;   // commands in flight, of all clients together
  std::uint32_t payload_bytes = 16;  // see bench/workload.hpp
  std::uint32_t round_trip_ms = 0;   // on every link, those of clients too; 0 is loopback
  std::uint32_t loss_ppm = 0;        // of the messages on every link
  bool bundling = true;        // if not, each call is a request of its own, and "unbundled" replaces "b1" in the name
  double open_loop_per_s = 0;  // offered commands a second; if set, `outstanding` is ignored
  std::optional<std::uint32_t> term_ms = {};  // overrides a primary's tenure; 0 turns hand-overs off
  std::uint32_t preload = 0;                  // bookings that are made before the measurement, and stay
  std::optional<Placement> placement = {};    // each replica's region, the leader's first
  Delays delays = {};                         // the link delays that follow from `placement`
  std::optional<Fault> fault = {};            // ignored if the engine does not have the strategy

  bool is_open_loop() const { return open_loop_per_s > 0; }
  bool has_slow_links() const { return round_trip_ms > 0 || loss_ppm > 0; }
  std::uint32_t calls_in_flight() const { return outstanding / bundle; }
  // The time that a call spends on the links between regions, at best. Zero without a placement.
  double region_bound_ms() const { return placement ? latency_bound_ms(*kind.engine, delays) : 0; }

  // The name that --only matches, such as "pbft-4 durable b1 o256 16B". For an open loop, the commands per second
  // replace the number outstanding: "pbft-4 durable b1 1000/s 16B". Other conditions follow: "... 16B 40ms".
  std::string name() const;
};

}  // namespace breakwater::bench

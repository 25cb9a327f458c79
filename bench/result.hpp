// What `bench` finds: the figures of each case, the comparison of the two engines, and where they come from.
#pragma once

#include "bench/bench_case.hpp"
#include "bench/calibration.hpp"
#include "bench/estimate.hpp"
#include "bench/regions.hpp"
#include "bench/window.hpp"

namespace breakwater::bench {

struct CheckedWindow {
  Window window;
  std::optional<std::string> invalid;  // why the window is invalid
};

// One client with one request in flight, beside busy ones.
struct SmallClient {
  double share_kept = 0;  // the busy clients' throughput beside it, divided by that without it
  Histogram latency_us;   // of its requests
};

// The observations of one case.
struct Measurement {
  BenchCase bench_case;
  std::vector<CheckedWindow> windows;
  std::optional<std::string> failure;       // why the measurement failed or ended early
  double open_loop_per_s = 0;               // commands; 0: closed loop
  double checkpoint_interval = 128;         // of its group, in slots
  bool has_own_group = true;                // if not, the replicas' processor times are unknown
  std::optional<Placement> placement = {};  // in regions; the leader comes first
  double bound_ms = 0;                      // the latency that the placement allows at best
  std::optional<SmallClient> small_client = {};
  std::optional<double> slow_primary_led_s = {};  // under the load, before the windows began

  std::string name() const {
    return bench_case.name(open_loop_per_s) + (placement ? " leader in " + placement->replicas.front() : "");
  }
  std::size_t valid_windows() const;
  std::uint64_t hand_overs() const;  // in all windows
  // The windows from which all figures come: the valid ones, or all if none is valid.
  std::vector<const Window*> counted_windows() const;
  // A case is valid if most of its windows are. For an invalid case, returns the most common reason in one line.
  std::optional<std::string> invalid_reason() const;
};

struct CaseResult : Measurement {
  // Computed from counted_windows().
  Spread throughput_per_s, p50_us, p95_us, p99_us, max_us, cpu_us_per_command, requests_per_slot;
  Spread bytes_per_command;                                   // sent by the replicas, to each other and to clients
  double idle_share = 0, stolen_share = 0, others_share = 0;  // as in Window
  double commands_per_request = 0;                            // a client signs the calls that wait together as one
  Floor floor;                                                // zero without a group of its own

  // The throughput as a share of the limit that signatures set. Returns nothing if there is no such limit.
  std::optional<double> share_of_floor() const;
  double verifications_per_request() const;  // of all replicas, votes included
  double p50_in_round_trips() const { return p50_us.median / 1000 / bench_case.round_trip_ms; }  // not for loopback
};

CaseResult summarize(Measurement measurement, const Calibration& calibration);

// Which program measured, when and where.
struct Provenance {
  std::string version, commit;          // as in breakwater/version.hpp
  std::string date;                     // RFC 3339, in UTC: "2026-12-29T22:30:00Z"
  std::string host, processor, system;  // of the measuring machine: its name, its CPU model, its kernel
};
Provenance provenance_now();

// What Byzantine tolerance costs under one load. A ratio is above 1 if the product, or the step to it, is slower.
struct Cost {
  std::vector<double> baseline, product;  // for each round: commands a second, or the median latency in microseconds
  Estimate ratio;
  std::vector<Estimate> steps;  // one for each of kStepNames; they multiply to `ratio`
};

// The baseline against the product (bench/headline.hpp).
struct Headline {
  std::vector<Cost> costs;               // one for each of kHeadlineLoads
  std::size_t rounds = 0;                // that count; the JSON calls them "pairs"
  std::size_t rounds_left_out = 0;       // because of an invalid window
  std::optional<std::string> too_noisy;  // why the figures cannot be trusted, as a clause without a full stop

  std::string sentence() const;
  // Warnings about the run, in whole sentences.
  std::vector<std::string> notes() const;
};

// A point of the curve of latency against throughput. Each sample comes from another group, or from another window of a
// running group.
struct CurvePoint {
  const EngineDescriptor* engine = nullptr;
  std::uint32_t outstanding = 0;  // commands in flight
  Estimate throughput_per_s, p50_us, p99_us;
  bool is_valid = true;  // if not, none of its windows is
};

// All that one run of `bench` found.
struct Result {
  Provenance provenance;
  Calibration calibration;
  std::optional<Headline> headline;  // only from `bench` alone
  std::vector<CurvePoint> curve;     // by engine, then by rising `outstanding`; with a headline or a running group
  std::vector<CaseResult> cases;     // with a headline, each window of a case comes from another group
  std::string dir;          // of the running group that was measured; empty if the benchmark made its own groups
  std::string cleanup;      // what stays in that group, in whole sentences
  std::string ended_early;  // why, in one line; empty if the run was finished
};

}  // namespace breakwater::bench

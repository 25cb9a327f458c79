// What `bench` finds: the figures of each case, the comparison of the two engines, and where they come from.
#pragma once

#include "bench/bench_case.hpp"
#include "bench/calibration.hpp"
#include "bench/estimate.hpp"
#include "bench/regions.hpp"
#include "bench/window.hpp"

namespace breakwater::bench {

// A breakdown of one command's processor time at all replicas and clients, in microseconds. Signatures, digests and
// transactions are counted, and priced by the calibration. The threads' times are measured. `rest` is the remainder.
struct CpuParts {
  double verify = 0, sign = 0;
  double hash = 0;     // the digests that the protocol needs at the observed batch size: counted, not observed
  double store = 0;    // transactions, without the wait for the disk
  double network = 0;  // ZeroMQ's own threads, of replicas and clients: sockets
  double client = 0;   // the clients' thread, without its signatures
  double rest = 0;     // codec, engine, applying, and the kernel's part in the replicas' own threads

  double sum() const { return verify + sign + hash + store + network + client + rest; }
};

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
  CpuParts cpu;                                               // zero without a group of its own, as is `floor`
  Floor floor;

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

// One fresh Raft group and one fresh PBFT group, measured one directly after the other.
struct Pair {
  double raft_per_s = 0, pbft_per_s = 0;            // commands, with Headline::outstanding in flight
  double raft_latency_us = 0, pbft_latency_us = 0;  // the median, with one in flight
};

// What Byzantine tolerance costs: Raft with three replicas against PBFT with four.
struct Headline {
  std::vector<Pair> pairs;               // in the order of measurement
  std::size_t rounds_left_out = 0;       // because of an invalid window
  double commands_per_request = 0;       // of PBFT: how many shared a client's signature
  std::uint32_t outstanding = 0;         // the commands in flight at which throughput is compared
  Pair mean;                             // the geometric means of the pairs
  Estimate ratio;                        // Raft's throughput divided by PBFT's
  Estimate latency_ratio;                // PBFT's latency divided by Raft's
  std::optional<std::string> too_noisy;  // why the figures cannot be trusted, as a clause without a full stop

  // The answer in one sentence, with the intervals. If the machine was too noisy, the sentence begins with that.
  std::string sentence() const;
  // What a reader of that sentence must also know, in paragraphs.
  std::vector<std::string> notes() const;
};

// One step from Raft to PBFT. Each ratio is above 1 if the step costs something. The ratios of all steps multiply to
// those of the headline.
struct CostPart {
  std::string what;  // "the fourth replica", "the third phase", "signed votes", "signed requests"
  Estimate ratio, latency_ratio;
};

// A point of the curve of latency against throughput. Each sample comes from another group, or from another window of a
// running group.
struct CurvePoint {
  Protocol protocol = Protocol::pbft;
  std::uint32_t outstanding = 0;  // commands in flight
  Estimate throughput_per_s, p50_us, p99_us;
  bool is_valid = true;  // if not, none of its windows is
};

// All that one run of `bench` found.
struct Result {
  Provenance provenance;
  Calibration calibration;
  std::optional<Headline> headline;  // only from `bench` alone
  std::vector<CostPart> costs;       // only with a headline
  std::vector<CurvePoint> curve;     // by engine, then by rising `outstanding`; with a headline or a running group
  std::vector<CaseResult> cases;     // with a headline, each window of a case comes from another group
  std::string dir;          // of the running group that was measured; empty if the benchmark made its own groups
  std::string left_behind;  // what stays in that group, in whole sentences
  std::string ended_early;  // why, in one line; empty if the run was finished
};

}  // namespace breakwater::bench

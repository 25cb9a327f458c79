// The result of a case: the medians of its windows, and its floors.
#pragma once

#include "bench/calibration.hpp"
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

// The observations of one case.
struct Measurement {
  BenchCase bench_case;
  std::vector<CheckedWindow> windows;
  std::optional<std::string> failure;  // why the measurement failed or ended early
  double open_loop_per_s = 0;          // commands; 0: closed loop
  double checkpoint_interval = 128;    // of its group, in slots

  std::string name() const { return bench_case.name(open_loop_per_s); }
  std::size_t valid_windows() const;
  // A case is valid if most of its windows are. For an invalid case, returns the most common reason in one line.
  std::optional<std::string> invalid_reason() const;
};

struct CaseResult : Measurement {
  // Computed from the valid windows, or from all windows if none is valid.
  Spread throughput_per_s, p50_us, p95_us, p99_us, max_us, cpu_us_per_command, requests_per_slot;
  Spread bytes_per_command;                                   // sent by the replicas, to each other and to clients
  double idle_share = 0, stolen_share = 0, others_share = 0;  // as in Window
  CpuParts cpu;
  Floor floor;

  // The throughput as a share of the limit that signatures set. Returns nothing if there is no such limit.
  std::optional<double> share_of_floor() const;
  double verifications_per_request() const;  // of all replicas, votes included
  double p50_in_round_trips() const { return p50_us.median / 1000 / bench_case.round_trip_ms; }  // not for loopback
};

CaseResult summarize(Measurement measurement, const Calibration& calibration);

}  // namespace breakwater::bench

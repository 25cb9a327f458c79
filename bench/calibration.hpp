// Measures what a signature and a synced write cost on this machine, in the same run as the benchmark's cases.
#pragma once

#include <filesystem>
#include <map>

#include "bench/floor.hpp"

namespace breakwater::bench {

struct Calibration {
  std::uint32_t cores = 1;
  // The processor time of Ed25519 on a statement: with one thread, and with a thread on every core ("busy"). Cores that
  // share hardware are slower when all are busy. The lower bounds of bench/floor.hpp use the busy figures.
  double sign_us = 0, verify_us = 0;
  double sign_busy_us = 0, verify_busy_us = 0;
  // The time until a transaction of one small record is durable, by the number of stores writing at once.
  std::map<std::uint32_t, double> commit_us;

  // For a group of `replicas`. The caller guarantees that this number of writers was measured.
  UnitCosts unit_costs(std::uint32_t replicas) const { return {sign_busy_us, verify_busy_us, commit_us.at(replicas)}; }
  // Keeps the lower value of each figure: a machine can be slow for a while, and a lower bound needs its best.
  void improve(const Calibration& other);
};

// Measures for about a second. `directory` must exist on the disk to be measured; the files created in it are removed.
// `writers` lists how many stores write at once; a single store is always measured too. Throws UserError.
Calibration calibrate(const std::filesystem::path& directory, std::vector<std::uint32_t> writers);

}  // namespace breakwater::bench

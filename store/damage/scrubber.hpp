// Scrubbing: reads the store of a running replica from the disk itself, and checks it (docs/design/disk.md,
// "Scrubbing").
//
// A pass believes only damage that it sees four times, in pages that no write can have reused. An intact record that is
// missing or outdated, as after a lost write, shows at a start, or in a table that does not change during the pass,
// unless that is the journal. LMDB's free list is checked only at a start.
//
// The scrubber judges nothing. The replica ends its run, and takes the damage and its memory to the verdict.
#pragma once

#include <chrono>
#include <condition_variable>
#include <filesystem>
#include <mutex>
#include <thread>

#include "store/damage/remains.hpp"
#include "store/volume.hpp"

namespace breakwater {

struct StoreDamage {
  std::string what;                   // one line
  std::vector<Hole> leaf_holes = {};  // in Table::leaves
};

// Called after each piece with the share of the store that the piece was, until damage is found. The share is 0 before
// another look at what may be a write under way. False ends the pass.
using ScrubPause = std::function<bool(double share)>;

// Makes one pass over all records and the write-ahead log. The replica may write meanwhile: the pass holds no snapshot,
// and believes only damage that no write can explain. An error means that the pass is incomplete.
std::expected<std::optional<StoreDamage>, StoreError> scrub_store(const std::filesystem::path& directory,
                                                                  const ScrubPause& pause, const Volume& volume = {});

// Scrubs a store again and again on a thread of its own, until it finds damage. Any thread may call the methods.
class Scrubber {
 public:
  using Clock = std::chrono::steady_clock;
  // It rests this many times as long as it reads, but so that neither a pass nor the rest after it exceeds
  // kLongestPass.
  static constexpr int kRestsPerRead = 100, kRestsPerPass = 10;
  static constexpr std::chrono::hours kLongestPass{7};
  static constexpr std::chrono::seconds kShortestRest{10};

  // The caller has just checked the store. `warn` runs on the scrubber's thread, when passes begin to fail.
  using Warn = std::function<void(const std::string& line)>;
  Scrubber(std::filesystem::path directory, Warn warn);

  Clock::duration since_complete_check() const;
  std::optional<StoreDamage> damage() const;

 private:
  void run(const std::stop_token& stop);
  bool rest(const std::stop_token& stop, Clock::duration time);

  const std::filesystem::path directory_;
  const Warn warn_;
  mutable std::mutex mutex_;
  std::condition_variable_any never_notified_;
  Clock::time_point checked_at_ = Clock::now();
  std::optional<StoreDamage> damage_;
  std::jthread thread_;
};

}  // namespace breakwater

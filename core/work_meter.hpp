// Counts costly operations at the place where they happen, so that the party that caused them can be charged.
#pragma once

#include <cstddef>

namespace breakwater {

// Each thread has its own counts. A meter reads how far they have grown. Nothing but budgets and the simulator's model
// of time depends on them.
class WorkMeter {
 public:
  struct Counts {
    std::size_t curve_operations;   // signatures made or verified, and public keys checked
    std::size_t cached_signatures;  // signatures that were looked up in a cache
  };

  static void count_curve_operation() { ++counts_.curve_operations; }
  static void count_cached_signature() { ++counts_.cached_signatures; }

  // Returns this thread's work since the last call, or since the meter was made.
  Counts take() {
    const Counts done{counts_.curve_operations - seen_.curve_operations,
                      counts_.cached_signatures - seen_.cached_signatures};
    seen_ = counts_;
    return done;
  }

  // The work of this thread is not counted while such an object lives. It hides the simulator's own checks from the
  // parties that it simulates.
  class Exemption {
   public:
    Exemption() = default;
    Exemption(const Exemption&) = delete;
    ~Exemption() { counts_ = before_; }

   private:
    const Counts before_ = counts_;
  };

 private:
  static constinit inline thread_local Counts counts_{};
  Counts seen_ = counts_;
};

}  // namespace breakwater

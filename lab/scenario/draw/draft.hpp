// A seed's scenario while it is being drawn, and the parts of the draw.
#pragma once

#include "lab/scenario/draw/draw.hpp"

namespace breakwater::scenario {

inline constexpr std::uint64_t kFaultPhaseMs = 16'000;  // faults begin within this time
inline constexpr std::uint64_t kLongestHoldSeconds = 5;
inline constexpr std::uint64_t kShortRetention = 50;  // slots; more than any log window

// Each choice takes a number of its own from `random`, so that every combination of choices can occur.
// Two draws share an expression only inside braces: compilers evaluate arguments in different orders.
struct Draft {
  Random random;
  sim::ClusterOptions options = {};  // its liars and twins become steps at the end
  std::vector<Step> faults = {}, commands = {};
  std::uint64_t faults_end_ms = kFaultPhaseMs;
  std::uint32_t faults_left = 0;  // how many more replicas may be made faulty for good
  bool is_brutal = false;
  bool is_beyond_bound = false;  // more than f replicas lie on purpose

  bool one_in(std::uint64_t count) { return random.below(count) == 0; }
  bool chooses(std::uint32_t percent) { return random.percent(is_brutal ? 95 : percent); }
  ReplicaId any_replica() { return ReplicaId(static_cast<std::uint32_t>(random.below(options.replicas))); }
  void add(std::uint64_t ms, const fault::Fault& fault) { faults.push_back(at_ms(ms, fault)); }
  // Adds the fault, and usually also its end some time later.
  void add(std::uint64_t ms, const fault::Fault& fault, const fault::Fault& end, std::uint64_t soonest_ms,
           std::uint64_t latest_ms) {
    add(ms, fault);
    if (random.percent(85)) add(ms + random.between(soonest_ms, latest_ms), end);
  }
};

// --- faults.cpp

// Swarm testing: each seed draws its own subset of the kinds, so that some runs are calm and some have many faults.
void draw_faults(Draft& draft);
void draw_hostility(Draft& draft, bool floods);
// Adds callers whose first attempt comes late. The group may then forget idempotency keys soon, or keep few.
void draw_late_attempts(Draft& draft);
// Damages stores, mostly several at once, and often while another fault or a change is under way. Call it last.
void draw_damage(Draft& draft);
// Makes donors less helpful. Unless `keeps_strategies`, some liars become bad donors.
void draw_donors(Draft& draft, bool keeps_strategies);
// Each bit of `sides` gives the side of one host.
fault::Split split_of(std::uint64_t sides, std::uint32_t hosts);

// --- files.cpp

// Gives the group real stores, and draws the faults of their files. Call it last.
void draw_file_faults(Draft& draft);

// --- changes.cpp

inline constexpr std::uint32_t kSpareHosts = 4;
// Adds spare hosts and changes, and faults that are aimed at them. No configuration gets more than f faults.
void draw_changes(Draft& draft);
void draw_reconfiguration(Draft& draft);  // of Profile::reconfig

// --- commands.cpp

void draw_commands(Draft& draft, std::uint32_t count);
// Replaces most commands by the wider range that a booking website sends. The suites are few, so that waitlists form.
void draw_site_commands(Draft& draft);
void draw_own_commands(Draft& draft, const sim::OwnService& service);

}  // namespace breakwater::scenario

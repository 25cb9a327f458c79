// From the user's choice to the points that a run measures.
#pragma once

#include <array>
#include <vector>

#include "bench/bench_case.hpp"

namespace breakwater::bench {

// The cases that take turns, so that they can be compared. They differ only in their kind.
struct Point {
  std::string title;  // it can end a sentence: "for a few busy clients", "at f = 2"
  std::vector<BenchCase> cases;
};

// What the points of a curve differ in.
enum class Axis : std::uint8_t { load, f, distance, size };
inline constexpr std::array<std::string_view, 4> kAxisNames = {"load", "f", "distance", "size"};

// There is a point for each combination of the lists' values. An empty list stands for the default of BenchCase.
struct Choice {
  using Values = std::vector<std::uint32_t>;

  const EngineDescriptor* engine = nullptr;  // null: the product, and the baseline at equal f
  Values replicas = {};                      // of `engine`, or else of the product
  Values bundles = {}, outstanding = {}, payloads = {}, round_trips_ms = {}, terms_ms = {}, preload = {};
  Values rates = {};  // of an open loop, in commands a second
  std::uint32_t loss_ppm = 0;
  bool in_memory = false, bundling = true;
  bool has_all_steps = false;  // also the groups that sign only votes, or only requests
  bool has_control = false;    // only the group itself and an equal one
  std::optional<Fault> fault = {};
  // There is a point for each region of `placement` as the leader's. A smaller group takes the first regions.
  std::optional<RegionMatrix> matrix = {};
  Placement placement = {};
  std::optional<Kind> running = {};  // the only group, if it runs already

  // The axis whose list is the only one with several values.
  std::optional<Axis> axis() const;
};

// The size of the smallest group that survives `f` faults. It may exceed kMaxReplicas.
std::uint32_t replicas_for(const EngineDescriptor& engine, std::uint32_t f);

// The runs of --suite, which take a few minutes, and those of --full.
std::vector<Choice> suite_runs();
std::vector<Choice> full_runs();

struct Plan {
  std::vector<Point> points = {};
  std::optional<Axis> axis = {};  // if the points form a curve
};
// Keeps the cases whose names contain `pattern`, in which * stands for any text. Leaves out combinations with fewer
// outstanding commands than one bundle holds. A run with a single combination and neither a load nor a fault gets three
// loads: a few busy clients, many independent ones, and one call at a time.
Plan plan_of(const std::vector<Choice>& runs, std::string_view pattern = "");

}  // namespace breakwater::bench

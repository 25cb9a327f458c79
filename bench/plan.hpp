// Turns the options of `bench` into a plan: the points to measure, and the cases at each point.
#pragma once

#include <array>
#include <vector>

#include "bench/bench_case.hpp"

namespace breakwater::bench {

// The cases that are compared under one load. They take turns, and differ only in their group.
struct Point {
  std::string title;  // it can end a sentence: "for a few busy clients", "at f = 2"
  std::vector<BenchCase> cases;
};

// What the points of a curve differ in.
enum class Axis : std::uint8_t { load, f, distance, size };
inline constexpr std::array<std::string_view, 4> kAxisNames = {"load", "f", "distance", "size"};

// What the user asks to measure. Each combination of the lists' values is a point; an empty list means the default.
struct ParameterGrid {
  using Values = std::vector<std::uint32_t>;

  const EngineDescriptor* engine = nullptr;  // null: PBFT, and Raft at equal f
  Values replicas = {};                      // of `engine`, or else of PBFT
  Values bundles = {}, outstanding = {}, payloads = {}, round_trips_ms = {}, terms_ms = {}, preload = {};
  Values rates = {};  // of an open loop, in commands a second
  std::uint32_t loss_ppm = 0;
  bool in_memory = false, bundling = true;
  bool has_all_steps = false;  // also the groups that sign only votes, or only requests
  bool has_control = false;    // measure only the group and a duplicate, to show the noise
  std::optional<Fault> fault = {};
  // Distances between regions. Each region of `placement` leads in one point. A smaller group takes the first regions.
  std::optional<RegionMatrix> matrix = {};
  Placement placement = {};
  std::optional<GroupKind> running = {};  // set to measure only a group that runs already

  // The axis of the curve, if exactly one list has several values.
  std::optional<Axis> axis() const;
};

// The size of the smallest group that survives `f` faults. It may exceed kMaxReplicas.
std::uint32_t replicas_for(const EngineDescriptor& engine, std::uint32_t f);

// The runs of --suite, which take a few minutes, and those of --full.
std::vector<ParameterGrid> suite_runs();
std::vector<ParameterGrid> full_runs();

struct Plan {
  std::vector<Point> points = {};
  std::optional<Axis> axis = {};  // if the points form a curve
};
// Keeps the cases whose names contain `pattern`, in which * stands for any text. Leaves out combinations with fewer
// outstanding commands than one call holds. A run with a single combination, and neither a load nor a fault, gets three
// loads: a few busy clients, many independent ones, and one call at a time.
Plan plan_of(const std::vector<ParameterGrid>& runs, std::string_view pattern = "");

}  // namespace breakwater::bench

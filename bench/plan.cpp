#include "bench/plan.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "bench/headline.hpp"
#include "bench/report/figure.hpp"
#include "bench/workload.hpp"
#include "replica/reconfig/configuration.hpp"

namespace breakwater::bench {

namespace {

bool contains_pattern(std::string_view text, std::string_view pattern) {
  const std::string_view literal = pattern.substr(0, pattern.find('*'));
  const std::size_t at = text.find(literal);
  if (at == std::string_view::npos) return false;
  return literal == pattern || contains_pattern(text.substr(at + literal.size()), pattern.substr(literal.size() + 1));
}

// Replaces each case by one for each of the values, in rising order.
void combine(std::vector<BenchCase>& cases, const ParameterGrid::Values& values,
             void (*set)(BenchCase&, std::uint32_t)) {
  if (values.empty()) return;
  for (const BenchCase& original : std::exchange(cases, {})) {
    for (const std::uint32_t value : std::set(values.begin(), values.end())) set(cases.emplace_back(original), value);
  }
}

// Returns one case for each point, with the main group. The groups that it is compared with are added later.
std::vector<BenchCase> combinations_of(const ParameterGrid& grid) {
  std::vector cases = {BenchCase{.kind = grid.running.value_or(GroupKind{grid.engine ? grid.engine : kProduct.engine}),
                                 .durable = !grid.in_memory,
                                 .loss_ppm = grid.loss_ppm,
                                 .bundling = grid.bundling,
                                 .fault = grid.fault}};
  combine(cases, grid.preload, [](BenchCase& c, std::uint32_t value) { c.preload = value; });
  combine(cases, grid.terms_ms, [](BenchCase& c, std::uint32_t value) { c.term_ms = value; });
  combine(cases, grid.round_trips_ms, [](BenchCase& c, std::uint32_t value) { c.round_trip_ms = value; });
  combine(cases, grid.replicas, [](BenchCase& c, std::uint32_t value) { c.kind.replicas = value; });
  combine(cases, grid.bundles, [](BenchCase& c, std::uint32_t value) { c.bundle = value; });
  combine(cases, grid.payloads, [](BenchCase& c, std::uint32_t value) { c.payload_bytes = value; });
  combine(cases, grid.outstanding, [](BenchCase& c, std::uint32_t value) { c.outstanding = value; });
  combine(cases, grid.rates, [](BenchCase& c, std::uint32_t value) { c.open_loop_per_s = value; });
  std::erase_if(cases, [](const BenchCase& c) { return c.outstanding < c.bundle; });

  const bool has_load = !grid.outstanding.empty() || !grid.rates.empty() || !grid.bundles.empty();
  if (has_load || cases.size() != 1 || grid.fault) return cases;
  BenchCase busy = cases.front(), independent = busy, single = busy;
  independent.outstanding = kUnbundledClients;
  independent.bundling = false;
  single.outstanding = 1;
  return {busy, independent, single};
}

// The groups to compare, from the fewest safeguards up. A run with a fault omits unsigned PBFT, which has no audit.
std::vector<GroupKind> kinds_beside(const GroupKind& subject, const ParameterGrid& grid) {
  const auto [engine, n] = std::pair(subject.engine, subject.replicas);
  if (grid.running) return {subject};
  if (grid.has_control) return {subject, {.engine = engine, .replicas = n, .is_control = true}};

  std::vector<GroupKind> kinds;
  if (grid.engine == nullptr) {
    kinds.push_back({kBaseline.engine, replicas_for(*kBaseline.engine, subject.quorums().f)});
    if (grid.has_all_steps) kinds.push_back({kBaseline.engine, kinds.front().replicas, false, true});
  }
  if (engine->signs && !grid.fault && !grid.matrix) kinds.push_back({engine, n, false, false});
  if (engine->signs && grid.has_all_steps) kinds.push_back({engine, n, true, false});
  kinds.push_back(subject);
  return kinds;
}

std::string load_title(const BenchCase& c) {
  const std::string calls = c.bundle > 1 ? fmt::format(" in calls of {}", c.bundle) : "";
  if (c.is_open_loop()) return fmt::format("at {} offered a second{}", whole(c.open_loop_per_s), calls);
  if (!c.bundling && c.outstanding == kUnbundledClients) return "for many independent clients";
  if (!c.bundling) return fmt::format("with {} separate requests in flight", c.outstanding);
  if (c.outstanding == 1) return "for one call at a time";
  if (c.outstanding == BenchCase().outstanding && c.bundle == 1) return "for a few busy clients";
  return fmt::format("with {} in flight{}", whole(c.outstanding), calls);
}

// Titles a point: on a curve by its value on the axis, and otherwise by all that differs from the defaults.
std::string title_of(const BenchCase& c, std::optional<Axis> axis) {
  const std::string f = fmt::format("at f = {}", c.kind.quorums().f);
  const std::string distance = fmt::format("over a round trip of {} ms", c.round_trip_ms);
  const std::string size = fmt::format("with commands of {} bytes", whole(c.payload_bytes));
  if (axis) return std::array{load_title(c), f, distance, size}.at(static_cast<std::size_t>(*axis));

  std::string title = load_title(c);
  if (c.kind.quorums().f != 1) title += " " + f;
  if (c.round_trip_ms > 0) title += " " + distance;
  if (c.payload_bytes != BenchCase().payload_bytes) title += " " + size;
  if (!c.durable) title += " in memory";
  if (c.term_ms) title += c.term_ms == 0u ? " without rotation" : fmt::format(" with terms of {} ms", *c.term_ms);
  if (c.preload > 0) title += fmt::format(" after {} bookings", whole(c.preload));
  return title;
}

// Repeats a point with the leader in each region. It leaves out a group that has no replica in the leader's region.
std::vector<Point> in_each_region(const Point& point, const ParameterGrid& grid) {
  std::vector<Point> points;
  const std::vector<std::string>& regions = grid.placement.replicas;
  for (std::size_t first = 0; first < regions.size(); ++first) {
    if (std::count(regions.begin(), regions.begin() + std::ptrdiff_t(first), regions[first]) > 0) continue;
    points.push_back({"with the leader in " + regions[first], {}});
    for (BenchCase c : point.cases) {
      if (first >= c.kind.replicas) continue;
      Placement own = grid.placement;
      own.replicas.resize(c.kind.replicas);
      c.placement = own.rotated(first);
      c.delays = delays_of(*grid.matrix, *c.placement);
      points.back().cases.push_back(std::move(c));
    }
  }
  return points;
}

}  // namespace

std::optional<Axis> ParameterGrid::axis() const {
  const auto varies = [](const Values& values) { return std::set(values.begin(), values.end()).size() > 1; };
  if (std::ranges::count_if(
          std::array{replicas, bundles, outstanding, payloads, round_trips_ms, terms_ms, preload, rates}, varies) != 1)
    return std::nullopt;
  if (varies(outstanding) || varies(rates)) return Axis::load;
  if (varies(replicas)) return Axis::f;
  if (varies(round_trips_ms)) return Axis::distance;
  if (varies(payloads)) return Axis::size;
  return std::nullopt;
}

std::uint32_t replicas_for(const EngineDescriptor& engine, std::uint32_t f) {
  std::uint32_t n = engine.min_replicas;
  while (n <= kMaxReplicas && engine.quorums(n).f < f) ++n;
  return n;
}

Plan plan_of(const std::vector<ParameterGrid>& runs, std::string_view pattern) {
  Plan plan{.axis = runs.size() == 1 ? runs.front().axis() : std::nullopt};
  for (const ParameterGrid& grid : runs) {
    for (BenchCase c : combinations_of(grid)) {
      Point point{title_of(c, plan.axis), {}};
      if (grid.running) c.payload_bytes = Workload::with_unique_names("bench").payload_bytes;
      for (const GroupKind& kind : kinds_beside(c.kind, grid)) {
        c.kind = kind;
        point.cases.push_back(c);
      }
      std::ranges::move(grid.matrix ? in_each_region(point, grid) : std::vector{point},
                        std::back_inserter(plan.points));
    }
  }

  for (Point& point : plan.points)
    std::erase_if(point.cases, [&](const BenchCase& c) { return !contains_pattern(c.name(), pattern); });
  std::erase_if(plan.points, [](const Point& point) { return point.cases.empty(); });
  return plan;
}

std::vector<ParameterGrid> suite_runs() {
  return {{.has_all_steps = true},
          {.outstanding = {16, 64}},
          {.outstanding = {256}, .bundling = false},
          {.bundles = {16, 64}, .outstanding = {1600}},
          {.outstanding = {256}, .payloads = {1024}},
          {.outstanding = {256}, .in_memory = true},
          {.replicas = {7, 10}},
          {.outstanding = {1, 64, 256, 1024}, .round_trips_ms = {40}}};
}

std::vector<ParameterGrid> full_runs() {
  std::vector<ParameterGrid> runs;
  for (const bool in_memory : {false, true}) {
    for (const std::uint32_t replicas : {4, 7, 10}) {
      runs.push_back({.replicas = {replicas},
                      .bundles = {1, 16, 64},
                      .outstanding = {1, 16, 64, 256, 1600},
                      .payloads = {16, 1024},
                      .in_memory = in_memory,
                      .has_all_steps = replicas == kProduct.replicas});
    }
  }
  runs.push_back({.outstanding = {64, 256}, .bundling = false, .has_all_steps = true});
  runs.push_back({.outstanding = {1, 64, 256, 512, 1024}, .round_trips_ms = {40}});
  return runs;
}

}  // namespace breakwater::bench

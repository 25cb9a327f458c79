// The charts of latency: against throughput, and by region.
#include <fmt/format.h>

#include <algorithm>

#include "bench/floor.hpp"
#include "bench/report/charts.hpp"
#include "bench/report/figure.hpp"
#include "bench/report/sections.hpp"

namespace breakwater::bench {

namespace {

// Without an interval, the error bar has no length.
Range range_at(const Json& json, const std::string& path, const char* value, double unit) {
  const auto at = [&](const char* name) { return number_at(json, path + "/" + name) / unit; };
  return at("high") > 0 ? Range{at(value), at("low"), at("high")} : Range{at(value), at(value), at(value)};
}

// The title and the colour of the engine of a case or point. A saved result may name one that this program lacks.
Series engine_of(const Json& json) {
  const std::string name = text_at(json, "engine");
  const auto engine = std::ranges::find(engines(), name, &EngineDescriptor::name);
  return {engine == engines().end() ? name : std::string((*engine)->title),
          fmt::format("c{}", (engine - engines().begin()) % kCurveColours)};
}

void add_point(std::vector<Curve>& curves, const std::string& name, const std::string& css, Point point) {
  if (point.x.value <= 0 || point.y.value <= 0) return;
  point.hint = fmt::format("{}, {} in flight: {} a second, {} ms", name, point.label, whole(point.x.value),
                           figure(point.y.value));
  auto curve = std::ranges::find_if(curves, [&](const Curve& c) { return c.series.name == name; });
  if (curve == curves.end()) curve = curves.insert(curve, Curve{{name, css}, {}});
  curve->points.push_back(std::move(point));
}

// A curve joins the cases whose names differ only in the commands in flight. Single points are drawn only if there is
// no curve.
std::vector<Curve> curves_of_cases(const Json& result, bool is_far) {
  std::vector<Curve> curves;
  for (const Json& c : field_at(result, "cases")) {
    if (is_far != (number_at(c, "round_trip_ms") > 0) || c.contains("leader_region")) continue;
    std::string name = text_at(c, "name");
    const std::string load = text_at(c, "outstanding"), word = " o" + load + " ";
    if (name.contains(word)) name.replace(name.find(word), word.size(), " ");
    add_point(
        curves, name, engine_of(c).css,
        {range_at(c, "throughput_spread_per_s", "median", 1), range_at(c, "p50_spread_us", "median", 1000), load, ""});
  }
  const auto is_point = [](const Curve& curve) { return curve.points.size() == 1; };
  if (!std::ranges::all_of(curves, is_point)) std::erase_if(curves, is_point);
  for (Curve& curve : curves)  // by rising load, which is the product of throughput and latency
    std::ranges::sort(curve.points, {}, [](const Point& p) { return p.x.value * p.y.value; });
  return curves;
}

bool is_invalid_point(const Json& point) { return field_at(point, "valid") == false; }

// Leaves out the invalid points, unless there are no others.
std::vector<Curve> curves_of_engines(const Json& result) {
  std::vector<Curve> curves;
  const Json& cases = field_at(result, "cases");
  const Json& points = field_at(result, "curve");
  const bool has_valid = !std::all_of(points.begin(), points.end(), is_invalid_point);
  for (const Json& point : points) {
    if (has_valid && is_invalid_point(point)) continue;
    const auto group = std::find_if(cases.begin(), cases.end(),
                                    [&](const Json& c) { return text_at(c, "engine") == text_at(point, "engine"); });
    const auto [title, css] = engine_of(point);
    add_point(curves, group_name(title, group == cases.end() ? 0 : number_at(*group, "n")), css,
              {range_at(point, "throughput_per_s", "value", 1), range_at(point, "p50_us", "value", 1000),
               text_at(point, "outstanding"), ""});
  }
  return curves;
}

// The first curve of each engine keeps that engine's colour.
void colour_curves(std::vector<Curve>& curves) {
  curves.resize(std::min(curves.size(), kCurveColours - 1));
  std::set<std::string> taken;
  std::size_t next = engines().size();
  for (Curve& curve : curves) {
    while (!taken.insert(curve.series.css).second) curve.series.css = fmt::format("c{}", next++ % kCurveColours);
  }
}

}  // namespace

ReportSection curve_section(const Json& result, bool is_far) {
  const bool has_intervals = !is_far && !field_at(result, "curve").empty();
  std::vector<Curve> curves = has_intervals ? curves_of_engines(result) : curves_of_cases(result, is_far);
  if (curves.empty()) return {};
  colour_curves(curves);
  ReportSection section{
      is_far ? "Latency against throughput, over distance" : "Latency against throughput",
      fmt::format(
          "Lower and further right is better. Each point is labelled with its commands in flight. Error bars {}; "
          "one without a cap goes on beyond the chart. Both axes are logarithmic.",
          has_intervals ? "are 95 % intervals" : "span the windows")};
  const Json& points = field_at(result, "curve");
  if (has_intervals && std::any_of(points.begin(), points.end(), is_invalid_point)) {
    section.text += std::all_of(points.begin(), points.end(), is_invalid_point)
                        ? " No point has a valid window."
                        : " Points without a valid window are left out.";
  }
  if (is_far) {
    section.text += " Every link has the same round trip.";
    for (const EngineDescriptor* engine : engines())
      section.text += fmt::format(" {} needs {} of them.", engine->title, critical_path_of({engine}).round_trips);
  }
  section.chart = curve_chart(section.heading, "commands a second", "median latency, ms", curves);
  return section;
}

ReportSection region_section(const Json& result) {
  std::vector<std::string> regions;
  std::string client;
  for (const Json& c : field_at(result, "cases")) {
    if (!c.contains("leader_region")) continue;
    client = text_at(c, "client_region");
    if (std::ranges::count(regions, text_at(c, "leader_region")) == 0) regions.push_back(text_at(c, "leader_region"));
  }
  if (regions.empty()) return {};
  std::vector<Bar> bars;
  for (const std::string& region : regions) {
    for (const Json& c : field_at(result, "cases")) {
      if (text_at(c, "leader_region") != region) continue;
      const auto [title, css] = engine_of(c);
      const bool is_valid = text_at(c, "invalid_reason").empty();
      const double p50 = number_at(c, "latency_us/p50"), bound = number_at(c, "lower_bound_us");
      bars.push_back({fmt::format("{}, {}: {} (bound {}){}", region, title, p50 > 0 ? ms(p50) + " ms" : "not measured",
                                  ms(bound), is_valid ? "" : ", invalid"),
                      p50, css + (is_valid ? "" : " pale"), "replicas in " + text_at(c, "place"), bound});
    }
  }
  const std::string heading = "Latency by the leader’s region";
  return {heading,
          fmt::format("The clients are in {}. A bar is the median latency. The line across it is the lower bound that "
                      "the round trips between the regions give.",
                      client),
          bar_chart(heading, bars)};
}

}  // namespace breakwater::bench

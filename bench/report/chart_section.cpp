// Picks and draws the chart of a benchmark's report.
#include <fmt/format.h>

#include <algorithm>

#include "bench/report/charts.hpp"
#include "bench/report/figure.hpp"
#include "bench/report/table.hpp"
#include "sdk/engines.hpp"

namespace breakwater::bench {

namespace {

constexpr int kAxisMargin = 52, kEndMargin = 28, kLetterWidth = 7;
constexpr double kLegendLine = 19;

// The cases of one kind of group, at all points.
struct Series {
  std::string name, css;
  std::vector<const Json*> cases = {};
  std::string remark = {};  // below its name in the legend
};

std::string group_of(const Json& c) { return text_at(c, "group"); }

// Groups the cases into series. Each engine has a fixed colour, and its variants take the remaining colours.
std::vector<Series> series_of(const Json& result) {
  constexpr std::size_t kColours = 8;
  std::vector<Series> all;
  std::size_t next = engines().size();
  for (const Json& c : field_at(result, "cases")) {
    if (number_at(c, "throughput_per_s") <= 0 && !c.contains("timeline")) continue;
    auto series = std::ranges::find(all, group_of(c), &Series::name);
    if (series == all.end()) {
      const auto engine = std::ranges::find(engines(), std::string_view(group_of(c)), &EngineDescriptor::title);
      const std::size_t colour = engine == engines().end() ? next++ : std::size_t(engine - engines().begin());
      series = all.insert(series, {group_of(c), fmt::format("c{}", colour % kColours)});
    }
    series->cases.push_back(&c);
  }
  return all;
}

// Reads a figure and its interval from a case, in multiples of `unit`. Without an interval, the error bar is empty.
Range range_at(const Json& c, const char* value, const std::string& interval, double unit) {
  if (number_at(c, interval + "/high") <= 0) return {number_at(c, value) / unit};
  return {number_at(c, value) / unit, number_at(c, interval + "/low") / unit, number_at(c, interval + "/high") / unit};
}
Range throughput_of(const Json& c) { return range_at(c, "throughput_per_s", "throughput_interval_per_s", 1); }
Range p50_ms_of(const Json& c) { return range_at(c, "latency_us/p50", "p50_interval_us", 1000); }
Range p99_ms_of(const Json& c) { return {number_at(c, "latency_us/p99") / 1000}; }
Range busiest_us_of(const Json& c) { return {number_at(c, "busiest_replica_cpu_us")}; }

ReportSection bar_section(const Json& result, const std::vector<Series>& all) {
  const std::string heading = "The groups side by side";
  int names_width = 150;
  for (const Series& series : all) names_width = std::max(names_width, kLetterWidth * int(series.name.size()));
  Svg svg(heading, /*left_margin=*/names_width, /*right_margin=*/76);
  double y = 0;
  for (const TablePoint& point : table_of(result)) {
    const bool is_latency =
        std::ranges::all_of(point.cases, [](const Json* c) { return field_at(*c, "judged_by_latency") == true; });
    std::vector<Bar> bars;
    for (const Json* c : point.cases) {
      const auto series = std::ranges::find(all, group_of(*c), &Series::name);
      const Range length = is_latency ? p50_ms_of(*c) : throughput_of(*c);
      if (series == all.end() || length.value <= 0) continue;
      bars.push_back({series->name, length, is_latency ? figure(length.value) + " ms" : whole(length.value) + "/s",
                      series->css + (field_at(*c, "valid") == false ? " pale" : "")});
    }
    svg.label(y + 14, fmt::format("{}: {}", point.title, is_latency ? "latency" : "throughput"), "bold");
    y = draw_bars(svg, y + 24, bars) + 12;
  }
  return {heading, "A line across a bar's end is its 95 % interval. Latency is the median. A pale bar is invalid.",
          std::move(svg)};
}

Plot with_curves(Plot plot, const std::vector<Series>& all, const std::function<Range(const Json&)>& x_of,
                 Range (*y_of)(const Json&)) {
  for (const Series& series : all) {
    Curve& curve = plot.curves.emplace_back(Curve{series.css});
    for (const Json* c : series.cases) {
      const bool is_faint = field_at(*c, "valid") == false || field_at(*c, "kept_up") == false;
      const Range x = x_of(*c), y = y_of(*c);
      const std::string hint =
          fmt::format("{} {}: {} a second, p50 {} ms, p99 {} ms", series.name, text_at(*c, "point"),
                      whole(throughput_of(*c).value), figure(p50_ms_of(*c).value), figure(p99_ms_of(*c).value));
      curve.points.push_back({is_faint ? Range{x.value} : x, is_faint ? Range{y.value} : y, hint, is_faint});
    }
  }
  return plot;
}

// Draws a legend of the series, and the plots below it.
Svg drawing_of(const std::string& title, const std::vector<Series>& all, const std::vector<Plot>& plots) {
  Svg svg(title, kAxisMargin, kEndMargin);
  double y = 0;
  for (const Series& series : all) {
    svg.label((y += kLegendLine) - 4, "● " + series.name, "bold " + series.css);
    if (!series.remark.empty()) svg.label((y += kLegendLine) - 6, series.remark, series.css, /*dx=*/15);
  }
  for (const Plot& plot : plots) y = draw_plot(svg, y, plot);
  return svg;
}

ReportSection load_section(const Json& result, const std::vector<Series>& all) {
  const bool is_open_loop = number_at(*all.front().cases.front(), "open_loop_per_s") > 0;
  const auto plot_of = [&](const char* title, Range (*latency_of)(const Json&)) {
    return with_curves({"bookings a second", title, !is_open_loop, true}, all, throughput_of, latency_of);
  };
  std::vector plots = {plot_of("median latency, ms", p50_ms_of), plot_of("p99 latency, ms", p99_ms_of)};
  if (const double bound = number_at(result, "headline/p99_bound_ms"); bound > 0)
    plots.back().y_spans.push_back({bound, bound, "c4", fmt::format("bound: {:g} ms", bound)});

  const std::string heading = "Latency against throughput";
  return {heading,
          std::string("Lower and further right is better. Error bars are 95 % intervals. ") +
              (is_open_loop ? "Each point offers more calls a second than the one before. At a pale point, the group "
                              "did not keep up, or the case is invalid. A queue then grows for as long as the window "
                              "lasts, and so does the latency."
                            : "Each point has more calls in flight than the one before. A pale point is invalid."),
          drawing_of(heading, all, plots)};
}

ReportSection axis_section(const std::vector<Series>& all, const char* field, const std::string& x_title,
                           bool is_logarithmic) {
  const auto plot_of = [&](const char* title, Range (*y_of)(const Json&)) {
    const auto x_of = [&](const Json& c) { return Range{number_at(c, field)}; };
    return with_curves({.x_title = x_title, .y_title = title, .is_x_logarithmic = is_logarithmic, .height = 160}, all,
                       x_of, y_of);
  };
  const std::string heading = "Throughput, latency and processor time";
  return {heading, "Error bars are 95 % intervals. A pale point is invalid.",
          drawing_of(heading, all,
                     {plot_of("bookings a second", throughput_of), plot_of("median latency, ms", p50_ms_of),
                      plot_of("processor time of the busiest replica, µs for a booking", busiest_us_of)})};
}

ReportSection timeline_section(const Json& result, std::vector<Series> all) {
  Plot throughput{.x_title = "", .y_title = "bookings a second", .height = 150};
  Plot latency{
      .x_title = "seconds", .y_title = "latency, ms: median, and p99 in pale", .is_y_logarithmic = true, .height = 130};
  for (Series& series : all) {
    const Json& c = *series.cases.front();
    const auto curve_of = [&](const char* name, double unit, bool is_faint) {
      Curve curve{series.css};
      for (const Json& step : field_at(c, "timeline"))
        curve.points.push_back({{number_at(step, "at_ms") / 1000}, {number_at(step, name) / unit}, "", is_faint});
      return curve;
    };
    throughput.curves.push_back(curve_of("throughput_per_s", 1, false));
    latency.curves.insert(latency.curves.end(), {curve_of("p99_us", 1000, true), curve_of("p50_us", 1000, false)});
    series.name += " " + text_at(c, "outcome");
    series.remark = outage_of(c);
    const double outage_s = number_at(c, "outage_at_ms") / 1000;
    if (!series.remark.empty())
      throughput.x_spans.push_back({outage_s, outage_s + number_at(c, "outage_ms") / 1000, "faint " + series.css});
  }

  const double fault_s = number_at(*all.front().cases.front(), "fault_at_ms") / 1000;
  latency.x_spans = throughput.x_spans;
  latency.x_spans.push_back({fault_s, fault_s, "c4"});
  throughput.x_spans.push_back({fault_s, fault_s, "c4", text_at(result, "fault")});
  const std::string heading = "Before and after the fault";
  return {heading,
          "The groups ran one after the other. Regular dips are checkpoints. The outage, the longest time without a "
          "booking, is shaded. The sales and "
          "the convictions come from the audit of the stores.",
          drawing_of(heading, all, {throughput, latency})};
}

}  // namespace

ReportSection chart_section(const Json& result) {
  const std::vector<Series> all = series_of(result);
  const std::string axis = text_at(result, "vary");
  if (all.empty()) return {};
  if (!text_at(result, "fault").empty()) return timeline_section(result, all);
  if (axis == "load") return load_section(result, all);
  if (axis == "f") return axis_section(all, "f", "f, the faults that a group survives", false);
  if (axis == "distance") return axis_section(all, "round_trip_ms", "round trip, ms", false);
  if (axis == "size") return axis_section(all, "payload_bytes", "bytes in a command", true);
  return bar_section(result, all);
}

}  // namespace breakwater::bench

// The charts of a benchmark's report: its two kinds of drawing, bars and curves, and the choice among them. Each
// drawing begins below `top`, and its function returns its lower edge. `result` is the document of `bench --json`.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "bench/report/result_json.hpp"
#include "bench/report/svg.hpp"

namespace breakwater::bench {

// A figure with the ends of its error bar.
struct Range {
  double value = 0, low = value, high = value;
};

struct Bar {
  std::string name;  // in the left margin
  Range length;
  std::string text;  // shown after the bar's end
  std::string css;   // the class of its colour, "c0" to "c7"
};
// Draws bars on one scale that starts at zero.
double draw_bars(Svg& svg, double top, const std::vector<Bar>& bars);

struct CurvePoint {
  Range x, y;
  std::string hint = {};  // its tooltip; a point without one gets no marker
  bool is_faint = false;
};
struct Curve {
  std::string css;
  std::vector<CurvePoint> points = {};  // joined in this order, except where a y is zero on a logarithmic axis
};
// A part of an axis, or a line across the plot if both ends are equal. On the y axis, only lines are drawn.
struct Span {
  double from, to;
  std::string css, label = {};
};
struct Plot {
  std::string x_title, y_title;
  bool is_x_logarithmic = false, is_y_logarithmic = false;  // a linear axis starts at zero
  std::vector<Curve> curves = {};
  std::vector<Span> x_spans = {}, y_spans = {};
  double height = 200;  // in pixels
};
double draw_plot(Svg& svg, double top, const Plot& plot);

// One section of the report. A section with neither a chart nor HTML is left out.
struct ReportSection {
  std::string heading, text;  // plain text
  std::optional<Svg> chart = {};
  std::string html = {};  // follows the chart
};

// A timeline for a run with a fault, curves for a run over an axis, and otherwise bars. Empty if nothing was measured.
ReportSection chart_section(const Json& result);

}  // namespace breakwater::bench

// The drawings of a report: bars, stacked bars and curves. Each begins below `top`, and its function returns its lower
// edge.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "charts/svg.hpp"

namespace breakwater::charts {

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
// Draws bars on one scale from zero to the longest, or to `limit` if that is more.
double draw_bars(Svg& svg, double top, const std::vector<Bar>& bars, double limit = 1e-9);

struct StackedBar {
  struct Part {
    double length;  // one that is not positive is left out
    std::string css, hint;
  };
  std::string name, text;  // as in Bar
  std::vector<Part> parts = {};
};
// Draws the bars on one scale, from zero to the longest.
double draw_stacked_bars(Svg& svg, double top, const std::vector<StackedBar>& bars);

struct CurvePoint {
  Range x, y;
  std::string hint = {};  // its tooltip; a point without one gets no marker
  bool is_faint = false;
};
struct Curve {
  std::string css;
  std::vector<CurvePoint> points = {};  // joined in this order, except where a y is zero on a logarithmic axis
  bool is_joined = true;
};
// A part of an axis, or a line across the plot if both ends are equal. On the y axis, only lines are drawn.
struct Span {
  double from, to;
  std::string css, label = {};
  std::string hint = {};         // its tooltip
  std::string brief_label = {};  // in a band, if `label` does not fit
};

// A row of bars below a plot, along its x axis.
struct Band {
  std::string name;  // in the left margin
  std::vector<Span> spans = {};
};
struct Plot {
  std::string x_title, y_title;
  bool is_x_logarithmic = false, is_y_logarithmic = false;  // a linear axis starts at zero
  std::vector<Curve> curves = {};
  std::vector<Span> x_spans = {}, y_spans = {};
  double height = 200;                    // in pixels
  double x_at_least = 0, y_at_least = 0;  // how far each axis reaches, whatever the curves are
  std::vector<Curve> marks = {};          // points with their hints written beside them
  std::vector<Band> bands = {};
};
double draw_plot(Svg& svg, double top, const Plot& plot);

}  // namespace breakwater::charts

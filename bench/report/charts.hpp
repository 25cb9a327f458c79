// The charts of a report.
#pragma once

#include <string>
#include <vector>

#include "bench/report/svg.hpp"

namespace breakwater::bench {

// A figure with the ends of its error bar.
struct Range {
  double value = 0, low = 0, high = 0;
};

// `css` is the class of a colour, "c0" to "c7".
struct Series {
  std::string name, css;
};

struct Bar {
  std::string label;  // above the bar; about 50 characters fit on a phone
  double value = 0;
  std::string css, hint;
  double mark = 0;  // a line across it
};
// Draws horizontal bars on one scale that starts at zero.
Svg bar_chart(const std::string& title, const std::vector<Bar>& bars);

struct Point {
  Range x, y;
  std::string label, hint;
};
struct Curve {
  Series series;
  std::vector<Point> points;  // joined in this order
};
inline constexpr std::size_t kCurveColours = 8;
// Both axes are logarithmic. The caller guarantees at least one point, and values above zero.
Svg curve_chart(const std::string& title, const std::string& x_axis, const std::string& y_axis,
                const std::vector<Curve>& curves);

}  // namespace breakwater::bench

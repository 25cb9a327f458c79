// The charts of a report.
#pragma once

#include <optional>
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

struct BarPart {
  double value = 0;
  std::string css, hint;
};
struct Bar {
  std::string label;                // above the bar; about 50 characters fit on a phone
  std::vector<BarPart> parts;       // side by side; negative ones count as zero
  std::optional<double> mark = {};  // a line across it
};
// Draws horizontal bars on one scale that starts at zero. Marks far beyond the longest bar are left out.
Svg bar_chart(const std::string& title, const std::vector<Bar>& bars, const std::vector<Series>& legend = {});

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

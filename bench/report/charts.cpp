#include "bench/report/charts.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "bench/report/figure.hpp"

namespace breakwater::bench {

namespace {

using Anchor = Svg::Anchor;

constexpr double kTextLine = 18;
constexpr int kAxisMargin = 46, kEndMargin = 24;

// Draws as many names on a line as fit on a phone. Returns the height that they take.
double draw_legend(Svg& svg, const std::vector<Curve>& curves) {
  constexpr double kPhoneWidth = 350, kLetterWidth = 7.5, kSymbolWidth = 28;
  double x = kPhoneWidth, y = 0;
  for (const auto& [series, points] : curves) {
    const double width = kSymbolWidth + kLetterWidth * static_cast<double>(series.name.size());
    if (x + width > kPhoneWidth) x = 0, y += kTextLine;
    svg.label(y - 4, "● " + series.name, "bold " + series.css, x);
    x += width;
  }
  return y + 6;
}

// A logarithmic axis with ticks at 1, 2 and 5 times the powers of ten.
class LogAxis {
 public:
  // Few samples give a very long error bar. It ends at the edge of the plot, without a cap, so that it does not squeeze
  // the points.
  LogAxis(const std::vector<Curve>& curves, Range Point::* coordinate) {
    constexpr double kMaxBar = 2, kRoom = 1.08;
    double low = INFINITY, high = 0;
    for (const Curve& curve : curves) {
      for (const Point& point : curve.points) {
        const Range& range = point.*coordinate;
        low = std::min({low, range.value / kRoom, std::max(range.low, range.value / kMaxBar)});
        high = std::max({high, range.value * kRoom, std::min(range.high, range.value * kMaxBar)});
      }
    }
    for (int power = static_cast<int>(std::floor(std::log10(low))); ticks_.empty() || ticks_.back() < high; ++power) {
      for (const double times : {1, 2, 5}) {
        const double tick = times * std::pow(10, power);
        if (tick <= low) ticks_.clear();
        if (ticks_.empty() || ticks_.back() < high) ticks_.push_back(tick);
      }
    }
  }

  // From 0 to 1.
  double at(double value) const {
    return std::log(std::clamp(value, ticks_.front(), ticks_.back()) / ticks_.front()) /
           std::log(ticks_.back() / ticks_.front());
  }
  bool holds(double value) const { return ticks_.front() <= value && value <= ticks_.back(); }
  const std::vector<double>& ticks() const { return ticks_; }

 private:
  std::vector<double> ticks_;
};

std::string tick_text(double value) { return value < 1 ? fmt::format("{:g}", value) : whole(value); }

}  // namespace

Svg bar_chart(const std::string& title, const std::vector<Bar>& bars) {
  constexpr double kBarHeight = 14, kBarGap = 8;
  double limit = 0, y = 0;
  for (const Bar& bar : bars) limit = std::max({limit, bar.value, bar.mark});
  const auto scaled = [&](double value) { return value > 0 ? value / limit : 0; };
  Svg svg(title);
  for (const Bar& bar : bars) {
    y += kTextLine;
    svg.label(y - 5, bar.label);
    svg.rect(0, y, scaled(bar.value), kBarHeight, bar.css, bar.hint);
    svg.line(scaled(bar.mark), y - 2, scaled(bar.mark), y + kBarHeight + 2, "thick");
    y += kBarHeight + kBarGap;
  }
  return svg;
}

Svg curve_chart(const std::string& title, const std::string& x_axis, const std::string& y_axis,
                const std::vector<Curve>& curves) {
  constexpr double kPlotHeight = 300, kCap = 0.006;
  constexpr std::size_t kTicksOnPhone = 6;
  Svg svg(title, kAxisMargin, kEndMargin);
  const double top = draw_legend(svg, curves) + kTextLine + 10, bottom = top + kPlotHeight;
  const LogAxis x(curves, &Point::x), y(curves, &Point::y);
  const auto y_at = [&](double value) { return bottom - kPlotHeight * y.at(value); };
  svg.label(top - 14, y_axis, "note");
  for (const double tick : y.ticks()) {
    svg.line(0, y_at(tick), 1, y_at(tick), "grid");
    svg.text(0, y_at(tick) + 4, tick_text(tick), Anchor::end, "note", -6);
  }
  for (const double tick : x.ticks()) {
    const std::string text = tick_text(tick);
    const bool is_minor = x.ticks().size() > kTicksOnPhone && !text.contains('1');
    svg.line(x.at(tick), top, x.at(tick), bottom, "grid");
    svg.text(x.at(tick), bottom + kTextLine, text, Anchor::middle, is_minor ? "note minor" : "note");
  }
  svg.text(0.5, bottom + 2 * kTextLine + 2, x_axis, Anchor::middle, "note");
  for (const auto& [series, points] : curves) {
    for (std::size_t i = 0; i < points.size(); ++i) {
      const Point &p = points[i], &before = points[i > 0 ? i - 1 : 0];
      const double at_x = x.at(p.x.value), at_y = y_at(p.y.value);
      svg.line(x.at(before.x.value), y_at(before.y.value), at_x, at_y, "thick pale " + series.css);
      svg.line(x.at(p.x.low), at_y, x.at(p.x.high), at_y, series.css);
      svg.line(at_x, y_at(p.y.low), at_x, y_at(p.y.high), series.css);
      for (const double end : {p.x.low, p.x.high}) {
        if (x.holds(end)) svg.line(x.at(end), at_y - 4, x.at(end), at_y + 4, series.css);
      }
      for (const double end : {p.y.low, p.y.high}) {
        if (y.holds(end)) svg.line(at_x - kCap, y_at(end), at_x + kCap, y_at(end), series.css);
      }
      svg.circle(at_x, at_y, 3.5, series.css, p.hint);
      // The baseline's curve lies below the product's, so its labels go below it.
      if (series.css == "c1") svg.text(at_x, at_y + 17, p.label, Anchor::start, "halo c1", 5);
      else svg.text(at_x, at_y - 8, p.label, Anchor::end, "halo " + series.css, -5);
    }
  }
  return svg;
}

}  // namespace breakwater::bench

#include "bench/report/svg.hpp"

#include <fmt/format.h>

namespace breakwater::bench {

namespace {

std::string attribute(std::string_view name, double value) { return fmt::format(" {}=\"{:.1f}\"", name, value); }

}  // namespace

std::string escaped(std::string_view text) {
  std::string out;
  for (const char c : text) {
    switch (c) {
      case '&': out += "&amp;"; break;
      case '<': out += "&lt;"; break;
      case '>': out += "&gt;"; break;
      case '"': out += "&quot;"; break;
      default: out += c;
    }
  }
  return out;
}

Svg::Svg(double width, double height, std::string_view title) {
  out_ =
      fmt::format("<svg viewBox=\"0 0 {:.1f} {:.1f}\" role=\"img\" aria-label=\"{}\">", width, height, escaped(title));
}

void Svg::element(std::string_view name, const std::string& attributes, std::string_view css, std::string_view hint) {
  out_ += fmt::format("<{}{} class=\"{}\"", name, attributes, css);
  if (hint.empty()) {
    out_ += "/>";
    return;
  }
  out_ += fmt::format("><title>{}</title></{}>", escaped(hint), name);
}

Svg& Svg::rect(double x, double y, double width, double height, std::string_view css, std::string_view hint) {
  element("rect", attribute("x", x) + attribute("y", y) + attribute("width", width) + attribute("height", height), css,
          hint);
  return *this;
}

Svg& Svg::line(double x1, double y1, double x2, double y2, std::string_view css) {
  element("line", attribute("x1", x1) + attribute("y1", y1) + attribute("x2", x2) + attribute("y2", y2), css, {});
  return *this;
}

Svg& Svg::circle(double x, double y, double radius, std::string_view css, std::string_view hint) {
  element("circle", attribute("cx", x) + attribute("cy", y) + attribute("r", radius), css, hint);
  return *this;
}

Svg& Svg::text(double x, double y, std::string_view content, Anchor anchor, std::string_view css) {
  constexpr std::string_view kAnchors[] = {"start", "middle", "end"};
  out_ += fmt::format("<text{}{} text-anchor=\"{}\" class=\"{}\">{}</text>", attribute("x", x), attribute("y", y),
                      kAnchors[static_cast<int>(anchor)], css, escaped(content));
  return *this;
}

std::string Svg::take() { return std::move(out_) + "</svg>"; }

}  // namespace breakwater::bench

// A chart as SVG text. It stretches sideways while its text keeps its size, so it is legible on any screen.
// Colours are CSS classes (charts/chart.css), so it suits light and dark themes.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "gateway/dashboard/page.hpp"

namespace breakwater::charts {

// Makes any bytes the text of an element or an attribute, in XML or HTML. Markup becomes entities, a control
// character "?", and invalid UTF-8 U+FFFD.
std::string escaped(std::string_view text);

// Estimates the width of a bold text in pixels, for a wide font. Only the browser knows the true one.
double text_width(std::string_view text);

// An x is a share of the plot's width, from 0 to 1. A y is in pixels from the top. One thread.
class Svg {
 public:
  enum class Anchor { start, middle, end };
  enum class Direction { right, down, left, up };
  struct Captions {
    std::string_view full, brief;  // either may be empty
  };

  // Screen readers read `title` instead of the drawing. The margins are the pixels beside the plot, for an axis.
  explicit Svg(std::string title, int left_margin = 0, int right_margin = 0);
  // `hint` is the shape's tooltip; it may be empty.
  void rect(double x, double y, double width, double height, std::string_view css, std::string_view hint = {});
  void line(double x1, double y1, double x2, double y2, std::string_view css);
  void circle(double x, double y, double radius, std::string_view css, std::string_view hint = {});
  // `dx` moves the text to the right, in pixels.
  void text(double x, double y, std::string_view content, Anchor anchor, std::string_view css = {}, double dx = 0);
  // A line of text at the left edge of the chart, or `dx` pixels from it.
  void label(double y, std::string_view content, std::string_view css = {}, double dx = 0);

  // Marks the end of a line that would go on in that direction.
  void arrowhead(double x, double y, Direction direction, std::string_view css);

  // A bar with the longest caption that fits into it.
  void band(double x, double y, double width, const Captions& captions, std::string_view css, std::string_view hint);

  // The drawing as an element of a page.
  std::string element() const;
  // A file of its own, with its title above, the paragraphs of `caption` below, and its own background. It is
  // narrow, so that its text is still legible on a phone.
  std::string document(const std::vector<std::string>& caption) const;

 private:
  void add(std::string_view name, const std::string& attributes, std::string_view css, std::string_view hint);

  std::string title_, shapes_;
  int left_margin_, right_margin_;
  double height_ = 0;  // the largest y that any shape reaches, in pixels
};

// Has chart.css, which a page with a chart needs. scripts/cmake/embed.cmake writes the definition.
gateway::WebFiles chart_files();

}  // namespace breakwater::charts

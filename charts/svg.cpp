#include "charts/svg.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <ranges>
#include <utility>

#include "charts/figure.hpp"
#include "core/text/printable.hpp"
#include "gateway/http/json.hpp"

namespace breakwater::charts {

namespace {

// In this order. XML forbids U+FFFE and U+FFFF, although they are valid UTF-8.
constexpr std::pair<std::string_view, std::string_view> kXmlReplacements[] = {
    {"&", "&amp;"}, {"<", "&lt;"}, {">", "&gt;"}, {"\"", "&quot;"}, {"\uFFFE", "\uFFFD"}, {"\uFFFF", "\uFFFD"}};

// The JSON writer replaces each invalid byte with U+FFFD.
std::string with_valid_utf8(std::string_view text) {
  return gateway::Json::parse(gateway::serialize(text)).get<std::string>();
}

}  // namespace

std::string escaped(std::string_view text) {
  std::string valid = with_valid_utf8(text);
  for (const auto& [from, to] : kXmlReplacements)
    valid = valid | std::views::split(from) | std::views::join_with(to) | std::ranges::to<std::string>();
  return printable(std::move(valid));
}

double text_width(std::string_view text) {
  constexpr double kLetter = 7.8;
  return kLetter * static_cast<double>(text.size());
}

Svg::Svg(std::string title, int left_margin, int right_margin)
    : title_(std::move(title)), left_margin_(left_margin), right_margin_(right_margin) {}

void Svg::add(std::string_view name, const std::string& attributes, std::string_view css, std::string_view hint) {
  shapes_ += fmt::format(R"(<{} {} class="{}")", name, attributes, css);
  shapes_ += hint.empty() ? "/>\n" : fmt::format("><title>{}</title></{}>\n", escaped(hint), name);
}

void Svg::rect(double x, double y, double width, double height, std::string_view css, std::string_view hint) {
  add("rect", fmt::format(R"(x="{:.2f}%" y="{:.1f}" width="{:.2f}%" height="{:.1f}")", 100 * x, y, 100 * width, height),
      css, hint);
  height_ = std::max(height_, y + height);
}

void Svg::line(double x1, double y1, double x2, double y2, std::string_view css) {
  add("line", fmt::format(R"(x1="{:.2f}%" y1="{:.1f}" x2="{:.2f}%" y2="{:.1f}")", 100 * x1, y1, 100 * x2, y2), css, {});
  height_ = std::max({height_, y1, y2});
}

void Svg::circle(double x, double y, double radius, std::string_view css, std::string_view hint) {
  add("circle", fmt::format(R"(cx="{:.2f}%" cy="{:.1f}" r="{:.1f}")", 100 * x, y, radius), css, hint);
  height_ = std::max(height_, y + radius);
}

void Svg::text(double x, double y, std::string_view content, Anchor anchor, std::string_view css, double dx) {
  constexpr std::string_view kAnchors[] = {"start", "middle", "end"};
  constexpr double kDescent = 5;
  shapes_ += fmt::format(R"(<text x="{:.2f}%" dx="{:.0f}" y="{:.1f}" text-anchor="{}" class="{}">{}</text>)"
                         "\n",
                         100 * x, dx, y, kAnchors[static_cast<int>(anchor)], css, escaped(content));
  height_ = std::max(height_, y + kDescent);
}

void Svg::label(double y, std::string_view content, std::string_view css, double dx) {
  text(0, y, content, Anchor::start, css, dx - left_margin_);
}

void Svg::arrowhead(double x, double y, Direction direction, std::string_view css) {
  shapes_ += fmt::format(R"svg(<svg x="{:.2f}%" y="{:.1f}" class="cut {}"><path d="M3 0l-8 4.5v-9z" )svg"
                         R"svg(transform="rotate({})"/></svg>)svg",
                         100 * x, y, css, 90 * static_cast<int>(direction));
}

void Svg::band(double x, double y, double width, const Captions& captions, std::string_view css,
               std::string_view hint) {
  constexpr double kHeight = 18, kThinnest = 0.004, kIndent = 4;
  std::string texts;  // chart.css shows the one that suits the bar's width
  double until = 1e4;
  for (const std::string_view caption : {captions.full, captions.brief}) {
    if (caption.empty()) continue;
    const double from = kIndent + 0.9 * text_width(caption);  // its font is small
    const std::string style =
        fmt::format("--room: {:.2f}cqw; --from: {:.0f}px; --until: {:.0f}px", 100 * width, from, until);
    texts += fmt::format(R"(<text x="{}" y="13" style="{}">{}</text>)", kIndent, style, escaped(caption));
    until = from;
  }
  shapes_ += fmt::format(R"(<svg x="{:.2f}%" y="{:.1f}" width="{:.2f}%" height="{}" class="band {}"><title>{}</title>)"
                         R"(<rect width="100%" height="100%"/>{}</svg>)",
                         100 * x, y, 100 * std::max(width, kThinnest), kHeight, css, escaped(hint), texts);
  height_ = std::max(height_, y + kHeight);
}

std::string Svg::element() const {
  return fmt::format(R"(<figure class="chart-area" style="padding: 0 {}px 0 {}px">)"
                     R"(<svg class="chart" width="100%" height="{:.0f}" role="img" aria-label="{}">{}</svg></figure>)",
                     right_margin_, left_margin_, height_, escaped(title_), shapes_);
}

// Draws its own background, because the page around the image may have another theme than the reader's system.
std::string Svg::document(const std::vector<std::string>& caption) const {
  constexpr int kWidth = 440, kPadding = 14, kHeadingLine = 23, kCaptionLine = 16;
  constexpr std::size_t kHeadingBytes = 42, kCaptionBytes = 68;
  constexpr double kOnDesktop = 1.4;
  std::string texts;
  double y = 6;
  const auto add_lines = [&](const std::string& paragraph, std::size_t bytes, int height, std::string_view css) {
    for (const std::string& line : wrapped(paragraph, bytes))
      texts +=
          fmt::format(R"(<text x="{}" y="{:.0f}" class="{}">{}</text>)", kPadding, y += height, css, escaped(line));
  };
  add_lines(title_, kHeadingBytes, kHeadingLine, "heading");
  const double top = y + 10;
  y = top + height_ + 2;
  for (const std::string& paragraph : caption) add_lines(paragraph, kCaptionBytes, kCaptionLine, "note small");
  y += kPadding;

  return fmt::format(R"(<svg xmlns="http://www.w3.org/2000/svg" class="chart" width="{:.0f}" height="{:.0f}" )"
                     R"(viewBox="0 0 {} {:.0f}" role="img">
<title>{}</title><style>{}{}</style><rect width="100%" height="100%" rx="8" class="back"/>{}
<svg x="{}" y="{:.0f}" width="{}" height="{:.0f}" overflow="visible">
{}</svg></svg>
)",
                     kOnDesktop * kWidth, kOnDesktop * y, kWidth, y, escaped(title_),
                     gateway::dashboard_files().at("theme.css"), chart_files().at("chart.css"), texts,
                     kPadding + left_margin_, top, kWidth - 2 * kPadding - left_margin_ - right_margin_, height_,
                     shapes_);
}

}  // namespace breakwater::charts

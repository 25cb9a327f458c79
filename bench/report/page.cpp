#include "bench/report/page.hpp"

#include <fmt/format.h>

#include <cmath>

#include "bench/report/figure.hpp"

namespace breakwater::bench {

namespace {

std::string table_row(std::string_view tag, const Cells& cells) {
  std::string row = "<tr>";
  for (const std::string& cell : cells) {
    const std::size_t end = cell.find('\n');
    const std::string remark = end == std::string::npos ? "" : "<small>" + escaped(cell.substr(end + 1)) + "</small>";
    row += fmt::format("<{0}>{1}{2}</{0}>", tag, escaped(cell.substr(0, end)), remark);
  }
  return row + "</tr>\n";
}

}  // namespace

std::string whole(double value) {
  std::string digits = std::to_string(std::llround(value));
  for (std::size_t at = digits.size(); at > (value < 0 ? 4u : 3u);) digits.insert(at -= 3, ",");
  return digits;
}

std::string ms(double us) { return figure(us / 1000); }

std::string table(const Cells& head, const std::vector<Cells>& rows) {
  constexpr std::size_t kColumnsOnPhone = 5;
  if (rows.empty()) return "";
  std::string body;
  for (const Cells& row : rows) body += table_row("td", row);
  return fmt::format(R"(<div class="wide{}"><table><thead>{}</thead><tbody>{}</tbody></table></div>)",
                     head.size() > kColumnsOnPhone ? " many" : "", table_row("th", head), body);
}

}  // namespace breakwater::bench

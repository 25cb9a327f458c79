#include "bench/report/page.hpp"

#include <fmt/format.h>

#include <cmath>

#include "bench/report/figure.hpp"
#include "bench/report/svg.hpp"

namespace breakwater::bench {

std::string whole(double value) { return std::to_string(std::llround(value)); }
std::string ms(double us) { return figure(us / 1000); }

std::string section(const std::string& heading, const std::string& text, const std::string& content) {
  if (content.empty()) return "";
  return fmt::format("<section><h2>{}</h2><p>{}</p>{}</section>\n", escaped(heading), text, content);
}

std::string table(const Cells& head, const std::vector<Cells>& rows) {
  if (rows.empty()) return "";
  std::string out = "<div class=\"wide\"><table><thead><tr>";
  for (const std::string& cell : head) out += fmt::format("<th>{}</th>", escaped(cell));
  out += "</tr></thead><tbody>";
  for (const Cells& row : rows) {
    out += "<tr>";
    for (const std::string& cell : row) out += fmt::format("<td>{}</td>", escaped(cell));
    out += "</tr>";
  }
  return out + "</tbody></table></div>";
}

}  // namespace breakwater::bench

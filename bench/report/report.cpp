#include "bench/report/report.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "bench/report/figure.hpp"
#include "bench/report/report_style.hpp"
#include "bench/report/sections.hpp"

namespace breakwater::bench {

namespace {

std::string case_remark(const Json& c) {
  if (const std::string reason = text_at(c, "invalid_reason"); !reason.empty())
    return (field_at(c, "throughput_per_s").is_null() ? "not measured: " : "invalid: ") + reason;
  return field_at(c, "insecure") == true ? "insecure" : "";
}

ReportSection case_section(const Json& result) {
  std::vector<Cells> rows;
  for (const Json& c : field_at(result, "cases")) {
    const auto cell = [&](const char* path, std::string (*print)(double)) {
      return field_at(c, path).is_number() ? print(number_at(c, path)) : "–";
    };
    rows.push_back(
        {text_at(c, "name") + "\n" + case_remark(c),
         fmt::format("{}\n{} to {}", cell("throughput_per_s", whole), cell("throughput_spread_per_s/low", whole),
                     cell("throughput_spread_per_s/high", whole)),
         cell("latency_us/p50", ms), cell("latency_us/p99", ms), cell("latency_floor_us", ms),
         cell("cpu_us_per_command", figure), cell("signature_floor_us_per_command", figure),
         cell("requests_per_slot", figure), cell("machine_others_share", percent),
         fmt::format("{}/{}", number_at(c, "valid_windows"), field_at(c, "windows").size())});
  }
  return {
      "All cases",
      fmt::format("In a name, “b” is the number of commands in a call, and “o” the number in flight. Clients sign "
                  "waiting calls together, unless the case is unbundled. Throughput and latency are {} of the valid "
                  "windows. A floor is the lowest cost that the protocol allows on this machine. An insecure case "
                  "omits signatures to show their cost, and survives no liar.",
                  field_at(result, "curve").empty() ? "medians" : "geometric means"),
      {},
      table({"case", "commands a second", "p50 ms", "p99 ms", "latency floor ms", "CPU µs", "CPU floor µs",
             "requests in a slot", "other programs", "valid windows"},
            rows)};
}

ReportSection provenance_section(const Json& result) {
  const auto us = [&](const std::string& name) { return figure(number_at(result, "machine/" + name)) + " µs"; };
  const std::pair<const char*, std::string> facts[] = {
      {"program", origin_of(result)},
      {"host", text_at(result, "machine/host")},
      {"machine", machine_of(result)},
      {"running group", text_at(result, "dir")},
      {"cleanup", text_at(result, "cleanup")},
      {"Ed25519 sign",
       fmt::format("{} alone, {} with all cores busy", us("ed25519_sign_us"), us("ed25519_sign_all_busy_us"))},
      {"Ed25519 verify",
       fmt::format("{} alone, {} with all cores busy", us("ed25519_verify_us"), us("ed25519_verify_all_busy_us"))},
      {"synced transaction",
       fmt::format("{} alone, {} with all stores writing", us("commit_us"), us("commit_us_all_writing"))}};
  std::string list;
  for (const auto& [name, value] : facts) {
    if (!value.empty()) list += fmt::format("<dt>{}</dt><dd>{}</dd>\n", name, escaped(value));
  }
  return {
      "How it was measured",
      fmt::format("{} The load uses the public client, and its bookings stay. Latency counts from the caller’s call. "
                  "Breakwater’s docs/performance.md explains the method.",
                  text_at(result, "dir").empty()
                      ? "The replicas are real processes, which share this machine with the clients."
                      : "The clients ran on this machine, against a running group."),
      {},
      "<dl>" + list + "</dl>"};
}

std::vector<ReportSection> sections_of(const Json& result) {
  std::vector<ReportSection> sections = {cost_section(result),   curve_section(result, false),
                                         region_section(result), curve_section(result, true),
                                         case_section(result),   provenance_section(result)};
  std::erase_if(sections, [](const ReportSection& s) { return !s.chart && s.html.empty(); });
  return sections;
}

std::string paragraph(std::string_view css, const std::string& text) {
  return text.empty() ? "" : fmt::format("<p class=\"{}\">{}</p>\n", css, escaped(text));
}

// Breaks `text` at spaces, into lines that fit below a chart.
void add_caption_lines(std::vector<std::string>& lines, std::string_view text) {
  constexpr std::size_t kLineBytes = 100;
  while (!text.empty()) {
    const std::size_t end = std::min(text.size(), text.size() > kLineBytes ? text.rfind(' ', kLineBytes) : text.size());
    lines.emplace_back(text.substr(0, end));
    text.remove_prefix(std::min(text.size(), end + 1));
  }
}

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

std::string table(const Cells& head, const std::vector<Cells>& rows) {
  constexpr std::size_t kColumnsOnPhone = 5;
  if (rows.empty()) return "";
  std::string body;
  for (const Cells& row : rows) body += table_row("td", row);
  return fmt::format(R"(<div class="wide{}"><table><thead>{}</thead><tbody>{}</tbody></table></div>)",
                     head.size() > kColumnsOnPhone ? " many" : "", table_row("th", head), body);
}

std::string report_page(const Json& result) {
  const std::string sentence = text_at(result, "headline/sentence"), ended = text_at(result, "ended_early");
  std::string page = fmt::format(R"(<!doctype html>
<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
<title>{0}</title><style>{1}{2}</style></head><body><main>
<h1>{0}</h1>
)",
                                 sentence.empty() ? "Breakwater benchmark" : "What Byzantine tolerance costs",
                                 kChartStyle, kPageStyle);
  page += headline_numbers(result) + paragraph("answer", sentence);
  for (const Json& note : field_at(result, "headline/notes")) page += paragraph("warning", text_at(note, ""));
  if (!ended.empty()) page += paragraph("warning", fmt::format("This run ended early: {}.", ended));
  page += paragraph("note", origin_of(result) + " · " + machine_of(result));
  for (const ReportSection& section : sections_of(result)) {
    page += fmt::format("<section><h2>{}</h2>{}", escaped(section.heading), paragraph("note", section.text));
    if (section.chart) page += section.chart->element();
    page += section.html + "</section>\n";
  }
  return page + "</main></body></html>\n";
}

std::optional<std::string> report_chart(const Json& result) {
  for (const ReportSection& section : sections_of(result)) {
    if (!section.chart) continue;
    std::vector<std::string> caption;
    add_caption_lines(caption, text_at(result, "headline/sentence"));
    for (const Json& note : field_at(result, "headline/notes")) add_caption_lines(caption, text_at(note, ""));
    for (const std::string& text : {section.text, origin_of(result), machine_of(result)})
      add_caption_lines(caption, text);
    return section.chart->document(caption);
  }
  return std::nullopt;
}

}  // namespace breakwater::bench

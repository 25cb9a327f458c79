#include "bench/report/report.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "bench/report/charts.hpp"
#include "bench/report/figure.hpp"
#include "bench/report/report_style.hpp"
#include "bench/report/table.hpp"

namespace breakwater::bench {

namespace {

std::string paragraph(std::string_view css, const std::string& text) {
  return text.empty() ? "" : fmt::format("<p class=\"{}\">{}</p>\n", css, escaped(text));
}

// Shows the main cost (the ratio between two groups) of up to three points in large type, if that cost is reliable.
std::string large_numbers(const Json& result) {
  constexpr std::size_t kMaxPoints = 3;
  std::vector<std::string> cards;
  for (const TablePoint& point : table_of(result)) {
    if (point.costs.empty() || field_at(*point.costs.back(), "reliable") != true) continue;
    const Json& cost = *point.costs.back();
    cards.push_back(fmt::format("<div><b>{}</b><strong>{}</strong>{}<small>95 % interval: {}</small></div>\n",
                                escaped(point.title), factor_of(cost),
                                escaped(fmt::format("{}, for {}", figure_name_of(cost), text_at(cost, "what"))),
                                interval_of(cost)));
  }
  if (cards.empty() || table_of(result).size() > kMaxPoints || !text_at(result, "fault").empty()) return "";
  return fmt::format("<div class=\"numbers\">{}</div>\n", fmt::join(cards, ""));
}

std::string table_row(std::string_view tag, const Cells& cells) {
  std::string row = "<tr>";
  for (const std::string& cell : cells) row += fmt::format("<{0}>{1}</{0}>", tag, escaped(cell));
  return row + "</tr>\n";
}

ReportSection table_section(const Json& result) {
  const auto wide_row = [](std::string_view css, const std::string& text) {
    return fmt::format("<tr class=\"{}\"><td colspan=\"{}\"><div>{}</div></td></tr>\n", css, kTableHead.size(),
                       escaped(text));
  };
  std::string body;
  for (const TablePoint& point : table_of(result)) {
    body += wide_row("point", point.heading);
    for (const Cells& row : point.rows) body += table_row("td", row);
    for (const std::string& remark : point.remarks) body += wide_row("remark", remark);
  }
  if (body.empty()) return {};
  return {"All figures",
          table_legend(result),
          {},
          fmt::format(R"(<div class="wide"><table><thead>{}</thead><tbody>{}</tbody></table></div>)",
                      table_row("th", kTableHead), body)};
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
  return {"How it was measured",
          fmt::format("{} The load uses the public client. Latency counts from the time at which a call is due. "
                      "Breakwater’s docs/performance.md explains the method.",
                      text_at(result, "dir").empty()
                          ? "The replicas are real processes, which share this machine with the clients."
                          : "The clients ran on this machine, against a running group."),
          {},
          "<dl>" + list + "</dl>"};
}

std::vector<ReportSection> sections_of(const Json& result) {
  std::vector<ReportSection> sections = {chart_section(result), table_section(result), provenance_section(result)};
  std::erase_if(sections, [](const ReportSection& s) { return !s.chart && s.html.empty(); });
  return sections;
}

}  // namespace

std::string report_page(const Json& result) {
  const std::string ended = text_at(result, "ended_early");
  std::string page = fmt::format(R"(<!doctype html>
<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
<title>{0}</title><style>{1}{2}</style></head><body><main>
<h1>{0}</h1>
)",
                                 "Breakwater benchmark", kChartStyle, kPageStyle);
  const bool is_reliable = field_at(result, "headline/reliable") == true;
  page += large_numbers(result) + paragraph(is_reliable ? "answer" : "rough", text_at(result, "headline/sentence"));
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
  constexpr std::size_t kLineBytes = 104;
  const ReportSection section = chart_section(result);
  if (!section.chart) return std::nullopt;
  std::vector<std::string> texts = {text_at(result, "headline/sentence"), section.text}, caption;
  for (const Json& note : field_at(result, "headline/notes")) texts.push_back(text_at(note, ""));
  texts.insert(texts.end(), {origin_of(result), machine_of(result)});
  for (const std::string& text : texts) std::ranges::move(wrapped(text, kLineBytes), std::back_inserter(caption));
  return section.chart->document(caption);
}

}  // namespace breakwater::bench

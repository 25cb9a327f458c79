#include "gateway/dashboard/page.hpp"

#include <fmt/format.h>

#include <nlohmann/json.hpp>

#include "core/assert.hpp"
#include "crypto/transport_key.hpp"
#include "gateway/http/json.hpp"

namespace breakwater::gateway {

namespace {

std::string as_data_url(std::string_view module) {
  std::string address = "data:text/javascript;charset=utf-8,";
  for (const char c : module) {
    if (std::isalnum(static_cast<unsigned char>(c)) != 0 || std::string_view("(){}[].,;:=+-*/_!|").contains(c))
      address += c;
    else address += "%" + to_hex(as_bytes({&c, 1}));
  }
  return address;
}

// In JSON, '<' occurs only inside strings. It must not end the script element.
std::string for_script(std::string_view json) {
  std::string safe;
  for (const char c : json) safe += c == '<' ? "\\u003c" : std::string_view(&c, 1);
  return safe;
}

std::string fill_template(std::string_view rest, const std::map<std::string_view, std::string>& parts) {
  std::string page;
  for (std::size_t open = 0; (open = rest.find("{{")) != std::string_view::npos;) {
    const std::size_t close = rest.find("}}", open);
    BW_ASSERT(close != std::string_view::npos);
    page.append(rest.substr(0, open)).append(parts.at(rest.substr(open + 2, close - open - 2)));
    rest.remove_prefix(close + 2);
  }
  return page.append(rest);
}

// Adds the modules that `importer` needs, directly or through others.
void add_imports(std::string_view importer, Json& modules) {
  for (const auto& [file, text] : dashboard_files()) {
    const std::string name = fmt::format("dashboard/{}", file);
    if (modules.contains(name) || !importer.contains('"' + name + '"')) continue;
    modules[name] = as_data_url(text);
    add_imports(text, modules);
  }
}

// For web/engines.js and web/receipt.js. `sizes` has an entry for each possible number of replicas.
Json engines_json() {
  Json all = Json::array();
  for (const EngineDescriptor* engine : engines()) {
    Json sizes;
    for (std::uint32_t n = engine->min_replicas; n <= kMaxReplicas; ++n)
      sizes[std::to_string(n)] = {{"faults", engine->quorums(n).f}, {"quorum", engine->quorums(n).quorum}};
    all.push_back({{"name", engine->name},
                   {"title", engine->title},
                   {"viewWord", engine->view_word},
                   {"leaderWord", name_of(engine->leading_role)},
                   {"quorumWord", engine->quorums == Quorums::crash ? "majority" : "quorum"},
                   {"signs", engine->signs},
                   {"electsLeader", engine->elects_leader},
                   {"broadcastsVotes", engine->broadcasts_votes},
                   {"minReplicas", engine->min_replicas},
                   {"sizes", sizes}});
  }
  return all;
}

std::string page_with_events(std::string_view html, const std::string& settings, const std::string& events) {
  const auto files = dashboard_files();
  Json modules = Json::object();
  add_imports(files.at(html), modules);
  const std::map<std::string_view, std::string> parts = {
      {"nonce", to_hex(random_bytes(16))},
      {"style", fmt::format("{}{}", files.at("dygraph.min.css"), files.at("dashboard.css"))},
      {"screen", std::string(files.at("screen.css"))},
      {"dygraphs", std::string(files.at("dygraph.min.js"))},
      {"modules", serialize(Json::object({{"imports", modules}}))},
      {"own_style", std::string(files.at("dashboard.css"))},
      {"report_style", std::string(files.at("report.css"))},
      {"lab_style", std::string(files.at("lab.css"))},
      {"engines", for_script(serialize(engines_json()))},
      {"settings", for_script(settings)},
      {"events", for_script(events)}};
  return fill_template(files.at(html), parts);
}

}  // namespace

std::string dashboard_page(const std::string& settings, const std::string& events) {
  return page_with_events("index.html", settings, events);
}

std::string report_page(const std::string& report, const std::string& events) {
  return page_with_events("report.html", report, events);
}

std::string lab_page(const std::string& settings) { return page_with_events("lab.html", settings, ""); }

std::string receipt_page(const ClusterConfig& cluster) {
  const Chain trusted = cluster.chain();
  Json desks = Json::object();
  for (const auto& [id, client] : cluster.clients) {
    if (client.role == ClientRole::writer || client.role == ClientRole::coordinator)
      desks[std::to_string(id.value)] = client.name;
  }
  Json configurations = Json::array();
  for (const ChainEntry& entry : trusted.entries()) {
    Json keys = Json::object();
    for (const auto& [id, member] : entry.configuration.replicas)
      keys[std::to_string(id.value)] = to_hex(member.key.view());
    configurations.push_back({{"name", to_hex(entry.name.view())},
                              {"number", entry.configuration.number},
                              {"base", std::to_string(entry.base.value)},
                              {"engine", entry.configuration.engine},
                              {"keys", keys}});
  }
  const std::string trust =
      serialize({{"settings", all_settings().size()}, {"configurations", configurations}, {"desks", desks}});
  const auto files = dashboard_files();
  return fill_template(files.at("receipt.html"), {{"nonce", to_hex(random_bytes(16))},
                                                  {"style", std::string(files.at("receipt.css"))},
                                                  {"script", std::string(files.at("receipt.js"))},
                                                  {"trust", for_script(trust)},
                                                  {"engines", for_script(serialize(engines_json()))}});
}

}  // namespace breakwater::gateway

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

// Escapes JSON for a <script> element, which a '<' could end. In JSON, '<' occurs only inside strings.
std::string for_script(std::string_view json) {
  std::string safe;
  for (const char c : json) safe += c == '<' ? "\\u003c" : std::string_view(&c, 1);
  return safe;
}

// Replaces each {{NAME}} with that part or file. A name that is neither, such as a file of the lab, leaves nothing.
std::string fill_template(std::string_view rest, const std::map<std::string_view, std::string>& parts,
                          const WebFiles& files) {
  std::string page;
  for (std::size_t open = 0; (open = rest.find("{{")) != std::string_view::npos;) {
    const std::size_t close = rest.find("}}", open);
    BW_ASSERT(close != std::string_view::npos);
    const std::string_view name = rest.substr(open + 2, close - open - 2);
    page.append(rest.substr(0, open));
    if (parts.contains(name)) page.append(parts.at(name));
    else if (files.contains(name)) page.append(files.at(name));
    rest.remove_prefix(close + 2);
  }
  return page.append(rest);
}

// Adds the modules that `importer` needs, directly or through others.
void add_imports(std::string_view importer, const WebFiles& files, Json& modules) {
  for (const auto& [file, text] : files) {
    const std::string name = fmt::format("dashboard/{}", file);
    if (modules.contains(name) || !importer.contains('"' + name + '"')) continue;
    modules[name] = as_data_url(text);
    add_imports(text, files, modules);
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

}  // namespace

std::string render_page(std::string_view html, const std::string& settings, const std::string& events, WebFiles files) {
  files.merge(dashboard_files());
  Json modules = Json::object();
  add_imports(files.at(html), files, modules);
  return fill_template(files.at(html),
                       {{"nonce", to_hex(random_bytes(16))},
                        {"modules", serialize(Json::object({{"imports", modules}}))},
                        {"engines", for_script(serialize(engines_json()))},
                        {"settings", for_script(settings)},
                        {"events", for_script(events)}},
                       files);
}

std::string dashboard_page(const std::string& settings, const std::string& events) {
  return render_page("index.html", settings, events, {});
}

std::string receipt_page(const ClusterConfig& cluster, bool names_clients) {
  const Chain trusted = cluster.chain();
  Json desks = Json::object();
  for (const auto& [id, client] : cluster.clients) {
    if (names_clients && (client.role == ClientRole::writer || client.role == ClientRole::coordinator))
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
  return render_page("receipt.html", trust, "", {});
}

}  // namespace breakwater::gateway

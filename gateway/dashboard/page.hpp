// Makes the pages of the dashboard, a scenario's report, the lab and receipts. None needs any other address.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "sdk/config/cluster_config.hpp"

namespace breakwater::gateway {

// The embedded files, by name. scripts/cmake/embed.cmake writes the definition.
std::map<std::string_view, std::string_view> dashboard_files();

// `settings` is a JSON object for gateway/web/main.js. An exported page has its `events` inside, as lines.
std::string dashboard_page(const std::string& settings, const std::string& events = "");

// `report` is a JSON object for gateway/web/report.js, and `events` are lines.
std::string report_page(const std::string& report, const std::string& events);

// `settings` is a JSON object for gateway/web/lab.js.
std::string lab_page(const std::string& settings);

// gateway/web/receipt.html, with the public keys of the replicas and the names of the desks inside.
std::string receipt_page(const ClusterConfig& cluster);

}  // namespace breakwater::gateway

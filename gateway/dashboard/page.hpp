// Makes the pages of the dashboard and of receipts. Each page has all its files inside, so it loads nothing else.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "sdk/config/cluster_config.hpp"

namespace breakwater::gateway {

using WebFiles = std::map<std::string_view, std::string_view>;  // their contents, by name

// The files of gateway/web/. scripts/cmake/embed.cmake writes the definition.
WebFiles dashboard_files();

// `settings` is a JSON object for gateway/web/main.js. An exported page has its `events` inside, as lines.
std::string dashboard_page(const std::string& settings, const std::string& events = "");

// Makes a page from the file `html`, which is among `files` or dashboard_files(). The page gets the scripts that it
// imports. In it, {{settings}} and {{events}} stand for those arguments, and {{NAME}} for the file NAME, if it exists.
std::string render_page(std::string_view html, const std::string& settings, const std::string& events, WebFiles files);

// Returns gateway/web/receipt.html, filled with the replicas' public keys. With `names_clients`, it also has the names
// of the clients that may book. Without them, it gives a booking's owner as a number.
std::string receipt_page(const ClusterConfig& cluster, bool names_clients);

}  // namespace breakwater::gateway

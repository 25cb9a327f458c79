// Makes the board's page out of the files in board/. The page needs no other address.
#pragma once

#include <map>
#include <string>
#include <string_view>

namespace breakwater::gateway {

// By name. gateway/embed.cmake writes the definition.
std::map<std::string_view, std::string_view> board_files();

// `settings` is a JSON object for board/main.js. An exported page has its `events` inside, as lines.
std::string board_page(const std::string& settings, const std::string& events = "");

}  // namespace breakwater::gateway

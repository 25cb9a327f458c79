// Suggests the nearest known word for a misspelt word on the command line.
#pragma once

#include <optional>
#include <string>
#include <vector>

namespace breakwater::cli {

// Returns the entry of `known` that is closest to `word`. At most a third of the word's letters may be changed,
// removed, added or swapped. In a tie, the first entry wins.
std::optional<std::string> nearest(const std::string& word, const std::vector<std::string>& known);

}  // namespace breakwater::cli

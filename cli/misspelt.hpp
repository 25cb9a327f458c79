// A word of the command line that nothing has, and the nearest one that something has.
#pragma once

#include <optional>
#include <string>
#include <vector>

namespace breakwater::cli {

// The one of `known` that `word` is most likely to mean: letters changed, left out, added or swapped, in a third of the
// word at most. The first of several.
std::optional<std::string> nearest(const std::string& word, const std::vector<std::string>& known);

}  // namespace breakwater::cli

// Suggests the nearest known word for a misspelt word.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

namespace breakwater {

// Counts the letters to change, remove, add or swap with a neighbour to turn `a` into `b` (optimal string alignment).
inline std::size_t edit_distance(const std::string& a, const std::string& b) {
  std::vector<std::vector<std::size_t>> d(a.size() + 1, std::vector<std::size_t>(b.size() + 1));
  for (std::size_t i = 0; i <= a.size(); ++i) d[i][0] = i;
  for (std::size_t j = 0; j <= b.size(); ++j) d[0][j] = j;
  for (std::size_t i = 1; i <= a.size(); ++i) {
    for (std::size_t j = 1; j <= b.size(); ++j) {
      d[i][j] = std::min({d[i - 1][j] + 1, d[i][j - 1] + 1, d[i - 1][j - 1] + (a[i - 1] == b[j - 1] ? 0 : 1)});
      const bool is_swapped = i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1];
      if (is_swapped) d[i][j] = std::min(d[i][j], d[i - 2][j - 2] + 1);
    }
  }
  return d[a.size()][b.size()];
}

// Returns the entry of `known` that is closest to `word`. At most a third of the word's letters may be changed,
// removed, added or swapped. In a tie, the first entry wins.
inline std::optional<std::string> nearest(const std::string& word, const std::vector<std::string>& known) {
  std::optional<std::string> best;
  std::size_t best_distance = (word.size() + 2) / 3 + 1;
  for (const std::string& candidate : known) {
    const std::size_t changes = candidate.starts_with(word + "-") ? 1 : edit_distance(word, candidate);  // --delay(-ms)
    if (changes >= best_distance) continue;
    best_distance = changes;
    best = candidate;
  }
  return best;
}

}  // namespace breakwater

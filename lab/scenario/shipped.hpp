// The attacks and lessons that are part of the program, by the names that users write.
#pragma once

#include <string>
#include <vector>

#include "lab/scenario/file.hpp"

namespace breakwater::scenario {

struct ShippedFile {
  std::string name;       // such as "two-buyers"
  std::string_view text;  // it lives as long as the program
  bool is_lesson = false;

  Scenario parsed() const { return parse(text, name, Target::simulator).value(); }
};

// The lessons in the order of the course, and then the attacks.
std::vector<ShippedFile> shipped_files();
// Finds an attack or lesson by its name, which may have '_' for '-'.
std::optional<ShippedFile> find_shipped(std::string_view name);

}  // namespace breakwater::scenario

#include "lab/scenario/shipped.hpp"

#include "lab/scenario/embedded_files.hpp"

namespace breakwater::scenario {

namespace {

// "two_buyers.toml" becomes "two-buyers".
std::string name_of_file(std::string_view file) {
  std::string name(file.substr(0, file.rfind(".toml")));
  std::ranges::replace(name, '_', '-');
  return name;
}

}  // namespace

// A lesson's file name begins with its number, which is not part of the lesson's name.
std::vector<ShippedFile> shipped_files() {
  std::vector<ShippedFile> all;
  for (const auto& [file, text] : lesson_files())
    all.push_back({name_of_file(file.substr(file.find('_') + 1)), text, true});
  for (const auto& [file, text] : attack_files()) all.push_back({name_of_file(file), text});
  return all;
}

std::optional<ShippedFile> find_shipped(std::string_view name) {
  const std::vector<ShippedFile> all = shipped_files();
  const auto found = std::ranges::find(all, name_of_file(name), &ShippedFile::name);
  return found != all.end() ? std::optional(*found) : std::nullopt;
}

}  // namespace breakwater::scenario

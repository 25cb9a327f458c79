#include "cli/without_lab.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "sdk/config/user_error.hpp"

namespace breakwater::cli {

namespace {

constexpr std::string_view kLabCommands[] = {"bench", "contrast", "fault",    "lab", "links",
                                             "load",  "replay",   "scenario", "sim"};
constexpr std::string_view kLabOptions[] = {"--fault-injection", "--byzantine", "--play"};

UserError needs_lab(const std::string& what) {
  return UserError(
      fmt::format("{} needs the lab, and this program was built without it; use the released program, or "
                  "build with -DBREAKWATER_LAB=ON",
                  what));
}

}  // namespace

void refuse_lab_words(const std::vector<std::string_view>& words) {
  bool has_command = false;
  for (std::size_t i = 0; i < words.size() && words[i] != "--"; ++i) {
    const std::string_view name = words[i].substr(0, words[i].find('='));
    if (std::ranges::count(kLabOptions, name) > 0) throw needs_lab(std::string(name));

    if (words[i] == "--dir" || words[i] == "--timeout") {
      ++i;  // the option's value is not a command
    } else if (!has_command && !name.starts_with('-') && name != "help") {
      if (std::ranges::count(kLabCommands, name) > 0) throw needs_lab(fmt::format("'{}'", name));
      has_command = true;
    }
  }
}

void refuse_lab_cluster(const ClusterConfig& config, const std::filesystem::path& file) {
  if (config.switches() == 0) return;
  throw needs_lab(
      fmt::format("{}: a group with {}", file.string(), config.fault_injection ? "fault injection" : "[bench]"));
}

}  // namespace breakwater::cli

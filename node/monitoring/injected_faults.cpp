#include "node/monitoring/injected_faults.hpp"

#include <fstream>

namespace breakwater {

namespace {
constexpr const char *kMutantSetting = "mutant", *kMarkSetting = "marked_as_liar";
}  // namespace

bool is_lying_strategy(std::string_view strategy) {
  const std::string_view name = strategy.substr(0, strategy.find(':'));
  return !name.empty() && name != "silent" && name != "slow";
}

bool marks_configuration(const std::filesystem::path& mark, std::uint32_t configuration) {
  std::error_code unknown;
  std::uint32_t marked = 0;
  return std::filesystem::is_regular_file(mark, unknown) && std::ifstream(mark) >> marked && marked == configuration;
}

bool is_marked_as_byzantine(const std::filesystem::path& data_dir, std::uint32_t configuration) {
  return marks_configuration(data_dir / kByzantineMark, configuration) ||
         marks_configuration(data_dir / kMutantMark, configuration);
}

InjectedFaults InjectedFaults::of(const StatusReport& report) {
  constexpr std::size_t kLongestName = 40;  // a Byzantine replica may send any text
  const auto name = report.settings.find(kMutantSetting);
  return {.mutant = name == report.settings.end() ? "" : name->second.substr(0, kLongestName),
          .is_marked = report.settings.contains(kMarkSetting)};
}

void InjectedFaults::add_to(StatusReport& report) const {
  if (!mutant.empty()) report.settings[kMutantSetting] = mutant;
  if (is_marked) report.settings[kMarkSetting] = "true";
}

}  // namespace breakwater

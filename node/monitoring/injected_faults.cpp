#include "node/monitoring/injected_faults.hpp"

#include <fstream>

#include "core/text/plural.hpp"

namespace breakwater {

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

std::string lies_in_words(std::uint64_t lies) {
  return lies == 0 ? "never broke the protocol" : "broke the protocol " + plural(lies, "time");
}

}  // namespace breakwater

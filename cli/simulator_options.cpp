#include "cli/simulator_options.hpp"

#include <fmt/format.h>

#include <iostream>

#include "core/mutant.hpp"
#include "core/text/whole_number.hpp"
#include "lab/scenario/mutants.hpp"
#include "sdk/config/user_error.hpp"

namespace breakwater::cli {

std::pair<std::uint64_t, std::uint64_t> parse_seeds(const std::string& text) {
  const std::size_t dots = text.find("..");
  const auto number = [&](const std::string& part) -> std::uint64_t {
    const std::uint64_t value = whole_number(part).value_or(0);
    if (value == 0) throw UserError(fmt::format("--seeds: '{}' is not A..B with A and B from 1", text));
    return value;
  };
  const std::uint64_t first = number(text.substr(0, dots));
  const std::uint64_t last = dots == std::string::npos ? first : number(text.substr(dots + 2));
  if (last < first) throw UserError(fmt::format("--seeds: '{}' counts down; write the lower seed first", text));
  return {first, last};
}

Option add_mutant_option(Subcommand command, std::string& name) {
  return command.add_option("--mutant", name, "remove a rule from the protocol: a name of 'scenario mutants', or none")
      .not_empty("must name a mutant, or none");
}

std::string choose_mutant(std::string option, const std::string& in_file) {
  if (option.empty()) option = requested_mutant();
  const auto found = or_throw(scenario::find_mutant(option.empty() ? in_file : option));
  if (!found.name.empty())
    std::cerr << fmt::format("breakwater: the mutant '{}' is on: {}\n", found.name, found.summary);
  return found.name;
}

}  // namespace breakwater::cli

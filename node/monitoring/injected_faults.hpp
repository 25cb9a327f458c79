// How a replica makes known that fault injection has made it faulty, so that every verdict can count it.
#pragma once

#include <filesystem>
#include <string>

#include "net/codec/status.hpp"

namespace breakwater {

// False for no strategy, and for one that only withholds or delays messages, as a crash or a bad link does.
bool is_lying_strategy(std::string_view strategy);

// A replica counts as a liar until it has new keys (docs/protocol.md, "When the lying ends"). So these files in its
// data directory hold the number of the last configuration in which it was told to lie, or ran a mutant.
inline constexpr std::string_view kByzantineMark = "byzantine", kMutantMark = "mutant";
// Whether the file `mark` names this configuration. False if it cannot be read.
bool marks_configuration(const std::filesystem::path& mark, std::uint32_t configuration);
// Whether either mark in `data_dir` does.
bool is_marked_as_liar(const std::filesystem::path& data_dir, std::uint32_t configuration);

// The fields of a report are fixed by the wire version. So these two facts travel among its settings, where older
// programs ignore them.
struct InjectedFaults {
  std::string mutant;      // the one that the replica runs now, or empty
  bool is_marked = false;  // as a liar, in the report's configuration

  static InjectedFaults of(const StatusReport& report);
  void add_to(StatusReport& report) const;
};

}  // namespace breakwater

// How a replica records that fault injection has made it faulty, so that health checks and audits can count it.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string_view>

namespace breakwater {

// Whether a strategy sends false messages. One that only withholds or delays them acts like a crash or a bad link.
bool is_lying_strategy(std::string_view strategy);

// A replica counts as Byzantine until it has new keys (docs/design/pbft.md, "When the lying ends"). So these files in
// its data directory hold the last configuration in which it was told to lie, or ran a mutant (a deliberate bug).
inline constexpr std::string_view kByzantineMark = "byzantine", kMutantMark = "mutant";
// Whether the file `mark` holds this configuration number. False if the file cannot be read.
bool marks_configuration(const std::filesystem::path& mark, std::uint32_t configuration);
// Whether either of the two files in `data_dir` holds this configuration number.
bool is_marked_as_byzantine(const std::filesystem::path& data_dir, std::uint32_t configuration);

// A replica has this among StatusReport::debug_counters while its links to the clients are cut. Queries still reach it.
inline constexpr const char* kCounterOfCutClients = "clients_cut_off";

// Such as "broke the protocol 12 times". It does not say "lied", because withheld and delayed messages count too.
std::string lies_in_words(std::uint64_t lies);

}  // namespace breakwater

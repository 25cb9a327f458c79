// The ready-made Byzantine strategies, by name. ReplicaFaults (faults/adversary/replica_faults.hpp) plays them.
#pragma once

#include <expected>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/engine/engine.hpp"
#include "crypto/signer.hpp"
#include "pbft/config.hpp"
#include "raft/config.hpp"
#include "replica/replica.hpp"

namespace breakwater::adversary {

// The protocol of the lying engine. Strategies have the same names in both protocols, but some apply to only one.
enum class ProtocolKind : std::uint8_t { pbft, raft };

// "NAME[:key=value,...]", as --byzantine takes it.
struct Strategy {
  std::string name;
  std::map<std::string, std::string> options;  // as given; each is one that the strategy knows
  SequenceNumber from;                         // option `from`: honest before this slot
  std::optional<std::uint64_t> own_option;     // the value of this strategy's own option, if given
  std::uint64_t tick_ms = 10;                  // the length of the replica's tick; never 0
  bool deposes = false;                        // under Raft: a liar that must lead deposes the leader first
  bool overstays = false;                      // under PBFT: as the primary, it does not hand over after its term
  std::string text;                            // the full argument, for the log and the status
};

// The strategies that can be used in this kind of group.
std::vector<std::string_view> strategy_names(ProtocolKind group = ProtocolKind::pbft);

// One strategy, as `fault list` explains it. The texts live as long as the program.
struct StrategyDescription {
  std::string_view name;
  std::string_view summary;  // what the replica does, as one plain line without a full stop
  std::string_view option;   // such as "delay_ms=MILLISECONDS"; empty if it takes only from=SLOT, as all do
  bool in_raft;              // every strategy applies to PBFT
};
std::vector<StrategyDescription> strategy_descriptions();

// The error is one line that names the problem and lists the valid names.
std::expected<Strategy, std::string> parse_strategy(std::string_view text, ProtocolKind group = ProtocolKind::pbft);

}  // namespace breakwater::adversary

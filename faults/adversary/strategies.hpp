// Byzantine strategies: small decorators around a correct engine's outbox and inbox, or around its answers to clients.
#pragma once

#include <expected>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/engine.hpp"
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
  std::string text;                            // the full argument, for the log and the status
};

// The strategies that can be used in this kind of group.
std::vector<std::string_view> strategy_names(ProtocolKind group = ProtocolKind::pbft);

// The error is one line that names the problem and lists the valid names.
std::expected<Strategy, std::string> parse_strategy(std::string_view text, ProtocolKind group = ProtocolKind::pbft);

// Wraps `correct` in a lying engine. The liar changes only outgoing messages, and persists what the correct engine
// persists. It is deterministic. `signer` must outlive it and signs only as this replica. Returns `correct` itself if
// the strategy lies only to clients.
std::unique_ptr<Engine> decorate(std::unique_ptr<Engine> correct, const Strategy& strategy, const pbft::Config& config,
                                 Signer& signer);
// The same for Raft, where nothing is signed. If only a leader can tell the lie, the liar first gets itself elected.
std::unique_ptr<Engine> decorate(std::unique_ptr<Engine> correct, const Strategy& strategy, const raft::Config& config);

// Returns a sender that lies to clients or to replicas that fetch state, or null if the strategy has no such lies.
// `honest` must outlive the sender.
std::unique_ptr<MessageSender> decorate_sender(MessageSender& honest, const Strategy& strategy);

}  // namespace breakwater::adversary

// Everything that shared code knows about an engine. Each engine defines one descriptor in its own folder, and
// sdk/engines.hpp registers it. What only the lab needs is in lab/lab_descriptor.hpp.
#pragma once

#include <algorithm>
#include <span>

#include "core/engine/engine.hpp"
#include "crypto/authenticator.hpp"
#include "replica/proof_format.hpp"
#include "replica/reconfig/settings.hpp"
#include "replica/routing_policy.hpp"

namespace breakwater {

struct ChainEntry;     // replica/reconfig/chain.hpp
struct Configuration;  // replica/reconfig/configuration.hpp
struct MessageScope;   // replica/tracing.hpp
struct MessageTrace;   // likewise

// What a replica process or the simulator gives to the engine of one replica in one configuration.
struct EngineContext {
  Digest group;                   // the group's id, which clients sign
  const ChainEntry& chain_entry;  // the configuration; valid only during the call of make_factory
  ReplicaId self;
  Signer& signer;            // it outlives the factory and its engines
  std::uint64_t secret = 0;  // a random number that no other replica knows
  // For fault injection: the engine need not wait for its peers to show that its store is not an old copy.
  bool trusts_store = false;
};

// One of the optional ProtocolSettings, with its comments in cluster.toml.
struct EngineSetting {
  std::string_view name;
  std::string_view comment_above = {}, comment_beside = {};
};

// A constant that lives as long as the program; any thread may use it. An engine must set `name`, `title`,
// `make_factory`, `encode`, `decode` and `proofs`. The defaults describe an engine with a leader and trusted members.
struct EngineDescriptor {
  std::string_view name;   // for cluster.toml and --engine; at most 32 bytes
  std::string_view title;  // the name as it is written in sentences

  // --- the fault model

  Quorums (*quorums)(std::uint32_t n) = Quorums::crash;
  std::uint32_t min_replicas = 3;  // also the default size of a group
  std::string_view size_hint = "2f+1 survive f crashes";
  std::string_view fault_model_text = "may crash; none may lie";  // printed after "1 of 3"
  // If true, members sign their votes and replies, and clients sign their requests. If false, all trust the channel.
  // Only an engine that signs is expected to survive lies.
  bool signs = false;

  // --- roles and words

  ReplicaRole leading_role = ReplicaRole::leader;      // the role of the replica that orders requests
  ReplicaRole following_role = ReplicaRole::follower;  // of the other working replicas
  std::string_view view_word = "view";                 // what the engine calls a ViewNumber
  std::string_view slot_word = "slot";                 // what it calls a SequenceNumber
  // If true, a view has no leader until one wins an election. If false, Quorums::in_turn() gives each view's leader.
  bool elects_leader = false;

  // --- settings

  std::span<const EngineSetting> settings = {};
  // The setting that says how long members wait for a silent leader.
  std::uint32_t ProtocolSettings::* leader_timeout_ms = &ProtocolSettings::election_timeout_ms;
  // Optional. Returns "NAME must ..." if the settings contradict each other. Each of them is within its range.
  std::optional<std::string> (*settings_error)(const ProtocolSettings&) = nullptr;
  // Optional. Returns one line with the fix if a message might be longer than `max_bytes`, or else an empty string.
  std::string (*message_size_error)(const Configuration&, std::uint64_t max_bytes) = nullptr;

  // --- a replica

  // Makes the factory of one replica's engines. Never returns null.
  std::unique_ptr<EngineFactory> (*make_factory)(const EngineContext&) = nullptr;
  // The codec of the engine's own messages. Put a constant of the engine in bytes 4 to 7 of each frame, to tell it from
  // frames of state transfer and reconfiguration. `decode` gets hostile input, and authenticates nothing.
  Bytes (*encode)(const Message&) = nullptr;
  std::expected<MessagePtr, RejectReason> (*decode)(ByteView frame, const Configuration&) = nullptr;

  // --- a client

  // Optional. Without it, clients use a plain RoutingPolicy.
  std::unique_ptr<RoutingPolicy> (*make_routing_policy)(const Quorums&) = nullptr;

  // --- the engine's normal case, from which `bench` derives its lower bounds, and the health check finds broken links

  // How many rounds of votes a slot needs; 0 if the leader decides alone. A proposal counts as the leader's first vote.
  std::uint32_t vote_phases = 0;
  // If true, every member hears all others, counts the votes, and replies to clients. If false, only the leader does.
  bool broadcasts_votes = false;

  // --- the dashboard's diagrams, and the rules of scenarios

  // Both are optional. They get the messages of all engines, and return nothing for those of another engine.
  std::optional<MessageScope> (*scope_of)(const Message&) = nullptr;
  std::optional<MessageTrace> (*trace_of)(const Message&) = nullptr;

  // --- the audit, exports and evidence

  const ProofFormat& proofs;

  // --- what follows from the members above

  bool has(const Setting& setting) const {
    return !setting.is_optional || std::ranges::count(settings, setting.name, &EngineSetting::name) > 0;
  }
  // Says which faults the group survives, as in "1 of 3 may crash; none may lie". Some sizes survive extra crashes.
  std::string survives(const Quorums& group) const {
    std::string text = std::to_string(group.f) + " of " + std::to_string(group.n) + " " + std::string(fault_model_text);
    const std::uint32_t crashes = group.n - group.live_quorum();
    if (crashes > group.f) text += ", and " + std::to_string(crashes - group.f) + " more may crash";
    return text;
  }
  std::unique_ptr<RoutingPolicy> routing_policy(const Quorums& group) const {
    return make_routing_policy != nullptr ? make_routing_policy(group) : std::make_unique<RoutingPolicy>(group, signs);
  }
  // Returns the authenticator of a replica's input. `factory` and `checker` must outlive it. `group` is the group id.
  std::unique_ptr<GateAuthenticator> authenticator(const EngineFactory& factory, const SignatureChecker& checker,
                                                   const Digest& group) const {
    if (!signs) return std::make_unique<ChannelAuthenticator>();
    const auto is_sound = [&factory](const Message& message) { return factory.is_sound(message); };
    return std::make_unique<SignatureAuthenticator>(checker, group, is_sound);
  }
};

// The registered engines, the default first. A configuration gives its engine by name, so code in replica/ must look
// names up. These three functions are only declared here; sdk/engines.cpp defines them.
std::span<const EngineDescriptor* const> engines();
// Returns null for a name that no engine has.
const EngineDescriptor* find_engine(std::string_view name);
// Returns the names of all engines, for an error message: each between two `quote`s, joined by " or ".
std::string engine_names(std::string_view quote = "\"");

// The smallest group that the lab may run. To show why, it may be too small to survive a liar; `init` refuses that.
inline std::uint32_t min_lab_replicas(const EngineDescriptor& engine) {
  return engine.quorums == Quorums::byzantine ? 3 : engine.min_replicas;
}

}  // namespace breakwater

// The chain of a group's configurations: a trusted first one, and the signed reconfigurations that lead to the latest.
#pragma once

#include <deque>
#include <expected>
#include <functional>
#include <span>
#include <vector>

#include "crypto/statement.hpp"
#include "replica/reconfig/configuration.hpp"

namespace breakwater {

// Signatures on one statement, by the id of each signer.
using Signatures = std::map<std::uint32_t, Signature>;
void encode(Writer& out, const Signatures& signatures);
Signatures decode_signatures(Reader& in);

// Where one configuration ends and the next begins.
struct Reconfiguration {
  Digest previous;      // the name (see name()) of the configuration that ends
  SequenceNumber slot;  // its last slot
  Digest root;          // the Merkle root of the state after that slot
  Configuration next;
  Signatures votes = {};  // the end certificate: the ending configuration's members sign statement()

  // The digest that identifies `next`. It covers all fields but the votes.
  Digest name() const;
  // What a member of the ending configuration signs.
  Statement statement(std::uint32_t signer) const;
};
void encode(Writer& out, const Reconfiguration& reconfiguration);
Reconfiguration decode_reconfiguration(Reader& in);
void encode(Writer& out, std::span<const Reconfiguration> reconfigurations);
std::vector<Reconfiguration> decode_reconfigurations(Reader& in, std::size_t limit);

// What `signer` signs when `configuration` ends at `slot`, and the one named `next` follows.
Statement end_statement(const Digest& configuration, ReplicaId signer, SequenceNumber slot, const Digest& next);

// A configuration in its place in the log. It decides the slots after `base`.
struct ChainEntry {
  Configuration configuration;
  Digest name;  // a digest that identifies it in its members' statements; the group's id for the first configuration
  SequenceNumber base;

  // Returns the keys of this configuration's members, and the clients of `group`.
  Roster roster(const Roster& group) const;
};

// The state from which a restored group begins. In any other group both fields are zero, and the state is empty.
struct FirstState {
  SequenceNumber slot;  // the group decides the slots after this one
  Digest root;
  bool operator==(const FirstState&) const = default;
};

// A verified chain of configurations. It only grows, and references to its entries stay valid. One thread.
class Chain {
 public:
  Chain(const Digest& group, Configuration first, const FirstState& state = {})
      : entries_{{std::move(first), group, state.slot}}, first_state_(state) {}

  const Digest& group() const { return entries_.front().name; }
  const FirstState& first_state() const { return first_state_; }
  const std::deque<ChainEntry>& entries() const { return entries_; }
  const ChainEntry& latest() const { return entries_.back(); }
  // Whether a configuration after the one with this number has replaced, removed or pardoned the member.
  // Configurations after `up_to` do not count.
  bool is_cleared_after(std::uint32_t number, ReplicaId id, std::uint32_t up_to = UINT32_MAX) const;
  const std::vector<Reconfiguration>& reconfigurations() const { return reconfigurations_; }

  // Returns the configuration with this name, or null.
  const ChainEntry* named(const Digest& name) const;
  // The configuration that decides slot `n`.
  const ChainEntry& of_slot(SequenceNumber n) const;
  // Returns the reconfigurations that follow the configuration `name`. Empty for the latest, or for an unknown name.
  std::span<const Reconfiguration> after(const Digest& name) const;
  // Returns the reconfiguration that ends a configuration, or null for the latest. Valid until the chain grows.
  const Reconfiguration* end_of(const ChainEntry& chain_entry) const;
  // Returns the latest configuration in which a member has this key, or null.
  const ChainEntry* entry_with_key(const TransportPublicKey& key) const;

  // Checks a reconfiguration and appends it. The error is a few words about the reconfiguration.
  std::expected<void, std::string> add(const Reconfiguration& reconfiguration);
  // Skips the reconfigurations that are known, and appends the others. After an error, the earlier ones stay appended.
  std::expected<void, std::string> follow(std::span<const Reconfiguration> reconfigurations);
  // Returns the part of this chain that ends with `last`, which must be one of its configurations.
  Chain up_to(const ChainEntry& last) const;

 private:
  std::deque<ChainEntry> entries_;
  std::vector<Reconfiguration> reconfigurations_;  // reconfigurations_[i] ends entries_[i]
  FirstState first_state_;
};

// Checks the certificate of an archived slot. It is empty for a configuration whose slots have none.
using SlotChecker = std::function<bool(ByteView record)>;
using SlotCheckerOf = std::function<SlotChecker(const ChainEntry&)>;

}  // namespace breakwater

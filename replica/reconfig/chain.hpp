// The chain: a first configuration that its reader trusts, and the borders that lead from there to the latest one.
#pragma once

#include <deque>
#include <expected>
#include <span>
#include <vector>

#include "replica/reconfig/configuration.hpp"
#include "crypto/statement.hpp"

namespace breakwater {

// Signatures on one statement, by the id of each signer.
using Signatures = std::map<std::uint32_t, Signature>;
void encode(Writer& out, const Signatures& signatures);
Signatures decode_signatures(Reader& in);

// Where one configuration ends and the next begins.
struct Border {
  Digest previous;      // the name of the configuration that ends
  SequenceNumber slot;  // its last slot
  Digest root;          // of the state after that slot
  Configuration next;
  // After a disaster, operators begin `next` from a checkpoint. The members of `previous` did not agree to that.
  bool is_break = false;
  Signatures votes = {};  // the end certificate; for a break, the operators' signatures

  // The name of `next`. It covers everything but the votes.
  Digest name() const;
  // What a member of the ending configuration signs. For a break, `signer` is an operator.
  Statement statement(std::uint32_t signer) const;
};
void encode(Writer& out, const Border& border);
Border decode_border(Reader& in);
void encode(Writer& out, std::span<const Border> borders);
std::vector<Border> decode_borders(Reader& in, std::size_t most);

// What `signer` signs when `configuration` ends at `slot`, and the one named `next` follows.
Statement end_statement(const Digest& configuration, ReplicaId signer, SequenceNumber slot, const Digest& next);

// A configuration in its place in the log. It decides the slots after `base`.
struct Era {
  Configuration configuration;
  Digest name;  // members sign it in every statement; the first era has the group's id as its name
  SequenceNumber base;

  // Returns the keys of this era's members, and the clients of `group`.
  Roster roster(const Roster& group) const;
};

// It only grows, and references to its eras stay valid meanwhile. One thread.
class Chain {
 public:
  Chain(const Digest& group, Configuration first) : eras_{{std::move(first), group, SequenceNumber(0)}} {}

  const Digest& group() const { return eras_.front().name; }
  const std::deque<Era>& eras() const { return eras_; }
  const Era& latest() const { return eras_.back(); }
  const std::vector<Border>& borders() const { return borders_; }

  // Null for a name that is not in this chain.
  const Era* named(const Digest& name) const;
  // The era that decides slot `n`.
  const Era& of_slot(SequenceNumber n) const;
  // The borders from the end of that era on. Empty for the latest era and for an unknown name.
  std::span<const Border> after(const Digest& name) const;
  // Null for the latest era. The pointer is valid until the chain grows.
  const Border* end_of(const Era& era) const;
  // Returns the latest era in which a member has this key, or null.
  const Era* era_with(const CurvePublicKey& key) const;

  // Who says that a break happened? Nobody who is heard over the network can prove one.
  enum class Breaks : std::uint8_t { refused, trusted };
  // Checks a border and appends it. The error is a few words about the border.
  std::expected<void, std::string> add(const Border& border, Breaks breaks);
  // Skips the borders that are known, and appends the others. After an error, the earlier ones stay appended.
  std::expected<void, std::string> follow(std::span<const Border> borders, Breaks breaks = Breaks::refused);
  // Returns the part of this chain that ends with `last`, which must be one of its eras.
  Chain up_to(const Era& last) const;

 private:
  std::deque<Era> eras_;
  std::vector<Border> borders_;  // borders_[i] ends eras_[i]
};

}  // namespace breakwater

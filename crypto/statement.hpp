// A Statement is the one canonical byte string that replicas and clients sign, whatever the message.
#pragma once

#include <optional>
#include <string_view>

#include "core/bytes.hpp"
#include "core/ids.hpp"
#include "core/request.hpp"

namespace breakwater {

enum class StatementKind : std::uint8_t {
  request = 1,
  pre_prepare = 2,
  prepare = 3,
  commit = 4,
  checkpoint = 5,
  view_change = 6,
  new_view = 7,
  reply = 8,
  // Only the signatures of these two are sent or stored (replica/reconfig/). No decoder accepts the statements.
  end_vote = 9,
  ready = 10,
};
std::string_view name_of(StatementKind kind);

enum class SignerRole : std::uint8_t { replica = 1, client = 2 };

// These check that an untrusted byte is a valid value of the enum.
bool is_statement_kind(std::uint8_t kind);
bool is_signer_role(std::uint8_t role);

// Identifies a signer. Replicas and clients are numbered separately.
struct Signatory {
  SignerRole role;
  std::uint32_t id;
  KeyVersion version = {};  // always 0 for a replica
  auto operator<=>(const Signatory&) const = default;
};

// Layout (little-endian, 102 bytes):
//   "breakwater/1" 12 | kind u8 | cluster id 32 | role u8 | signer u32 | key version u32 | view u64 |
//   sequence u64 | digest 32
// A field that a kind does not use is zero. What the digest covers, per kind:
//   request: the body, sequence = request number   pre_prepare, prepare, commit: the batch
//   checkpoint: the state root                     view_change, new_view: the canonical body
//   reply: the Merkle root of the slot's results
//   end_vote: the next configuration's name        ready: the plan and the state root
// `cluster` is the group's id in a request. In a member's statement it is the digest that identifies the configuration.
struct Statement {
  static constexpr std::size_t kBytes = 102;

  StatementKind kind;
  Digest cluster;
  Signatory signer;
  ViewNumber view;
  SequenceNumber sequence;
  Digest digest;

  auto operator<=>(const Statement&) const = default;
  std::array<std::uint8_t, kBytes> encode() const;
  // Returns nothing for a wrong length, tag, kind or role, and for a replica with a key version.
  static std::optional<Statement> decode(ByteView bytes);
};

struct SignedStatement {
  Statement statement;
  Signature signature;
  auto operator<=>(const SignedStatement&) const = default;
};
inline constexpr std::size_t kSignedStatementBytes = Statement::kBytes + Signature::kSize;

void encode(Writer& out, const SignedStatement& signed_statement);
// Marks the reader as failed if the bytes are not a statement.
SignedStatement decode_signed_statement(Reader& in);

Statement request_statement(const Digest& cluster, const Request& request);

}  // namespace breakwater

// Certificates: one statement signed by a quorum of distinct signers.
#pragma once

#include <vector>

#include "core/quorum.hpp"
#include "crypto/signed_message.hpp"
#include "crypto/statement.hpp"

namespace breakwater {

inline constexpr std::size_t kMaxSigners = 64;  // bound on what a decoder accepts; groups are smaller

// `statement.signer` is unused (zero). Each signer signed the statement with its own identity in that field.
struct Certificate {
  struct Entry {
    ReplicaId signer;
    Signature signature;
    auto operator<=>(const Entry&) const = default;
  };
  Statement statement;
  std::vector<Entry> entries;  // ascending by signer, each once

  SignedStatement signed_by(const Entry& entry) const;
  // True if there are `min_signers` signers or more, and they are ascending, distinct and members.
  bool has_distinct_signers(std::size_t min_signers, const Quorums& quorums) const;
  auto operator<=>(const Certificate&) const = default;
};

// Returns the statement with its signer set to zero, as a certificate stores it.
Statement without_signer(Statement statement);
// Layout: the statement, the number of entries u32, and for each: signer u32, zero u32, signature.
void encode(Writer& out, const Certificate& certificate);
Certificate decode_certificate(Reader& in);
void list_carried(std::vector<CarriedSignature>& out, const Certificate& certificate, SignatureScope carriage);

}  // namespace breakwater

// A receipt is the outcome of one request, signed by f+1 replicas. It can be verified offline with only public keys.
#pragma once

#include <expected>
#include <string>

#include "core/results.hpp"
#include "crypto/certificate.hpp"
#include "crypto/hash/digest.hpp"
#include "crypto/hash/merkle.hpp"
#include "crypto/roster.hpp"

namespace breakwater {

// Returns a request's leaf in the Merkle tree of its slot's results. Each executed request has one, in batch order.
inline Digest result_leaf(ClientId client, RequestNumber number, const Digest& request, const Results& results) {
  return hash("result", Writer().u32(client.value).u64(number.value).fixed(request).raw(results.encoded()).bytes());
}

// What a replica signs once per slot: the Merkle root of its results.
inline Statement reply_statement(const Digest& cluster, const Signatory& signer, SequenceNumber slot,
                                 const Digest& root) {
  return {StatementKind::reply, cluster, signer, ViewNumber(0), slot, root};
}

struct Receipt {
  ClientId client;
  RequestNumber number;
  Bytes body;                  // the request's commands (core/request.hpp)
  std::vector<Bytes> results;  // one per command
  MerklePath path;             // from this request's leaf to the root that `replies` signs
  Certificate replies;         // the slot's reply statement; exactly f+1 distinct replicas

  SequenceNumber sequence() const { return replies.statement.sequence; }
};

// A longer file cannot be a receipt. The size of results is limited where they are made (replica/application.hpp).
inline constexpr std::size_t kMaxReceiptBytes = 8 * 1024 * 1024;

// Canonical layout: "breakwater-receipt/1\n" | client u32 | request number u64 | body blob | results u32, each a blob |
// path: index u32, leaves u32, siblings u32, each 32 | the certificate: reply statement 102, signers u32, each
// (id u32, zero u32, signature 64), ascending. Each receipt has exactly one encoding.
Bytes encode(const Receipt& receipt);
// Returns nothing unless encode() could have produced these bytes. It does not check that the receipt is valid.
std::optional<Receipt> decode_receipt(ByteView bytes);

// Succeeds if the receipt is valid. Then at least one correct replica in the roster signed it, provided that at most f
// lie. Otherwise it returns the reason, in one line. Any roster and any receipt are safe to pass.
std::expected<void, std::string> verify(const Receipt& receipt, const Roster& roster, const SignatureChecker& checker);

}  // namespace breakwater

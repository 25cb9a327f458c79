#include "crypto/receipt.hpp"

#include <fmt/format.h>
#include "core/quorum.hpp"
#include "crypto/batch.hpp"

namespace breakwater {

namespace {

constexpr std::string_view kMagic = "breakwater-receipt/1\n";
constexpr std::size_t kMaxSiblings = 32;   // enough for 2^32 leaves
constexpr std::uint32_t kMinReplicas = 3;  // only the lab runs three; any other group has four or more

Digest leaf_of(const Receipt& receipt) {
  return result_leaf(receipt.client, receipt.number, request_body_digest(receipt.body), receipt.results);
}

}  // namespace

Bytes encode(const Receipt& receipt) {
  Writer out;
  out.raw(as_bytes(kMagic)).u32(receipt.client.value).u64(receipt.number.value).blob(receipt.body);
  out.raw(Results(receipt.results).encoded());
  out.u32(receipt.path.index).u32(receipt.path.leaves);
  out.u32(static_cast<std::uint32_t>(receipt.path.siblings.size()));
  for (const Digest& sibling : receipt.path.siblings) out.fixed(sibling);
  encode(out, receipt.replies);
  return out.take();
}

std::optional<Receipt> decode_receipt(ByteView bytes) {
  if (bytes.size() > kMaxReceiptBytes) return std::nullopt;
  Reader in(bytes);
  if (as_text(in.raw(kMagic.size())) != kMagic) return std::nullopt;
  Receipt receipt;
  receipt.client = ClientId(in.u32());
  receipt.number = RequestNumber(in.u64());
  const ByteView body = in.blob(kMaxRequestBodyBytes);
  receipt.body.assign(body.begin(), body.end());
  const std::uint32_t results = in.count(kMaxCommandsPerRequest, 4);
  for (std::uint32_t i = 0; i < results; ++i) {
    const ByteView result = in.blob(in.remaining());
    receipt.results.emplace_back(result.begin(), result.end());
  }
  receipt.path.index = in.u32();
  receipt.path.leaves = in.u32();
  const std::uint32_t siblings = in.count(kMaxSiblings, Digest::kSize);
  for (std::uint32_t i = 0; i < siblings; ++i) receipt.path.siblings.push_back(in.fixed<Digest>());
  receipt.replies = decode_certificate(in);
  if (!in.finished()) return std::nullopt;
  return receipt;
}

std::expected<void, std::string> verify(const Receipt& receipt, const Roster& roster, const SignatureChecker& checker) {
  if (roster.replicas() < kMinReplicas) return std::unexpected("the roster's group is too small to tolerate a liar");
  const std::set<ReplicaId> ids = roster.replica_ids();
  if (ids.rbegin()->value >= Quorums::kIdLimit) return std::unexpected("a replica id of the roster is too large");
  const Quorums quorums = Quorums::byzantine(roster.replicas()).among(ids, *ids.begin());
  const Statement& statement = receipt.replies.statement;
  if (statement.cluster != roster.cluster()) return std::unexpected("it is about another cluster");
  if (statement != without_signer(reply_statement(roster.cluster(), {}, receipt.sequence(), statement.digest)) ||
      receipt.sequence().value == 0) {
    return std::unexpected("the signed statement is not a reply to a request");
  }
  const auto commands = decode_commands(receipt.body);
  if (!commands) return std::unexpected("its request is not a list of commands");
  if (commands->size() != receipt.results.size()) return std::unexpected("it does not have one result per command");
  if (!merkle_path_leads_to(leaf_of(receipt), receipt.path, statement.digest)) {
    return std::unexpected("its path does not lead from this request and outcome to what was signed");
  }
  // Require exactly f+1 signers, to keep the form canonical. More signers would prove nothing more.
  if (receipt.replies.entries.size() != quorums.weak || !receipt.replies.has_distinct_signers(quorums.weak, quorums)) {
    return std::unexpected(
        fmt::format("it is not signed by exactly {} distinct replicas of this roster, in order", quorums.weak));
  }
  for (const Certificate::Entry& entry : receipt.replies.entries) {
    if (!checker.verifies(receipt.replies.signed_by(entry))) {
      return std::unexpected(
          fmt::format("the signature of replica {} is not valid under this roster", entry.signer.value));
    }
  }
  return {};
}

}  // namespace breakwater

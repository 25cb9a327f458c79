#include "crypto/certificate.hpp"

namespace breakwater {

namespace {
constexpr std::size_t kEntryBytes = 4 + 4 + Signature::kSize;
constexpr Signatory kNoSigner{SignerRole::replica, 0};
}  // namespace

SignedStatement Certificate::signed_by(const Entry& entry) const {
  SignedStatement out{statement, entry.signature};
  out.statement.signer = {SignerRole::replica, entry.signer.value};
  return out;
}

bool Certificate::has_distinct_signers(std::size_t min_signers, const Quorums& quorums) const {
  if (entries.size() < min_signers) return false;
  for (std::size_t i = 0; i < entries.size(); ++i) {
    if (!quorums.has(entries[i].signer)) return false;
    if (i > 0 && entries[i].signer <= entries[i - 1].signer) return false;
  }
  return true;
}

Statement without_signer(Statement statement) {
  statement.signer = kNoSigner;
  return statement;
}

void encode(Writer& out, const Certificate& certificate) {
  out.raw(without_signer(certificate.statement).encode()).u32(static_cast<std::uint32_t>(certificate.entries.size()));
  for (const Certificate::Entry& entry : certificate.entries) {
    out.u32(entry.signer.value).u32(0).fixed(entry.signature);
  }
}

Certificate decode_certificate(Reader& in) {
  const std::optional<Statement> statement = Statement::decode(in.raw(Statement::kBytes));
  // The encoding must be unique, so the unused signer field must not carry other bytes.
  if (!statement || statement->signer != kNoSigner) in.fail();
  const std::uint32_t count = in.count(kMaxSigners, kEntryBytes);
  if (in.failed()) return {};
  Certificate certificate{*statement, {}};
  certificate.entries.reserve(count);
  for (std::uint32_t i = 0; i < count; ++i) {
    const ReplicaId signer(in.u32());
    if (in.u32() != 0) in.fail();
    certificate.entries.push_back({signer, in.fixed<Signature>()});
  }
  return certificate;
}

void list_carried(std::vector<CarriedSignature>& out, const Certificate& certificate, SignatureScope carriage) {
  for (const Certificate::Entry& entry : certificate.entries) out.push_back({carriage, certificate.signed_by(entry)});
}

}  // namespace breakwater

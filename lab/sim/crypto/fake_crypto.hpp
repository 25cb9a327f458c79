// The signatures of a simulated cluster: real Ed25519, or a fast fake that cannot be forged inside the simulation.
#pragma once

#include <map>
#include <set>

#include "core/random.hpp"
#include "core/work_meter.hpp"
#include "crypto/hash/digest.hpp"
#include "crypto/hash/digest_cache.hpp"
#include "crypto/keys.hpp"
#include "crypto/roster.hpp"

namespace breakwater::sim {

// Signs and verifies for all parties. A fake signature is a quick hash. Only sign() creates them, and an adversary's
// signer signs only in its own name. One thread.
class FakeCrypto final : public SignatureChecker, public SignatureScheme {
 public:
  // If `real` is true, uses Ed25519 with keys derived from the cluster's id and the signer's name.
  explicit FakeCrypto(Digest cluster, bool real = false) : cluster_(cluster), real_(real) {}

  // Signs as anybody; hand each party a FakeSigner of its own.
  Signature sign(const Statement& statement) const {
    const auto bytes = statement.encode();
    if (real_) return key_of(statement.signer).sign(bytes);
    Random mixer(0);
    for (Reader in(bytes); in.remaining() > 0;)
      mixer = Random(mixer.next() ^ (in.remaining() >= 8 ? in.u64() : in.u8()));
    Signature out;
    for (std::uint8_t& byte : std::span(out.bytes).first(16)) byte = static_cast<std::uint8_t>(mixer.next());
    return out;
  }
  bool verifies(const SignedStatement& s) const override {
    ++checks_;
    if (s.statement.cluster != cluster_ && !later_names_.contains(s.statement.cluster)) return false;
    if (!real_) return s.signature == sign(s.statement);
    const auto bytes = s.statement.encode();
    const Digest key = hash("held", bytes, s.signature.view());
    if (verified_.contains(key)) return true;
    if (!verify_ed25519(key_of(s.statement.signer).public_key(), bytes, s.signature)) return false;
    verified_.insert(key);
    return true;
  }
  // As the scheme of simulated nodes and clients, it ignores their keys. Each operation counts as one of Ed25519.
  Signature sign(const SigningKey&, const Statement& statement) const override {
    WorkMeter::count_curve_operation();
    const WorkMeter::Exemption exemption;
    return sign(statement);
  }
  bool verify(const PublicKey&, const SignedStatement& s) const override {
    WorkMeter::count_curve_operation();
    const WorkMeter::Exemption exemption;
    return verifies(s);
  }
  std::size_t cache_entries() const override { return 2048; }

  // The public key that checks this signer's signatures, if `real` was set.
  PublicKey public_key_of(const Signatory& signer) const { return key_of(signer).public_key(); }
  // From now on, also accepts statements of the later configuration with this name.
  void admit(const Digest& name) { later_names_.insert(name); }
  std::uint64_t checks() const { return checks_; }

 private:
  const SigningKey& key_of(const Signatory& signer) const {
    const auto known = keys_.find(signer);
    if (known != keys_.end()) return known->second;
    Writer name;
    name.fixed(cluster_).u8(static_cast<std::uint8_t>(signer.role)).u32(signer.id).u32(signer.version.value);
    return keys_.emplace(signer, SigningKey::from_seed({hash("simulated key", name.bytes()).bytes})).first->second;
  }

  Digest cluster_;
  std::set<Digest> later_names_;
  bool real_;
  mutable std::uint64_t checks_ = 0;
  mutable std::map<Signatory, SigningKey> keys_;
  mutable DigestCache verified_{4096};
};

class FakeSigner final : public Signer {
 public:
  FakeSigner(const FakeCrypto& crypto, Signatory identity) : crypto_(crypto), identity_(identity) {}
  Signature sign(const Statement& statement) override {
    // An adversary cannot forge signatures. If it tries to sign as someone else, it has a bug.
    if (statement.signer != identity_) return Signature{};
    return crypto_.sign(statement);
  }
  Signatory identity() const override { return identity_; }

 private:
  const FakeCrypto& crypto_;
  Signatory identity_;
};

}  // namespace breakwater::sim

// Lets a Byzantine replica build any PBFT message, but sign it only with its own key.
#pragma once

#include "pbft/factory.hpp"

namespace breakwater::adversary {

inline const pbft::Config& pbft_config_of(const EngineFactory& factory) {
  return dynamic_cast<const pbft::PbftFactory&>(factory).config();
}

// The replica's factory must outlive this object. One thread.
class ByzantineSigner {
 public:
  explicit ByzantineSigner(const EngineFactory& factory)
      : config_(pbft_config_of(factory)), signer_(dynamic_cast<const pbft::PbftFactory&>(factory).signer()) {}

  SignedStatement sign(StatementKind kind, ViewNumber view, SequenceNumber n, const Digest& digest) const {
    const Statement s{kind, config_.cluster, config_.signatory(config_.self), view, n, digest};
    return {s, signer_.sign(s)};
  }
  // Proposes `batch` in the view and slot of `honest`.
  std::shared_ptr<const pbft::PrePrepare> pre_prepare(const pbft::PrePrepare& honest, const BatchPtr& batch) const {
    const SignedStatement header = sign(StatementKind::pre_prepare, honest.view(), honest.sequence(), batch->digest);
    return std::make_shared<pbft::PrePrepare>(header, batch);
  }
  // The bodies are encoded as given, even if they are invalid.
  pbft::ViewChangePtr view_change(ViewNumber view, SequenceNumber low, pbft::ViewChange::Body body) const {
    Bytes encoded = pbft::encode_body(body);
    const SignedStatement header = sign(StatementKind::view_change, view, low, pbft::view_change_body_digest(encoded));
    return std::make_shared<pbft::ViewChange>(header, std::move(body), std::move(encoded));
  }
  std::shared_ptr<const pbft::NewView> new_view(ViewNumber view, SequenceNumber min_s, pbft::NewView::Body body) const {
    Bytes encoded = pbft::encode_body(body);
    const SignedStatement header = sign(StatementKind::new_view, view, min_s, pbft::new_view_body_digest(encoded));
    return std::make_shared<pbft::NewView>(header, std::move(body), std::move(encoded));
  }
  // A placeholder for another replica's signature, which this one cannot make. It is invalid under every key.
  static Signature invalid_signature() {
    Signature signature;
    signature.bytes.fill(0x5a);
    return signature;
  }

 private:
  const pbft::Config& config_;
  Signer& signer_;
};

}  // namespace breakwater::adversary

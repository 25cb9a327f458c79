// One signature verification, the costly part of authenticating a request, packaged to run on a worker thread.
#pragma once

#include "crypto/keys.hpp"

namespace breakwater {

// It owns copies of its inputs, so it can move to another thread, and no change of a roster affects it. It does not say
// whether the key is the signer's; only an authenticator decides that.
class SignatureCheck {
 public:
  enum class Result : std::uint8_t { not_run, valid, invalid };

  // The caller guarantees a valid key (is_valid_key).
  SignatureCheck(const PublicKey& key, const SignedStatement& signed_statement)
      : key_(key), signed_(signed_statement) {}

  void run() {
    result_ = verify_ed25519(key_, signed_.statement.encode(), signed_.signature) ? Result::valid : Result::invalid;
  }

  Result result() const { return result_; }
  const PublicKey& key() const { return key_; }
  const SignedStatement& signed_statement() const { return signed_; }

 private:
  PublicKey key_;
  SignedStatement signed_;
  Result result_ = Result::not_run;
};

}  // namespace breakwater

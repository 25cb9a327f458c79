// A replica's secret keys. Each configuration has its own (docs/design/reconfig.md, "Configurations").
#pragma once

#include <expected>

#include "crypto/keys.hpp"
#include "replica/reconfig/chain.hpp"

namespace breakwater {

// A spare key has never voted. It becomes the current key only after the store has recorded that the replica votes in
// the key's configuration. So if the store lacks that record for the current key, the store was lost. Every change is
// durable when its method returns. An error is one line. One thread.
class KeyRing {
 public:
  using Changed = std::expected<void, std::string>;
  virtual ~KeyRing() = default;

  virtual std::optional<SecretKeys> current() const = 0;
  virtual std::vector<SecretKeys> spares() const = 0;  // always in the same order
  virtual std::expected<SecretKeys, std::string> make_spare() = 0;
  // Replaces the current keys, and erases the old ones. If `keys` were a spare, they stop being one.
  virtual Changed make_current(const SecretKeys& keys) = 0;
  virtual Changed erase(const SecretKeys& keys) = 0;
  // Says where the current keys are kept, for error messages.
  virtual std::string where() const = 0;

  // Returns a spare that no configuration of the chain has used, if there is one.
  std::optional<SecretKeys> next(const Chain& chain) const {
    for (const SecretKeys& keys : spares()) {
      if (chain.entry_with_key(keys.public_keys().transport_key) == nullptr) return keys;
    }
    return std::nullopt;
  }
  // Like next(), but makes one if there is none.
  std::expected<SecretKeys, std::string> next_or_new(const Chain& chain) {
    if (const auto keys = next(chain)) return *keys;
    return make_spare();
  }
};

}  // namespace breakwater

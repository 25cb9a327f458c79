// The secret keys of a simulated host, in memory. They survive the crashes of its process.
#pragma once

#include <algorithm>
#include <functional>

#include "lab/sim/cluster/rosters.hpp"
#include "replica/reconfig/key_ring.hpp"

namespace breakwater::sim {

// One thread.
class MemoryKeyRing final : public KeyRing {
 public:
  // A first member begins with a current key. `survives` is called before each change; on false, the process dies.
  MemoryKeyRing(const Digest& cluster, std::uint32_t host, bool is_founder, std::function<bool()> survives)
      : cluster_(cluster), host_(host), survives_(std::move(survives)) {
    if (is_founder) current_ = make();
  }

  std::optional<SecretKeys> current() const override { return current_; }
  std::vector<SecretKeys> spares() const override { return spares_; }
  std::expected<SecretKeys, std::string> make_spare() override {
    if (!survives_()) return std::unexpected(died().error());
    return spares_.emplace_back(make());
  }
  Changed make_current(const SecretKeys& keys) override {
    if (!survives_()) return died();
    current_ = keys;
    std::erase(spares_, keys);
    return {};
  }
  Changed erase(const SecretKeys& keys) override {
    if (!survives_()) return died();
    if (current_ && current_->transport == keys.transport) current_.reset();
    std::erase(spares_, keys);
    return {};
  }
  std::string where() const override { return "the keys of replica " + std::to_string(host_); }

  // Simulates a new machine in the host's place: it has one spare key, and none of the earlier keys.
  void replace_host() {
    made_.clear();
    current_.reset();
    spares_ = {make()};
  }
  // All keys that the host has ever made, including erased ones, which a Byzantine host would keep.
  const std::map<PublicKey, SecretKeys>& made() const { return made_; }
  // The keys that the host can still sign with.
  std::vector<PublicKey> signing_keys() const {
    std::vector<PublicKey> held;
    for (const auto& [key, secret] : made_) {
      if (current_ == secret || std::ranges::count(spares_, secret) > 0) held.push_back(key);
    }
    return held;
  }

 private:
  static Changed died() { return std::unexpected("the process died"); }
  SecretKeys make() {
    const SecretKeys keys = keys_of_host(cluster_, host_, count_++);
    made_.emplace(SigningKey::from_seed(keys.seed).public_key(), keys);
    return keys;
  }

  Digest cluster_;
  std::uint32_t host_;
  std::function<bool()> survives_;
  std::uint64_t count_ = 0;
  std::optional<SecretKeys> current_;
  std::vector<SecretKeys> spares_;
  std::map<PublicKey, SecretKeys> made_;
};

}  // namespace breakwater::sim

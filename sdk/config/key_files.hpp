// A replica's or a client's keys as files: `key` holds the current ones, and each `key.next-*` a spare for later use.
#pragma once

#include <filesystem>

#include "replica/reconfig/key_ring.hpp"

namespace breakwater {

// It reads the files each time, because an operator's command may add a spare. An unreadable file counts as missing.
// Erased keys are overwritten, but a disk or a backup may still hold them. If a key file is a symbolic link, only the
// link is replaced.
class KeyFiles final : public KeyRing {
 public:
  explicit KeyFiles(std::filesystem::path directory) : directory_(std::move(directory)) {}

  std::optional<SecretKeys> current() const override;
  std::vector<SecretKeys> spares() const override;
  std::expected<SecretKeys, std::string> make_spare() override;
  Changed make_current(const SecretKeys& keys) override;
  Changed erase(const SecretKeys& keys) override;
  std::string where() const override { return (directory_ / "key").string(); }
  bool has_spare(const PublicKeys& keys) const;
  // Fails if the current key file cannot be replaced or erased. make_spare() then fails too.
  Changed can_change() const;
  // Erases the current keys, even if their file is damaged.
  Changed erase_current();

 private:
  std::filesystem::path file_of_spare(const SecretKeys& keys) const;
  Changed write(const std::filesystem::path& file, const SecretKeys& keys) const;
  // Removes `old`, or puts `successor` in its place.
  Changed destroy(const std::filesystem::path& old, const std::filesystem::path& successor = {}) const;

  std::filesystem::path directory_;
};

// Returns the name of a client that is not revoked, has that role, and has keys in the cluster directory `dir`.
std::optional<std::string> local_client_name(const std::filesystem::path& dir, const Clients& clients,
                                             std::optional<ClientRole> role = std::nullopt);

}  // namespace breakwater

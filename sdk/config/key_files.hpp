// A replica's or a client's keys as files: `key` holds the current ones, and each `key.next-*` a spare. An operator
// also keeps its earlier keys, as `key.former-*`.
#pragma once

#include <filesystem>

#include "replica/reconfig/key_ring.hpp"

namespace breakwater {

// It reads the files each time, because an operator's command may add a spare. A file that cannot be read counts as
// missing. Erased keys are overwritten, but a disk or a backup may still hold them. If its directory is moved away, it
// has no keys and changes nothing: another cluster may now be at that path.
class KeyFiles final : public KeyRing {
 public:
  explicit KeyFiles(std::filesystem::path directory);

  std::optional<SecretKeys> current() const override;
  std::vector<SecretKeys> spares() const override;
  std::expected<SecretKeys, std::string> make_spare() override;
  Changed make_current(const SecretKeys& keys) override;
  Changed erase(const SecretKeys& keys) override;
  std::string where() const override { return (directory_ / "key").string(); }
  bool has_spare(const PublicKeys& keys) const;
  // Erases the current keys, even if their file is damaged.
  Changed erase_current();
  // Copies the current keys, if there are any, so that make_current() does not lose them.
  Changed keep_current_as_former();
  // Looks among the current, the spare and the former keys.
  std::optional<SecretKeys> find(const PublicKeys& keys) const;

 private:
  bool has_moved() const;
  std::unexpected<std::string> moved() const;
  std::filesystem::path file_of_former(const PublicKeys& keys) const;
  std::filesystem::path file_of_spare(const SecretKeys& keys) const;
  Changed write(const std::filesystem::path& file, const SecretKeys& keys) const;
  // Removes `old`, or puts `successor` in its place.
  Changed destroy(const std::filesystem::path& old, const std::filesystem::path& successor = {}) const;

  std::filesystem::path directory_;
  std::uint64_t inode_;  // of the directory; 0 if it did not exist at the start
};

// Returns the name of a client that is not revoked, has that role, and has keys in the cluster directory `dir`.
std::optional<std::string> local_client_name(const std::filesystem::path& dir, const Clients& clients,
                                             std::optional<ClientRole> role = std::nullopt);

}  // namespace breakwater

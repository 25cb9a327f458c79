#include "sdk/config/key_files.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>

#include "sdk/config/cluster_config.hpp"
#include "store/files/durable_file.hpp"
#include "store/files/durable_tree.hpp"
#include "store/files/system_errors.hpp"

namespace breakwater {

namespace {
constexpr std::string_view kSpare = "key.next-";
}  // namespace

std::optional<SecretKeys> KeyFiles::current() const {
  const auto keys = load_secret_keys(directory_ / "key");
  return keys ? std::optional(*keys) : std::nullopt;
}

std::vector<SecretKeys> KeyFiles::spares() const {
  std::set<std::filesystem::path> files;
  std::error_code none;
  for (const auto& entry : std::filesystem::directory_iterator(directory_, none)) {
    if (entry.path().filename().string().starts_with(kSpare)) files.insert(entry.path());
  }
  std::vector<SecretKeys> spares;
  for (const std::filesystem::path& file : files) {
    const auto keys = load_secret_keys(file);
    if (keys && file == file_of_spare(*keys)) spares.push_back(*keys);
  }
  return spares;
}

bool KeyFiles::has_spare(const PublicKeys& keys) const {
  return std::ranges::count(spares(), keys, &SecretKeys::public_keys) > 0;
}

std::filesystem::path KeyFiles::file_of_spare(const SecretKeys& keys) const {
  return directory_ / (std::string(kSpare) + to_hex(keys.public_keys().key.view().first(8)));
}

KeyRing::Changed KeyFiles::can_change() const {
  if (::access(directory_.c_str(), W_OK) != 0 && errno != ENOENT) {
    return std::unexpected(
        fmt::format("cannot write the new keys to {}; {}", directory_.string(), fix_for_errno(errno)));
  }
  struct statx key{};
  if (::statx(AT_FDCWD, where().c_str(), AT_SYMLINK_NOFOLLOW, 0, &key) != 0 ||
      (key.stx_attributes & STATX_ATTR_MOUNT_ROOT) == 0)
    return {};
  return std::unexpected(
      where() + " is a mount point, so new keys cannot take its place; mount it elsewhere, and link to it from here");
}

std::expected<SecretKeys, std::string> KeyFiles::make_spare() {
  if (const Changed changeable = can_change(); !changeable) return std::unexpected(changeable.error());
  const SecretKeys keys = SecretKeys::random();
  std::error_code reported_below;
  create_directories_durably(directory_, reported_below);
  if (const Changed written = write(file_of_spare(keys), keys); !written) return std::unexpected(written.error());
  return keys;
}

KeyRing::Changed KeyFiles::make_current(const SecretKeys& keys) {
  std::error_code none;
  if (std::filesystem::exists(file_of_spare(keys), none)) return destroy(directory_ / "key", file_of_spare(keys));
  return write(directory_ / "key", keys);
}

KeyRing::Changed KeyFiles::erase(const SecretKeys& keys) {
  return current() == keys ? erase_current() : destroy(file_of_spare(keys));
}

KeyRing::Changed KeyFiles::erase_current() { return destroy(directory_ / "key"); }

// The file appears whole or not at all.
KeyRing::Changed KeyFiles::write(const std::filesystem::path& file, const SecretKeys& keys) const {
  const std::filesystem::path fresh = directory_ / ("new-key-" + std::to_string(::getpid()));
  ::unlink(fresh.c_str());
  if (const auto written = write_secret_keys(fresh, keys); !written) return std::unexpected(written.error().message);
  return destroy(file, fresh);
}

KeyRing::Changed KeyFiles::destroy(const std::filesystem::path& old, const std::filesystem::path& successor) const {
  const int fd = ::open(old.c_str(), O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
  const bool is_durable = successor.empty()
                              ? (::unlink(old.c_str()) == 0 || errno == ENOENT) && sync_directory(directory_)
                              : rename_durably(successor, old).has_value();
  constexpr std::array<char, 256> kZeros{};
  if (fd >= 0 && is_durable && ::write(fd, kZeros.data(), kZeros.size()) > 0) ::fdatasync(fd);
  if (fd >= 0) ::close(fd);
  if (is_durable) return {};
  return std::unexpected(
      fmt::format("{} cannot be changed; its directory must belong to the user of this process", old.string()));
}

// A client counts even if its key file cannot be read, so that the user then gets the error about that file.
std::optional<std::string> local_client_name(const std::filesystem::path& dir, const Clients& clients,
                                             std::optional<ClientRole> role) {
  for (const auto& [id, client] : clients) {
    if (client.is_revoked || (role && client.role != *role)) continue;
    const KeyFiles files(dir / "clients" / client.name);
    std::error_code none;
    if (std::filesystem::exists(files.where(), none) || !files.spares().empty()) return client.name;
  }
  return std::nullopt;
}

}  // namespace breakwater

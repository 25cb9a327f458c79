#include "harbor/homes.hpp"

#include <cstring>

#include "harbor/console.hpp"
#include "harbor/ownership.hpp"
#include "harbor/process.hpp"
#include "node/former_stores.hpp"
#include "node/key_files.hpp"
#include "node/process_table.hpp"

namespace breakwater {

PublicKeys next_keys_in(const Harbor& harbor, const std::filesystem::path& directory) {
  const auto keys = KeyFiles(directory).next_or_new(harbor.config.chain());
  if (!keys) throw UserError(keys.error());
  return keys->public_keys();
}

// The keys go first: a store without them cannot vote, but spare keys without their store might vote twice.
std::optional<std::filesystem::path> clear_home(const Harbor& harbor, ReplicaId id, std::filesystem::path place) {
  if (const auto pid = running_replica(harbor.dir, id.value)) stop_processes({*pid}, std::chrono::seconds(10));
  wait_for_predecessor(harbor.dir, id.value);
  const std::filesystem::path home = harbor.replica_dir(id);
  if (!std::filesystem::exists(home)) return std::nullopt;
  KeyFiles keys(home);
  for (const SecretKeys& spare : keys.spares()) {
    if (const auto erased = keys.erase(spare); !erased) throw UserError(erased.error());
  }
  if (const auto erased = keys.erase_current(); !erased) throw UserError(erased.error());
  const std::filesystem::path store = home / "store";
  if (!std::filesystem::exists(store) || std::filesystem::is_empty(store)) return std::nullopt;
  if (place.empty()) place = place_for_former_store(home);
  std::error_code error;
  std::filesystem::rename(store, place, error);
  if (error) throw UserError(store.string() + " cannot be put aside: " + error.message() + "; empty it, and run this again");
  sync_directory(home);
  return place;
}

HarborLock::HarborLock(const std::filesystem::path& dir) {
  open_harbor(dir);
  if (const int error = become_owner_of(dir); error != 0) {
    throw UserError("cannot act as the owner of " + dir.string() + ": " + std::strerror(error) +
                    "; run this as that user, as with 'runuser -u'");
  }
  if (!lock_.emplace(dir / kKeysLock).take()) {
    throw refused("another command is changing this harbor; see 'breakwater group show' when it has ended");
  }
}

}  // namespace breakwater

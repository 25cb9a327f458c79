// Makes the store that comes with a replica's first key (docs/design/recovery.md, "Restarts and lost stores").
#pragma once

#include <filesystem>

#include "store/store.hpp"

namespace breakwater {

// Writes a store without an identity (Store::make_blank) as `directory`/data.mdb, replacing any other. The file is
// small, works on any host, and appears whole or not at all. The caller syncs the parent of `directory`.
std::expected<void, StoreError> create_blank_store(const std::filesystem::path& directory, ReplicaId replica,
                                                   std::vector<Record> records = {});

// Whether `directory` has a data.mdb that is not empty. Opening a store for writing creates one.
bool has_store_file(const std::filesystem::path& directory);

}  // namespace breakwater

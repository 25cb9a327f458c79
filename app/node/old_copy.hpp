// Remembers that rollback detection has refused a store.
#pragma once

#include <expected>
#include <filesystem>
#include <string>

#include "store/store.hpp"

namespace breakwater {

// Makes refuse_old_copy() refuse this store from now on. The other replicas forget that it is an old copy when the
// whole group restarts.
void mark_old_copy(const std::filesystem::path& store_directory);

// The error is one line that includes the fix.
std::expected<void, std::string> refuse_old_copy(const std::filesystem::path& store_directory, const Store& store);

// Call this when the store is gone or put aside, so that its refusal does not apply to the next store.
void clear_old_copy_mark(const std::filesystem::path& store_directory);

}  // namespace breakwater

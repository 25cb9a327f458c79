// Remembers that a store lacks what its replica has promised.
#pragma once

#include <expected>
#include <filesystem>
#include <optional>
#include <string>

#include "store/store.hpp"

namespace breakwater {

// Makes refuse_old_copy() refuse this store from now on. The other replicas forget that it is an old copy when the
// whole group restarts.
void mark_old_copy(const std::filesystem::path& store_directory);

// The error is one line that includes the fix.
std::expected<void, std::string> refuse_old_copy(const std::filesystem::path& store_directory, const Store& store);

// Whether mark_old_copy() has marked the store, or mark_lost_store() the directory above it.
bool is_marked_as_old_copy(const std::filesystem::path& store_directory);

// Call this when the store is gone or put aside, so that its refusal does not apply to the next store.
void clear_old_copy_mark(const std::filesystem::path& store_directory);

// The next three keep a mark in replica-N/, next to the keys, so it holds whatever is put into store/.
//
// From now on, refuse_replaced_store() refuses a store with fewer than `transactions`; without a number, every store.
// An earlier mark stays as it is. Returns false if there is no mark.
bool mark_lost_store(const std::filesystem::path& data_dir, std::optional<std::uint64_t> transactions);

// Removes the mark if `store` is the lost one. The error is one line that includes the fix.
std::expected<void, std::string> refuse_replaced_store(const std::filesystem::path& data_dir, const Store& store);

// Call this only after the replica's keys are erased.
void clear_lost_store_mark(const std::filesystem::path& data_dir);

}  // namespace breakwater

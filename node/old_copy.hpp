// Refuses an old copy of a store, which lacks votes that its replica has already sent. Marker files record that.
#pragma once

#include <expected>
#include <filesystem>
#include <optional>
#include <string>

#include "store/store.hpp"

namespace breakwater {

// Makes refuse_old_copy() refuse this store from now on. The mark is needed because the other replicas, which detected
// the old copy, forget that when the whole group restarts.
void mark_old_copy(const std::filesystem::path& store_directory);

// Fails if the store is marked as an old copy. The error is one line that includes the fix.
std::expected<void, std::string> refuse_old_copy(const std::filesystem::path& store_directory, const Store& store);

// Whether mark_old_copy() has marked the store, or mark_lost_store() the directory above it.
bool is_marked_as_old_copy(const std::filesystem::path& store_directory);

// Call this when the store is gone or put aside, so that its refusal does not apply to the next store.
void clear_old_copy_mark(const std::filesystem::path& store_directory);

// The next three functions keep a mark in replica-N/, next to the keys, so that it applies to any store put in store/.
//
// Makes refuse_replaced_store() refuse a store with fewer transactions than this; without a number, every store.
// An earlier mark stays as it is. Returns false if the mark could not be written.
bool mark_lost_store(const std::filesystem::path& data_dir, std::optional<std::uint64_t> transactions);

// With a mark, fails unless `store` has enough transactions, and else removes the mark. The error includes the fix.
std::expected<void, std::string> refuse_replaced_store(const std::filesystem::path& data_dir, const Store& store);

// Call this only after the replica's keys are erased.
void clear_lost_store_mark(const std::filesystem::path& data_dir);

}  // namespace breakwater

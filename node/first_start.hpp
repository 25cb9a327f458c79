// Whether a replica may begin with the store that it has.
#pragma once

#include <expected>
#include <filesystem>
#include <string>

#include "store/store.hpp"

namespace breakwater {

// A new incarnation begins with an empty store if its replica lost the old one. It may do so only once. If it loses
// that store too, it has forgotten its promises and must not vote until the group readmits it. So `breakwater rejoin`
// puts a permit into the new store's directory: a replica that loses the directory also loses the permit.
std::filesystem::path permit_to_begin(const std::filesystem::path& store_directory, Incarnation incarnation);

// `breakwater rejoin` marks the store of a replica that it stopped, and the next start removes the mark. The mark shows
// that the replica last worked with this file, and that the file has not changed since. Returns false if the mark
// cannot be written.
bool mark_as_sound(const std::filesystem::path& store_directory);
bool is_marked_as_sound(const std::filesystem::path& store_directory);
void take_mark_away(const std::filesystem::path& store_directory);

// Call this when the store is gone or put aside, so that its marks do not apply to the next store.
void forget_store(const std::filesystem::path& store_directory);

// Claims an empty store for such an incarnation, and removes the permit and the mark. Call it when nothing else can
// keep the replica from starting. The error is one line that includes the fix. Incarnation 0 needs no permit: it asks
// the others whether the group is new (history_probe.hpp), and then claims its store. `decided` is a slot of this
// group's history that cluster.toml mentions, or 0.
std::expected<void, std::string> begin_incarnation(const std::filesystem::path& store_directory, Store& store,
                                                   SequenceNumber decided);

// Makes begin_incarnation() refuse this store as an old copy from now on. The other replicas forget that it is old when
// the whole group restarts.
void refuse_for_good(const std::filesystem::path& store_directory);

}  // namespace breakwater

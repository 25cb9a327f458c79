// The one function that judges a store's files. The start, the repair after a scrub, `store check`, audits and exports
// all use it (docs/design/disk.md, "The verdict").
#pragma once

#include "store/damage/raw_store.hpp"

namespace breakwater {

struct Inspection {
  bool exists = false;  // the store has a data file
  FileCheck check = {};
  Verdict verdict = Sound();

  // Whether the files must be rebuilt. If a repairable store needs no rebuild, a repair has only to fetch its losses.
  bool is_damaged() const { return check.fault || !check.content.is_intact(); }
};

// Reads the store in `directory`, and changes nothing. An error says nothing about the store. It refuses a store that a
// writer has open, and locks writers out meanwhile.
//
// A child process reads the files, so that damage cannot crash the caller. An unreadable sector, or a crash of the
// child, counts as damage. So this process must have no LMDB environment open, and no other thread but the one that
// logs. The child ends with this process.
std::expected<Inspection, StoreError> inspect_store(const std::filesystem::path& directory, const Volume& volume = {});

// The same for a caller that has the store's lock. `data` is the store's data file, or one that is to replace it.
std::expected<Inspection, StoreError> inspect_locked(const std::filesystem::path& data,
                                                     const std::filesystem::path& directory, const Volume& volume = {},
                                                     const std::optional<FoundDamage>& found = {});

// Reads the whole store of a running replica in a child process, before the caller reads it. The replica checked the
// file at its start, but the disk may have damaged it since. A crash of the child counts as damage.
std::expected<void, StoreError> try_reading(const std::filesystem::path& directory);

}  // namespace breakwater

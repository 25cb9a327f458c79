// Reads what is intact in a damaged LMDB file, without LMDB. It never changes the file.
#pragma once

#include <filesystem>

#include "core/engine/record.hpp"

namespace breakwater {

// LMDB's file has two trees: that of its last transaction, and that of the one before.
enum class LmdbTree { newest, older };

// Returns the records, with their checksums, that can be reached and are undamaged. Any may be missing, and a file that
// cannot be opened has none. Of the archive, it returns only the latest 256 MiB. Nobody may write meanwhile.
std::vector<Record> intact_records(const std::filesystem::path& file, LmdbTree tree);

}  // namespace breakwater

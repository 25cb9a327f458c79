// Makes the structure of a damaged LMDB file sound again, without room for a copy (docs/design/disk.md, "Repair").
#pragma once

#include <filesystem>

#include "store/lmdb/lmdb_pages.hpp"

namespace breakwater::lmdb {

// Commits one transaction as LMDB does: new pages after the last one, a sync, the older meta page, and a sync. Its
// trees link the leaves that are intact, and copies of the others without their damaged records. All other pages become
// free. No page of the newest transaction changes, so `file` stays valid.
//
// Table::meta stays as it is, so that a damaged manifest cannot vanish. If that table's pages are damaged, this returns
// false, as it does after a failed write. The caller guarantees FileCheck::is_end_known, and that nobody else writes.
bool relink(const PageFile& file, const std::filesystem::path& path);

}  // namespace breakwater::lmdb

// Estimates how much disk space an LMDB transaction can need. Internal to store/lmdb/.
#pragma once

#include <span>

#include "store/lmdb/lmdb_handles.hpp"

namespace breakwater {

std::size_t page_bytes(MDB_env* env);
// The bytes up to LMDB's last page.
std::size_t used_bytes(MDB_env* env);

// Estimates how many bytes a transaction can add to the file if no freed page is reused. If the estimate is ever too
// low, LMDB extends the file itself. Call it only between transactions.
std::size_t max_bytes_of(MDB_env* env, const std::array<MDB_dbi, kTableCount>& tables,
                         std::span<const Record* const> records);

}  // namespace breakwater

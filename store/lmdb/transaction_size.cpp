// Estimates how much disk space an LMDB transaction can need. Internal to store/lmdb/.
#include "store/lmdb/lmdb_handles.hpp"

#include <algorithm>

namespace breakwater {

std::size_t page_bytes(MDB_env* env) { return map_stat(env).ms_psize; }

std::size_t used_bytes(MDB_env* env) { return (map_info(env).me_last_pgno + 1) * page_bytes(env); }

// The estimate counts
// - the tree pages on the path to each key, once each;
// - the pages that splits add (a split leaves each page at least a quarter full);
// - the overflow pages of values that are too large for one page;
// - a new copy of the list of free pages.
std::size_t max_bytes_of(MDB_env* env, const std::array<MDB_dbi, kTableCount>& tables,
                         std::span<const Record* const> records) {
  struct Tree {
    std::size_t touches = 0, puts = 0, bytes = 0;
  };
  const std::size_t page = page_bytes(env);
  std::array<Tree, kTableCount> trees{};
  std::size_t pages = 64 + used_bytes(env) / page / (page / sizeof(std::size_t));
  for (const Record* record : records) {
    Tree& tree = trees[static_cast<std::size_t>(record->table)];
    tree.touches += record->value ? 1 : 2;  // erasing a key may merge its page with a neighbor
    if (!record->value) continue;
    ++tree.puts;
    const std::size_t value = record->value->size();
    const bool apart = value + record->key.size() > page / 4;
    if (apart) pages += (value + 2 * page) / page;
    tree.bytes += record->key.size() + 32 + (apart ? 0 : value);
  }
  Transaction txn(env, MDB_RDONLY);
  for (std::size_t t = 0; t < kTableCount; ++t) {
    MDB_stat stat{};
    if (txn.status() != 0 || mdb_stat(txn.get(), tables[t], &stat) != 0) continue;
    const Tree& tree = trees[t];
    const std::size_t touched =
        std::min(tree.touches * (stat.ms_depth + 1), std::size_t{stat.ms_branch_pages} + stat.ms_leaf_pages + 1);
    pages += touched + std::min(2 * tree.puts, 2 * touched + 6 * tree.bytes / page + 2);
  }
  return pages * page;
}

}  // namespace breakwater

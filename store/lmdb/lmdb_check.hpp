// Checks a store's LMDB file for damage, page by page. It reads only raw bytes, and no input can crash it.
#pragma once

#include "store/content_check.hpp"
#include "store/lmdb/lmdb_pages.hpp"
#include "store/memtable.hpp"

namespace breakwater {

struct FileCheck {
  std::uint64_t pages = 0, free_pages = 0;  // up to LMDB's last page
  std::uint64_t transaction = 0;            // LMDB's transaction number
  bool is_end_known = false;                // the newest meta page leads to LMDB's last transaction
  std::optional<std::string> fault;         // damage in the pages or the write-ahead log; content is then partial
  ContentCheck content;

  bool sound() const { return !fault && content.sound(); }
  std::vector<std::string> problems() const;
};

// Walks every tree of the newest transaction, and checks that
// - each page is intact, has the right header, and has its keys in order and within its parent's range;
// - each tree has the recorded depth and the recorded number of pages and entries;
// - each page of the file is in exactly one place: one tree, or the free list;
// - the content matches the store's head (store/content_check.hpp);
// - the other meta page has the previous transaction's number, and no later head in its tree.
//   Otherwise a damaged number could bring back a state from before the last promise. A tree without a head
//   passes too: it is older than any promise.
// The check skips bytes that are never read: in free pages, after the last page, and between the nodes of a page.
//
// `last_good` is the last transaction before a write that is known to have failed (store/lmdb/salvage.hpp). If the
// write of a meta page fails, LMDB restores the old number in that page, so that nobody reads its new trees. So if the
// newest transaction is `last_good`, only the number of the other meta page is checked.
//
// `log` has the records of the write-ahead log. The check of the content covers the file and those together.
FileCheck check_file(ByteView file, std::optional<std::uint64_t> last_good = std::nullopt, const Memtable& log = {});

// Checks the pages that LMDB will replace to write `records`. LMDB trusts a damaged page number or count, and would
// free the pages of another table. The many scattered pages of Table::leaves and Table::staging are left to the
// scrubber.
std::optional<lmdb::Damage> check_paths(ByteView file, std::span<const Record* const> records);

std::expected<std::optional<StoreHead>, lmdb::Damage> head_of(const lmdb::PageFile& file, const lmdb::Meta& meta);

void encode(Writer& out, const FileCheck& check);
FileCheck decode_file_check(Reader& in);

}  // namespace breakwater

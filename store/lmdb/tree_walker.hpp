// Walks the trees of an LMDB file that may be damaged, without LMDB. Every reader of raw pages goes through it.
#pragma once

#include "store/disk.hpp"
#include "store/lmdb/lmdb_pages.hpp"

namespace breakwater::lmdb {

struct TreeFault {
  Damage what;
  bool hides_records = false;  // otherwise the walk still shows every record of the page
};

// Each function returns whether the walk goes on. Without `record`, the walk reads no overflow page.
struct TreeVisitor {
  std::function<bool(const TreeFault&)> fault;
  std::function<bool(const PageNode&, ByteView value)> record = {};  // the value is empty if it cannot be read
  std::function<bool(const Page&)> leaf = {};                        // called after the page's records
};

// It checks that each page is intact, has its keys in order and within its parent's range, and is in only one place. If
// it sees a whole tree, it also checks the recorded depth and counts. A visitor may begin another walk.
class TreeWalker {
 public:
  TreeWalker(const PageFile& file, const Meta& meta);

  // Visits the records from the key `from` on. Returns false if the visitor has stopped it.
  bool walk(const Tree& tree, std::string_view name, const TreeVisitor& visit, ByteView from = {});
  // Notes that these pages have a place. Fails if one has another place already.
  std::optional<Damage> use(std::uint64_t first, std::uint64_t pages);
  std::optional<std::uint64_t> first_unused_page() const;

 private:
  struct Walk;
  bool descend(Walk& walk, std::uint64_t number, ByteView low, ByteView high, std::size_t depth);
  bool visit_records(Walk& walk, const Page& leaf);

  const PageFile& file_;
  const Meta& meta_;
  std::vector<bool> is_used_;
};

// Returns the tree that a record of the main database describes.
std::optional<Tree> tree_of(const PageNode& node);

// These two return nothing only if the file proves that there is no such thing. If damage may hide it, they fail.
std::expected<std::optional<Tree>, Damage> find_table(const PageFile& file, const Meta& meta, Table table);
// Returns the value of `key` in Table::meta, with its checksum.
std::expected<std::optional<ByteView>, Damage> meta_value(const PageFile& file, const Meta& meta, ByteView key);

// Visits a table from the key `from` on, in the manner of Remains (store/damage/remains.hpp). It goes on after a
// damaged page, and stops when `visit` returns false.
void walk_table(const PageFile& file, const Meta& meta, Table table, ByteView from, const RecordVisitor& visit);

}  // namespace breakwater::lmdb

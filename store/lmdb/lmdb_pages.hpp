// Reads LMDB's file as raw bytes, and checks every bound. Use it on a file that may be damaged. It supports LMDB 0.9 on
// 64-bit little-endian machines, as this program uses it: no duplicate keys, no sub-pages, and MDB_INTEGERKEY only in
// the free list.
//
// Page: number u64, pad u16, flags u16; then lower u16 and upper u16 (branch, leaf), or the page count u32 (overflow);
// 16 bytes in total. A branch or leaf continues with the offsets (u16) of its nodes, up to `lower`. The nodes fill
// [upper, page size) without a gap, and each has an even size.
// PageNode: lo u16, hi u16, flags u16, key size u16, key, data. In a leaf, lo and hi give the size of the data. The
// flags say whether the value is a table's root, or is in overflow pages (then the data is the first page number). In a
// branch, lo, hi and flags give the child's page number, and the first key is unused.
// Pages 0 and 1 are the meta pages: transaction n writes page n modulo 2. A free-list record holds the transaction that
// freed the pages, their count, and their numbers (u64, descending).
#pragma once

#include <expected>
#include <functional>
#include <string>
#include <vector>

#include "core/bytes.hpp"

namespace breakwater::lmdb {

inline constexpr std::uint64_t kNoPage = ~std::uint64_t{0};
inline constexpr std::size_t kMaxDepth = 32, kHeaderBytes = 16, kNodeHeaderBytes = 8;

// A B-tree, as a meta page or a leaf of the main tree describes it.
struct Tree {
  std::uint32_t pad = 0;
  std::uint16_t flags = 0, depth = 0;
  std::uint64_t branch_pages = 0, leaf_pages = 0, overflow_pages = 0, entries = 0;
  std::uint64_t root = kNoPage;
  static constexpr std::uint32_t kSize = 48;
  static constexpr std::uint16_t kIntegerKeys = 0x08;
};

struct Meta {
  std::uint32_t page_bytes = 0;
  Tree free, main;
  std::uint64_t last_page = 0;
  std::uint64_t transaction = 0;
};

struct PageNode {
  std::uint16_t flags;  // only in a leaf
  ByteView key;
  ByteView data;             // only in a leaf; points into the page
  std::uint32_t data_bytes;  // the size of the value, wherever it is stored
  std::uint64_t child;       // only in a branch

  static constexpr std::uint16_t kInOverflow = 1, kIsTree = 2;
};

// A branch or leaf page whose nodes neither overlap nor leave gaps.
struct Page {
  std::uint64_t number;
  bool is_leaf;
  std::vector<PageNode> nodes;
};

// What is wrong, in one line.
using Damage = std::string;

// The bytes must outlive this object and everything that it returns.
class PageFile {
 public:
  // Reads both meta pages. Fails if neither can be read. If only one can, it stands for both, and damage() says so.
  static std::expected<PageFile, Damage> open(ByteView file);
  // The same for a file that is not in memory. `read` returns a range of it, or nothing.
  using Read = std::function<ByteView(std::size_t offset, std::size_t bytes)>;
  static std::expected<PageFile, Damage> open(ByteView meta_pages, std::size_t file_bytes, Read read);

  // The meta page with the higher transaction number, as LMDB chooses it.
  const Meta& newest() const { return metas_[newest_]; }
  const Meta& older() const { return metas_[1 - newest_]; }
  const std::optional<Damage>& damage() const { return damage_; }  // of the meta pages

  std::expected<Page, Damage> page(const Meta& meta, std::uint64_t number) const;
  // Returns the value of a leaf node. `pages` receives the number of its overflow pages, which may be 0.
  std::expected<ByteView, Damage> value(const Meta& meta, const PageNode& node, std::uint64_t* pages = nullptr) const;

 private:
  PageFile(std::size_t file_bytes, Read read) : file_bytes_(file_bytes), read_(std::move(read)) {}
  std::expected<ByteView, Damage> bytes_of(const Meta& meta, std::uint64_t number, std::uint64_t pages) const;

  std::size_t file_bytes_;
  Read read_;
  Meta metas_[2];
  int newest_ = 0;
  std::optional<Damage> damage_;
};

Tree read_tree(Reader& in);
Damage fault_at(std::uint64_t page, const std::string& what);
std::uint64_t overflow_pages(std::size_t value_bytes, std::size_t page_bytes);

// The same layouts, for store/lmdb/relink.hpp. The nodes must fit into their page.
Bytes encode(const Tree& tree);
Bytes encode(const Meta& meta);
Bytes encode(const Page& page, std::size_t page_bytes);
Bytes encode_overflow(std::uint64_t number, ByteView value, std::size_t page_bytes);

}  // namespace breakwater::lmdb

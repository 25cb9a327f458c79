#include "store/lmdb/lmdb_pages.hpp"

#include <fmt/format.h>
#include <algorithm>
#include <bit>

namespace breakwater::lmdb {

namespace {

constexpr std::size_t kMaxKeyBytes = 511, kMinPageBytes = 512, kMaxPageBytes = 32768;
constexpr std::uint32_t kMagic = 0xBEEFC0DE;
constexpr std::uint32_t kVersion = 1;
enum PageFlag : std::uint16_t { kBranch = 1, kLeaf = 2, kOverflow = 4, kMeta = 8 };

std::size_t even(std::size_t n) { return n + n % 2; }

struct Header {
  std::uint64_t number;
  std::uint16_t flags, lower, upper;
  std::uint64_t pages() const { return lower | std::uint64_t{upper} << 16; }
};

Header read_header(ByteView page) {
  Reader in(page);
  Header header{};
  header.number = in.u64();
  in.u16();
  header.flags = in.u16();
  header.lower = in.u16();
  header.upper = in.u16();
  return header;
}

// Page 1 begins at `offset`, which is the page size.
std::expected<Meta, Damage> read_meta(ByteView file, std::size_t offset, std::size_t file_bytes) {
  const std::uint64_t number = offset == 0 ? 0 : 1;
  if (file.size() < offset + kMinPageBytes) return std::unexpected(fault_at(number, "the file ends before it"));
  const ByteView page = file.subspan(offset);
  const Header header = read_header(page);
  if (header.flags != kMeta || header.number != number)
    return std::unexpected(fault_at(number, "it is not a meta page"));
  Reader in(page.subspan(kHeaderBytes));
  if (in.u32() != kMagic || in.u32() != kVersion) {
    return std::unexpected(fault_at(number, "it is not in the format of LMDB 0.9"));
  }
  in.u64();  // the address of a fixed map: not used
  const std::uint64_t map_bytes = in.u64();
  Meta meta;
  meta.free = read_tree(in);
  meta.main = read_tree(in);
  meta.last_page = in.u64();
  meta.transaction = in.u64();
  meta.page_bytes = meta.free.pad;
  if (meta.page_bytes < kMinPageBytes || meta.page_bytes > kMaxPageBytes || !std::has_single_bit(meta.page_bytes) ||
      (number == 1 && meta.page_bytes != offset)) {
    return std::unexpected(fault_at(number, "its page size is invalid"));
  }
  if (meta.last_page < 1 || meta.last_page >= kNoPage / meta.page_bytes - 1 ||
      map_bytes / meta.page_bytes < meta.last_page + 1) {
    return std::unexpected(fault_at(number, "its map is smaller than its pages"));
  }
  // LMDB need not write free pages at the end. The free list names each of them in 8 bytes.
  if (meta.last_page >= file_bytes / meta.page_bytes + file_bytes / sizeof(std::uint64_t))
    return std::unexpected("the file ends before its last page");
  return meta;
}

// Checks that the nodes follow each other without gaps, from `upper` to the end of the page.
std::optional<Damage> check_node_layout(const std::vector<std::uint16_t>& size_at, std::size_t upper,
                                        std::size_t page_bytes, std::size_t nodes) {
  std::size_t at = upper, seen = 0;
  while (at < page_bytes && size_at[at / 2] != 0) {
    at += size_at[at / 2];
    ++seen;
  }
  if (at != page_bytes || seen != nodes) return "its nodes overlap or leave a gap";
  return std::nullopt;
}

}  // namespace

Damage fault_at(std::uint64_t page, const std::string& what) { return fmt::format("page {}: {}", page, what); }

Tree read_tree(Reader& in) {
  Tree tree;
  tree.pad = in.u32();
  tree.flags = in.u16();
  tree.depth = in.u16();
  tree.branch_pages = in.u64();
  tree.leaf_pages = in.u64();
  tree.overflow_pages = in.u64();
  tree.entries = in.u64();
  tree.root = in.u64();
  return tree;
}

std::expected<PageFile, Damage> PageFile::open(ByteView file) {
  return open(file, file.size(), [file](std::size_t offset, std::size_t bytes) { return file.subspan(offset, bytes); });
}

std::expected<PageFile, Damage> PageFile::open(ByteView meta_pages, std::size_t file_bytes, Read read) {
  PageFile pages(file_bytes, std::move(read));
  // The page size in the first meta page gives the offset of the second. If that page is damaged, try each size.
  const auto first = read_meta(meta_pages, 0, file_bytes);
  auto second = read_meta(meta_pages, first ? first->page_bytes : kMinPageBytes, file_bytes);
  for (std::size_t size = kMinPageBytes; !first && !second && size <= kMaxPageBytes; size *= 2)
    second = read_meta(meta_pages, size, file_bytes);
  if (!first && !second) return std::unexpected(first.error());
  pages.metas_[0] = first ? *first : *second;
  pages.metas_[1] = second ? *second : *first;
  pages.newest_ = pages.metas_[1].transaction > pages.metas_[0].transaction ? 1 : 0;
  if (!first || !second) pages.damage_ = first ? second.error() : first.error();
  else if (static_cast<int>(pages.newest().transaction % 2) != pages.newest_)
    pages.damage_ = "the meta pages are in the wrong order: the newest transaction belongs on the other one";
  return pages;
}

std::expected<ByteView, Damage> PageFile::bytes_of(const Meta& meta, std::uint64_t number, std::uint64_t pages) const {
  if (number < 2 || number > meta.last_page || pages == 0 || pages > meta.last_page + 1 - number) {
    return std::unexpected(fault_at(number, fmt::format("it is outside the file's {} pages", meta.last_page + 1)));
  }
  const std::uint64_t at = number * meta.page_bytes;
  const ByteView bytes = at + pages * meta.page_bytes > file_bytes_ ? ByteView() : read_(at, pages * meta.page_bytes);
  if (bytes.empty()) return std::unexpected(fault_at(number, "the file ends before it"));
  return bytes;
}

std::expected<Page, Damage> PageFile::page(const Meta& meta, std::uint64_t number) const {
  const auto bytes = bytes_of(meta, number, 1);
  if (!bytes) return std::unexpected(bytes.error());
  const auto wrong = [number](const char* what) { return std::unexpected(fault_at(number, what)); };
  const Header header = read_header(*bytes);
  if (header.number != number) return wrong("it carries another page's number");
  if (header.flags != kBranch && header.flags != kLeaf) return wrong("it is not a tree page");
  if (header.lower < kHeaderBytes || header.lower % 2 != 0 || header.upper % 2 != 0 || header.lower > header.upper ||
      header.upper > bytes->size()) {
    return wrong("the bounds of its free space are invalid");
  }
  Page page{number, header.flags == kLeaf, {}};
  const std::size_t count = (header.lower - kHeaderBytes) / 2;
  page.nodes.reserve(count);
  std::vector<std::uint16_t> size_at(bytes->size() / 2);
  Reader offsets(bytes->subspan(kHeaderBytes, 2 * count));
  for (std::size_t i = 0; i < count; ++i) {
    const std::size_t at = offsets.u16();
    if (at < header.upper || at % 2 != 0 || at + kNodeHeaderBytes > bytes->size())
      return wrong("a node lies outside it");
    Reader in(bytes->subspan(at));
    const std::uint16_t lo = in.u16(), hi = in.u16(), flags = in.u16(), key_bytes = in.u16();
    PageNode node{flags, in.raw(key_bytes), {}, 0, 0};
    std::size_t size = kNodeHeaderBytes + key_bytes;
    if (page.is_leaf) {
      node.data_bytes = lo | std::uint32_t{hi} << 16;
      node.data = in.raw((flags & PageNode::kInOverflow) != 0 ? sizeof(std::uint64_t) : node.data_bytes);
      size += node.data.size();
    } else {
      node.child = lo | std::uint64_t{hi} << 16 | std::uint64_t{flags} << 32;
    }
    if (in.failed()) return wrong("a node ends outside it");
    if (key_bytes > kMaxKeyBytes || (key_bytes == 0 && (page.is_leaf || i != 0))) return wrong("a key has a bad size");
    if (page.is_leaf && flags > PageNode::kIsTree) return wrong("a node is of an unknown kind");
    size_at[at / 2] = static_cast<std::uint16_t>(even(size));
    page.nodes.push_back(node);
  }
  if (auto fault = check_node_layout(size_at, header.upper, bytes->size(), count)) return wrong(fault->c_str());
  return page;
}

std::expected<ByteView, Damage> PageFile::value(const Meta& meta, const PageNode& node, std::uint64_t* pages) const {
  if (pages != nullptr) *pages = 0;
  if ((node.flags & PageNode::kInOverflow) == 0) return node.data;
  const std::uint64_t first = Reader(node.data).u64();
  const auto start = bytes_of(meta, first, 1);
  if (!start) return std::unexpected(start.error());
  const Header header = read_header(*start);
  if (header.number != first || header.flags != kOverflow) {
    return std::unexpected(fault_at(first, "it is not the overflow page that it should be"));
  }
  const auto all = bytes_of(meta, first, header.pages());
  if (!all) return std::unexpected(all.error());
  if (kHeaderBytes + node.data_bytes > all->size()) {
    return std::unexpected(fault_at(first, "its value is longer than its pages"));
  }
  if (pages != nullptr) *pages = header.pages();
  return all->subspan(kHeaderBytes, node.data_bytes);
}

std::uint64_t overflow_pages(std::size_t value_bytes, std::size_t page_bytes) {
  return (kHeaderBytes + value_bytes + page_bytes - 1) / page_bytes;
}

Bytes encode(const Tree& tree) {
  Writer out;
  out.u32(tree.pad).u16(tree.flags).u16(tree.depth).u64(tree.branch_pages).u64(tree.leaf_pages);
  return out.u64(tree.overflow_pages).u64(tree.entries).u64(tree.root).take();
}

Bytes encode(const Meta& meta) {
  Writer out;
  out.u64(meta.transaction % 2).u16(0).u16(kMeta).u32(0).u32(kMagic).u32(kVersion);
  out.u64(0).u64((meta.last_page + 1) * meta.page_bytes).raw(encode(meta.free)).raw(encode(meta.main));
  return out.u64(meta.last_page).u64(meta.transaction).take();
}

Bytes encode(const Page& page, std::size_t page_bytes) {
  Bytes bytes(page_bytes);
  Writer offsets;
  std::size_t upper = page_bytes;
  for (const PageNode& node : page.nodes) {
    Writer out;
    if (page.is_leaf) out.u32(node.data_bytes).u16(node.flags);
    else out.u32(static_cast<std::uint32_t>(node.child)).u16(static_cast<std::uint16_t>(node.child >> 32));
    out.u16(static_cast<std::uint16_t>(node.key.size())).raw(node.key).raw(node.data);
    upper -= even(out.bytes().size());
    std::ranges::copy(out.bytes(), &bytes.at(upper));
    offsets.u16(static_cast<std::uint16_t>(upper));
  }
  Writer header;
  header.u64(page.number).u16(0).u16(page.is_leaf ? kLeaf : kBranch);
  header.u16(static_cast<std::uint16_t>(kHeaderBytes + offsets.bytes().size())).u16(static_cast<std::uint16_t>(upper));
  std::ranges::copy(header.raw(offsets.bytes()).bytes(), bytes.begin());
  return bytes;
}

Bytes encode_overflow(std::uint64_t number, ByteView value, std::size_t page_bytes) {
  const std::uint64_t pages = overflow_pages(value.size(), page_bytes);
  Bytes bytes = Writer().u64(number).u16(0).u16(kOverflow).u32(static_cast<std::uint32_t>(pages)).raw(value).take();
  bytes.resize(pages * page_bytes);
  return bytes;
}

}  // namespace breakwater::lmdb

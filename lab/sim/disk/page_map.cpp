#include "lab/sim/disk/page_map.hpp"

#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <set>

namespace breakwater::sim {

namespace {

// Offsets in a meta page, and in the description of a tree.
constexpr std::size_t kFreeTreeAt = 40, kMainTreeAt = 88, kLastPageAt = 136, kTransactionAt = 144, kMetaEnd = 152;
constexpr std::size_t kRootAt = 40;

const auto kPageBytes = static_cast<std::size_t>(::getpagesize());  // LMDB on this machine has made the file

std::uint64_t number_at(ByteView file, std::size_t at, std::size_t bytes = 8) {
  std::uint64_t number = 0;
  if (at < file.size() && bytes <= file.size() - at) std::memcpy(&number, &file[at], bytes);
  return number;
}

class PageMapper {
 public:
  explicit PageMapper(ByteView file) : file_(file) {}

  PageMap::Tree tree_at(std::size_t description, PageMap::Tree tree) {
    seen_.clear();
    add_page(number_at(file_, description + kRootAt), tree);
    return tree;
  }

 private:
  ByteRange range(std::size_t begin, std::size_t bytes) const {
    return {std::min(begin, file_.size()), std::min(begin + bytes, file_.size())};
  }

  void add_page(std::uint64_t page, PageMap::Tree& tree) {
    constexpr std::uint64_t kBranch = 1, kLeaf = 2, kInOverflow = 1;
    if (page >= file_.size() / kPageBytes || !seen_.insert(page).second) return;
    const std::size_t at = page * kPageBytes;
    const std::uint64_t kind = number_at(file_, at + 10, 2), offsets_end = number_at(file_, at + 12, 2);
    if ((kind != kBranch && kind != kLeaf) || offsets_end > kPageBytes) return;
    tree.pages.push_back(range(at, kPageBytes));

    for (std::size_t offset = 16; offset < offsets_end; offset += 2) {
      const std::size_t node = at + number_at(file_, at + offset, 2);
      if (kind == kBranch) {
        add_page(number_at(file_, node, 6), tree);
        continue;
      }
      const ByteRange key = range(node + 8, number_at(file_, node + 6, 2));
      ByteRange value = range(key.end, number_at(file_, node, 4));
      if (number_at(file_, node + 4, 2) == kInOverflow) {
        const std::size_t first = std::min(number_at(file_, key.end), file_.size()) * kPageBytes;
        value = range(first + 16, number_at(file_, node, 4));
        for (std::size_t begin = first; begin < value.end; begin += kPageBytes)
          tree.pages.push_back(range(begin, kPageBytes));
      }
      tree.nodes.push_back({std::string(as_text(file_.subspan(key.begin, key.size()))), range(node, 8), key, value});
    }
  }

  ByteView file_;
  std::set<std::uint64_t> seen_;
};

}  // namespace

bool PageMap::leads_to_promise(const ByteRange& range) const {
  const auto is_hit = [&](const ByteRange& page) { return page.overlaps(range); };
  return std::ranges::any_of(
      trees, [&](const Tree& tree) { return tree.leads_to_promise && std::ranges::any_of(tree.pages, is_hit); });
}

std::size_t used_bytes_of(ByteView meta_pages, std::size_t file_bytes) {
  const std::uint64_t last =
      std::max(number_at(meta_pages, kLastPageAt), number_at(meta_pages, kPageBytes + kLastPageAt));
  return last == 0 || last >= file_bytes / kPageBytes ? file_bytes : (last + 1) * kPageBytes;
}

PageMap map_pages(ByteView file) {
  PageMap map{kPageBytes, {{"meta pages", false, true}}};
  for (const std::size_t at : {std::size_t{0}, kPageBytes}) {
    map.trees[0].pages.push_back({at, at + kPageBytes});
    map.trees[0].nodes.push_back({"", {at, at + 16}, {at + kLastPageAt, at + kMetaEnd}, {at + 16, at + kLastPageAt}});
  }

  PageMapper mapper(file);
  const std::size_t newest =
      number_at(file, kTransactionAt) > number_at(file, kPageBytes + kTransactionAt) ? 0 : kPageBytes;
  map.trees.push_back(mapper.tree_at(newest + kFreeTreeAt, {"free list"}));
  // The head of the transaction before shows which of the two is the last.
  for (const bool is_newest : {true, false}) {
    const std::string age = is_newest ? "" : "older ";
    const PageMap::Tree main =
        mapper.tree_at((is_newest ? newest : kPageBytes - newest) + kMainTreeAt, {age + "main", false, true});
    map.trees.push_back(main);
    for (const PageMap::Node& table : main.nodes) {
      const bool has_promises = table.name == "meta" || (is_newest && table.name == "journal");
      if (is_newest || has_promises)
        map.trees.push_back(mapper.tree_at(table.value.begin, {age + table.name, is_newest, has_promises}));
    }
  }
  std::erase_if(map.trees, [](const PageMap::Tree& tree) { return tree.nodes.empty(); });
  return map;
}

}  // namespace breakwater::sim

#include "store/lmdb/intact_records.hpp"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <ranges>
#include <set>

#include "store/files/file_descriptor.hpp"
#include "store/layout.hpp"
#include "store/lmdb/lmdb_files.hpp"
#include "store/lmdb/lmdb_pages.hpp"
#include "store/mapping_faults.hpp"

namespace breakwater {

namespace {

constexpr std::size_t kMaxIntactArchiveBytes = std::size_t{256} << 20;

// Overwrites the other meta page with a copy of page `kept` at transaction 0, so that `kept` counts as the newest.
void keep_one_meta_page(std::span<std::uint8_t> mapped, std::size_t kept) {
  constexpr std::size_t kTransactionOffset = 144;
  const auto page_bytes = static_cast<std::size_t>(::getpagesize());
  if (mapped.size() < 2 * page_bytes) return;

  const auto other = mapped.subspan((1 - kept) * page_bytes, page_bytes);
  std::ranges::copy(mapped.subspan(kept * page_bytes, page_bytes), other.begin());
  other[0] = static_cast<std::uint8_t>(1 - kept);  // the page's number
  std::ranges::fill(other.subspan(kTransactionOffset, sizeof(std::uint64_t)), 0);
}

// Visits the leaf nodes from the last key to the first, and skips damaged pages.
void visit_intact_nodes(const lmdb::PageFile& file, const lmdb::Meta& meta, const lmdb::Tree& tree,
                        const std::function<void(const lmdb::PageNode&)>& visit) {
  std::set<std::uint64_t> seen;
  for (std::vector<std::uint64_t> waiting{tree.root}; !waiting.empty();) {
    const auto page = file.page(meta, waiting.back());
    waiting.pop_back();
    if (!page || !seen.insert(page->number).second) continue;
    if (page->is_leaf) std::ranges::for_each(std::views::reverse(page->nodes), visit);
    else std::ranges::transform(page->nodes, std::back_inserter(waiting), &lmdb::PageNode::child);
  }
}

std::vector<Record> intact_records_of(const lmdb::PageFile& file, const lmdb::Meta& meta) {
  std::map<Table, lmdb::Tree> trees;
  visit_intact_nodes(file, meta, meta.main, [&](const lmdb::PageNode& node) {
    Reader in(node.data);
    if (const std::optional<Table> table = table_of(as_text(node.key))) trees[*table] = lmdb::read_tree(in);
  });

  std::vector<Record> records;
  for (const auto& named : trees) {
    const Table table = named.first;
    std::size_t bytes = 0;
    visit_intact_nodes(file, meta, named.second, [&](const lmdb::PageNode& node) {
      if (table == Table::archive && bytes > kMaxIntactArchiveBytes) return;
      const auto value = file.value(meta, node);
      if (!value || !unseal_value(table, node.key, *value)) return;
      bytes += value->size();
      records.push_back({table, Bytes(node.key.begin(), node.key.end()), Bytes(value->begin(), value->end())});
    });
  }
  return records;
}

}  // namespace

std::vector<Record> intact_records(const std::filesystem::path& file, LmdbTree tree) {
  std::error_code error;
  const std::size_t size = std::filesystem::file_size(file, error);
  if (error || sparse_file_error(file)) return {};
  const FileDescriptor in(::open(file.c_str(), O_RDONLY | O_CLOEXEC));
  void* const at = ::mmap(nullptr, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_NORESERVE, in.get(), 0);
  if (at == MAP_FAILED) return {};
  const std::shared_ptr<void> mapping(at, [size](void* begin) { ::munmap(begin, size); });
  const std::span mapped(static_cast<std::uint8_t*>(at), size);
  handle_mapping_faults();

  if (const auto pages = lmdb::PageFile::open(mapped))
    return intact_records_of(*pages, tree == LmdbTree::newest ? pages->newest() : pages->older());

  // A meta page is damaged, so it is not known which is newer. Page 0 then stands for the newest tree.
  keep_one_meta_page(mapped, tree == LmdbTree::newest ? 0 : 1);
  const auto pages = lmdb::PageFile::open(mapped);
  return pages ? intact_records_of(*pages, pages->newest()) : std::vector<Record>{};
}

}  // namespace breakwater

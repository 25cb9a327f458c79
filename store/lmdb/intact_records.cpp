#include "store/lmdb/intact_records.hpp"

#include <deque>

#include "store/layout.hpp"
#include "store/lmdb/lmdb_files.hpp"
#include "store/lmdb/mapped_file.hpp"
#include "store/lmdb/tree_walker.hpp"

namespace breakwater {

std::vector<Record> intact_records(const std::filesystem::path& file, LmdbTree tree) {
  constexpr std::size_t kMaxArchiveBytes = std::size_t{256} << 20;
  const auto mapped = sparse_file_error(file) ? std::nullopt : MappedFile::open(file);
  const auto pages = lmdb::PageFile::open(mapped ? mapped->bytes() : ByteView());
  std::vector<Record> records;
  for (std::size_t t = 0; t < kTableCount && pages; ++t) {
    const auto table = static_cast<Table>(t);
    std::deque<std::pair<ByteView, ByteView>> intact;
    std::size_t bytes = 0;
    const lmdb::Meta& meta = tree == LmdbTree::newest ? pages->newest() : pages->older();
    lmdb::walk_table(*pages, meta, table, {}, [&](ByteView key, ByteView value) {
      if (unseal_value(table, key, value)) bytes += intact.emplace_back(key, value).second.size();
      for (; table == Table::archive && bytes > kMaxArchiveBytes; intact.pop_front()) bytes -= intact[0].second.size();
      return true;
    });
    for (const auto& [key, value] : intact) records.push_back(copy_record(table, key, value));
  }
  return records;
}

}  // namespace breakwater

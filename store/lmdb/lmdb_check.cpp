// Checks a store's LMDB file for damage: walks all its trees page by page, and compares the records with the head.
#include "store/lmdb/lmdb_check.hpp"

#include <fmt/format.h>

#include <map>
#include <set>
#include <utility>

#include "core/mutant.hpp"
#include "store/layout.hpp"
#include "store/lmdb/tree_walker.hpp"

namespace breakwater {

namespace {

using namespace lmdb;

// Fills in the content and the free pages of a FileCheck, and stops at the first fault.
class PageCheck {
 public:
  PageCheck(const PageFile& file, const Memtable& log, FileCheck& check)
      : meta_(file.newest()), walker_(file, meta_), log_(log), check_(check) {}

  void run() {
    if (walk(meta_.main, "main", std::bind_front(&PageCheck::check_table, this)) &&
        walk(meta_.free, "the free list", std::bind_front(&PageCheck::check_freed, this))) {
      if (const auto lost = walker_.first_unused_page()) fail(fault_at(*lost, "it is in no tree, and not free"));
    }
    for (const RecordPtr& record : log_) {
      if (record->value) content_.add(record->table, record->key, *record->value);
    }
    check_.content = content_.finish();
  }

 private:
  bool fail(const Damage& what) {
    check_.fault = what;
    return false;
  }
  bool walk(const Tree& tree, std::string_view name, std::function<bool(const PageNode&, ByteView)> record) {
    return walker_.walk(tree, name, {[this](const TreeFault& fault) { return fail(fault.what); }, std::move(record)});
  }

  bool check_table(const PageNode& node, ByteView) {
    const std::optional<Table> table = table_of(as_text(node.key));
    const std::optional<Tree> tree = tree_of(node);
    if (node.flags != PageNode::kIsTree || !tree || !table)
      return fail(fmt::format("the file has a table '{}', which this program does not use", to_hex(node.key)));
    return walk(*tree, name_of(*table), [&](const PageNode& record, ByteView value) {
      if (!log_.contains(ByTableAndKey::Key(*table, as_text(record.key)))) content_.add(*table, record.key, value);
      return true;
    });
  }

  bool check_freed(const PageNode& node, ByteView list) {
    Reader in(list);
    const std::uint64_t transaction = Reader(node.key).u64(), count = in.u64();
    // LMDB would hand out the pages of transaction 0 twice.
    if (transaction == 0 || transaction > meta_.transaction || in.failed() ||
        in.remaining() % sizeof(std::uint64_t) != 0 || count > in.remaining() / sizeof(std::uint64_t))
      return fail(fmt::format("the free list's record of transaction {} is malformed", transaction));
    for (std::uint64_t i = 0, before = kNoPage; i < count; ++i, ++check_.free_pages) {
      const std::uint64_t number = in.u64();
      if (number >= std::exchange(before, number))
        return fail(fmt::format("the free list's record of transaction {} is out of order", transaction));
      if (const auto twice = walker_.use(number, 1)) return fail(*twice);
    }
    return true;
  }

  const Meta& meta_;
  TreeWalker walker_;
  const Memtable& log_;
  FileCheck& check_;
  ContentChecker content_;
};

// Says why the newest meta page may not lead to the store's last transaction. LMDB always continues from that page.
std::optional<Damage> doubt_about_end(const PageFile& file, std::optional<std::uint64_t> last_good, bool has_fault) {
  if (file.damage()) return file.damage();
  const Meta& newest = file.newest();
  const Meta& older = file.older();
  const auto is_unused = [&](const Meta& meta) {
    return meta.transaction == 0 && (meta.main.root == kNoPage || last_good == 0u);
  };
  if (is_unused(newest) && is_unused(older)) return std::nullopt;  // a new file, whose first write may have failed
  if (newest.transaction != older.transaction + 1) {
    return fmt::format("the meta pages belong to transactions {} and {}, which do not follow each other",
                       newest.transaction, older.transaction);
  }
  if (last_good && newest.transaction < *last_good) {
    return fmt::format("it ends with transaction {}, but had {}", newest.transaction, *last_good);
  }
  if (newest.transaction == last_good && !has_fault && !mutant(Mutant::failed_write_condemns)) return std::nullopt;
  const auto before = head_of(file, older);
  if (!before) return fmt::format("the state before the last transaction: {}", before.error());
  if (!*before) return std::nullopt;  // without a head, it is no later state; LMDB's tools leave such a page
  const std::optional<StoreHead> head = head_of(file, newest).value_or(std::nullopt);
  if (!head) return "the last transaction left no head";
  // The heads are equal after a transaction that changed no record. But a damaged page number can also lead to the
  // older head itself. The free list has that page, so the walk then finds a fault.
  const auto place_of_head = [&](const Meta& meta) { return (*meta_value(file, meta, head_key()))->data(); };
  const bool may_be_older_head = has_fault && place_of_head(newest) == place_of_head(older);
  const std::uint64_t earlier = (*before)->transactions;
  if (head->transactions > earlier || (head == *before && !may_be_older_head)) return std::nullopt;
  return fmt::format(
      "the newest meta page has transaction {} of this store, the other one {}: it is not known which is the last",
      head->transactions, earlier);
}

}  // namespace

std::expected<std::optional<StoreHead>, Damage> head_of(const PageFile& file, const Meta& meta) {
  const auto sealed = meta_value(file, meta, head_key());
  if (!sealed) return std::unexpected(sealed.error());
  if (!*sealed) return std::nullopt;
  const auto head = unseal_head(**sealed);
  if (!head) return std::unexpected("its head is damaged");
  return head;
}

FileCheck check_file(ByteView bytes, std::optional<std::uint64_t> last_good, const Memtable& log) {
  FileCheck check;
  const auto file = PageFile::open(bytes);
  if (!file) {
    check.fault = file.error();
    return check;
  }
  check.transaction = file->newest().transaction;
  check.pages = file->newest().last_page + 1;
  PageCheck(*file, log, check).run();
  const std::optional<Damage> doubt = doubt_about_end(*file, last_good, check.fault.has_value());
  check.is_end_known = !doubt;
  if (doubt) check.fault = doubt;
  return check;
}

std::optional<Damage> check_paths(ByteView bytes, std::span<const Record* const> records) {
  const auto file = PageFile::open(bytes);
  if (!file) return file.error();
  const Meta& meta = file->newest();
  std::map<Table, std::set<std::string_view>> unchecked;
  for (const Record* const record : records) {
    if (record->table != Table::leaves && record->table != Table::staging)
      unchecked[record->table].insert(as_text(record->key));
  }

  std::optional<Damage> damage;
  const auto stop = [&](const TreeFault& fault) { return !(damage = fault.what); };
  // A value that was replaced within its transaction keeps its spare pages. But those do not begin with their numbers.
  const auto check_count = [&](const PageNode& node, ByteView value) {
    std::uint64_t pages = 0;
    std::ignore = file->value(meta, node, &pages);
    for (std::uint64_t spare = overflow_pages(value.size(), meta.page_bytes); spare < pages; ++spare) {
      const std::uint64_t n = Reader(node.data).u64() + spare;
      if (Reader(bytes.subspan(n * meta.page_bytes)).u64() == n) return stop({fault_at(n, "a value claims it")});
    }
    return true;
  };
  for (auto& [table, keys] : unchecked) {
    const auto tree = find_table(*file, meta, table);
    if (!tree) return tree.error();
    // A walk ends after the first leaf that has none of the keys, because a deletion may merge that leaf.
    for (bool has_more = tree->has_value(); has_more && !keys.empty() && !damage;) {
      const std::string_view from = keys.extract(keys.begin()).value();
      const auto goes_on = [&, is_first = true](const Page& leaf) mutable {
        const auto beyond = keys.upper_bound(as_text(leaf.nodes.back().key));
        const bool is_changed = std::exchange(is_first, false) || beyond != keys.begin();
        keys.erase(keys.begin(), beyond);
        return is_changed;
      };
      has_more = !TreeWalker(*file, meta).walk(**tree, name_of(table), {stop, check_count, goes_on}, as_bytes(from));
    }
  }
  return damage;
}

std::vector<std::string> FileCheck::problems() const {
  if (fault) return {*fault};
  return content.problems();
}

void encode(Writer& out, const FileCheck& check) {
  out.u64(check.pages).u64(check.free_pages).u64(check.transaction).u8(check.is_end_known);
  out.u8(check.fault.has_value()).text(check.fault.value_or(""));
  encode(out, check.content);
}

FileCheck decode_file_check(Reader& in) {
  FileCheck check;
  check.pages = in.u64();
  check.free_pages = in.u64();
  check.transaction = in.u64();
  check.is_end_known = in.flag();
  const bool faulty = in.u8() != 0;
  std::string fault = in.text(in.remaining());
  if (faulty) check.fault = std::move(fault);
  check.content = decode_content_check(in);
  return check;
}

}  // namespace breakwater

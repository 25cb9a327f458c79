#include "store/lmdb/relink.hpp"

#include <fcntl.h>

#include <algorithm>
#include <deque>
#include <map>
#include <utility>

#include "store/damage/remains.hpp"
#include "store/files/file_descriptor.hpp"
#include "store/layout.hpp"
#include "store/lmdb/tree_walker.hpp"

namespace breakwater::lmdb {

namespace {

class Relinker {
 public:
  explicit Relinker(const PageFile& file) : file_(file), old_(file.newest()), is_kept_(old_.last_page + 1, false) {}

  // Returns the new meta page, and fills `added`.
  std::optional<Meta> run() {
    std::map<std::string_view, Bytes> trees;
    for (std::size_t t = 0; t < kTableCount; ++t) {
      const std::optional<Tree> tree = relink_table(static_cast<Table>(t));
      if (!tree) return std::nullopt;
      trees[name_of(static_cast<Table>(t))] = encode(*tree);
    }
    std::vector<PageNode> tables;
    tables.reserve(trees.size());
    for (const auto& [name, tree] : trees) tables.push_back({PageNode::kIsTree, as_bytes(name), tree, Tree::kSize, 0});
    const Tree main{.depth = 1, .leaf_pages = 1, .entries = kTableCount, .root = add(true, tables)};
    const Tree free = add_free_list();
    return Meta{old_.page_bytes, free, main, next_page() - 1, old_.transaction + 1};
  }

  Bytes added;  // the new pages

 private:
  std::uint64_t next_page() const { return old_.last_page + 1 + added.size() / old_.page_bytes; }
  std::uint64_t add(bool is_leaf, std::span<const PageNode> nodes) {
    added.append_range(encode(Page{next_page(), is_leaf, {nodes.begin(), nodes.end()}}, old_.page_bytes));
    return next_page() - 1;
  }

  std::optional<Tree> relink_table(Table table) {
    const std::optional<Tree> old = find_table(file_, old_, table).value_or(std::nullopt);
    Tree tree;
    std::vector<PageNode> intact, leaves;  // of the present page; the nodes that lead to the leaves
    RecordSieve sieve(table);
    bool has_moved_value = false;
    const auto keep_record = [&](PageNode node, ByteView value) {
      if (table != Table::meta && (node.flags == PageNode::kIsTree || !sieve.add(node.key, value))) return true;
      std::uint64_t pages = 0;
      std::ignore = file_.value(old_, node, &pages);
      if (pages == 0 || pages == overflow_pages(value.size(), old_.page_bytes)) {
        for (std::uint64_t i = 0; i < pages; ++i) is_kept_[Reader(node.data).u64() + i] = true;
      } else {  // a count that is too high could claim the pages of others
        pages = overflow_pages(value.size(), old_.page_bytes);
        node.data = moved_values_.emplace_back(Writer().u64(next_page()).take());
        added.append_range(encode_overflow(next_page(), value, old_.page_bytes));
        has_moved_value = true;
      }
      tree.overflow_pages += pages;
      intact.push_back(node);
      return true;
    };
    const auto keep_leaf = [&](const Page& leaf) {
      // A head that both meta pages share could make later damage look like a lost transaction.
      const bool is_whole =
          !std::exchange(has_moved_value, false) && intact.size() == leaf.nodes.size() && table != Table::meta;
      if (is_whole) is_kept_[leaf.number] = true;
      if (!intact.empty()) leaves.push_back({0, intact[0].key, {}, 0, is_whole ? leaf.number : add(true, intact)});
      tree.entries += std::exchange(intact, {}).size();
      return true;
    };
    const TreeVisitor visitor{[&](const TreeFault&) { return table != Table::meta; }, keep_record, keep_leaf};
    if (!(old && TreeWalker(file_, old_).walk(*old, "", visitor)) && table == Table::meta) return std::nullopt;
    tree.leaf_pages = leaves.size();
    add_branches(tree, std::move(leaves));
    return tree;
  }

  // The children are spread evenly, so that each branch has at least two.
  void add_branches(Tree& tree, std::vector<PageNode> children) {
    if (children.empty()) return;
    std::size_t longest_key = 0;
    for (const PageNode& child : children) longest_key = std::max(longest_key, child.key.size());
    const std::size_t fan_out = (old_.page_bytes - kHeaderBytes) / (kNodeHeaderBytes + longest_key + 3);
    for (tree.depth = 1; children.size() > 1; ++tree.depth) {
      std::vector<PageNode> parents((children.size() + fan_out - 1) / fan_out);
      for (std::size_t i = 0; i < parents.size(); ++i) {
        const std::size_t begin = i * children.size() / parents.size(),
                          end = (i + 1) * children.size() / parents.size();
        parents[i].key = std::exchange(children[begin].key, {});
        parents[i].child = add(false, std::span(children).subspan(begin, end - begin));
      }
      tree.branch_pages += parents.size();
      children = std::move(parents);
    }
    tree.root = children[0].child;
  }

  Tree add_free_list() {
    Writer list;
    list.u64(static_cast<std::uint64_t>(std::ranges::count(is_kept_, false)) - 2);
    for (std::uint64_t n = old_.last_page; n >= 2; --n) {
      if (!is_kept_[n]) list.u64(n);
    }
    const Bytes key = Writer().u64(old_.transaction + 1).take(), first = Writer().u64(next_page()).take();
    added.append_range(encode_overflow(next_page(), list.bytes(), old_.page_bytes));
    const PageNode node{PageNode::kInOverflow, key, first, static_cast<std::uint32_t>(list.bytes().size()), 0};
    const std::uint64_t pages = overflow_pages(node.data_bytes, old_.page_bytes);
    return {old_.page_bytes, Tree::kIntegerKeys, 1, 0, 1, pages, 1, add(true, {&node, 1})};
  }

  const PageFile& file_;
  const Meta& old_;
  std::deque<Bytes> moved_values_;  // the numbers of their new pages
  std::vector<bool> is_kept_;       // of the old pages
};

}  // namespace

bool relink(const PageFile& file, const std::filesystem::path& path) {
  Relinker relinker(file);
  const std::optional<Meta> meta = relinker.run();
  const FileDescriptor out(::open(path.c_str(), O_WRONLY | O_DSYNC | O_CLOEXEC));
  const auto write = [&](ByteView bytes, std::uint64_t page) {
    const auto offset = static_cast<off_t>(page * meta->page_bytes);
    return ::pwrite(out.get(), bytes.data(), bytes.size(), offset) == std::ssize(bytes);
  };
  return meta && write(relinker.added, file.newest().last_page + 1) && write(encode(*meta), meta->transaction % 2);
}

}  // namespace breakwater::lmdb

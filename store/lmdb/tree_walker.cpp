#include "store/lmdb/tree_walker.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "core/mutant.hpp"
#include "store/damage/first_state.hpp"

namespace breakwater::lmdb {

struct TreeWalker::Walk {
  const Tree& tree;
  const TreeVisitor& visit;
  ByteView from;
  const bool is_free_list;  // its keys are numbers of 8 bytes
  Tree counted = {};

  bool less(ByteView a, ByteView b) const {
    return is_free_list ? Reader(a).u64() < Reader(b).u64() : as_text(a) < as_text(b);
  }
  // These two report a fault if the condition holds, and return whether the walk goes on.
  bool flag(bool is_wrong, std::uint64_t page, const char* what) const {
    return !is_wrong || visit.fault({fault_at(page, what)});
  }
  bool flag_stray_keys(bool are_stray, const Page& page) const {
    return !are_stray || visit.fault({fault_at(page.number, "its keys belong elsewhere in the tree"), page.is_leaf});
  }
};

TreeWalker::TreeWalker(const PageFile& file, const Meta& meta)
    : file_(file), meta_(meta), is_used_(meta.last_page + 1, false) {
  is_used_[0] = is_used_[1] = true;
}

std::optional<Damage> TreeWalker::use(std::uint64_t first, std::uint64_t pages) {
  for (std::uint64_t n = first; n - first < pages; ++n) {
    if (n > meta_.last_page || is_used_[n]) return fault_at(n, "it is in two places at once, or outside the file");
    is_used_[n] = true;
  }
  return std::nullopt;
}

std::optional<std::uint64_t> TreeWalker::first_unused_page() const {
  const auto unused = std::ranges::find(is_used_, false);
  return unused == is_used_.end() ? std::nullopt : std::optional<std::uint64_t>(unused - is_used_.begin());
}

bool TreeWalker::walk(const Tree& tree, std::string_view name, const TreeVisitor& visit, ByteView from) {
  // MDB_NOSUBDIR. LMDB records this flag because the file was first created under another name.
  constexpr std::uint16_t kMadeAsFile = 0x4000;
  const auto flag = [&](bool is_wrong, const char* what) {
    return !is_wrong || visit.fault({fmt::format("the tree of {} {}", name, what)});
  };
  Walk walk{tree, visit, from, &tree == &meta_.free};
  const bool is_known =
      walk.is_free_list ? (tree.flags & ~kMadeAsFile) == Tree::kIntegerKeys : tree.flags == 0 && tree.pad == 0;
  if (!flag(!is_known, "is of an unknown kind")) return false;
  if (!flag(tree.root == kNoPage && tree.depth != 0, "has a depth and no root")) return false;
  if (tree.root != kNoPage && !descend(walk, tree.root, {}, {}, 1)) return false;

  const auto counts = [](const Tree& t) { return std::tie(t.branch_pages, t.leaf_pages, t.overflow_pages, t.entries); };
  const bool has_seen_all = from.empty() && visit.record;
  return flag(has_seen_all && counts(walk.counted) != counts(tree),
              "does not have the recorded number of pages and entries");
}

// The page's keys must lie in [`low`, `high`), or LMDB would not find them. An empty key is no bound.
bool TreeWalker::descend(Walk& walk, std::uint64_t number, ByteView low, ByteView high, std::size_t depth) {
  const auto page = file_.page(meta_, number);
  if (!page) return walk.visit.fault({page.error(), true});
  const std::vector<PageNode>& nodes = page->nodes;
  if (nodes.empty() || depth > kMaxDepth) return walk.visit.fault({fault_at(number, "it is empty, or too deep"), true});
  if (auto twice = use(number, 1)) return walk.visit.fault({std::move(*twice), true});
  ++(page->is_leaf ? walk.counted.leaf_pages : walk.counted.branch_pages);

  // The first key of a branch is unused. A branch needs two children, except in the free list.
  const auto keyed = std::span(nodes).subspan(page->is_leaf ? 0 : 1);
  const auto has_bad_size = [&](const PageNode& node) { return walk.is_free_list && node.key.size() != 8; };
  const auto are_misordered = [&](const PageNode& a, const PageNode& b) { return !walk.less(a.key, b.key); };
  const bool begins_early = !keyed.empty() && !low.empty() && walk.less(keyed.front().key, low);
  const bool ends_late = !keyed.empty() && !high.empty() && !walk.less(keyed.back().key, high);
  if (!walk.flag(page->is_leaf != (depth == walk.tree.depth), number, "it is at the wrong depth of its tree") ||
      !walk.flag(keyed.empty() && !walk.is_free_list, number, "it holds too few nodes") ||
      !walk.flag(std::ranges::any_of(keyed, has_bad_size), number, "a key has a bad size") ||
      !walk.flag(std::ranges::adjacent_find(keyed, are_misordered) != keyed.end(), number,
                 "its keys are out of order") ||
      !walk.flag_stray_keys(begins_early, *page))
    return false;

  if (page->is_leaf && walk.visit.record && !visit_records(walk, *page)) return false;
  for (std::size_t i = 0; i < nodes.size() && !page->is_leaf; ++i) {
    const bool is_last = i + 1 == nodes.size();
    if (!is_last && !walk.from.empty() && !walk.less(walk.from, nodes[i + 1].key)) continue;
    if (!descend(walk, nodes[i].child, i == 0 ? low : nodes[i].key, is_last ? high : nodes[i + 1].key, depth + 1))
      return false;
  }
  return walk.flag_stray_keys(ends_late, *page) && (!page->is_leaf || !walk.visit.leaf || walk.visit.leaf(*page));
}

bool TreeWalker::visit_records(Walk& walk, const Page& leaf) {
  for (const PageNode& node : leaf.nodes) {
    if (!walk.from.empty() && walk.less(node.key, walk.from)) continue;
    walk.from = {};  // a later key that is lower is damaged, and must be seen
    std::uint64_t pages = 0;
    const auto value = file_.value(meta_, node, &pages);
    std::optional<Damage> fault = value ? use(Reader(node.data).u64(), pages) : value.error();
    if (node.flags == PageNode::kIsTree && &walk.tree != &meta_.main)
      fault = fault_at(leaf.number, "a record is a tree");
    ++walk.counted.entries;
    walk.counted.overflow_pages += pages;
    if ((fault && !walk.visit.fault({*fault})) || !walk.visit.record(node, value.value_or(ByteView()))) return false;
  }
  return true;
}

std::optional<Tree> tree_of(const PageNode& node) {
  Reader in(node.data);
  const Tree tree = read_tree(in);
  return in.finished() ? std::optional(tree) : std::nullopt;
}

namespace {

// Looks at every leaf, because damage can move a key anywhere. `is_other` says if a node is certainly another record.
std::expected<std::optional<PageNode>, Damage> find_node(const PageFile& file, const Meta& meta, const Tree& tree,
                                                         ByteView key,
                                                         const std::function<bool(const PageNode&)>& is_other) {
  std::optional<PageNode> found;
  std::optional<Damage> doubt;
  std::uint64_t others = 0;
  const auto note_fault = [&](const TreeFault& fault) {
    if (fault.hides_records && !doubt) doubt = fault.what;
    return true;
  };
  const auto search = [&](const Page& leaf) {
    for (const PageNode& node : leaf.nodes) {
      if (std::ranges::equal(node.key, key)) found = node;
      else if (is_other(node)) ++others;
      else if (!doubt) doubt = fault_at(leaf.number, fmt::format("the record {} is damaged", to_hex(node.key)));
    }
    return !found;
  };
  TreeWalker(file, meta).walk(tree, "", {.fault = note_fault, .leaf = search});
  if (found || (!doubt && others >= tree.entries) || mutant(Mutant::not_found_is_absent)) return found;
  return std::unexpected(doubt.value_or(fault_at(tree.root, "its tree has fewer records than it counts")));
}

}  // namespace

std::expected<std::optional<Tree>, Damage> find_table(const PageFile& file, const Meta& meta, Table table) {
  const auto node = find_node(file, meta, meta.main, as_bytes(name_of(table)),
                              [](const PageNode& other) { return table_of(as_text(other.key)).has_value(); });
  if (!node) return std::unexpected(node.error());
  if (*node && !tree_of(**node)) return std::unexpected(fmt::format("table {} has no tree", name_of(table)));
  return node->and_then(tree_of);
}

std::expected<std::optional<ByteView>, Damage> meta_value(const PageFile& file, const Meta& meta, ByteView key) {
  const auto tree = find_table(file, meta, Table::meta);
  if (!tree) return std::unexpected(tree.error());
  if (!*tree) return std::nullopt;
  const auto node = find_node(file, meta, **tree, key, [&](const PageNode& other) {
    if (as_text(other.key).starts_with(kFirstStateKey)) return true;  // its value is long
    const ByteView sealed = file.value(meta, other).value_or(ByteView());
    return unseal_value(Table::meta, other.key, sealed) || is_first_state(other.key, sealed);
  });
  if (!node) return std::unexpected(node.error());
  if (!*node) return std::nullopt;
  return file.value(meta, **node);
}

void walk_table(const PageFile& file, const Meta& meta, Table table, ByteView from, const RecordVisitor& visit) {
  const std::optional<Tree> tree = find_table(file, meta, table).value_or(std::nullopt);
  if (!tree) return void(visit({}, {}));
  const TreeVisitor visitor{[&](const TreeFault& fault) { return !fault.hides_records || visit({}, {}); },
                            [&](const PageNode& node, ByteView value) { return visit(node.key, value); }};
  TreeWalker(file, meta).walk(*tree, name_of(table), visitor, from);
}

}  // namespace breakwater::lmdb

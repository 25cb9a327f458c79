// What the bytes of a data.mdb are for, so that faults can aim and oracles can tell what was hit. It shares no code
// with the store's own reader.
#pragma once

#include <string>
#include <vector>

#include "core/bytes.hpp"

namespace breakwater::sim {

struct ByteRange {
  std::size_t begin = 0, end = 0;

  std::size_t size() const { return end - begin; }
  bool overlaps(const ByteRange& other) const { return begin < other.end && other.begin < end; }
  bool contains(const ByteRange& other) const { return begin <= other.begin && other.end <= end; }
};

struct PageMap {
  struct Node {
    std::string name;  // its key
    ByteRange header, key, value;
  };
  // A table, the main database, the free list, or the two meta pages.
  struct Tree {
    std::string name;
    bool is_table = false;          // of the newest transaction; LMDB never looks into its values
    bool leads_to_promise = false;  // a start needs it to know its promises
    std::vector<ByteRange> pages = {};
    std::vector<Node> nodes = {};  // of its leaves
  };

  std::size_t page_bytes = 0;
  std::vector<Tree> trees;

  bool leads_to_promise(const ByteRange& range) const;
};

// Of a damaged file, it maps what it can reach.
PageMap map_pages(ByteView file);
// The bytes of a file that matter, given its meta pages.
std::size_t used_bytes_of(ByteView meta_pages, std::size_t file_bytes);

}  // namespace breakwater::sim

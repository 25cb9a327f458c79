// What a store takes from its machine, besides files. The simulator gives its own (lab/sim/disk/).
#pragma once

#include <filesystem>
#include <functional>

#include "crypto/hash/keyed_hash.hpp"

namespace breakwater {

struct Volume {
  static constexpr std::uint32_t kLogBlocks = 1024;

  std::uint32_t log_blocks = kLogBlocks;  // in each half of the write-ahead log; a part of the store's format
  std::function<ShortHashKey()> new_log_key = random_short_hash_key;
  std::function<std::uintmax_t(const std::filesystem::path&)> free_bytes = [](const std::filesystem::path& path) {
    std::error_code is_unknown;
    return std::filesystem::space(path, is_unknown).available;
  };
  std::function<void()> on_sync = [] {};  // called when a step that changes the files has become durable
  bool checks_in_child = true;            // a process of its own inspects the files
};

}  // namespace breakwater

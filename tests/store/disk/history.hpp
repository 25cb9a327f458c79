// The transactions of a replica's life, and what a store holds after each.
#pragma once

#include <unistd.h>

#include <filesystem>
#include <string>
#include <vector>

#include "replica/repair/store_guard.hpp"
#include "tests/support/scratch.hpp"

namespace breakwater::disk_tests {

// The transactions of the first primary in a simulated group of four. The script has 200 commands, a view change and
// checkpoints. `contents[i]` identifies the store's content after the first i transactions.
struct History {
  std::vector<std::vector<Record>> transactions;
  std::vector<Digest> contents;
};
const History& history();

// Does what the first primary does before it votes: open_trusted(), then the replica's recovery on a copy of the disk's
// content. The error tells why the replica does not start.
std::expected<std::unique_ptr<WalDisk>, std::string> start_on(const std::filesystem::path& store);

// A digest of everything that a disk holds.
Digest content_of(const Disk& disk);

// A temporary directory. It is in memory if the machine allows that, so that syncs cost nothing.
class Scratch {
 public:
  std::filesystem::path store() const { return dir_.path() / "store"; }
  // Removes the content.
  void clear();

 private:
  testing::Scratch dir_{testing::fast_temp_directory()};
};

}  // namespace breakwater::disk_tests

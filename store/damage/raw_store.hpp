// Reads a store's two files without LMDB, and works out whether they end with the store's last transaction.
#pragma once

#include "store/damage/remains.hpp"
#include "store/damage/verdict.hpp"
#include "store/lmdb/lmdb_check.hpp"
#include "store/lmdb/mapped_file.hpp"
#include "store/volume.hpp"

namespace breakwater {

// What a replica knows that has found damage while it ran. Its store then counts as damaged even if it looks sound,
// because the page cache may hide the damage.
struct FoundDamage {
  std::string what;
  Memtable memory;  // WalDisk::abandon(); these records count in place of the files' and of the whole log
};

// It changes nothing. Nobody else may write to the store meanwhile.
class RawStore {
 public:
  // Reads the data file `data` together with the log in `directory`. An error says nothing about the store.
  static std::expected<RawStore, StoreError> read(const std::filesystem::path& data,
                                                  const std::filesystem::path& directory, const Volume& volume,
                                                  const std::optional<FoundDamage>& found);

  const FileCheck& check() const { return check_; }
  // Set unless it is certain that the remains are those of the last transaction. check() then has a fault.
  const std::optional<Refused>& refusal() const { return refusal_; }
  // For these two, the caller guarantees that there is no refusal. This object must outlive the results.
  Remains remains() const;
  const lmdb::PageFile& pages() const { return *pages_; }

 private:
  explicit RawStore(MappedFile file) : file_(std::move(file)), pages_(lmdb::PageFile::open(file_.bytes())) {}
  std::expected<void, StoreError> read_log(const std::filesystem::path& directory, const Volume& volume);

  MappedFile file_;
  std::expected<lmdb::PageFile, lmdb::Damage> pages_;
  Memtable newer_;                 // than LMDB's records
  std::optional<Memtable> large_;  // with a replica's memory: the promises of which it has only the checksum
  FileCheck check_;
  std::optional<Refused> refusal_;
};

}  // namespace breakwater

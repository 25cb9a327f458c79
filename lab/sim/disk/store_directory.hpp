// The real files of a simulated host's store. LMDB needs files, so they are in a directory, in memory if possible.
#pragma once

#include <filesystem>

#include "core/random.hpp"
#include "lab/sim/disk/page_map.hpp"
#include "store/files/file_descriptor.hpp"

namespace breakwater::sim {

enum class StoreFile : std::uint8_t { data, log };

// A copy of one file, without the space that LMDB has not used yet.
struct FileImage {
  std::uint64_t inode = 0;  // 0 if there is no such file
  Bytes bytes = {};

  bool operator==(const FileImage&) const = default;
};

struct StoreImage {
  FileImage data, log;

  FileImage& of(StoreFile file) { return file == StoreFile::data ? data : log; }
  const FileImage& of(StoreFile file) const { return file == StoreFile::data ? data : log; }
  bool operator==(const StoreImage&) const = default;
};

// Returns what a power cut may leave of the durable step from `before` to `after`, if that step does not complete.
StoreImage tear(const StoreImage& before, const StoreImage& after, Random& random);

// It throws std::filesystem::filesystem_error if the machine refuses a file. The destructor removes the directory.
class StoreDirectory {
 public:
  StoreDirectory();
  ~StoreDirectory();
  StoreDirectory(const StoreDirectory&) = delete;

  const std::filesystem::path& path() const { return store_; }
  Bytes meta_pages() const;
  FileImage read(StoreFile file) const;
  StoreImage read() const { return {read(StoreFile::data), read(StoreFile::log)}; }
  void replace(StoreFile file, const FileImage& image) const;
  // As a failing disk does, it leaves the file's time of modification as it is.
  void overwrite(StoreFile file, std::size_t offset, ByteView bytes) const;

 private:
  std::filesystem::path path_of(StoreFile file) const;

  std::filesystem::path root_, store_;
  FileDescriptor lock_;  // shows other runs that the directory is in use
};

}  // namespace breakwater::sim

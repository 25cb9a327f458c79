// A file that records a command's choices (ids, ports, keys). If the command is interrupted and run again, it resumes
// with the same choices, instead of making the change a second time.
#pragma once

#include <filesystem>

#include "core/bytes.hpp"
#include "store/files/durable_tree.hpp"

namespace breakwater {

class ResumeFile {
 public:
  // `options_digest` is the digest of what the command was asked to do.
  ResumeFile(std::filesystem::path file, const Digest& options_digest)
      : file_(std::move(file)), options_digest_(options_digest) {}

  // Empty if there is no file, or if it was written for other options.
  Bytes read() const;
  // Replaces the file in one step. Throws UserError.
  void write(ByteView content) const;
  void remove() const { remove_durably(file_); }
  // The caller guarantees that the file exists.
  auto age() const { return std::filesystem::file_time_type::clock::now() - std::filesystem::last_write_time(file_); }

 private:
  std::filesystem::path file_;
  Digest options_digest_;
};

}  // namespace breakwater

// Reads a file that a user names block by block, so that a caller need not hold all of it.
#pragma once

#include <vector>

#include "store/files/file_descriptor.hpp"
#include "store/files/input_file.hpp"

namespace breakwater {

class InputBlocks {
 public:
  static constexpr std::size_t kBlockBytes = std::size_t{64} << 10;

  // Opens a file, a pipe or a device. Fails if the file is too large. The texts of `kind` must outlive the result.
  static std::expected<InputBlocks, InputError> open(const std::filesystem::path& file, const InputKind& kind);

  // Returns up to kBlockBytes, which are valid until the next call, or no bytes at the end. Fails at the first block
  // that breaks a rule of the file's kind.
  std::expected<std::string_view, InputError> next();

  std::size_t known_size() const { return known_size_; }  // 0 for a pipe or a device
  std::size_t bytes_read() const { return bytes_read_; }

 private:
  InputBlocks(const std::filesystem::path& file, const InputKind& kind);
  bool has_short_lines(std::string_view block);

  std::string name_;
  InputKind kind_;
  std::vector<char> buffer_;
  FileDescriptor in_;
  std::size_t known_size_ = 0, bytes_read_ = 0;
  std::size_t line_ = 1, line_bytes_ = 0;
  char previous_ = 0;
};

}  // namespace breakwater

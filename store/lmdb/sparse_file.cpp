#include "store/lmdb/sparse_file.hpp"

#include <fmt/format.h>
#include <sys/stat.h>

namespace breakwater {

std::optional<StoreError> sparse_file_error(const std::filesystem::path& data_file) {
  // A copy may be sparse, and some file systems compress data. Some count new blocks only after a delay.
  constexpr std::uint64_t kMaxPacked = 64, kNotCountedYet = std::uint64_t{1} << 30;
  struct stat file{};
  if (::stat(data_file.c_str(), &file) != 0) return std::nullopt;
  const std::uint64_t length = static_cast<std::uint64_t>(file.st_size);
  const std::uint64_t taken = static_cast<std::uint64_t>(file.st_blocks) * 512;
  if (length <= kMaxPacked * taken + kNotCountedYet) return std::nullopt;
  return StoreError{fmt::format("{} is {} MiB long, but only {} KiB of it are on disk: no replica writes such a file",
                                data_file.string(), length >> 20, taken >> 10)};
}

}  // namespace breakwater

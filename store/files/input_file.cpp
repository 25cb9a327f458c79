#include "store/files/input_file.hpp"

#include <fmt/format.h>

#include "store/files/input_blocks.hpp"

namespace breakwater {

std::expected<std::string, InputError> read_input(const std::filesystem::path& file, const InputKind& kind,
                                                  const CheckInputStart& check_start) {
  auto in = InputBlocks::open(file, kind);
  if (!in) return std::unexpected(std::move(in.error()));

  for (std::string content;;) {
    const auto block = in->next();
    if (!block) return std::unexpected(block.error());
    if (block->empty()) return content;

    const bool was_within_start = content.size() <= kInputStartBytes;
    content += *block;
    if (!was_within_start || content.size() <= kInputStartBytes) continue;
    if (check_start) check_start(std::string_view(content).substr(0, kInputStartBytes));
    content.reserve(in->known_size());
  }
}

std::string read_state_file(const std::filesystem::path& file) {
  constexpr InputKind kStateFile{"a state file", std::size_t{1} << 20, "remove it"};
  return read_input(file, kStateFile).value_or("");
}

std::string limit_in_words(std::size_t bytes) {
  constexpr std::size_t kStep = 1024;
  const char* unit = "bytes";
  for (const char* const larger : {"KiB", "MiB", "GiB"}) {
    if (bytes == 0 || bytes % kStep != 0) break;
    bytes /= kStep;
    unit = larger;
  }
  return fmt::format("{} {}", bytes, unit);
}

}  // namespace breakwater

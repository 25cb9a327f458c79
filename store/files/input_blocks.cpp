#include "store/files/input_blocks.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <cstring>

#include "core/text/printable.hpp"
#include "store/files/system_errors.hpp"

namespace breakwater {

namespace {

template <class... Values>
InputError input_error(fmt::format_string<Values...> format, Values&&... values) {
  return {printable(fmt::format(format, std::forward<Values>(values)...))};
}

// Call it right after the failure.
std::unexpected<InputError> failed_input(const std::string& file, std::string_view problem, std::string_view fix) {
  const int cause = errno;
  if (is_transient_errno(cause)) fix = fix_for_errno(cause);
  else if (cause == EACCES) fix = "run this as its owner, or change its permissions";
  InputError error = input_error("{}: {} ({}); {}", file, problem, std::strerror(cause), fix);
  error.is_transient = is_transient_errno(cause);
  return std::unexpected(std::move(error));
}

std::unexpected<InputError> oversized_input(const std::string& file, const InputKind& kind) {
  InputError error = input_error("{}: it has more than {}, the limit for {}; {}", file, limit_in_words(kind.max_bytes),
                                 kind.name, kind.fix_if_larger.empty() ? kind.fix : kind.fix_if_larger);
  error.is_too_large = true;
  return std::unexpected(std::move(error));
}

}  // namespace

InputBlocks::InputBlocks(const std::filesystem::path& file, const InputKind& kind)
    : name_(file.native()), kind_(kind), buffer_(kBlockBytes), in_(::open(file.c_str(), O_RDONLY | O_CLOEXEC)) {}

std::expected<InputBlocks, InputError> InputBlocks::open(const std::filesystem::path& file, const InputKind& kind) {
  InputBlocks blocks(file, kind);
  struct stat info{};
  if (!blocks.in_.is_open() || ::fstat(blocks.in_.get(), &info) != 0)
    return failed_input(blocks.name_, "cannot be read", kind.fix);
  if (S_ISDIR(info.st_mode)) return std::unexpected(input_error("{} is a directory; {}", blocks.name_, kind.fix));
  blocks.known_size_ = S_ISREG(info.st_mode) ? static_cast<std::size_t>(info.st_size) : 0;
  if (blocks.known_size_ > kind.max_bytes) return oversized_input(blocks.name_, kind);
  return blocks;
}

std::expected<std::string_view, InputError> InputBlocks::next() {
  const ssize_t count = TEMP_FAILURE_RETRY(::read(in_.get(), buffer_.data(), buffer_.size()));
  if (count < 0) return failed_input(name_, "cannot be read completely", "copy it to a disk that works");

  const std::string_view block(buffer_.data(), static_cast<std::size_t>(count));
  if (block.size() > kind_.max_bytes - bytes_read_) return oversized_input(name_, kind_);
  if (kind_.max_line_bytes != SIZE_MAX && !has_short_lines(block)) {
    return std::unexpected(input_error("{}:{}: this line has more than {}, the limit for {}; {}", name_, line_,
                                       limit_in_words(kind_.max_line_bytes), kind_.name, kind_.fix));
  }
  if (!block.starts_with(kind_.magic.substr(std::min(bytes_read_, kind_.magic.size()), block.size())))
    return std::unexpected(input_error("{}: it is not {}; {}", name_, kind_.name, kind_.fix));
  bytes_read_ += block.size();
  return block;
}

bool InputBlocks::has_short_lines(std::string_view block) {
  for (const char c : block) {
    if (c == '\r' || (c == '\n' && previous_ != '\r')) ++line_;
    line_bytes_ = c == '\r' || c == '\n' ? 0 : line_bytes_ + 1;
    previous_ = c;
    if (line_bytes_ > kind_.max_line_bytes) return false;
  }
  return true;
}

}  // namespace breakwater

#include "store/files/input_file.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <cstring>
#include <vector>

#include "core/text/printable.hpp"
#include "store/files/file_descriptor.hpp"
#include "store/files/system_errors.hpp"

namespace breakwater {

namespace {

// Measures the lines of a text that arrives in blocks.
class LineMeter {
 public:
  // Returns false at the first line that has more than `max_bytes`.
  bool fits(std::string_view block, std::size_t max_bytes) {
    for (const char c : block) {
      if (c == '\r' || (c == '\n' && previous_ != '\r')) ++line_;
      bytes_ = c == '\r' || c == '\n' ? 0 : bytes_ + 1;
      previous_ = c;
      if (bytes_ > max_bytes) return false;
    }
    return true;
  }
  std::size_t line() const { return line_; }

 private:
  std::size_t line_ = 1, bytes_ = 0;
  char previous_ = 0;
};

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

std::expected<std::string, InputError> read_input(const std::filesystem::path& file, const InputKind& kind,
                                                  const CheckInputStart& check_start) {
  constexpr std::size_t kBlockBytes = std::size_t{64} << 10;
  const std::string& name = file.native();
  const FileDescriptor in(::open(file.c_str(), O_RDONLY | O_CLOEXEC));
  struct stat info{};
  if (!in.is_open() || ::fstat(in.get(), &info) != 0) return failed_input(name, "cannot be read", kind.fix);
  if (S_ISDIR(info.st_mode)) return std::unexpected(input_error("{} is a directory; {}", name, kind.fix));
  const std::size_t known_size = S_ISREG(info.st_mode) ? static_cast<std::size_t>(info.st_size) : 0;
  if (known_size > kind.max_bytes) return oversized_input(name, kind);

  std::string content;
  LineMeter lines;
  for (std::vector<char> buffer(kBlockBytes);;) {
    const ssize_t count = ::read(in.get(), buffer.data(), buffer.size());
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return failed_input(name, "cannot be read completely", "copy it to a disk that works");
    if (count == 0) return content;

    const std::string_view block(buffer.data(), static_cast<std::size_t>(count));
    if (block.size() > kind.max_bytes - content.size()) return oversized_input(name, kind);
    if (kind.max_line_bytes != SIZE_MAX && !lines.fits(block, kind.max_line_bytes)) {
      return std::unexpected(input_error("{}:{}: this line has more than {}, the limit for {}; {}", name, lines.line(),
                                         limit_in_words(kind.max_line_bytes), kind.name, kind.fix));
    }

    const bool was_within_start = content.size() <= kInputStartBytes;
    content += block;
    if (!content.starts_with(kind.magic.substr(0, content.size())))
      return std::unexpected(input_error("{}: it is not {}; {}", name, kind.name, kind.fix));
    if (!was_within_start || content.size() <= kInputStartBytes) continue;
    if (check_start) check_start(std::string_view(content).substr(0, kInputStartBytes));
    content.reserve(known_size);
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

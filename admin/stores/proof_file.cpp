#include "admin/stores/proof_file.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "store/files/durable_file.hpp"
#include "store/files/input_file.hpp"

namespace breakwater {

namespace {

std::unexpected<std::string> fault(const std::filesystem::path& file, int error) {
  if (error == EEXIST) return std::unexpected(file.string() + " exists already; name a new file, or remove that one");
  return std::unexpected(fmt::format("{} cannot be written: {}; name a file in a directory that can be written",
                                     file.string(), std::strerror(error)));
}

}  // namespace

std::expected<Bytes, std::string> read_proof_file(const std::filesystem::path& file, std::size_t max) {
  const auto content = read_input(file, {"a proof", max, "name a proof"});
  if (content) return to_bytes(*content);
  if (!content.error().is_too_large) return std::unexpected("the file cannot be read");
  return std::unexpected(
      fmt::format("the file has more than {}, the limit for such a proof; check its name", limit_in_words(max)));
}

std::expected<void, std::string> can_write_new_file(const std::filesystem::path& file) {
  std::error_code why;
  const std::filesystem::file_type type = std::filesystem::symlink_status(file, why).type();
  if (type == std::filesystem::file_type::none) return fault(file, why.value());
  if (type != std::filesystem::file_type::not_found) return fault(file, EEXIST);
  if (!file.has_filename()) return fault(file, EISDIR);
  const std::filesystem::path directory = file.has_parent_path() ? file.parent_path() : ".";
  if (::access(directory.c_str(), W_OK | X_OK) != 0) return fault(file, errno);
  return {};
}

std::expected<void, std::string> write_new_file(const std::filesystem::path& file, ByteView bytes,
                                                const std::optional<std::filesystem::path>& cluster) {
  const auto written = write_durably(file, bytes, {.mode = cluster ? 0600u : 0644u, .owner_of = cluster});
  if (!written) return fault(file, written.error());
  return {};
}

}  // namespace breakwater

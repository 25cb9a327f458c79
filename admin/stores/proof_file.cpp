#include "admin/stores/proof_file.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <fstream>

#include "store/files/durable_file.hpp"

namespace breakwater {

namespace {

std::unexpected<std::string> fault(const std::filesystem::path& file, int error) {
  if (error == EEXIST) return std::unexpected(file.string() + " exists already; name a new file, or remove that one");
  return std::unexpected(fmt::format("{} cannot be written: {}; name a file in a directory that can be written",
                                     file.string(), std::strerror(error)));
}

}  // namespace

std::expected<Bytes, std::string> read_proof_file(const std::filesystem::path& file, std::size_t max) {
  std::ifstream in(file, std::ios::binary);
  Bytes bytes;
  char block[65536];
  while (in && bytes.size() <= max) {
    in.read(block, sizeof block);
    bytes.insert(bytes.end(), block, block + in.gcount());
  }
  // If reading stopped before the end, the file is missing, is a directory, or is on a broken disk.
  if (bytes.size() > max) return std::unexpected("the file is too long to be a proof");
  if (!in.eof() || in.bad()) return std::unexpected("the file cannot be read");
  return bytes;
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

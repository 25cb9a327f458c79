#include "gateway/token_files.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "admin/stores/proof_file.hpp"
#include "crypto/transport_key.hpp"
#include "gateway/http/server.hpp"
#include "sdk/config/secret_file.hpp"
#include "sdk/config/user_error.hpp"
#include "store/files/file_modes.hpp"
#include "store/files/input_file.hpp"

namespace breakwater::gateway {

namespace {

std::string random_token() { return to_hex(random_bytes(16)); }

// Succeeds if the file exists afterwards, because another gateway may make it at the same time.
std::expected<void, std::string> make_missing_token_file(const std::filesystem::path& file) {
  std::error_code unknown;
  if (std::filesystem::exists(file, unknown)) return {};
  auto written = write_new_file(file, as_bytes(random_token() + "\n"), std::filesystem::absolute(file).parent_path());
  if (std::filesystem::exists(file, unknown)) return {};
  return written;
}

std::string token_from(const std::filesystem::path& file) {
  constexpr std::size_t kMinBytes = 16;
  std::string token =
      or_throw(read_input(file, {"a token file", 1024, "write only the token to that file, with mode 600"}));
  token.erase(token.find_last_not_of(" \r\n") + 1);
  if (token.size() < kMinBytes || !std::ranges::all_of(token, [](char c) { return c > ' ' && c <= '~'; }))
    throw UserError(file.string() +
                    ": a token is one word of at least 16 ASCII characters; write one there, or remove the file before "
                    "the gateway starts");
  if (const auto fault = secret_file_fault(file, "token"))
    throw UserError(fmt::format("{}: {}", file.string(), *fault));
  return token;
}

}  // namespace

void Token::keep_in(const std::filesystem::path& file) {
  or_throw(make_missing_token_file(file));
  stamp_ = stamp_of(file);
  text_ = token_from(file);
  file_ = file;
}

// After an error it tries again each time, because the cause may lie outside the file, such as a lack of descriptors.
void Token::reload() {
  if (file_.empty()) return;
  const FileStamp stamp = stamp_of(file_);
  if (std::exchange(stamp_, stamp) == stamp && last_error_.empty()) return;
  try {
    const std::string token = token_from(file_);
    last_error_.clear();
    if (std::exchange(text_, token) != token)
      log_to_stderr(fmt::format("{} has changed; only its new token works now", file_.string()));
  } catch (const UserError& error) {
    text_.clear();
    if (std::exchange(last_error_, error.what()) != error.what())
      log_to_stderr(fmt::format("{}; until then, this file's token admits nobody", error.what()));
  }
}

DashboardToken::DashboardToken() { text_ = random_token(); }

void DashboardToken::keep_in_file(const std::optional<std::filesystem::path>& cluster_dir) {
  if (cluster_dir && try_directory(*cluster_dir)) return;
  try {
    temporary_.emplace(make_temporary_directory("dashboard"));
  } catch (const UserError&) {  // as in a read-only container
    return;
  }
  try_directory(temporary_->path());
}

bool DashboardToken::try_directory(const std::filesystem::path& directory) {
  const std::filesystem::path file = directory / "dashboard-token";
  if (!make_missing_token_file(file) || ::access(file.c_str(), R_OK) != 0) return false;
  keep_in(file);
  return true;
}

}  // namespace breakwater::gateway

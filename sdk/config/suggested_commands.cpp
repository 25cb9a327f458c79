#include "sdk/config/suggested_commands.hpp"

#include <fmt/format.h>

#include <string_view>

#include "core/text/printable.hpp"
#include "sdk/config/cluster_config.hpp"
#include "sdk/config/key_files.hpp"

namespace breakwater {

namespace {

// A control character must not reach the terminal, so it is written as an escape in $'...' (POSIX.1-2024, 2.2.4).
std::string escaped_shell_word(const std::string& text) {
  std::string word = "$'";
  for (const unsigned char c : text) {
    if (c >= ' ' && c <= '~' && c != '\'' && c != '\\') word += static_cast<char>(c);
    else word += fmt::format("\\{:03o}", c);
  }
  return word + "'";
}

}  // namespace

std::string shell_word(const std::string& text) {
  constexpr std::string_view kPlain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-+.,:/@%=";
  if (!text.empty() && text.find_first_not_of(kPlain) == std::string::npos) return text;
  if (printable(text) != text) return escaped_shell_word(text);
  std::string word = "'";
  for (const char c : text) word += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return word + "'";
}

std::string command_for(const std::filesystem::path& dir, const std::string& command) {
  return fmt::format("breakwater {} --dir {}", command, shell_word(dir.string()));
}

std::string lost_store_request(ReplicaId id) {
  return fmt::format("group request replica-{0}.request --id {0} --lost", id.value);
}

// The store is in the replica's directory, which is in the cluster directory.
std::string lost_store_command(const std::filesystem::path& store_directory, ReplicaId id) {
  const std::filesystem::path dir = store_directory.parent_path().parent_path();
  const auto config = load_cluster_config(dir / "cluster.toml");
  const bool must_ask = config && !local_client_name(dir, config->clients, ClientRole::operator_role);
  return command_for(dir, must_ask ? lost_store_request(id) : fmt::format("group change --replace {}", id.value));
}

}  // namespace breakwater

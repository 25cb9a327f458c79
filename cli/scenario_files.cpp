#include "cli/scenario_files.hpp"

#include <fmt/format.h>

#include <cstring>
#include <filesystem>
#include <fstream>

#include "lab/scenario/shipped.hpp"
#include "sdk/config/user_error.hpp"

namespace breakwater::cli {

std::string read_scenario_text(const std::string& file) {
  constexpr std::size_t kMaxBytes = std::size_t{16} << 20;
  std::ifstream in(file, std::ios::binary);
  std::string text(kMaxBytes + 1, '\0');
  in.read(text.data(), std::ssize(text));
  if (in) throw UserError(fmt::format("{} is larger than 16 MiB; name a scenario file", file));
  if (!in.eof()) throw UserError(fmt::format("cannot read {}: {}; name a scenario file", file, std::strerror(errno)));
  return text.substr(0, static_cast<std::size_t>(in.gcount()));
}

std::string read_file_or_shipped(const std::string& word) {
  std::error_code missing;
  const bool is_file = std::filesystem::exists(word, missing) && !std::filesystem::is_directory(word, missing);
  if (is_file || word.find_first_of("./") != std::string::npos) return read_scenario_text(word);
  if (const auto shipped = scenario::find_shipped(word)) return std::string(shipped->text);
  throw UserError(fmt::format(
      "'{}' is neither a file nor a shipped attack or lesson; 'breakwater scenario list' names them", word));
}

}  // namespace breakwater::cli

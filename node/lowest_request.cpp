#include "node/lowest_request.hpp"

#include <fstream>

#include "node/cluster_config.hpp"

namespace breakwater {

namespace {
constexpr std::string_view kName = "lowest-request.";
constexpr std::uint64_t kBeyondAnyClock = std::uint64_t{1} << 60;
}  // namespace

bool keep_lowest_request(const std::filesystem::path& home, std::uint64_t number) {
  if (number <= kept_lowest_request(home)) return true;
  return std::ofstream(home / (std::string(kName) + std::to_string(number))).good() && sync_directory(home);
}

std::uint64_t kept_lowest_request(const std::filesystem::path& home) {
  std::uint64_t highest = 0;
  std::error_code none;
  for (const auto& entry : std::filesystem::directory_iterator(home, none)) {
    const std::string name = entry.path().filename().string();
    const std::uint64_t number = name.starts_with(kName) ? std::strtoull(name.c_str() + kName.size(), nullptr, 10) : 0;
    if (number < kBeyondAnyClock) highest = std::max(highest, number);
  }
  return highest;
}

}  // namespace breakwater

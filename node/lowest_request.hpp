// A host remembers each `lowest_request` that its replica ran with, since an older cluster.toml may be put back.
// Each is the name of an empty file in `home`, the replica's directory.
#pragma once

#include <cstdint>
#include <filesystem>

namespace breakwater {

// False when it cannot be made durable.
bool keep_lowest_request(const std::filesystem::path& home, std::uint64_t number);
// The highest one; 0 when there is none.
std::uint64_t kept_lowest_request(const std::filesystem::path& home);

}  // namespace breakwater

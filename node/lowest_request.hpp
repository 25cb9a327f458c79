// A host remembers each `lowest_request` that its replica ran with, since an older cluster.toml may be put back.
// Each is the name of an empty file in `home`, the replica's directory.
#pragma once

#include <cstdint>
#include <filesystem>

namespace breakwater {

// Returns false if the number cannot be made durable.
bool keep_lowest_request(const std::filesystem::path& home, std::uint64_t number);
// Returns the highest number kept, or 0 if there is none.
std::uint64_t kept_lowest_request(const std::filesystem::path& home);

}  // namespace breakwater

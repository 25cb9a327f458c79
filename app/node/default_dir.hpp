// Which cluster directory a command line means. `stop` applies the same rule to the command lines of running replicas.
#pragma once

#include <filesystem>
#include <string>

namespace breakwater {

inline constexpr const char* kDirVariable = "BREAKWATER_DIR";
inline constexpr const char* kDefaultDir = "cluster";

// `option` is the value of --dir, and `variable` that of kDirVariable; each is empty if it was not given. The result
// may be relative to the command's working directory.
inline std::filesystem::path resolve_cluster_dir(const std::string& option, const std::string& variable) {
  if (!option.empty()) return option;
  return variable.empty() ? kDefaultDir : variable;
}

}  // namespace breakwater

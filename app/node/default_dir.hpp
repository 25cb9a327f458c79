// Which cluster a command line means. `stop` applies the same rule to the command lines of running replicas.
#pragma once

#include <filesystem>
#include <string>

namespace breakwater {

inline constexpr const char* kDirVariable = "BREAKWATER_DIR";

// `option` is the value of --dir, and `variable` that of kDirVariable; each is empty if it was not given. The result
// is relative to `working_dir`, unless it is absolute. An unreadable `working_dir` is not an error.
inline std::filesystem::path resolve_cluster_dir(const std::string& option, const std::string& variable,
                                                 const std::filesystem::path& working_dir) {
  if (!option.empty()) return option;
  if (!variable.empty()) return variable;
  // In a checkout of Breakwater, ./cluster holds source files. Keys and stores must not be put among them.
  std::error_code unreadable;
  const bool holds_sources = std::filesystem::exists(working_dir / "sdk/config/cluster_dir.hpp", unreadable) &&
                             !std::filesystem::exists(working_dir / "cluster/cluster.toml", unreadable);
  return holds_sources ? "local-cluster" : "cluster";
}

}  // namespace breakwater

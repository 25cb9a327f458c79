// One problem that `doctor` has found, and how to fix it.
#pragma once

#include <optional>
#include <string>

#include "core/ids.hpp"

namespace breakwater {

struct Finding {
  std::string cause;  // one word for scripts; docs/operations.md, "When something is wrong", lists them
  std::optional<ReplicaId> replica;
  std::string what;  // the problem; the dashboard shows it to any viewer, so put paths only in `fix`
  std::string fix;
};

}  // namespace breakwater

// One thing that is wrong, and how to fix it.
#pragma once

#include <optional>
#include <string>

#include "core/ids.hpp"

namespace breakwater {

struct Finding {
  std::string cause;  // one word for scripts; docs/operations.md, "When something is wrong", lists them
  std::optional<ReplicaId> replica;
  std::string what;  // the dashboard shows it to any viewer, so paths belong in the fix
  std::string fix;
};

}  // namespace breakwater

#include "replica/reconfig/engine_kind.hpp"

#include <fmt/format.h>

namespace breakwater {

std::string engine_names() {
  std::string names;
  for (const EngineKind& kind : kEngineKinds) {
    names += fmt::format("{}\"{}\"", names.empty() ? "" : " or ", kind.name);
  }
  return names;
}

std::string survives(const EngineKind& kind, const Quorums& quorums) {
  return fmt::format("{} of {} {}", quorums.f, quorums.n, kind.may);
}

}  // namespace breakwater

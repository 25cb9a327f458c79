#include "replication/quorum.hpp"

#include "replication/mutant.hpp"

namespace breakwater {

namespace {
bool quorums_overlap_for_any_n() { return !mutant(Mutant::quorum_2f_plus_1); }
}  // namespace

Quorums Quorums::byzantine(std::uint32_t n) {
  const std::uint32_t f = (n - 1) / 3;
  if (!quorums_overlap_for_any_n()) return {n, f, 2 * f + 1, f + 1};
  return {n, f, (n + f + 2) / 2, f + 1};
}

}  // namespace breakwater

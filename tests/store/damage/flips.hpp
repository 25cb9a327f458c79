// Flips the bytes of a file one at a time. Child processes try the flips, because a flip may kill them.
#pragma once

#include "tests/store/damage/restart.hpp"

namespace breakwater::damage {

enum class Verdict : std::uint8_t {
  untried,
  no_effect,  // the same start as without the flip
  repaired,
  clean_stop,
  died,   // the check itself crashed; the replica treats that as damage, too
  wrong,  // anything else
};
inline constexpr std::size_t kVerdicts = 6;

inline constexpr std::uint32_t kMaxJobs = 16;

struct Flips {
  std::vector<Verdict> verdicts;        // one for each offset, in the same order
  std::vector<std::string> complaints;  // explanations of the `wrong` verdicts
};

// At each offset, flips one bit or the whole byte, as chosen by the offset and the seed. `jobs` processes run at a
// time. The caller guarantees that the replica starts correctly from `file`, and that `scratch` is an empty directory.
Flips flip_each(const std::filesystem::path& cluster, ReplicaId id, const std::filesystem::path& scratch, ByteView file,
                const std::vector<std::size_t>& offsets, std::uint64_t seed, std::uint32_t jobs);

std::uint8_t mask_at(std::size_t offset, std::uint64_t seed);

}  // namespace breakwater::damage

// Measures, in modelled time, the rate that correct clients get from a PBFT group under attack, over whole rotations.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

namespace breakwater::sim {

// What eight lying clients do. To *blame* a primary, they send a second of large requests, which raises the usual
// throughput, and then authenticators for requests that they never send.
enum class ClientAttack : std::uint8_t {
  none,
  blame_correct_primaries,
  blame_all_primaries,
  flood_byzantine_primaries
};
inline constexpr std::array<std::string_view, 4> kClientAttackTexts = {
    "no client lies", "lying clients blame each correct primary", "lying clients blame every primary",
    "lying clients blame each correct primary, and keep each Byzantine one busy"};

struct ThroughputTrial {
  std::uint32_t replicas = 4;
  std::string strategy = {};  // of the f replicas with the highest ids; empty if all replicas are correct
  ClientAttack clients = ClientAttack::none;
  std::uint32_t rotations = 2;  // that are measured. One more comes first, so that the backups know what is usual
};

struct Throughput {
  double calls_per_s = 0;  // of four correct clients, each with one call in flight
  double views_per_s = 0;
};

// The group has the default timeouts, and each message takes 4 to 8 ms. The result follows from the trial alone. The
// caller has called crypto_init(), and guarantees a strategy of PBFT. Takes a few seconds.
Throughput measure_throughput(const ThroughputTrial& trial);

}  // namespace breakwater::sim

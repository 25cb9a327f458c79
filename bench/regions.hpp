// Models a group that is spread over regions: a matrix of round trips, and the lowest latency that it allows.
#pragma once

#include <filesystem>
#include <istream>
#include <map>

#include "replica/engine_descriptor.hpp"

namespace breakwater::bench {

struct RegionMatrix {
  static constexpr double kMaxRoundTripMs = 10'000;

  std::string file;
  std::vector<std::string> regions;                                    // in the order of the columns
  std::map<std::string, std::map<std::string, double>> round_trip_ms;  // from a row's region to a column's
};

// Reads CSV. The first line has any label, and then the regions. Each other line has a region, and then its round trips
// in milliseconds. The matrix need not be symmetric. Its diagonal holds the round trips within a region; an empty cell
// there is zero. Throws UserError with the file, the line and the fix.
RegionMatrix read_region_matrix(std::istream& in, const std::string& file);
RegionMatrix read_region_matrix(const std::filesystem::path& file);

// Where the replicas and the clients are. Several may share a region.
struct Placement {
  std::vector<std::string> replicas;
  std::string client;

  // The same regions in the same cyclic order, beginning with `replicas[first]`.
  Placement rotated(std::size_t first) const;
};

// One-way delays in milliseconds. The indexes are those of Placement::replicas.
struct Delays {
  std::vector<std::vector<double>> between;  // [sender][receiver]; zero from a replica to itself
  std::vector<double> client;                // in each direction
};
// A message between replicas takes half of the round trip in its sender's row. A client's link has one delay: the mean
// of its two directions. The caller guarantees that the matrix has all regions.
Delays delays_of(const RegionMatrix& matrix, const Placement& placement);

// The time from a client's request to its outcome, if replica 0 leads and only the links take time. It follows the
// messages of the normal case. The caller guarantees enough replicas for the engine.
double latency_bound_ms(const EngineDescriptor& engine, const Delays& delays);

}  // namespace breakwater::bench

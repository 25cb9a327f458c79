#include "cli/lab/region_options.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/text/plural.hpp"
#include "core/text/printable.hpp"
#include "core/text/spelling.hpp"
#include "sdk/config/user_error.hpp"

namespace breakwater::cli {

namespace {

void expect_region(const bench::RegionMatrix& matrix, const std::string& option, const std::string& region) {
  if (matrix.round_trip_ms.contains(region)) return;
  const auto similar = nearest(region, matrix.regions);
  throw UserError(fmt::format("{}: {}:1 names no region '{}'; {}", option, matrix.file, printable(region),
                              similar ? fmt::format("did you mean {}?", *similar)
                                      : fmt::format("choose from {}", fmt::join(matrix.regions, ", "))));
}

}  // namespace

bool RegionOptions::are_given() const {
  if (file.empty() && (!by_replica.empty() || !client.empty())) {
    throw UserError(fmt::format("{} needs the round trips between the regions; add --regions FILE.csv",
                                by_replica.empty() ? "--client-region" : "--place"));
  }
  return !file.empty();
}

bench::Placement RegionOptions::placement(const bench::RegionMatrix& matrix, std::size_t replicas,
                                          const std::string& why) const {
  bench::Placement chosen{by_replica.empty() && matrix.regions.size() == replicas ? matrix.regions : by_replica,
                          client};
  for (const std::string& region : chosen.replicas) expect_region(matrix, "--place", region);
  if (chosen.replicas.size() != replicas) {
    std::vector<std::string> example = by_replica;
    example.resize(replicas);
    for (std::size_t i = by_replica.size(); i < replicas; ++i) example[i] = matrix.regions[i % matrix.regions.size()];
    const std::string given = by_replica.empty() ? "is missing" : "names " + plural(by_replica.size(), "region");
    throw UserError(fmt::format("--place {}, but {}; name a region of {} for each, such as --place {}", given, why,
                                matrix.file, fmt::join(example, ",")));
  }
  if (chosen.client.empty()) chosen.client = chosen.replicas.front();
  expect_region(matrix, "--client-region", chosen.client);
  return chosen;
}

void add_region_options(Subcommand command, RegionOptions& options, const std::string& purpose) {
  command.add_option("--regions", options.file,
                     "a CSV file with the round-trip times between regions, in ms: " + purpose);
  command.add_option("--place", options.by_replica, "with --regions: the region of each replica, such as R0,R1,R2,R3")
      .comma_separated();
  command.add_option("--client-region", options.client,
                     "with --regions: the clients' region (default: that of the first replica)");
}

}  // namespace breakwater::cli

// --regions, --place and --client-region, which `bench` and `links` share.
#pragma once

#include "bench/regions.hpp"
#include "cli/parser/command_line.hpp"

namespace breakwater::cli {

struct RegionOptions {
  std::string file, client;
  std::vector<std::string> by_replica;

  // Throws UserError if only --place or --client-region was given.
  bool are_given() const;
  // Without --place, a matrix of exactly `replicas` regions gives them. Without --client-region, the clients are in the
  // first place. `why` explains the number to the user, as in "the group has 4 replicas". Throws UserError.
  bench::Placement placement(const bench::RegionMatrix& matrix, std::size_t replicas, const std::string& why) const;
};

void add_region_options(Subcommand command, RegionOptions& options, const std::string& purpose);

}  // namespace breakwater::cli

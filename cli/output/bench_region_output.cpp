#include "cli/output/bench_region_output.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <iostream>

#include "bench/report/figure.hpp"

namespace breakwater::cli {

void print_regions(const std::vector<bench::CaseResult>& cases) {
  std::vector<const bench::CaseResult*> groups;  // the first case of each
  std::vector<std::string> regions;
  std::size_t width = 16;
  for (const bench::CaseResult& c : cases) {
    if (groups.empty() || groups.back()->bench_case != c.bench_case) groups.push_back(&c);
    const std::string& region = c.placement->replicas.front();
    if (std::ranges::count(regions, region) == 0) regions.push_back(region);
    width = std::max(width, region.size());
  }
  const bench::CaseResult& first = cases.front();
  std::cout << fmt::format("Median latency in ms, with the clients in {} and {}.\n", first.placement->client,
                           first.open_loop_per_s > 0 ? fmt::format("{} commands a second", first.open_loop_per_s)
                                                     : fmt::format("{} in flight", first.bench_case.outstanding));
  std::string head = fmt::format("{:<{}}", "leader's region", width);
  for (const bench::CaseResult* group : groups) {
    const std::string_view engine = group->bench_case.kind.engine->title;
    std::cout << fmt::format("{} has replicas in {}.\n", engine, fmt::join(group->placement->replicas, ", "));
    head += fmt::format("{:>10}{:>13}", engine, "lower bound");
  }
  std::cout << "\n  " << head << "\n";
  for (const std::string& region : regions) {
    std::cout << fmt::format("  {:<{}}", region, width);
    for (const bench::CaseResult* group : groups) {
      const auto c = std::ranges::find_if(cases, [&](const bench::CaseResult& any) {
        return any.bench_case == group->bench_case && any.placement->replicas.front() == region;
      });
      const bool is_measured = c != cases.end() && c->p50_us.median > 0;
      std::cout << fmt::format("{:>10}{:>13}", is_measured ? bench::figure(c->p50_us.median / 1000) : "-",
                               c != cases.end() ? bench::figure(c->bound_ms) : "-");
    }
    std::cout << "\n";
  }
  std::cout
      << "\nA lower bound counts only the time of the protocol's messages on the links, those of the clients too.\n";
}

}  // namespace breakwater::cli

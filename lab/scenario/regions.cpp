#include "lab/scenario/regions.hpp"

#include <algorithm>

namespace breakwater::scenario {

Regions read_regions(const RoundTrips& matrix, const std::vector<std::string>& place, const std::string& clients) {
  Regions regions;
  const auto index_of = [&](const std::string& name) {
    const std::string region = matrix.region_named(name);
    if (!std::ranges::contains(regions.names, region)) regions.names.push_back(region);
    return static_cast<std::size_t>(std::ranges::find(regions.names, region) - regions.names.begin());
  };
  for (const std::string& region : place) regions.of_replicas.push_back(index_of(region));
  regions.of_clients = index_of(clients);

  for (std::size_t i = 0; i < regions.names.size(); ++i) {
    const std::string& from = regions.names[i];
    const bool is_shared = std::ranges::count(regions.of_replicas, i) + (i == regions.of_clients ? 1 : 0) > 1;
    std::vector<double>& row = regions.round_trip_ms.emplace_back();
    for (const std::string& to : regions.names) row.push_back(from != to || is_shared ? matrix.between(from, to) : 0);
  }
  return regions;
}

std::vector<std::string> Regions::place() const {
  std::vector<std::string> place(of_replicas.size());
  std::ranges::transform(of_replicas, place.begin(), [this](std::size_t region) { return names[region]; });
  return place;
}

Regions Regions::resized(std::size_t replicas) const {
  Regions result = *this;
  result.of_replicas.resize(replicas);
  for (std::size_t i = 0; i < replicas; ++i) result.of_replicas[i] = of_replicas[i % of_replicas.size()];
  return result;
}

Regions Regions::rotated(std::size_t first) const {
  Regions result = *this;
  std::ranges::rotate(result.of_replicas, result.of_replicas.begin() + static_cast<std::ptrdiff_t>(first));
  return result;
}

Delays Regions::delays() const {
  Delays delays;
  for (const std::size_t& from : of_replicas) {
    std::vector<double>& row = delays.between.emplace_back();
    for (const std::size_t& to : of_replicas) row.push_back(&from == &to ? 0 : round_trip_ms[from][to] / 2);
    delays.client.push_back((round_trip_ms[of_clients][from] + round_trip_ms[from][of_clients]) / 4);
  }
  return delays;
}

}  // namespace breakwater::scenario

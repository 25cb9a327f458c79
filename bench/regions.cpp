#include "bench/regions.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <fstream>

#include "core/text/printable.hpp"
#include "sdk/config/user_error.hpp"

namespace breakwater::bench {

namespace {

// Splits a line of CSV, and trims the quotes and spaces that spreadsheets and people put around a cell.
std::vector<std::string> matrix_cells(const std::string& line) {
  constexpr const char* kAround = " \t\r\"";
  std::vector<std::string> cells(1);
  for (const char c : line) {
    if (c == ',') cells.emplace_back();
    else cells.back() += c;
  }
  for (std::string& cell : cells) {
    cell.erase(cell.find_last_not_of(kAround) + 1);
    cell = printable(cell.erase(0, cell.find_first_not_of(kAround)));
  }
  return cells;
}

// This function and the next take one line of the matrix. Each returns what is wrong with the line, and the fix.
std::optional<std::string> take_matrix_header(RegionMatrix& matrix, const std::vector<std::string>& cells) {
  if (cells.size() < 2) return "the first line names no regions; write it with commas, such as region,paris,tokyo";
  for (std::size_t i = 1; i < cells.size(); ++i) {
    if (cells[i].empty()) return fmt::format("column {} has no name; name its region, or remove the comma", i + 1);
    if (std::ranges::count(matrix.regions, cells[i]) > 0)
      return fmt::format("'{:.40}' names two columns; the first line must name each region once", cells[i]);
    matrix.regions.push_back(cells[i]);
  }
  return std::nullopt;
}

std::optional<std::string> take_matrix_row(RegionMatrix& matrix, const std::vector<std::string>& cells) {
  const std::string& from = cells.front();
  if (std::ranges::count(matrix.regions, from) == 0)
    return fmt::format("'{:.40}' is not a region of the first line; begin each row with one of those", from);
  if (matrix.round_trip_ms.contains(from)) return fmt::format("{} has a row already; remove one of the two", from);
  if (cells.size() != matrix.regions.size() + 1) {
    return fmt::format("the row of {} needs one round trip for each region of the first line: {}, not {}", from,
                       matrix.regions.size(), cells.size() - 1);
  }
  for (std::size_t i = 1; i < cells.size(); ++i) {
    const std::string &to = matrix.regions[i - 1], &cell = cells[i];
    double ms = cell.empty() && from == to ? 0 : -1;
    const char* const end = cell.data() + cell.size();
    if (std::from_chars(cell.data(), end, ms).ptr != end || !(ms >= 0 && ms <= RegionMatrix::kMaxRoundTripMs)) {
      return fmt::format("the round trip from {} to {} is '{:.40}'; write milliseconds from 0 to {:g}, such as 72.5",
                         from, to, cell, RegionMatrix::kMaxRoundTripMs);
    }
    matrix.round_trip_ms[from][to] = ms;
  }
  return std::nullopt;
}

// The time at which `count` of these messages have arrived.
double arrival_of(std::uint32_t count, std::vector<double> times) {
  std::ranges::sort(times);
  return times.at(count - 1);
}

// Each replica sends a vote to all at its time in `sent`. Returns when each replica has `count` votes.
// A replica needs the proposal too, and has its own vote at once.
std::vector<double> after_votes(const Delays& delays, const std::vector<double>& sent, std::uint32_t count) {
  std::vector<double> done;
  for (std::size_t to = 0; to < sent.size(); ++to) {
    std::vector<double> votes = sent;
    for (std::size_t from = 0; from < sent.size(); ++from) votes[from] += delays.between[from][to];
    done.push_back(std::max(delays.between[0][to], arrival_of(count, std::move(votes))));
  }
  return done;
}

}  // namespace

RegionMatrix read_region_matrix(std::istream& in, const std::string& file) {
  RegionMatrix matrix{file, {}, {}};
  std::size_t number = 0;
  for (std::string line; std::getline(in, line);) {
    ++number;
    const std::vector<std::string> cells = matrix_cells(line);
    if (cells.size() == 1 && cells.front().empty()) continue;
    const auto fault = matrix.regions.empty() ? take_matrix_header(matrix, cells) : take_matrix_row(matrix, cells);
    if (fault) throw UserError(fmt::format("{}:{}: {}", file, number, *fault));
  }
  if (matrix.regions.empty())
    throw UserError(file + ":1: the file is empty; begin it with a line such as region,paris,tokyo");
  for (const std::string& region : matrix.regions) {
    if (!matrix.round_trip_ms.contains(region))
      throw UserError(fmt::format("{}:{}: the file ends without a row for {}; add that row", file, number, region));
  }
  return matrix;
}

RegionMatrix read_region_matrix(const std::filesystem::path& file) {
  std::ifstream in(file);
  if (!in || std::filesystem::is_directory(file))
    throw UserError(file.string() + ": cannot be read; name a CSV file of round trips between regions");
  return read_region_matrix(in, file.string());
}

Placement Placement::rotated(std::size_t first) const {
  Placement result = *this;
  std::ranges::rotate(result.replicas, result.replicas.begin() + static_cast<std::ptrdiff_t>(first));
  return result;
}

Delays delays_of(const RegionMatrix& matrix, const Placement& placement) {
  const auto one_way = [&](const std::string& from, const std::string& to) {
    return matrix.round_trip_ms.at(from).at(to) / 2;
  };
  Delays delays;
  for (const std::string& from : placement.replicas) {
    std::vector<double>& row = delays.between.emplace_back();
    for (const std::string& to : placement.replicas) row.push_back(&from == &to ? 0 : one_way(from, to));
    delays.client.push_back((one_way(placement.client, from) + one_way(from, placement.client)) / 2);
  }
  return delays;
}

// Times count from the moment at which the leader has the request and proposes it. The proposal is its first vote.
double latency_bound_ms(const EngineDescriptor& engine, const Delays& delays) {
  const Quorums quorums = engine.quorums(static_cast<std::uint32_t>(delays.client.size()));
  std::vector<double> times = delays.between[0];
  for (std::uint32_t phase = 0; phase < engine.vote_phases; ++phase) times = after_votes(delays, times, quorums.quorum);
  for (std::size_t i = 0; i < times.size(); ++i) times[i] += delays.client[i];
  return delays.client[0] + (engine.broadcasts_votes ? arrival_of(quorums.weak, times) : times[0]);
}

}  // namespace breakwater::bench

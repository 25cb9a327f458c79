#include "bench/headline.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "bench/report/figure.hpp"
#include "bench/workload.hpp"
#include "core/text/named_replicas.hpp"
#include "core/text/plural.hpp"

namespace breakwater::bench {

namespace {

// The main result of a point, as the parts of a clause.
struct Claim {
  std::string verb;    // "Raft books"
  std::string amount;  // "2.06 times as much as PBFT (95 % interval: 1.90 to 2.23) for a few busy clients"
  Estimate estimate;
  bool is_cost;
  std::optional<std::string> invalid;  // why one of its cases is invalid
};

std::string with_interval(const Estimate& e, std::string (*print)(double), std::string_view unit = "") {
  const std::string interval = e.has_interval() ? "95 % interval: " + interval_text(e.low, e.high, print) : "";
  return print(e.value) + std::string(unit) + (interval.empty() ? "" : " (" + interval + ")");
}

std::optional<Claim> claim_of(const MeasuredPoint& point) {
  if (const std::vector<Cost> costs = costs_of(point); !costs.empty()) {
    const Cost& cost = costs.back();
    const std::string cheaper = cost.from->bench_case.kind.title(), dearer = cost.to->bench_case.kind.title();
    const std::string times = cost.compares_latency() ? " times as long as " + cheaper : " times as much as " + dearer;
    return Claim{cost.compares_latency() ? dearer + " takes" : cheaper + " books",
                 fmt::format("{} {}", with_interval(cost.ratio, factor, times), point.title), cost.ratio, true,
                 cost.to->invalid_reason().or_else([&] { return cost.from->invalid_reason(); })};
  }

  const auto measured = std::ranges::find_if(point.cases.rbegin(), point.cases.rend(),
                                             [](const Measurement& m) { return !m.windows.empty(); });
  if (measured == point.cases.rend()) return std::nullopt;
  const bool is_latency = is_judged_by_latency(*measured);
  const Estimate e = estimate_of(*measured, is_latency ? &Window::p50_us : &Window::throughput_per_s);
  return Claim{
      measured->bench_case.kind.title() + (is_latency ? " answers" : " books"),
      fmt::format("{} {}", is_latency ? "in " + with_interval(e, ms, " ms") : with_interval(e, whole, " a second"),
                  point.title),
      e, false, measured->invalid_reason()};
}

// Returns the claim of the first point, and the last claim with the same verb; claims about one group count only if
// none compares two. For a curve over the load it returns only the last claim, which shows the capacity.
std::vector<Claim> main_claims(const Result& result) {
  std::vector<Claim> claims;
  for (const MeasuredPoint& point : result.points) {
    if (auto claim = claim_of(point)) claims.push_back(std::move(*claim));
  }
  if (std::ranges::any_of(claims, &Claim::is_cost)) std::erase_if(claims, std::not_fn(&Claim::is_cost));
  if (claims.empty()) return {};
  if (result.axis == Axis::load) return {claims.back()};

  const Claim first = claims.front();
  std::erase_if(claims, [&](const Claim& claim) { return claim.verb != first.verb; });
  return claims.size() == 1 ? claims : std::vector{first, claims.back()};
}

std::vector<Sustained> sustained_rates(const Result& result, double p99_bound_ms) {
  std::vector<Sustained> rates;
  for (const MeasuredPoint& point : result.points) {
    for (const Measurement& m : point.cases) {
      if (result.axis != Axis::load || !m.bench_case.is_open_loop()) return {};
      auto rate = std::ranges::find(rates, m.bench_case.kind.title(), &Sustained::group);
      if (rate == rates.end()) rate = rates.insert(rate, {m.bench_case.kind.title()});
      if (!m.invalid_reason() && m.has_kept_up() && m.total().p99_us() <= 1000 * p99_bound_ms)
        rate->per_s = m.bench_case.open_loop_per_s;
    }
  }
  return rates;
}

std::string listed(std::vector<std::string> parts) {
  const std::string last = parts.back();
  parts.pop_back();
  return parts.empty() ? last : fmt::format("{} and {}", fmt::join(parts, ", "), last);
}

// Words the highest sustained rates. The true limit may be below the lowest offered rate, or above the highest.
std::string sustained_clause(const Result& result, const std::vector<Sustained>& rates, double p99_bound_ms) {
  const double lowest = result.points.front().cases.front().bench_case.open_loop_per_s;
  const double highest = result.points.back().cases.front().bench_case.open_loop_per_s;
  std::vector<std::string> parts;
  parts.reserve(rates.size());
  for (const auto& [group, per_s] : rates) {
    parts.push_back(fmt::format("{}{} a second for {}",
                                per_s == 0         ? "below "
                                : per_s == highest ? "at least "
                                                   : "",
                                whole(std::max(per_s, lowest)), group));
  }
  return fmt::format("the highest rate with p99 under {:g} ms is {}", p99_bound_ms, listed(parts));
}

std::vector<std::string> outcome_parts(const AttackOutcome& attack) {
  const auto counted = [](std::uint64_t count, std::string_view noun) {
    return fmt::format("{} {}{}", count == 0 ? "no" : whole(static_cast<double>(count)), noun, count > 1 ? "s" : "");
  };
  std::vector<std::string> parts;
  if (attack.refused > 0) parts.push_back("wrongly refuses " + counted(attack.refused, "booking"));
  if (attack.unanswered > 0) parts.push_back("gives " + counted(attack.unanswered, "booking") + " no valid answer");

  const std::optional<AuditFindings>& audit = attack.audit;
  if (!audit) parts.emplace_back("was not audited");
  else if (audit->sold_twice > 0 || audit->verdict == "safe")
    parts.push_back("sells " + counted(audit->sold_twice, "suite") + " twice");
  else parts.push_back("ends with the audit's verdict " + audit->verdict);
  if (audit && (!audit->convicted.empty() || audit->verdict == "violated"))
    parts.push_back("convicts " + named_replicas(audit->convicted));
  return parts;
}

std::string fault_clause(const MeasuredPoint& point) {
  std::vector<std::string> groups;
  for (const Measurement& m : point.cases) {
    if (!m.attack || m.attack->struck.empty()) continue;
    std::vector<std::string> parts = outcome_parts(*m.attack);
    parts.insert(parts.begin(), fmt::format("pauses for {} {} ms", m.attack->has_outage_ended ? "up to" : "more than",
                                            whole(m.attack->outage_ms)));
    groups.push_back(m.bench_case.kind.title() + " " + listed(parts));
  }
  if (groups.empty()) return "";
  const Fault& fault = *point.cases.front().bench_case.fault;
  return fmt::format("when {} {}, {}", fault.strikes_backup ? "a backup" : "the leader",
                     fault.strategy == Fault::kCrash ? "crashes" : "plays " + fault.strategy, fmt::join(groups, "; "));
}

std::optional<std::string> noise_in(const Result& result, const std::vector<Claim>& claims) {
  constexpr double kMaxForeignShare = 0.2;  // of the processors, for other processes and machines
  Work work;
  for (const MeasuredPoint& point : result.points) {
    for (const Measurement& m : point.cases) work += m.total().work;
  }
  if (const double share = quotient(work.others_us + work.stolen_us, work.machine_us); share > kMaxForeignShare)
    return fmt::format("other programs took {} of its processors", percent(share));
  for (const Claim& claim : claims) {
    if (claim.is_cost && claim.estimate.samples >= kMinRounds && !claim.estimate.is_reliable())
      return fmt::format("its {} rounds disagree widely", claim.estimate.samples);
  }
  return std::nullopt;
}

std::vector<std::string> notes_on(const Result& result) {
  std::vector<std::string> notes;
  const auto note = [&](const std::string& text) {
    if (std::ranges::count(notes, text) == 0) notes.push_back(text);
  };
  std::uint32_t replicas = 0;
  for (const MeasuredPoint& point : result.points) {
    for (const Measurement& m : point.cases) {
      const BenchCase& c = m.bench_case;
      const bool is_busy = !is_judged_by_latency(m) && c.round_trip_ms == 0 && !c.placement;
      if (is_busy) replicas = std::max(replicas, c.kind.replicas);
      if (m.has_injected_delays && !result.dir.empty() && !c.placement)
        note("Some links of this group are slowed or cut by fault injection.");
      for (const auto& [id, strategy] : m.byzantine) {
        if (!c.fault) note(fmt::format("Replica {} plays {}, so this group is under attack.", id.value, strategy));
      }
      if (m.attack && m.attack->struck.empty())
        note(fmt::format("{} has no strategy {}, so it runs without a fault.", c.kind.title(), c.fault->strategy));
      if (!Workload{c.payload_bytes}.makes_bookings()) {
        note(
            fmt::format("No booking has more than {} bytes. A larger command is ordered and stored, but books nothing.",
                        Workload::kMaxBookingPayload));
      }
    }
  }

  const std::uint32_t cores = result.calibration.cores;
  if (!result.dir.empty()) note("The counts include the work for any other clients of this group.");
  if (!result.dir.empty() || replicas < cores) return notes;
  note(fmt::format("A group of {} replicas shares {} with its clients, so the rates show the work of the whole group. ",
                   replicas, plural(cores, "core")) +
       (result.axis == Axis::f ? "That work grows faster with f than any one replica's. On hosts of their own, the "
                                 "curve would follow the processor time of the busiest replica, and fall more slowly."
                               : "On hosts of their own, the busiest replica would set the limit."));
  return notes;
}

}  // namespace

std::optional<Headline> headline_of(const Result& result, double p99_bound_ms) {
  if (result.points.empty()) return std::nullopt;
  Headline headline;
  std::vector<std::string> clauses;
  headline.sustained = sustained_rates(result, p99_bound_ms);
  if (!headline.sustained.empty()) clauses.push_back(sustained_clause(result, headline.sustained, p99_bound_ms));
  const std::string fault = fault_clause(result.points.front());
  if (!fault.empty()) clauses.push_back(fault);

  const std::vector<Claim> claims = main_claims(result);
  if (!claims.empty()) {
    const Claim& first = claims.front();
    std::string clause = fmt::format("{}{} {}", fault.empty() ? "" : "afterwards, ", first.verb, first.amount);
    if (claims.size() > 1) clause += ", and " + claims.back().amount;
    headline.rounds = first.estimate.samples;
    if (const auto invalid = first.invalid ? first.invalid : claims.back().invalid)
      clause += ", but that is INVALID, because " + *invalid;
    else if (headline.rounds < kMinRounds)
      clause += fmt::format(", but {} too few to trust that", plural(headline.rounds, "round is", "rounds are"));
    clauses.push_back(clause);
    if (first.is_cost) headline.ratio = first.estimate;
    headline.is_reliable =
        std::ranges::all_of(claims, [](const Claim& c) { return c.estimate.is_reliable() && !c.invalid; });
  }
  if (clauses.empty()) return std::nullopt;
  headline.sentence = capitalized(fmt::format("{}.", fmt::join(clauses, "; ")));

  headline.notes = notes_on(result);
  if (const auto noise = noise_in(result, claims)) {
    headline.is_too_noisy = true;
    headline.notes.push_back(fmt::format("This machine is too noisy for a reliable answer, because {}.", *noise));
  }
  return headline;
}

std::string outcome_of(const AttackOutcome& attack) {
  return attack.struck.empty() ? "runs without a fault" : listed(outcome_parts(attack));
}

}  // namespace breakwater::bench

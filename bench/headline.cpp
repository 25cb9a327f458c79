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

std::string suites_text(std::uint64_t suites) {
  return suites == 0 ? "no suite" : whole(static_cast<double>(suites)) + (suites == 1 ? " suite" : " suites");
}

// Names what `to` has beyond `from`. Empty if that is no single step.
std::string_view step_between(const Kind& from, const Kind& to) {
  if (to.is_control) return "an equal group";
  if (from.engine != to.engine) {
    if (from.signed_requests || to.signed_votes != to.signed_requests) return "";
    return to.signed_votes ? "Byzantine tolerance" : "the protocol";
  }
  if (from.signed_votes == to.signed_votes) return "signed requests";
  return from.signed_requests == to.signed_requests ? "signed votes" : "signatures";
}

// The main result of a point, as the parts of a clause.
struct Claim {
  std::string verb;    // "Byzantine tolerance divides throughput"
  std::string amount;  // "by 2.06 (95 % interval: 1.90 to 2.23) for a few busy clients"
  Estimate estimate;
  std::optional<Cost> cost;
};

std::string with_interval(const Estimate& e, std::string (*print)(double), std::string_view unit = "") {
  const std::string interval = e.has_interval() ? "95 % interval: " + interval_text(e.low, e.high, print) : "";
  return print(e.value) + std::string(unit) + (interval.empty() ? "" : " (" + interval + ")");
}

std::optional<Claim> claim_of(const MeasuredPoint& point) {
  if (const std::vector<Cost> costs = costs_of(point); !costs.empty()) {
    const Cost& cost = costs.back();
    const char* const verbs[2][2] = {{"divides throughput", "divide throughput"},
                                     {"multiplies latency", "multiply latency"}};
    return Claim{fmt::format("{} {}", cost.what, verbs[compares_latency(point)][cost.what.ends_with('s')]),
                 fmt::format("by {} {}", with_interval(cost.ratio, factor), point.title), cost.ratio, cost};
  }

  const auto measured = std::ranges::find_if(point.cases, [](const Measurement& m) { return !m.windows.empty(); });
  if (measured == point.cases.end()) return std::nullopt;
  const bool is_latency = compares_latency(point);
  const Estimate e = estimate_of(*measured, is_latency ? &Window::p50_us : &Window::throughput_per_s);
  return Claim{
      measured->bench_case.kind.title() + (is_latency ? " answers" : " books"),
      fmt::format("{} {}", is_latency ? "in " + with_interval(e, ms, " ms") : with_interval(e, whole, " a second"),
                  point.title),
      e, std::nullopt};
}

// The first point and the last that claim the same. A comparison says more than a single group. A curve over the load
// shows the capacity at its end.
std::vector<Claim> main_claims(const Result& result) {
  std::vector<Claim> claims;
  for (const MeasuredPoint& point : result.points) {
    if (auto claim = claim_of(point)) claims.push_back(std::move(*claim));
  }
  const auto has_cost = [](const Claim& claim) { return claim.cost.has_value(); };
  if (std::ranges::any_of(claims, has_cost)) std::erase_if(claims, std::not_fn(has_cost));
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

std::string sustained_clause(const std::vector<Sustained>& rates, double p99_bound_ms) {
  std::vector<std::string> parts;
  for (const auto& [group, per_s] : rates)
    parts.push_back(fmt::format("{} for {}", per_s > 0 ? whole(per_s) + " a second" : "none", group));
  return fmt::format("the highest rate with p99 under {:g} ms is {}", p99_bound_ms, fmt::join(parts, ", "));
}

std::string fault_clause(const MeasuredPoint& point) {
  std::vector<std::string> parts;
  for (const Measurement& m : point.cases) {
    if (!m.attack || m.attack->struck.empty()) continue;
    parts.push_back(fmt::format("{} pauses for {} {} ms and sells {} twice", m.bench_case.kind.title(),
                                m.attack->has_outage_ended ? "up to" : "more than", whole(m.attack->outage_ms),
                                suites_text(m.attack->sold_twice)));
  }
  if (parts.empty()) return "";
  const Fault& fault = *point.cases.front().bench_case.fault;
  return fmt::format("when {} {}, {}", fault.strikes_backup ? "a backup" : "the leader",
                     fault.strategy == Fault::kCrash ? "crashes" : "plays " + fault.strategy,
                     fmt::join(parts, ", and "));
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
    if (claim.cost && claim.estimate.samples >= kMinRounds && !claim.cost->is_reliable())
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
      replicas = std::max(replicas, c.kind.replicas);
      for (const auto& [id, strategy] : m.liars) {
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
  if (!result.dir.empty() || replicas < cores) return notes;
  note(fmt::format("A group of {} replicas shares {} with its clients, so the rates show the work of the whole group. ",
                   replicas, plural(cores, "core")) +
       (result.axis == Axis::f ? "That work grows faster with f than any one replica's. On hosts of their own, the "
                                 "curve would follow the processor time of the busiest replica, and fall more slowly."
                               : "On hosts of their own, the busiest replica would set the limit."));
  return notes;
}

}  // namespace

bool compares_latency(const MeasuredPoint& point) {
  const BenchCase& any = point.cases.front().bench_case;
  if (!any.is_open_loop()) return any.calls_in_flight() == 1;
  return std::ranges::all_of(point.cases, &Measurement::has_kept_up);
}

std::vector<Cost> costs_of(const MeasuredPoint& point) {
  const bool is_latency = compares_latency(point);
  std::vector<Cost> costs;
  for (auto to = point.cases.begin(); to != point.cases.end(); ++to) {
    for (auto from = std::make_reverse_iterator(to); from != point.cases.rend(); ++from) {
      const Cost cost{
          step_between(from->bench_case.kind, to->bench_case.kind), &*from, &*to,
          is_latency ? ratio_of(*to, *from, &Window::p50_us) : ratio_of(*from, *to, &Window::throughput_per_s)};
      if (!cost.what.empty() && cost.ratio.value > 0) costs.push_back(cost);
    }
  }
  return costs;
}

std::optional<Headline> headline_of(const Result& result, double p99_bound_ms) {
  if (result.points.empty()) return std::nullopt;
  Headline headline;
  std::vector<std::string> clauses;
  headline.sustained = sustained_rates(result, p99_bound_ms);
  if (!headline.sustained.empty()) clauses.push_back(sustained_clause(headline.sustained, p99_bound_ms));
  const std::string fault = fault_clause(result.points.front());
  if (!fault.empty()) clauses.push_back(fault);

  const std::vector<Claim> claims = main_claims(result);
  if (!claims.empty()) {
    const Claim& first = claims.front();
    std::string clause = fmt::format("{}{} {}", fault.empty() ? "" : "afterwards, ", first.verb, first.amount);
    if (claims.size() > 1) clause += ", and " + claims.back().amount;
    headline.rounds = first.estimate.samples;
    if (headline.rounds < kMinRounds)
      clause += fmt::format(", but {} too few to trust that", plural(headline.rounds, "round is", "rounds are"));
    clauses.push_back(clause);
    if (first.cost) headline.ratio = first.estimate;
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

std::string outcome_of(const Attack& attack) {
  return fmt::format("{} sold twice{}; {} convicted; outage {}{} ms ({} ms before the fault)",
                     suites_text(attack.sold_twice),
                     attack.verdict == "safe" || attack.sold_twice > 0 ? "" : ", but the audit says " + attack.verdict,
                     named_replicas(attack.convicted), attack.has_outage_ended ? "" : "more than ",
                     whole(attack.outage_ms), whole(attack.pause_before_ms));
}

}  // namespace breakwater::bench

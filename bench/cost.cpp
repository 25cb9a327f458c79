#include "bench/cost.hpp"

namespace breakwater::bench {

namespace {

// Names the one feature that `to` has and `from` lacks. Empty if they do not differ by exactly one feature.
std::string_view step_between(const GroupKind& from, const GroupKind& to) {
  if (to.is_control) return "an equal group";
  if (from.engine != to.engine) {
    if (from.signed_requests || to.signed_votes != to.signed_requests) return "";
    return to.signed_votes ? "Byzantine tolerance" : "the protocol";
  }
  if (from.signed_votes == to.signed_votes) return to.signed_votes ? "signed requests" : "only signed requests";
  return from.signed_requests == to.signed_requests ? "signed votes" : "signatures";
}

bool was_struck(const Measurement& measured) { return measured.attack && !measured.attack->struck.empty(); }

}  // namespace

bool is_judged_by_latency(const Measurement& measured) {
  const BenchCase& c = measured.bench_case;
  return c.is_open_loop() ? measured.has_kept_up() : c.calls_in_flight() == 1;
}

std::vector<Cost> costs_of(const MeasuredPoint& point) {
  std::vector<Cost> costs;
  for (auto to = point.cases.begin(); to != point.cases.end(); ++to) {
    for (auto from = std::make_reverse_iterator(to); from != point.cases.rend(); ++from) {
      const bool is_latency = is_judged_by_latency(*to);
      if (is_latency != is_judged_by_latency(*from) || was_struck(*to) != was_struck(*from)) continue;
      const Cost cost{
          step_between(from->bench_case.kind, to->bench_case.kind), &*from, &*to,
          is_latency ? ratio_of(*to, *from, &Window::p50_us) : ratio_of(*from, *to, &Window::throughput_per_s)};
      if (!cost.what.empty() && cost.ratio.value > 0) costs.push_back(cost);
    }
  }
  return costs;
}

}  // namespace breakwater::bench

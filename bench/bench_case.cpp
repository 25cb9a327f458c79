#include "bench/bench_case.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <utility>

namespace breakwater::bench {

namespace {

const std::vector<Kind> kKinds = {
    {Protocol::raft, 3, false, false}, {Protocol::raft, 3, false, true}, {Protocol::raft, 4, false, false},
    {Protocol::pbft, 4, false, false}, {Protocol::pbft, 4, true, false}, {Protocol::pbft, 4, true, true},
    {Protocol::pbft, 7, true, true},   {Protocol::pbft, 10, true, true},
};
constexpr Kind kUnsignedRaft{Protocol::raft, 3, false, false};
const std::vector<std::uint32_t> kLoadsOverDistance = {1, 64, 256, 512, 1024};

// Whether `pattern` matches all of `text`. A * matches any text.
bool glob_matches(std::string_view pattern, std::string_view text) {
  if (pattern.empty()) return text.empty();
  if (pattern.front() != '*') {
    return !text.empty() && text.front() == pattern.front() && glob_matches(pattern.substr(1), text.substr(1));
  }
  for (std::size_t skipped = 0; skipped <= text.size(); ++skipped) {
    if (glob_matches(pattern.substr(1), text.substr(skipped))) return true;
  }
  return false;
}

// If the benchmark suite has no kind of a chosen size, uses the product's kind (or unsigned Raft) at that size.
std::vector<Kind> chosen_kinds(const Choice& choice) {
  if (!choice.protocol && choice.replicas.empty()) return {product().kind};
  std::vector<Kind> chosen;
  for (const Kind& kind : kKinds) {
    const bool is_size =
        choice.replicas.empty() || std::ranges::find(choice.replicas, kind.replicas) != choice.replicas.end();
    if (is_size && (!choice.protocol || kind.protocol == *choice.protocol)) chosen.push_back(kind);
  }
  for (const std::uint32_t n : choice.replicas) {
    if (std::ranges::find(chosen, n, &Kind::replicas) != chosen.end()) continue;
    Kind kind = choice.protocol == Protocol::raft ? kUnsignedRaft : product().kind;
    kind.replicas = n;
    chosen.push_back(kind);
  }
  return chosen;
}

std::vector<BenchCase> combine(const std::vector<Kind>& kinds, const std::vector<bool>& durable,
                               const std::vector<std::uint32_t>& bundles, const std::vector<std::uint32_t>& outstanding,
                               const std::vector<std::uint32_t>& payloads) {
  std::vector<BenchCase> all;
  for (const Kind& kind : kinds) {
    for (const bool d : durable) {
      for (const std::uint32_t bundle : bundles) {
        for (const std::uint32_t payload : payloads) {
          for (const std::uint32_t o : outstanding) {
            if (o >= bundle) all.push_back({kind, d, bundle, o, payload});
          }
        }
      }
    }
  }
  return all;
}

std::vector<BenchCase> custom_cases(const Choice& choice) {
  const auto or_else = [](const std::vector<std::uint32_t>& given, std::uint32_t otherwise) {
    return given.empty() ? std::vector{otherwise} : given;
  };
  // Over distance, one load says little.
  const std::vector<std::uint32_t> bundles = or_else(choice.bundles, product().bundle);
  const std::vector<std::uint32_t> loads = choice.outstanding.empty() && !choice.round_trips_ms.empty()
                                               ? kLoadsOverDistance
                                               : or_else(choice.outstanding, product().outstanding);
  std::vector<BenchCase> cases;
  for (const std::uint32_t round_trip_ms : or_else(choice.round_trips_ms, 0)) {
    for (BenchCase bench_case : combine(chosen_kinds(choice), {!choice.in_memory}, bundles, loads,
                                        or_else(choice.payloads, product().payload_bytes))) {
      bench_case.round_trip_ms = round_trip_ms;
      bench_case.loss_ppm = choice.loss_ppm;
      bench_case.slow_primary_ms = choice.slow_primary_ms;
      if (choice.terms_ms.empty()) cases.push_back(bench_case);
      for (const std::uint32_t term_ms : choice.terms_ms) {
        bench_case.term_ms = term_ms;
        cases.push_back(bench_case);
      }
    }
  }
  for (BenchCase bench_case : std::exchange(cases, {})) {
    for (const std::uint32_t standing : or_else(choice.standing, 0)) {
      bench_case.standing = standing;
      cases.push_back(bench_case);
    }
  }
  return cases;
}

// Independent clients: no two commands share a signature.
std::vector<BenchCase> unbundled_cases() {
  std::vector<BenchCase> cases = combine({kUnsignedRaft, product().kind}, {true}, {1}, {64, 256}, {kPayloads[0]});
  for (BenchCase& bench_case : cases) bench_case.bundling = false;
  return cases;
}

std::vector<BenchCase> small_client_cases() {
  std::vector<BenchCase> cases = combine({kUnsignedRaft, product().kind}, {true}, {1}, {1600}, {kPayloads[0]});
  for (BenchCase& bench_case : cases) bench_case.has_small_client = true;
  return cases;
}

std::vector<BenchCase> wide_area_cases() {
  constexpr std::uint32_t kUsualRoundTripMs = 40;
  std::vector<BenchCase> cases =
      combine({kUnsignedRaft, product().kind}, {true}, {1}, kLoadsOverDistance, {kPayloads[0]});
  for (BenchCase& bench_case : cases) bench_case.round_trip_ms = kUsualRoundTripMs;
  return cases;
}

}  // namespace

std::string_view name_of(Protocol protocol) { return protocol == Protocol::raft ? "raft" : "pbft"; }

Quorums Kind::quorums() const {
  return protocol == Protocol::raft ? Quorums::crash(replicas) : Quorums::byzantine(replicas);
}

std::string Kind::name() const {
  std::string name = fmt::format("{}-{}", name_of(protocol), replicas);
  if (protocol == Protocol::raft) return name + (signed_requests ? "-signed" : "");
  if (signed_votes) return name + (signed_requests ? "" : "-signed-votes");
  return name + (signed_requests ? "-signed-requests" : "-unsigned");
}

std::string Kind::title() const {
  const std::string size = fmt::format(" n={}", replicas);
  if (protocol == Protocol::raft)
    return fmt::format("Raft{}{}", size, signed_requests ? ", signed requests" : ", unsigned");
  if (!is_insecure()) return fmt::format("PBFT{}, signed votes and requests", size);
  return fmt::format("PBFT{}{}", size,
                     signed_votes      ? ", signed votes, unsigned requests"
                     : signed_requests ? ", signed requests, unsigned votes"
                                       : ", unsigned");
}

std::string BenchCase::name(double open_loop_per_s) const {
  const std::string load =
      open_loop_per_s > 0 ? fmt::format("{}/s", std::llround(open_loop_per_s)) : fmt::format("o{}", outstanding);
  const std::string term = !term_ms ? "" : *term_ms == 0 ? " no term" : fmt::format(" term {}s", *term_ms / 1000.0);
  return fmt::format("{}{} {} {} {}B{}{}{}", kind.name(), durable ? " durable" : " memory",
                     bundling ? fmt::format("b{}", bundle) : "unbundled", load, payload_bytes,
                     round_trip_ms > 0 ? fmt::format(" {}ms", round_trip_ms) : "", loss_ppm > 0 ? " lossy" : "",
                     has_small_client ? " +small" : "") +
         term + (slow_primary_ms > 0 ? " slow" : "") + (standing > 0 ? fmt::format(" on {}", standing) : "");
}

const std::vector<Kind>& kinds() { return kKinds; }

const BenchCase& product() {
  static const BenchCase bench_case{};
  return bench_case;
}

std::vector<BenchCase> default_cases() {
  std::vector<BenchCase> cases;
  const auto add = [&](const Kind& kind, auto change) { change(cases.emplace_back(BenchCase{kind})); };
  for (const Kind& kind : kKinds) add(kind, [](BenchCase&) {});
  for (const Kind& kind : {kUnsignedRaft, product().kind}) add(kind, [](BenchCase& r) { r.durable = false; });
  for (const Kind& kind : {kUnsignedRaft, product().kind}) {
    for (const std::uint32_t outstanding : {1u, 16u, 64u})
      add(kind, [&](BenchCase& r) { r.outstanding = outstanding; });
  }
  for (const std::uint32_t bundle : {16u, 64u}) {
    add(product().kind, [&](BenchCase& r) {
      r.bundle = bundle;
      r.outstanding = 1600;
    });
  }
  add(product().kind, [](BenchCase& r) { r.payload_bytes = 1024; });
  std::ranges::copy(unbundled_cases(), std::back_inserter(cases));
  std::ranges::copy(small_client_cases(), std::back_inserter(cases));
  std::ranges::copy(wide_area_cases(), std::back_inserter(cases));
  return cases;
}

std::vector<BenchCase> all_cases() {
  const auto list = [](const auto& figures) { return std::vector(std::begin(figures), std::end(figures)); };
  std::vector<BenchCase> cases = combine(kKinds, {true, false}, list(kBundles), list(kOutstanding), list(kPayloads));
  std::ranges::copy(unbundled_cases(), std::back_inserter(cases));
  std::ranges::copy(small_client_cases(), std::back_inserter(cases));
  std::ranges::copy(wide_area_cases(), std::back_inserter(cases));
  return cases;
}

bool Choice::is_custom() const {
  return protocol || !replicas.empty() || !bundles.empty() || !outstanding.empty() || !payloads.empty() || in_memory ||
         !round_trips_ms.empty() || loss_ppm > 0 || !terms_ms.empty() || slow_primary_ms > 0 || !standing.empty();
}

std::vector<BenchCase> choose(const Choice& choice) {
  std::vector<BenchCase> cases = choice.is_custom()                       ? custom_cases(choice)
                                 : choice.full || !choice.pattern.empty() ? all_cases()
                                                                          : default_cases();
  const std::string pattern = fmt::format("*{}*", choice.pattern);
  std::erase_if(cases, [&](const BenchCase& bench_case) { return !glob_matches(pattern, bench_case.name()); });
  return cases;
}

}  // namespace breakwater::bench

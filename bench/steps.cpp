#include "bench/steps.hpp"

#include <algorithm>
#include <functional>
#include <iterator>

namespace breakwater::bench {

namespace {

constexpr Kind kRaft{Protocol::raft, 3, false, false};
constexpr Kind kRaftSigned{Protocol::raft, 3, false, true};
constexpr Kind kRaftOfFour{Protocol::raft, 4, false, false};
constexpr Kind kPbftUnsigned{Protocol::pbft, 4, false, false};
constexpr Kind kPbftVotes{Protocol::pbft, 4, true, false};
constexpr Kind kPbft{Protocol::pbft, 4, true, true};
constexpr Kind kPbftOfSeven{Protocol::pbft, 7, true, true};
constexpr Kind kPbftOfTen{Protocol::pbft, 10, true, true};

// A step between two cases that differ only in their kind.
struct KindStep {
  const char* what;
  Kind from, to;
};
constexpr KindStep kKindSteps[] = {
    {"Raft: clients sign their requests", kRaft, kRaftSigned},
    {"Raft: one more replica", kRaft, kRaftOfFour},
    {"the third phase, everybody to everybody", kRaftOfFour, kPbftUnsigned},
    {"a signature on every vote", kPbftUnsigned, kPbftVotes},
    {"a signature on every request, checked by the primary", kPbftVotes, kPbft},
    {"a second liar: 7 replicas", kPbft, kPbftOfSeven},
    {"a third liar: 10 replicas", kPbftOfSeven, kPbftOfTen},
};

const CaseResult* find(const std::vector<CaseResult>& results, const BenchCase& bench_case) {
  const auto found = std::ranges::find(results, bench_case, &CaseResult::bench_case);
  return found == results.end() || found->throughput_per_s.median <= 0 ? nullptr : &*found;
}

// A step that changes one parameter of a case. The function returns nothing if the step does not apply.
struct CaseStep {
  const char* what;
  std::optional<BenchCase> (*from)(const BenchCase& to);
};
constexpr CaseStep kCaseSteps[] = {
    {"a synced transaction before each vote",
     [](const BenchCase& to) -> std::optional<BenchCase> {
       BenchCase from = to;
       from.durable = false;
       return to.durable ? std::optional(from) : std::nullopt;
     }},
    {"a payload of 1 KiB",
     [](const BenchCase& to) -> std::optional<BenchCase> {
       BenchCase from = to;
       from.payload_bytes = kPayloads[0];
       return to.payload_bytes == kPayloads[1] ? std::optional(from) : std::nullopt;
     }},
    {"64 commands in a call instead of 16",
     [](const BenchCase& to) -> std::optional<BenchCase> {
       BenchCase from = to;
       from.bundle = kBundles[1];
       return to.bundle == kBundles[2] ? std::optional(from) : std::nullopt;
     }},
};

}  // namespace

std::vector<Step> steps_of(const std::vector<CaseResult>& results) {
  std::vector<Step> steps;
  const auto add = [&](const char* what, const BenchCase& from, const CaseResult& to) {
    if (const CaseResult* before = find(results, from)) steps.push_back({what, before, &to});
  };
  for (const KindStep& step : kKindSteps) {
    for (const CaseResult& to : results) {
      if (to.bench_case.kind != step.to || find(results, to.bench_case) == nullptr) continue;
      BenchCase from = to.bench_case;
      from.kind = step.from;
      add(step.what, from, to);
    }
  }
  for (const CaseStep& step : kCaseSteps) {
    for (const CaseResult& to : results) {
      if (find(results, to.bench_case) == nullptr) continue;
      if (const auto from = step.from(to.bench_case)) add(step.what, *from, to);
    }
  }
  const auto is_of_default_case = [](const Step& step) {
    BenchCase plain = step.to->bench_case;
    plain.kind = product().kind;
    return plain == product();
  };
  std::vector<Step> in_order;
  std::ranges::copy_if(steps, std::back_inserter(in_order), is_of_default_case);
  std::ranges::copy_if(steps, std::back_inserter(in_order), std::not_fn(is_of_default_case));
  return in_order;
}

}  // namespace breakwater::bench

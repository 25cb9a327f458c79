// When a backup finds its primary slow, and how often it may say so (docs/design/timing.md, "A slow primary").
#include "pbft/liveness/latency_monitor.hpp"

#include <boost/test/unit_test.hpp>

#include "core/random.hpp"
#include "crypto/batch.hpp"
#include "pbft/liveness/complaint_budget.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::pbft::latency_monitor_test {
namespace {

// A closed loop: the clients ask together, and one slot answers them all.
struct Load {
  std::uint32_t clients;
  std::uint64_t latency_ms;
  std::uint32_t first_client = 1;
  bool is_voting = true;  // the backup holds the proposal all that time
};
constexpr Load kCalm{4, 4};

struct Backup {
  Backup() { pass(1); }

  void pass(std::uint64_t ms, bool is_voting = false) {
    for (; ms > 0 && !slow_at_ms; --ms) {
      monitor.advance(1000 * ++now_ms, is_voting);
      if (monitor.is_primary_slow()) slow_at_ms = now_ms;
    }
  }
  std::vector<RequestPtr> ask(const Load& load) {
    std::vector<RequestPtr> requests;
    for (std::uint32_t client = load.first_client; client < load.first_client + load.clients; ++client) {
      requests.push_back(
          std::make_shared<const Request>(Request{ClientId(client), RequestNumber(++number), {}, {}, {}}));
      monitor.time({ClientId(client), RequestNumber(number)});
    }
    monitor.advance(1000 * now_ms, load.is_voting);
    return requests;
  }
  void execute(std::vector<RequestPtr> requests, bool are_fresh = true) {
    Execution execution;
    for (const RequestPtr& request : requests) {
      if (are_fresh) execution.fresh.emplace_back(request->client, request->number);
    }
    monitor.note_execution(make_batch(AgreedTime(1), std::move(requests)), execution);
  }
  // Returns after how many milliseconds the primary was found slow, or nothing.
  std::optional<std::uint64_t> serve(const Load& load, std::uint64_t ms) {
    const std::uint64_t began = now_ms;
    while (now_ms < began + ms && !slow_at_ms) {
      std::vector<RequestPtr> requests = ask(load);
      pass(load.latency_ms, load.is_voting);
      execute(std::move(requests));
    }
    return slow_at_ms.transform([&](std::uint64_t at) { return at - began; });
  }
  void next_view() {
    monitor.close_tenure(config.primary_of(ViewNumber(view++)), slow_at_ms.has_value());
    slow_at_ms.reset();
  }

  Config config;
  LatencyMonitor monitor{config};
  std::uint64_t now_ms = 0, number = 0, view = 0;
  std::optional<std::uint64_t> slow_at_ms;  // time stops there
};

}  // namespace

BOOST_AUTO_TEST_SUITE(latency_monitor)

BOOST_AUTO_TEST_CASE(a_primary_is_slow_if_the_load_does_not_explain_its_latency) {
  struct Row {
    const char* what;
    Load before, after;
    std::optional<std::uint64_t> found_within_ms;
  };
  const Row rows[] = {
      {"frozen", kCalm, {4, 100'000}, 420},
      {"ten times as slow", kCalm, {4, 40}, 550},
      {"twice as slow", kCalm, {4, 8}, 1800},
      {"within the tolerance", kCalm, {4, 5}, {}},
      {"a rush", kCalm, {100, 80}, {}},
      {"a deeper queue at the same rate", {100, 20}, {1000, 200}, {}},
      {"a primary that idles, at the same rate", {100, 20}, {1000, 200, 1, false}, 800},
      {"the end of a rush", {100, 80}, kCalm, {}},
      {"a slow primary in a rush", {100, 20}, {100, 200}, 700},
      {"a group that has always been slow", {4, 1500}, {4, 1500}, {}},
  };
  for (const Row& row : rows) {
    Backup backup;
    BOOST_TEST(!backup.serve(row.before, 18'000), row.what);
    backup.next_view();
    backup.serve(row.before, 20);
    const std::optional<std::uint64_t> found = backup.serve(row.after, 10'000);
    BOOST_TEST(found.has_value() == row.found_within_ms.has_value(), row.what);
    BOOST_TEST(found.value_or(0) <= row.found_within_ms.value_or(0), row.what << ": " << found.value_or(0));
  }
}

// The slots follow each other as usual, but each has been held back.
BOOST_FIXTURE_TEST_CASE(a_delay_is_found_although_the_clients_keep_their_rate, Backup) {
  serve(kCalm, 2000);
  std::deque<std::vector<RequestPtr>> held;
  for (int slot = 0; slot < 250; ++slot) {
    held.push_back(ask(kCalm));
    pass(kCalm.latency_ms, true);
    if (held.size() < 10) continue;
    execute(held.front());
    held.pop_front();
  }
  BOOST_TEST(slow_at_ms.has_value());
}

BOOST_FIXTURE_TEST_CASE(a_successor_that_never_proposes_is_judged_by_its_predecessors, Backup) {
  serve(kCalm, 2000);
  next_view();
  BOOST_TEST(serve({4, 100'000}, 1).value_or(UINT64_MAX) <= 420u);
}

BOOST_FIXTURE_TEST_CASE(a_first_primary_is_judged_by_its_own_past, Backup) {
  serve(kCalm, 2000);
  BOOST_TEST(serve({4, 30}, 5000).value_or(UINT64_MAX) <= 600u);
}

BOOST_FIXTURE_TEST_CASE(f_primaries_in_a_row_cannot_raise_what_is_usual, Backup) {
  serve(kCalm, 5000);
  for (std::uint32_t liar = 0; liar < config.quorums.f; ++liar) {
    next_view();
    BOOST_TEST(!serve({4, 5}, 18'000));
  }
  next_view();
  BOOST_TEST(serve({4, 7}, 18'000).has_value());
}

BOOST_FIXTURE_TEST_CASE(a_group_that_has_become_slower_for_good_gets_used_to_it, Backup) {
  serve(kCalm, 5000);
  std::uint32_t replaced = 0;
  for (next_view(); serve({4, 40}, 18'000); next_view()) ++replaced;
  BOOST_TEST(replaced == config.quorums.weak);
}

BOOST_FIXTURE_TEST_CASE(the_backups_own_pause_is_no_debt, Backup) {
  serve(kCalm, 2000);
  ask(kCalm);
  now_ms += 5000;
  pass(1);
  BOOST_TEST(!monitor.is_primary_slow());
}

BOOST_FIXTURE_TEST_CASE(repeated_requests_repay_nothing, Backup) {
  serve(kCalm, 2000);
  const std::vector<RequestPtr> old = ask({100, 0});
  execute(old);
  ask(kCalm);
  for (int slot = 0; slot < 500; ++slot) {
    pass(1);
    execute(old, false);
  }
  BOOST_TEST(monitor.is_primary_slow());
}

BOOST_FIXTURE_TEST_CASE(a_request_that_can_no_longer_execute_is_not_awaited, Backup) {
  serve(kCalm, 2000);
  ask({1, 0});
  monitor.note_execution(nullptr, {std::nullopt, {{ClientId(1), SpentNumbers::all()}}, {}});
  pass(1000);
  BOOST_TEST(!monitor.is_primary_slow());
}

BOOST_FIXTURE_TEST_CASE(a_request_that_never_comes_is_forgotten_with_its_debt, Backup) {
  serve(kCalm, 2000);
  ask({1, 0});
  for (int ms = 0; ms < 3000; ++ms) monitor.advance(1000 * ++now_ms, false);
  BOOST_TEST(!monitor.is_primary_slow());
  BOOST_TEST(monitor.was_tenure_slow());
}

BOOST_FIXTURE_TEST_CASE(a_tenure_that_starves_a_client_behind_the_work_of_others_is_remembered, Backup) {
  serve(kCalm, 18'000);
  next_view();
  for (int round = 0; round < 180; ++round) {
    for (int claim = 0; claim < 1000; ++claim) monitor.time({ClientId(9), RequestNumber(++number)});  // never sent
    const std::vector<RequestPtr> held = ask(kCalm);
    serve({.clients = 8, .latency_ms = 4, .first_client = 9}, 100);
    execute(held);
  }
  BOOST_TEST(!slow_at_ms);
  BOOST_TEST(monitor.was_tenure_slow());

  next_view();
  serve({1, 4}, 18'000);  // fewer calls are no starvation
  BOOST_TEST(!monitor.was_tenure_slow());
}

BOOST_FIXTURE_TEST_CASE(a_liar_that_favours_one_client_does_not_make_its_successor_look_slow, Backup) {
  constexpr Load kCrowd{64, 20};
  serve(kCrowd, 18'000);
  next_view();
  ask({.clients = 63, .latency_ms = 0, .first_client = 2});
  BOOST_TEST(serve({1, 4}, 18'000).has_value());
  next_view();
  serve(kCrowd, 18'000);
  BOOST_TEST(!monitor.was_tenure_slow());
}

BOOST_AUTO_TEST_CASE(f_slow_primaries_are_replaced_in_every_rotation) {
  for (const std::uint32_t n : {4, 7, 10}) {
    const Quorums quorums = Quorums::byzantine(n);
    ComplaintBudget budget(quorums);
    for (ViewNumber view; view.value < 100; view = view.next()) {
      if (view.value % n >= quorums.f) continue;
      BOOST_TEST(budget.allows_complaint(view));
      budget.mark(view);
    }
  }
}

BOOST_AUTO_TEST_CASE(whatever_is_marked_at_most_f_of_n_views_are_cut_and_the_budget_returns) {
  for (std::uint32_t seed = 0; seed < 60; ++seed) {
    const Quorums quorums = Quorums::byzantine(4 + 3 * (seed % 3));
    constexpr std::uint64_t kRotations = 50;
    ComplaintBudget budget(quorums);
    Random random(seed);
    std::uint64_t cut = 0;
    ViewNumber view;
    for (; view.value < kRotations * quorums.n; view = view.next()) {
      // The adversary takes most chances to end a view, and sometimes makes another look slow.
      const bool cuts = budget.allows_complaint(view) && random.percent(100 - seed);
      if (cuts || random.percent(seed / 4)) budget.mark(view);
      cut += cuts ? 1 : 0;
    }
    BOOST_TEST(cut <= (kRotations + ComplaintBudget::kRotations) * quorums.f);
    BOOST_TEST(budget.allows_complaint(view.plus(quorums.n - 1)));
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::pbft::latency_monitor_test

// The directed scenarios for the mutants of shares: one greedy peer or client, and what is left for the others.
#include <boost/test/unit_test.hpp>

#include "core/transfer_messages.hpp"
#include "net/transport/connection_table.hpp"
#include "net/transport/read_rate_limiter.hpp"
#include "net/transport/send_budget.hpp"
#include "replica/archive_quota.hpp"
#include "store/layout.hpp"
#include "store/memory_disk.hpp"
#include "tests/mutants/fixture.hpp"

namespace breakwater::testing::outgoing_test {

BOOST_AUTO_TEST_SUITE(directed)

// Large requests that mean nothing.
BOOST_AUTO_TEST_CASE(archive_unbounded) {
  MemoryDisk disk;
  Store store = Store::open(disk, {Digest{}, ReplicaId(0)}).value();
  BOOST_REQUIRE(store.claim());
  constexpr std::uint64_t kLimit = 1 << 20;
  ArchiveQuota quota(store, kLimit);
  for (std::uint64_t n = 1; n <= 1000; ++n) {
    std::vector<Record> records{{Table::archive, sequence_key(SequenceNumber(n)), Bytes(10'000, 1)},
                                {Table::meta, to_bytes("checkpoint"), Writer().u64(10'000).take()}};
    const auto expired = quota.reclaim_space(records);
    std::ranges::copy(expired.value(), std::back_inserter(records));
    BOOST_REQUIRE(store.commit(records));
  }
  if (store.bytes_in(Table::archive) > 3 * kLimit)
    BOOST_ERROR("violated: bounded disk: the archive outgrows its quota");
}

// Replica 1 stops voting and asks the two others, all the time, for parts of the state that do not exist. The group
// needs replica 3, which missed a log window and has to catch up.
BOOST_AUTO_TEST_CASE(askers_not_charged) {
  ClusterOptions options;
  options.byzantine[1] = "bad-transfer";
  Fixture fixture(options);
  fixture.open_voyage();
  fixture.settles();
  fixture.cluster.crash(3);
  for (std::uint64_t i = 0; i < 60; ++i) {
    fixture.reserve(1 + i % 16, 100 + i);
    fixture.settles();
  }
  fixture.cluster.crash(1);
  fixture.cluster.restart(3);
  fixture.reserve(1, 999);
  std::vector<StateRequest::Want> nothing;
  for (std::uint32_t bucket = 0; bucket < kMaxStateWants; ++bucket) nothing.push_back({bucket, {4'000'000'000}});
  for (int tick = 0; tick < 2000 && !fixture.cluster.all_answered(); ++tick) {
    for (int i = 0; i < 5; ++i) {
      fixture.send_as(1, {0, 2},
                      std::make_shared<StateRequest>(ReplicaId(1), 1, fixture.cluster.status(0).stable_checkpoint,
                                                     StatePart::leaves, nothing));
    }
    fixture.cluster.run_for(Cluster::kTickMs);
  }
  if (!fixture.cluster.all_answered()) BOOST_ERROR("violated: liveness while one replica asks without end");
  fixture.cluster.restart(1);
  fixture.check_safe_and_live();
}

// Ten clients that never read, each over as many connections as it may have; the eleventh reads.
BOOST_AUTO_TEST_CASE(unread_not_counted) {
  constexpr std::size_t kAnswer = 1 << 20;
  const auto all = std::make_shared<SendBudget>(kMaxUnreadByClients);
  std::vector<std::shared_ptr<Receiver>> greedy;
  for (int i = 0; i < 10; ++i) greedy.push_back(std::make_shared<Receiver>(all));
  for (int i = 0; i < 1000; ++i) {
    for (const auto& receiver : greedy) {
      if (receiver->has_capacity(kAnswer)) receiver->add(kAnswer);
    }
  }
  if (all->bytes > kMaxUnreadByClients) BOOST_ERROR("violated: bounded memory for what is not read");
  if (!Receiver(all).has_capacity(kAnswer)) BOOST_ERROR("violated: a client that reads gets its answer");
}

BOOST_AUTO_TEST_CASE(connections_unbounded) {
  ConnectionTable connections(kClientConnectionLimits);
  std::size_t held = 0;
  for (ConnectionTable::Id id = 1; id <= 1000; ++id) {
    held += !connections.on_accepted(id, "here");
    held -= connections.set_owner(id, 7).has_value();
  }
  if (held > kClientConnectionLimits.per_key) BOOST_ERROR("violated: a key has no more connections than its share");
}

BOOST_AUTO_TEST_CASE(pace_not_kept) {
  ReadRateLimiter limiter;
  ReadRateLimiter::Clock::time_point now{std::chrono::hours(1)};
  std::uint64_t read = 0;
  for (int i = 0; i < 1000; ++i) {
    const std::uint64_t sent = limiter.is_throttled(7) ? 0 : kReadOfClientPerS;
    read += sent;
    limiter.arrived({{7, sent}}, now += std::chrono::milliseconds(100));
  }
  if (read > 100 * kReadOfClientPerS + kReadBurstBytes)
    BOOST_ERROR("violated: a client is read no faster than its share");
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::testing::outgoing_test

// The directed scenarios for the mutants of shares: one greedy peer or client, and what is left for the others.
#include <boost/test/unit_test.hpp>

#include "core/engine/transfer_messages.hpp"
#include "net/transport/limits.hpp"
#include "net/transport/send_buffer.hpp"
#include "net/transport/server/connection_table.hpp"
#include "replica/archive_quota.hpp"
#include "store/layout.hpp"
#include "store/memory_disk.hpp"
#include "tests/mutants/fixture.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/channel_pair.hpp"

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

// Replica 1 asks another one for the whole state, fifty times in each tick.
BOOST_AUTO_TEST_CASE(askers_not_charged) {
  ClusterOptions options;
  options.byzantine[1] = "bad-transfer";
  Fixture fixture(options);
  fixture.open_voyage();
  for (std::uint32_t i = 0; i < 16; ++i) {
    fixture.reserve(1 + i, 100 + i);
    fixture.settles();
  }
  fixture.cluster.run_for(100);  // so that the last checkpoint is the stable one
  std::vector<StateRequest::Want> nodes;
  for (std::uint32_t node = 0; node < kStateNodesPerWant; ++node) nodes.push_back({kStateNodesPerWant + node, {}});
  const auto request = std::make_shared<StateRequest>(
      ReplicaId(1), 1, fixture.cluster.host(0).status().stable_checkpoint, StatePart::nodes, nodes);
  std::size_t served = 0;
  fixture.set_filter([&](ReplicaId, ReplicaId, const Message& m) {
    if (m.kind() == MessageKind::state_answer)
      served += static_cast<const StateAnswer&>(m).given.size() * kStateNodesPerWant * Digest::kSize;
    return true;
  });
  constexpr std::size_t kTicks = 10;
  for (std::size_t tick = 0; tick < kTicks; ++tick) {
    for (int i = 0; i < 50; ++i) fixture.send_as(1, {0}, request);
    fixture.cluster.run_for(sim::kTickMs);
  }
  fixture.clear_filter();
  BOOST_TEST(served > 0u);
  if (served > 2 * kTicks * DonorQuota::kBytesPerTick) BOOST_ERROR("violated: bounded work for one who asks");
  fixture.check_safe_and_live();
}

// Ten clients that never read, each over as many connections as it may have; the eleventh reads.
BOOST_AUTO_TEST_CASE(unread_not_counted) {
  constexpr std::size_t kAnswer = 1 << 20;
  const auto all = UnreadBytes::budget(kMaxUnreadByClients);
  std::vector<std::shared_ptr<UnreadBytes>> greedy;
  for (int i = 0; i < 10; ++i) greedy.push_back(std::make_shared<UnreadBytes>(all));
  for (int i = 0; i < 1000; ++i) {
    for (const auto& receiver : greedy) {
      if (receiver->has_capacity(kAnswer)) receiver->add(kAnswer);
    }
  }
  if (all->used > kMaxUnreadByClients) BOOST_ERROR("violated: bounded memory for what is not read");
  if (!UnreadBytes(all).has_capacity(kAnswer)) BOOST_ERROR("violated: a client that reads gets its answer");
}

BOOST_AUTO_TEST_CASE(connections_unbounded) {
  ConnectionTable connections(kClientConnectionLimits.admitted, kClientConnectionLimits.per_key);
  std::size_t held = 0;
  for (ConnectionTable::Id id = 1; id <= 1000; ++id) held += !connections.add(id, "key");
  if (held > kClientConnectionLimits.per_key) BOOST_ERROR("violated: a key has no more connections than its share");
}

// A thief has the member's old key. He names the new one, which everybody knows.
BOOST_AUTO_TEST_CASE(key_change_unchecked) {
  ChannelPair stolen;
  const TransportPublicKey next = new_transport_key_pair().public_key;
  stolen.server.write(Writer().u64(0).fixed(next).fixed(Signature{}).bytes());
  deliver(stolen.client, stolen.server.take_output());
  if (stolen.client.is_from(next)) BOOST_ERROR("violated: only the holder of a key speaks under it");
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::testing::outgoing_test

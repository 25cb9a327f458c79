// Replicas fetch what their damaged stores have lost (docs/design/disk.md, "Repair"). The profile `damage` tries much
// more.
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>

#include "replica/reconfig/messages.hpp"
#include "tests/support/repairing_group.hpp"

namespace breakwater::sim::repair_test {
namespace {

const std::vector<std::string> kEngines{"pbft", "raft"};

using Group = RepairingGroup;

BOOST_AUTO_TEST_SUITE(repair)

BOOST_DATA_TEST_CASE(all_replicas_repair_each_other, kEngines, engine) {
  Group group(engine);
  const Bytes oldest = group.key_in(0, Table::archive, 0);
  for (const std::uint32_t id : group.all()) {
    group.spoil(id, Table::leaves, group.key_in(id, Table::leaves, id));
    group.spoil(id, Table::archive, group.key_in(id, Table::archive, id));
    group.spoil(id, Table::archive, group.key_in(id, Table::archive, 49 - id));
  }
  group.expect_repair(group.all());
  BOOST_TEST(group.key_in(0, Table::archive, 0) <= sequence_key(sequence_of_key(oldest)->next()));
  group.work(3);
}

BOOST_DATA_TEST_CASE(a_replica_that_lacks_a_leaf_only_asks, kEngines, engine) {
  Group group(engine);
  for (const std::uint32_t id : group.all()) group.spoil_time(id);
  std::set<MessageKind> kinds;
  group.world.context().hooks.on_transmit = [&](auto, auto, const Message& message, auto&&) {
    kinds.insert(message.kind());
  };
  for (const std::uint32_t id : group.all()) group.world.host(id).revive();
  group.world.clients().submit(1, booking::Cancel{"late"});
  group.world.run_for(15'000);
  BOOST_TEST(kinds == (std::set{MessageKind::catch_up_request, MessageKind::catch_up_response,
                                MessageKind::state_request, MessageKind::state_answer}));
  BOOST_TEST(!group.world.all_answered());
}

BOOST_DATA_TEST_CASE(the_journals_give_back_the_slots_that_no_archive_has, kEngines, engine) {
  for (const std::uint64_t after_checkpoint : {0, 1, 3}) {
    Group group(engine);
    const Bytes lost = sequence_key(group.checkpoint(0).plus(after_checkpoint));
    for (const std::uint32_t id : group.all()) group.spoil(id, Table::archive, lost);
    group.expect_repair(group.all());
    group.work(10);
  }
}

BOOST_DATA_TEST_CASE(a_second_damage_adds_no_slot_that_the_replica_never_had, kEngines, engine) {
  Group group(engine, true);
  group.world.faults().kill_all();
  const SequenceNumber last = *sequence_of_key(group.world.host(2).disk().last_key(Table::archive).value().value());
  group.spoil(2, Table::archive, sequence_key(last));
  group.world.host(2).revive();
  group.world.run_for(100);  // it gives that slot up, and cannot decide it again alone
  for (const std::uint64_t slot : {std::uint64_t{1}, last.value - 1})
    group.spoil(2, Table::archive, sequence_key(SequenceNumber(slot)));
  group.world.host(2).revive();
  BOOST_TEST(group.world.host(2).participant().executed().next() == last);
  for (const std::uint32_t id : group.all()) group.world.host(id).revive();
  group.expect_repair({2});
}

BOOST_DATA_TEST_CASE(a_replica_takes_a_later_state_if_its_leaf_has_changed, kEngines, engine) {
  Group group(engine);
  group.spoil_time(2);
  group.work(40);
  group.digest = group.world.host(0).replica().state_digest();
  group.expect_repair({2});
  group.world.host(1).crash();  // now the group needs its vote
  group.work(20);
}

BOOST_DATA_TEST_CASE(a_replica_that_is_ahead_replays_from_an_earlier_state, kEngines, engine) {
  for (const bool loses_root : {false, true}) {
    Group group(engine);
    group.world.host(1).crash();
    group.work(10);
    group.digest = group.world.host(0).replica().state_digest();
    const SequenceNumber reached = group.checkpoint(2);
    BOOST_REQUIRE(group.checkpoint(1) < reached);
    group.world.faults().kill_all();
    group.spoil_time(2);
    if (loses_root) group.spoil(2, Table::roots, sequence_key(reached));
    group.world.host(1).revive();
    group.expect_repair({2});
    group.world.run_for(100);
    BOOST_TEST(group.checkpoint(2) == reached);
  }
}

BOOST_DATA_TEST_CASE(a_whole_archive_gives_a_leaf_that_nobody_has, kEngines, engine) {
  Group group(engine, true);
  for (const std::uint32_t id : group.all()) group.spoil_time(id);
  group.expect_repair(group.all());
}

BOOST_DATA_TEST_CASE(slots_that_a_replay_needs_outlast_a_late_peer, kEngines, engine) {
  Group group(engine, true);
  const std::uint32_t late = group.all().back();
  for (const std::uint32_t id : group.all()) {
    group.spoil_time(id);
    group.spoil(id, Table::archive, sequence_key(SequenceNumber(id == late ? 10 : 20)));
    if (id != late) group.world.host(id).revive();
  }
  group.world.run_for(7000);
  group.expect_repair(group.all());
  BOOST_TEST(group.key_in(0, Table::archive, 0) == sequence_key(SequenceNumber(1)));
}

BOOST_DATA_TEST_CASE(leaves_that_vanish_without_a_hole_are_found, kEngines, engine) {
  Group group(engine);
  group.world.faults().kill_all();
  for (const std::uint32_t id : group.all())
    group.world.host(id).disk().lose(Table::leaves, group.key_in(id, Table::leaves, id));
  group.expect_repair(group.all());
}

BOOST_DATA_TEST_CASE(one_sound_root_is_enough, kEngines, engine) {
  Group group(engine);
  group.world.faults().kill_all();
  for (const std::uint32_t id : group.all()) {
    if (id > 0) group.spoil(id, Table::roots, sequence_key(group.checkpoint(id)));
    group.spoil(id, Table::leaves, group.key_in(id, Table::leaves, id));
  }
  group.expect_repair(group.all());
}

BOOST_DATA_TEST_CASE(an_old_slot_that_nobody_has_costs_the_slots_before_it, kEngines, engine) {
  Group group(engine);
  const Bytes lost = group.key_in(0, Table::archive, 9);
  for (const std::uint32_t id : group.all()) group.spoil(id, Table::archive, lost);
  group.expect_repair(group.all());
  BOOST_TEST(group.key_in(0, Table::archive, 0) == sequence_key(sequence_of_key(lost)->next()));
}

BOOST_AUTO_TEST_CASE(a_replica_reports_no_root_that_it_knows_to_be_wrong) {
  for (const bool is_wrong : {false, true}) {
    Group group("pbft");
    group.world.faults().kill_all();
    const Bytes key = find_engine("pbft")->proofs.checkpoint_vote_key(group.checkpoint(2));
    group.rewrite(2, Table::journal, key, [&](const Bytes& value) {
      Reader in(value);
      SignedStatement vote = decode_signed_statement(in);
      if (is_wrong) vote.statement.digest = Digest{{1}};
      Writer out;
      encode(out, vote);
      return out.take();
    });
    group.spoil_time(2);
    group.spoil_time(3);

    std::set<bool> has_checkpoint;
    group.world.context().hooks.on_transmit = [&](auto, auto, const Message& message, auto&&) {
      if (const auto* answer = chain_body<CatchUpResponse>(message); answer && message.sender() == ReplicaId(2))
        has_checkpoint.insert(answer->checkpoint.has_value());
    };
    for (const std::uint32_t id : {2, 3}) group.world.host(id).revive();
    group.world.run_for(2000);
    BOOST_REQUIRE(!has_checkpoint.empty());
    BOOST_TEST(has_checkpoint.contains(true) == !is_wrong);
  }
}

BOOST_DATA_TEST_CASE(a_replay_must_give_the_stored_root, kEngines, engine) {
  Group group(engine, true);
  group.world.faults().kill_all();
  const Bytes key = sequence_key(group.checkpoint(2));
  const Bytes other = Writer().fixed(Digest{{1}}).take();
  group.rewrite(2, Table::roots, key, [&](const Bytes&) { return Bytes(other); });
  for (const std::uint32_t id : group.all()) group.spoil_time(id);
  for (const std::uint32_t id : group.all()) group.world.host(id).revive();
  group.world.run_for(15'000);
  BOOST_TEST(!group.world.host(2).is_up());
  BOOST_TEST(Store::open_any(group.world.host(2).disk()).value().get(Table::roots, key).value().value() == other);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::sim::repair_test

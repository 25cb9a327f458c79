// A checkpoint as a portable file: what it holds, who believes it, and what a store made of it may do.
#include "audit/export/export_file.hpp"

#include <boost/test/unit_test.hpp>

#include "audit/export/longest_history.hpp"
#include "audit/store_report.hpp"
#include "replica/leaf_keys.hpp"
#include "store/content_check.hpp"
#include "store/lmdb/lmdb_disk.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/chain_rig.hpp"
#include "tests/support/scratch.hpp"

namespace breakwater::audit::testing::export_file_test {
namespace {

// A group at a stable checkpoint. The rig's checkpoint interval is 2, so that is slot 2.
struct Fixture {
  Fixture() : chain(chain_of("pbft")), group(chain, cluster.keys.roster.clients()) {
    cluster.decide(2, cluster.reservation(kWriter, 11));
    for (std::uint32_t id = 0; id < kReplicas; ++id) keep_checkpoint(cluster[id], 2);
  }
  Chain chain_of(const std::string& engine) const {
    Configuration first = configuration_of(1, engine);
    first.protocol.checkpoint_interval = cluster.keys.config.checkpoint_interval;
    for (auto& [id, member] : first.replicas) member.key = *cluster.keys.roster.key_of({SignerRole::replica, id.value});
    return {cluster.keys.cluster, first};
  }
  // Stores the leaves, the root and the certificate, as a replica does.
  void keep_checkpoint(ReplicaStore& replica_store, std::uint64_t sequence) {
    std::vector<Record> leaves = replica_store.application.take_unsaved();
    BOOST_REQUIRE(replica_store.store.commit_sealed(leaves));
    replica_store.keep_root(sequence, replica_store.application.root());
    replica_store.put(Table::meta, to_bytes("checkpoint"), Writer().u64(sequence).take());
    Writer stable;
    encode(stable,
           cluster.keys.certificate(
               cluster.keys.statement(StatementKind::checkpoint, sequence, replica_store.application.root()), kQuorum));
    replica_store.put(Table::journal, to_bytes("S"), stable.take());
  }
  ExportFile file() {
    auto read = make_export(cluster[0].store, chain);
    BOOST_REQUIRE(read.has_value(), (read ? "" : read.error().message));
    return *read;
  }
  std::string refusal(const ExportFile& file) const { return refusal_of(file, chain).value_or(""); }

  AuditRig cluster;
  Chain chain;
  AuditedGroup group;
};

bool mentions(const std::string& text, const std::string& part) { return text.find(part) != std::string::npos; }

BOOST_AUTO_TEST_SUITE(export_file)

BOOST_AUTO_TEST_CASE(a_checkpoint_travels_and_is_believed) {
  Fixture fixture;
  const ExportFile file = fixture.file();
  BOOST_TEST(file.sequence.value == 2u);
  BOOST_TEST(!file.leaves.empty());
  const auto again = decode_export(encode(file));
  BOOST_REQUIRE(again.has_value());
  BOOST_TEST(encode(*again) == encode(file));
  BOOST_TEST(fixture.refusal(*again) == "");
}

BOOST_AUTO_TEST_CASE(each_older_format_is_a_beginning_of_the_next_and_is_believed) {
  Fixture fixture;
  ExportFile file = fixture.file();
  constexpr std::size_t kHeadBytes = std::string_view("breakwater checkpoint\n").size() + 4;
  while (file.format > 1) {
    const Bytes newer = encode(file);
    --file.format;
    const Bytes older = encode(file);
    BOOST_REQUIRE(older.size() < newer.size());
    BOOST_TEST(std::equal(older.begin() + kHeadBytes, older.end() - Digest::kSize, newer.begin() + kHeadBytes));

    const ExportFile again = decode_export(older).value();
    BOOST_TEST(again.format == file.format);
    BOOST_TEST(fixture.refusal(again) == "");
  }
}

BOOST_AUTO_TEST_CASE(earlier_slots_travel_only_while_agreed_time_is_ahead) {
  Fixture fixture;
  fixture.cluster.decide(3, AuditRig::batch(3600, {fixture.cluster.keys.request(kWriter, 2, reserve_of_class(12))}));
  ExportFile file = fixture.file();
  add_earlier_slots(fixture.cluster[0].store, fixture.chain, AgreedTime(3599 * kSecond), file);
  BOOST_TEST(file.earlier.empty());

  add_earlier_slots(fixture.cluster[0].store, fixture.chain, AgreedTime(10 * kSecond), file);
  ExportFile again = decode_export(encode(file)).value();
  BOOST_TEST(again.earlier.size() == 2u);
  BOOST_TEST(fixture.refusal(again) == "");
  again.earlier[SequenceNumber(1)] = again.earlier.at(SequenceNumber(2));  // a liar hides the calls of slot 1
  BOOST_TEST(fixture.refusal(again) != "");
}

// The batch of slot 4 looks older than any record, but the clocks were behind. Earlier slots may hold live calls.
BOOST_AUTO_TEST_CASE(time_goes_back_only_with_all_slots_or_at_the_operators_risk) {
  Fixture fixture;
  std::uint64_t slot = 2;
  for (const std::uint64_t second : {7200, 3600, 1'000'000, 7210}) {
    ++slot;
    const RequestPtr request = fixture.cluster.keys.request(kWriter, slot, reserve_of_class(12));
    fixture.cluster.decide(slot, AuditRig::batch(second, {request}));
  }
  fixture.keep_checkpoint(fixture.cluster[0], slot);
  const AgreedTime present(7220 * kSecond), ahead(1'000'000 * kSecond);
  ExportFile file = fixture.file();
  file.origin.made_at = present;
  add_earlier_slots(fixture.cluster[0].store, fixture.chain, present, file);
  const auto first_time = [&](MissingSlots if_missing) {
    LongestHistory history = longest_history({{"a", file}}, fixture.group).value();
    return set_time_back(history, {{"a", file}}, fixture.group, present, if_missing);
  };
  BOOST_TEST(file.earlier.size() == slot);
  BOOST_TEST(first_time(MissingSlots::keep_time).time.value == present.value);
  BOOST_TEST(!first_time(MissingSlots::keep_time).lacks_slots);

  file.earlier.erase(SequenceNumber(3));
  BOOST_TEST(first_time(MissingSlots::keep_time).time.value == ahead.value);
  BOOST_TEST(first_time(MissingSlots::keep_time).lacks_slots);
  BOOST_TEST(first_time(MissingSlots::risk_double_execution).time.value == present.value);
  BOOST_TEST(first_time(MissingSlots::risk_double_execution).lacks_slots);
}

BOOST_AUTO_TEST_CASE(any_flipped_byte_and_any_truncation_is_refused) {
  Fixture fixture;
  const Bytes whole = encode(fixture.file());
  for (std::size_t i = 0; i < whole.size(); ++i) {
    Bytes flipped = whole;
    flipped[i] ^= 0x20;
    BOOST_TEST(!decode_export(flipped).has_value());
  }
  for (std::size_t size = 0; size < whole.size(); size += 7) {
    BOOST_TEST(!decode_export(ByteView(whole).first(size)).has_value());
  }
}

BOOST_AUTO_TEST_CASE(an_unknown_format_is_named) {
  Fixture fixture;
  Bytes bytes = encode(fixture.file());
  bytes[std::string_view("breakwater checkpoint\n").size()] = 9;
  const auto decoded = decode_export(bytes);
  BOOST_REQUIRE(!decoded.has_value());
  BOOST_TEST(mentions(decoded.error(), "has export format 9, and this program reads formats 1 to 4"), decoded.error());
}

BOOST_AUTO_TEST_CASE(what_the_group_did_not_certify_is_refused) {
  Fixture fixture;
  const ExportFile good = fixture.file();
  ExportFile bad = good;
  bad.leaves.front().second.push_back(0);
  BOOST_TEST(fixture.refusal(bad) == "its leaves do not hash to its root");
  bad = good;
  bad.leaves.pop_back();
  BOOST_TEST(fixture.refusal(bad) == "its leaves do not hash to its root");
  bad = good;
  std::swap(bad.leaves.front(), bad.leaves.back());
  BOOST_TEST(fixture.refusal(bad) == "its leaves are out of order");
  bad = good;
  bad.cluster = Digest{{9}};
  BOOST_TEST(mentions(fixture.refusal(bad), "it belongs to cluster 09"), fixture.refusal(bad));
  bad = good;
  bad.engine = "raft";
  BOOST_TEST(mentions(fixture.refusal(bad), "for engine raft"));
  bad = good;
  bad.certificate.reset();
  BOOST_TEST(mentions(fixture.refusal(bad), "no certificate"));
  bad = good;
  bad.certificate->entries.pop_back();
  BOOST_TEST(fixture.refusal(bad) == "its certificate does not hold");
  bad = good;
  bad.certificate->entries[0].signature.bytes[3] ^= 1;
  BOOST_TEST(fixture.refusal(bad) == "its certificate does not hold");
  bad = good;
  bad.sequence = SequenceNumber(4);
  BOOST_TEST(fixture.refusal(bad) == "its last slot is not the checkpoint's");
  bad.slot.clear();
  BOOST_TEST(fixture.refusal(bad) == "its certificate is for another state");
  bad = good;
  fixture.chain = fixture.chain_of("raft");  // no certificate can be checked
  bad.engine = "raft";
  bad.slot = archived_in(fixture.chain.latest(), bad.sequence, nullptr);
  BOOST_TEST(mentions(fixture.refusal(bad), "this group signs nothing"));
}

BOOST_AUTO_TEST_CASE(a_state_that_is_not_the_certified_one_is_not_exported) {
  Fixture fixture;
  ReplicaStore& replica_store = fixture.cluster[0];
  replica_store.put(Table::meta, to_bytes("checkpoint"), Writer().u64(4).take());
  const auto read = make_export(replica_store.store, fixture.chain);
  BOOST_REQUIRE(!read.has_value());
  BOOST_TEST(mentions(read.error().message, "has no certificate for checkpoint 4"), read.error().message);
}

BOOST_AUTO_TEST_CASE(an_imported_store_is_a_learners) {
  Fixture fixture;
  const ExportFile file = fixture.file();
  MemoryDisk disk;
  const StoreIdentity ours{fixture.cluster.keys.cluster, ReplicaId(3)};
  Store store = Store::open(disk, ours).value();
  BOOST_REQUIRE(fill(store, file, fixture.chain).has_value());
  BOOST_TEST(check_content(disk).value().sound());
  Store again = Store::open(disk, ours).value();
  BOOST_TEST(!again.is_empty());
  BOOST_TEST(membership_of(again).value() == (MembershipRecord{ours.cluster, false, SequenceNumber(0)}));
  BOOST_TEST(!again.last_key(Table::journal).value().has_value());
  const StoreReport report = read_store(fixture.group, again);
  BOOST_TEST(report.problems.empty());
  BOOST_TEST(report.root == file.root);
}

// A reader of a running replica has a read-only disk.
BOOST_AUTO_TEST_CASE(a_checkpoint_is_read_from_a_read_only_disk) {
  ChangingGroup group("raft");
  group.decide_up_to(4);
  const ExportFile file = make_export(group[3].store, group.first).value();
  const breakwater::testing::Scratch directory;
  const StoreIdentity ours{group.keys.cluster, ReplicaId(3)};
  for (const OpenMode mode : {OpenMode::read_write, OpenMode::read_only}) {
    const auto disk = LmdbDisk::open(directory.path() / "store", mode).value();
    Store store = Store::open(*disk, ours).value();
    if (mode == OpenMode::read_write) BOOST_REQUIRE(fill(store, file, group.first));
    BOOST_TEST(encode(make_export(store, group.first).value()) == encode(file));
  }
}

// A crash before the end of an import leaves a store without an identity. No replica accepts such a store.
BOOST_AUTO_TEST_CASE(a_half_imported_store_is_refused) {
  Fixture fixture;
  const ExportFile file = fixture.file();
  MemoryDisk disk;
  const StoreIdentity ours{fixture.cluster.keys.cluster, ReplicaId(3)};
  Store store = Store::open(disk, ours).value();
  disk.fail_commit(1);
  BOOST_TEST(!fill(store, file, fixture.chain).has_value());
  const auto opened = Store::open(disk, ours);
  BOOST_REQUIRE(!opened.has_value());
  BOOST_TEST(mentions(opened.error().message, "holds data but no identity"), opened.error().message);
}

BOOST_AUTO_TEST_CASE(a_report_names_what_does_not_fit_together) {
  Fixture fixture;
  BOOST_TEST(read_store(fixture.group, fixture.cluster[0].store).problems.empty());
  BOOST_TEST(read_store(fixture.group, fixture.cluster[0].store).last_slot->value == 2u);
  const auto first_problem = [&](std::size_t id) {
    const auto problems = read_store(fixture.group, fixture.cluster[id].store).problems;
    return problems.empty() ? std::string() : problems.front();
  };
  fixture.cluster[0].put(Table::leaves, stored_leaf_key(as_bytes("zz")), to_bytes("more"));
  BOOST_TEST(mentions(first_problem(0), "do not hash to its root"), first_problem(0));
  fixture.cluster[1].put(Table::archive, sequence_key(SequenceNumber(3)), to_bytes("junk"));
  BOOST_TEST(mentions(first_problem(1), "does not decode"), first_problem(1));
  fixture.cluster[2].decide(3, nullptr, {0, 1});
  BOOST_TEST(mentions(first_problem(2), "the certificate of slot 3 does not hold"), first_problem(2));
  fixture.cluster[3].put(Table::journal, to_bytes("S"), to_bytes("junk"));
  BOOST_TEST(mentions(first_problem(3), "certificate does not decode"), first_problem(3));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::audit::testing::export_file_test

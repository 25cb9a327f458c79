// Exports that are forged, contradict each other, or lack a certificate.
#include <boost/test/unit_test.hpp>

#include "audit/export/survivors.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/chain_rig.hpp"

namespace breakwater::audit::testing::exports_test {
namespace {

ExportFile export_of(ChangingGroup& group, std::uint32_t id) {
  return decode_export(encode(make_export(group[id].store, group.first, Uncertified::accept).value())).value();
}

auto restore(const ChangingGroup& group, const std::map<std::string, ExportFile>& exports) {
  for (const auto& [name, file] : exports)
    BOOST_REQUIRE(refusal_of(file, group.chain, Uncertified::accept).value_or("") == "");
  return longest_history(exports, group.group(group.chain));
}

Bytes prepared(const ChangingGroup& group, std::uint32_t view, const BatchPtr& batch,
               const std::vector<std::uint32_t>& backups = {2, 3}) {
  const ChainEntry& entry = group.chain.latest();
  Statement statement{StatementKind::pre_prepare, entry.name, {}, ViewNumber(view), group.last.next(), batch->digest};
  pbft::PreparedCertificate certificate{signed_in(entry, view, statement), {}};
  statement.kind = StatementKind::prepare;
  certificate.prepares.statement = without_signer(statement);
  for (const std::uint32_t id : backups)
    certificate.prepares.entries.push_back({ReplicaId(id), signed_in(entry, id, statement).signature});
  Writer out;
  encode(out, certificate);
  return out.blob(batch->encoded).take();
}

BOOST_AUTO_TEST_SUITE(exports)

BOOST_AUTO_TEST_CASE(a_later_slot_needs_its_proof_and_its_place) {
  ChangingGroup group("pbft");
  const BatchPtr sale = group.sale(kWriter, 1);
  const auto refusal = [&](std::vector<Bytes> ExportFile::* list, Bytes record) {
    ExportFile file = export_of(group, 0);
    (file.*list).push_back(std::move(record));
    return refusal_of(file, group.chain).value_or("");
  };
  const ChainEntry& entry = group.chain.latest();
  BOOST_TEST(refusal(&ExportFile::decided, archived_in(entry, SequenceNumber(2), sale)) == "");
  BOOST_TEST(refusal(&ExportFile::decided, archived_in(entry, SequenceNumber(2), sale, {0, 1})) != "");
  BOOST_TEST(refusal(&ExportFile::decided, archived_in(entry, SequenceNumber(3), sale)) != "");
  BOOST_TEST(refusal(&ExportFile::undecided, prepared(group, 0, sale, {2})) != "");
  const Bytes genuine = prepared(group, 0, sale);
  BOOST_TEST(refusal(&ExportFile::undecided, genuine) == "");
  for (const std::size_t at : {Statement::kBytes, genuine.size() - sale->encoded.size() - 20, genuine.size() - 1}) {
    Bytes forged = genuine;  // the primary's signature, a backup's, and the batch
    forged[at] ^= 1;
    BOOST_TEST(refusal(&ExportFile::undecided, forged) != "");
  }
}

BOOST_AUTO_TEST_CASE(a_fork_is_refused) {
  for (const char* engine : {"pbft", "raft"}) {
    ChangingGroup group(engine);
    for (const std::uint32_t id : {0u, 1u})
      group.execute(id, group.chain.latest(), SequenceNumber(2), group.sale(kWriter, id + 1));
    const auto history = restore(group, {{"a", export_of(group, 0)}, {"b", export_of(group, 1)}});
    BOOST_REQUIRE(!history);
    BOOST_TEST(history.error().starts_with("a and b hold different decisions for slot 2"));
  }
}

BOOST_AUTO_TEST_CASE(unsigned_slots_must_lead_to_the_certified_end_of_their_configuration) {
  ChangingGroup group("raft");
  group.decide(group.sale(kWriter, 1));
  ExportFile file = export_of(group, 0);
  group.change_to("pbft");
  BOOST_TEST(restore(group, {{"a", file}}).has_value());
  file.decided.back() = archived_in(group.first.latest(), group.last, group.sale(kWriter, 2));
  BOOST_TEST(!restore(group, {{"a", file}}).has_value());
}

// Under Raft, the entry of the higher term loses: figure 8 of its paper.
BOOST_AUTO_TEST_CASE(an_undecided_slot_is_chosen_as_a_new_leader_would) {
  for (const std::string engine : {"pbft", "raft"}) {
    ChangingGroup group(engine);
    const BatchPtr sale = group.sale(kWriter, 1), other = group.sale(kWriter, 2);
    const auto entry = [](std::uint64_t n, std::uint64_t term, const BatchPtr& batch) {
      return raft::encode_archived({SequenceNumber(n), {ViewNumber(term), batch}});
    };
    ExportFile wins = export_of(group, 0), loses = export_of(group, 1);
    wins.undecided = engine == "pbft" ? std::vector<Bytes>{prepared(group, 1, sale)}
                                      : std::vector{entry(2, 2, sale), entry(3, 4, nullptr)};
    loses.undecided = {engine == "pbft" ? prepared(group, 0, other) : entry(2, 3, other)};
    group.decide(sale);
    BOOST_TEST(restore(group, {{"a", wins}, {"b", loses}}).value().root == group[0].application.root());
    BOOST_TEST(restore(group, {{"b", wins}, {"a", loses}}).value().root == group[0].application.root());
  }
}

BOOST_AUTO_TEST_CASE(an_uncertified_state_is_proven_by_slots_or_by_votes) {
  ChangingGroup group("pbft");
  group.decide_up_to(3);
  const ExportFile earlier = export_of(group, 3);
  group.decide_up_to(5);
  BOOST_TEST(restore(group, {{"a", export_of(group, 0)}}).value().unproven == "");  // it has all slots

  const auto pruned = [&](std::uint32_t id) {
    ChangingGroup::write(group[id], {Table::archive, sequence_key(SequenceNumber(1)), std::nullopt});
    ExportFile file = export_of(group, id);
    file.vote = certified_in(group.chain.latest(), StatementKind::checkpoint, file.sequence, file.root, {id})
                    .entries[0]
                    .signature;
    return file;
  };
  ExportFile file = pruned(0);
  BOOST_TEST(refusal_of(file, group.chain).has_value());
  BOOST_TEST(restore(group, {{"a", file}, {"copy", file}}).value().unproven == "a");
  BOOST_TEST(restore(group, {{"a", file}, {"b", pruned(1)}}).value().unproven == "");
  BOOST_TEST(restore(group, {{"a", file}, {"b", earlier}}).value().unproven == "");

  file.leaves.pop_back();
  file.root = root_of(file.leaves);
  BOOST_TEST(refusal_of(file, group.chain, Uncertified::accept).has_value());
  file.vote.reset();
  BOOST_TEST(!restore(group, {{"a", file}, {"b", earlier}}).has_value());
}

BOOST_AUTO_TEST_CASE(the_slots_must_lead_to_the_state_that_an_export_names) {
  ChangingGroup group("pbft");
  ExportFile file = export_of(group, 0);
  file.origin.last_root = group[0].application.root();
  BOOST_TEST(restore(group, {{"a", file}}).has_value());
  file.origin.last_root = Digest{{1}};
  BOOST_TEST(!restore(group, {{"a", file}}).has_value());
}

BOOST_AUTO_TEST_CASE(a_slot_that_stops_the_service_can_be_left_out) {
  struct Failing final : TextStateMachine {
    std::string run(const std::string&, const CommandContext&) override { throw std::bad_alloc(); }
  };
  ChangingGroup group("raft");
  ExportFile file = export_of(group, 0);
  const RequestPtr request =
      std::make_shared<Request>(make_request(kWriter, RequestNumber(1), encode_commands({to_bytes("fail")}), {}));
  file.decided = {archived_in(group.chain.latest(), SequenceNumber(1), nullptr),
                  archived_in(group.chain.latest(), SequenceNumber(2), AuditRig::batch(2, {request}))};
  AuditedGroup failing = group.group(group.chain);
  failing.replay_with([]() -> std::unique_ptr<StateMachine> { return std::make_unique<Failing>(); });

  const auto whole = longest_history({{"a", file}}, failing);
  BOOST_REQUIRE(!whole);
  BOOST_TEST(whole.error().ends_with("--until 1"), whole.error());
  const LongestHistory cut = longest_history({{"a", file}}, failing, SequenceNumber(1)).value();
  BOOST_TEST(cut.last.value == 1u);
  BOOST_TEST(cut.available.value == 2u);
}

BOOST_AUTO_TEST_CASE(a_survivor_was_exported_after_the_last_slot_and_not_long_ago) {
  constexpr std::uint64_t kMinuteUs = 60'000'000;
  ChangingGroup group("pbft");
  const AuditedGroup audited = group.group(group.chain);
  LongestHistory history;
  history.time = AgreedTime(10 * kMinuteUs);
  const auto counts = [&](std::uint64_t made_in_minute, std::uint64_t planned_in_minute) {
    ExportFile file = export_of(group, 0);
    file.origin = origin_of(group[0].store, audited);
    file.is_authentic = true;
    file.origin.made_at = AgreedTime(made_in_minute * kMinuteUs);
    return !survivors_among({{"a", file}}, audited, history, AgreedTime(planned_in_minute * kMinuteUs)).members.empty();
  };
  BOOST_TEST(counts(11, 12));
  BOOST_TEST(!counts(9, 12));
  BOOST_TEST(!counts(11, 72));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::audit::testing::exports_test

// Which messages a rule matches, and what its action does to them.
#include <boost/test/unit_test.hpp>

#include "lab/pbft/byzantine_signer.hpp"
#include "raft/factory.hpp"
#include "tests/lab/byzantine_rig.hpp"
#include "tests/support/assertions.hpp"

namespace rules_test {

using namespace breakwater;
using namespace breakwater::byzantine_rig;
using adversary::Action, adversary::Range, adversary::Rule;

namespace {

constexpr ReplicaId k0{0}, k1{1}, k2{2}, k3{3};

// A rig whose replica 0 speaks Raft.
struct RaftRig : ByzantineRig {
  RaftRig() { run_engine("raft", 3, std::make_unique<raft::RaftFactory>(raft::Config{})); }
  // Entries 5 and 6 of term 2, with two requests each.
  std::shared_ptr<const raft::AppendEntries> append() const {
    const raft::Entry entry{ViewNumber(2), proposal(1, 2)->batch};
    return std::make_shared<raft::AppendEntries>(k0, ViewNumber(2), SequenceNumber(4), ViewNumber(1), SequenceNumber(3),
                                                 0U, AgreedTime(0), std::vector{entry, entry});
  }
};

// Returns what replica 0 sends when a rule sets the field to `value`, or else adds -1 to it.
template <class M>
M mutated(ByzantineRig& rig, const MessagePtr& honest, const std::string& field,
          std::optional<std::uint64_t> value = {}) {
  rig.faults.set_rules({{.action = Action::mutate, .field = field, .by = -1, .value = value}}, {k0});
  const auto sent = addressed<M>(rig.send(honest, k1));
  BOOST_TEST_REQUIRE(sent.size() == 1U);
  BOOST_TEST(rig.faults.fired().at(0) == 1U, field << " of " << honest->name());
  return *sent[0].second;
}

bool is_signed(const ByzantineRig& rig, const pbft::StatementMessage& m) { return rig.crypto.verifies(m.header); }

}  // namespace

BOOST_AUTO_TEST_SUITE(scenario_rules)

BOOST_AUTO_TEST_CASE(the_table_lists_every_kind_of_message) {
  constexpr std::size_t kOfTransfer = 2;
  constexpr auto kOfRaft = static_cast<std::size_t>(MessageKind::state_request) - pbft::kMessageKinds - 1;
  BOOST_TEST(lab_of("pbft").messages.types.size() == pbft::kMessageKinds + kOfTransfer);
  BOOST_TEST(lab_of("raft").messages.types.size() == kOfRaft + kOfTransfer + 1);  // relayed-request
}

// An engine without a table of messages takes any name.
BOOST_AUTO_TEST_CASE(a_rule_matches_catch_up_messages_by_their_names) {
  const auto matches = [](const std::string& name, MessageKind kind) {
    adversary::Subject subject;
    subject.name = name_of(kind);
    return Rule{.custom_messages = {name}}.matches(k0, kind, subject);
  };
  BOOST_TEST(matches("catch-up-request", MessageKind::catch_up_request));
  BOOST_TEST(matches("catch-up-response", MessageKind::catch_up_response));
  BOOST_TEST(!matches("catch-up-request", MessageKind::catch_up_response));
}

BOOST_AUTO_TEST_CASE(a_rule_matches_only_if_all_its_conditions_do) {
  RaftRig rig;
  const auto drops = [&](const Rule& rule, const Message& message) {
    rig.faults.set_rules({rule}, {});
    const bool is_dropped = rig.faults.delivery(k2, message).copies == 0;
    BOOST_TEST(rig.faults.fired().at(0) == (is_dropped ? 1U : 0U));
    return is_dropped;
  };
  const auto commit = rig.commit(5);
  BOOST_TEST(drops({}, *commit));
  BOOST_TEST(drops({{k0}, {k2, k3}, {MessageKind::commit}, Range{0, 0}, Range{3, 5}}, *commit));
  for (const Rule& rule : {Rule{.from = {k1}}, Rule{.to = {k3}}, Rule{.messages = {MessageKind::prepare}},
                           Rule{.view = Range{1}}, Rule{.slot = Range{6}}, Rule{.slot = Range{0, 4}}}) {
    BOOST_TEST(!drops(rule, *commit));
  }
  BOOST_TEST(!drops({.slot = Range{}}, pbft::Status(k0)));
  for (std::uint64_t n = 4; n <= 7; ++n) BOOST_TEST(drops({.slot = Range{n, n}}, *rig.append()) == (n == 5 || n == 6));
}

BOOST_AUTO_TEST_CASE(network_rules_add_up_until_they_end) {
  ByzantineRig rig;
  const Rule delay{.action = Action::delay, .ms = 30}, duplicate{.action = Action::duplicate};
  rig.faults.set_rules({delay, {.to = {k3}}, duplicate, delay}, {});
  const adversary::Delivery delivery = rig.faults.delivery(k2, *rig.commit(1));
  BOOST_TEST(delivery.copies == 2);
  BOOST_TEST(delivery.delay_ms == 60);
  BOOST_TEST(rig.faults.delivery(k3, *rig.commit(1)).copies == 0U);
  rig.faults.end_rules();
  BOOST_TEST(rig.faults.delivery(k3, *rig.commit(1)).copies == 1U);
  BOOST_TEST(rig.faults.fired() == (std::vector<std::uint64_t>{2, 1, 2, 2}));
}

BOOST_AUTO_TEST_CASE(only_a_byzantine_replica_lies) {
  ByzantineRig rig;
  rig.faults.set_rules({{.action = Action::equivocate}}, {k1});
  const auto proposal = rig.proposal(5, 2);
  BOOST_TEST(is_just(rig.send(proposal), proposal));
}

BOOST_AUTO_TEST_CASE(a_strategy_begins_and_ends_while_the_replica_runs) {
  ByzantineRig rig;
  for (const bool is_silent : {false, true, false}) {
    rig.faults.set_strategy(is_silent ? std::optional(adversary::parse_strategy("silent", "pbft").value())
                                      : std::nullopt);
    rig.outbox.replies.clear();
    rig.sender->reply(reply_of(4));
    BOOST_TEST(rig.outbox.replies.empty() == is_silent);
    BOOST_TEST(rig.send(rig.commit(4)).empty() == is_silent);
  }
}

BOOST_AUTO_TEST_CASE(accomplices_vote_for_the_same_other_batch) {
  ByzantineRig primary, backup("", 1);
  for (ByzantineRig* rig : {&primary, &backup}) {
    rig->faults.set_rules({{.to = {k3}, .action = Action::equivocate}}, {k0, k1});
  }
  const auto honest = primary.proposal(5, 2);
  std::shared_ptr<const pbft::PrePrepare> other;
  std::vector<MessagePtr> to_backup;
  for (const auto& [to, proposal] : addressed<pbft::PrePrepare>(primary.send(honest))) {
    BOOST_TEST(to.value == 1U);  // the accomplice has a head start
    to_backup.push_back(proposal);
  }
  for (int i = 0; i < 5; ++i) primary.engine->tick(AgreedTime(0));
  for (const auto& [to, proposal] : addressed<pbft::PrePrepare>(primary.engine->finish_round().send)) {
    if (to == k3) other = proposal;
  }
  BOOST_TEST_REQUIRE(other != nullptr);
  BOOST_TEST_REQUIRE(other->digest() != honest->digest());
  const auto prepare = [&](std::uint32_t by, const pbft::PrePrepare& m) {
    return std::make_shared<pbft::Prepare>(backup.sign(StatementKind::prepare, by, 5, m.digest()),
                                           m.header.statement.signer, m.header.signature);
  };
  // The victim's vote overtakes the proposals. The backup's correct engine must see neither it nor the proof.
  backup.receive(prepare(3, *other));
  backup.receive(std::make_shared<pbft::Proof>(k2, honest->header, other->header, Bytes{}));
  for (const MessagePtr& message : to_backup) backup.receive(message);
  BOOST_TEST(backup.correct.stepped == std::vector<MessagePtr>{honest});

  const auto votes = addressed<pbft::StatementMessage>(backup.send(prepare(1, *honest)));
  BOOST_TEST(votes.size() == 6U);  // a prepare and a commit for each
  for (const auto& [to, vote] : votes) {
    BOOST_TEST(vote->digest() == (to == k3 ? other : honest)->digest());
    BOOST_TEST(backup.authenticate(vote).good.has_value());
  }
}

BOOST_AUTO_TEST_CASE(a_raft_leader_equivocates_only_in_the_entries_that_the_rule_names) {
  RaftRig rig;
  rig.faults.set_rules({{.slot = Range{6, 6}, .action = Action::equivocate}}, {k0});
  const auto honest = rig.append();
  const auto sent = addressed<raft::AppendEntries>(rig.send(honest));
  BOOST_TEST_REQUIRE(sent.size() == 2U);
  BOOST_TEST(sent[0].second == honest);
  BOOST_TEST(sent[1].second->entries[0].batch == honest->entries[0].batch);
  BOOST_TEST(sent[1].second->entries[1].batch->requests[0] == honest->entries[1].batch->requests[1]);
}

BOOST_AUTO_TEST_CASE(mutate_changes_the_named_field_of_a_pbft_message_and_signs_it) {
  using namespace pbft;
  ByzantineRig rig;
  const auto proposal = rig.proposal(5, 2);
  BOOST_TEST(mutated<PrePrepare>(rig, proposal, "view", 7).view().value == 7U);
  BOOST_TEST(mutated<PrePrepare>(rig, proposal, "slot").sequence().value == 4U);
  BOOST_TEST(!mutated<PrePrepare>(rig, proposal, "digest").digests_match());
  BOOST_TEST(mutated<PrePrepare>(rig, proposal, "requests").batch->requests.size() == 1U);
  const auto earlier = mutated<PrePrepare>(rig, proposal, "time");
  BOOST_TEST(earlier.batch->time.value == 999);
  BOOST_TEST(earlier.digests_match());
  BOOST_TEST(is_signed(rig, earlier));
  BOOST_TEST(is_signed(rig, mutated<Prepare>(rig, rig.prepare(5), "slot")));
  BOOST_TEST(mutated<Commit>(rig, rig.commit(5), "digest", 0).digest() == kNullDigest);
  const auto checkpoint = std::make_shared<Checkpoint>(rig.sign(StatementKind::checkpoint, 0, 128, kNullDigest));
  BOOST_TEST(mutated<Checkpoint>(rig, checkpoint, "slot").sequence().value == 127U);

  const auto status = std::make_shared<Status>(k0);
  BOOST_TEST(mutated<Status>(rig, status, "view", 7).view.value == 7U);
  BOOST_TEST(mutated<Status>(rig, status, "checkpoint", 7).stable_checkpoint.value == 7U);
  BOOST_TEST(mutated<Status>(rig, status, "decided", 7).decided.value == 7U);

  const adversary::ByzantineSigner signer(*rig.factory);
  const PreparedCertificate prepared{proposal->header, {}};
  const auto asked = signer.view_change(ViewNumber(4), SequenceNumber(0), {{}, {prepared, prepared}});
  const auto hiding = mutated<ViewChange>(rig, asked, "prepared", 0);
  BOOST_TEST(hiding.body.prepared.empty());
  BOOST_TEST(hiding.digests_match());
  BOOST_TEST(is_signed(rig, hiding));
  BOOST_TEST(mutated<ViewChange>(rig, asked, "view").view().value == 3U);
  BOOST_TEST(mutated<ViewChange>(rig, asked, "checkpoint", 7).sequence().value == 7U);
  const auto begun = signer.new_view(ViewNumber(4), SequenceNumber(0), {{asked}, {proposal->header}});
  const SignedStatement replaced = mutated<NewView>(rig, begun, "digest", 0).body.pre_prepares.at(0);
  BOOST_TEST(replaced.statement.digest == kNullDigest);
  BOOST_TEST(rig.crypto.verifies(replaced));
  BOOST_TEST(mutated<NewView>(rig, begun, "pre_prepares").body.pre_prepares.empty());
  BOOST_TEST(mutated<NewView>(rig, begun, "view_changes", 1000).body.view_changes.size() == 2U);
  BOOST_TEST(mutated<NewView>(rig, begun, "checkpoint", 7).sequence().value == 7U);
}

BOOST_AUTO_TEST_CASE(mutate_changes_the_named_field_of_a_raft_message) {
  using namespace raft;
  RaftRig rig;
  const auto append = rig.append();
  BOOST_TEST(mutated<AppendEntries>(rig, append, "term").term.value == 1U);
  BOOST_TEST(mutated<AppendEntries>(rig, append, "index", 9).previous_index.value == 8U);
  BOOST_TEST(mutated<AppendEntries>(rig, append, "previous_index", 9).previous_index.value == 9U);
  BOOST_TEST(mutated<AppendEntries>(rig, append, "previous_term").previous_term.value == 0U);
  BOOST_TEST(mutated<AppendEntries>(rig, append, "commit_index").leader_commit.value == 2U);
  BOOST_TEST(mutated<AppendEntries>(rig, append, "entries").entries.size() == 1U);
  BOOST_TEST(mutated<AppendEntries>(rig, append, "time").entries[1].batch->time.value == 999U);
  BOOST_TEST(mutated<AppendEntries>(rig, append, "requests").entries[1].batch->requests.size() == 1U);

  const ViewNumber term(2);
  const SequenceNumber n(5);
  const auto result = std::make_shared<AppendEntriesResult>(k0, term, true, n, n, n, 0U, AgreedTime(0));
  BOOST_TEST(mutated<AppendEntriesResult>(rig, result, "index").index.value == 4U);
  BOOST_TEST(mutated<AppendEntriesResult>(rig, result, "commit_index").committed.value == 4U);
  BOOST_TEST(!mutated<AppendEntriesResult>(rig, result, "success").success);
  const auto asked = std::make_shared<RequestVote>(k0, term, false, n, term);
  BOOST_TEST(mutated<RequestVote>(rig, asked, "last_index").last_index.value == 4U);
  BOOST_TEST(mutated<RequestVote>(rig, asked, "last_term").last_term.value == 1U);
  const auto refusal = std::make_shared<RequestVoteResult>(k0, term, false, false, AgreedTime(0));
  BOOST_TEST(mutated<RequestVoteResult>(rig, refusal, "granted", 1).granted);
  const auto snapshot = std::make_shared<InstallSnapshot>(k0, term, n, Bytes{}, kNullDigest);
  BOOST_TEST(mutated<InstallSnapshot>(rig, snapshot, "index").sequence.value == 4U);
  BOOST_TEST(mutated<InstallSnapshot>(rig, snapshot, "digest").root != kNullDigest);
  const auto installed = std::make_shared<InstallSnapshotResult>(k0, term, n);
  BOOST_TEST(mutated<InstallSnapshotResult>(rig, installed, "index").sequence.value == 4U);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace rules_test

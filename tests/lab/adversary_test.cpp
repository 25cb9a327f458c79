// Each strategy changes what a correct engine sends, as its name says, and nothing before `from`.
#include "lab/adversary/strategies.hpp"

#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>
#include <ranges>

#include "tests/lab/byzantine_rig.hpp"
#include "tests/support/assertions.hpp"

namespace adversary_test {

using namespace breakwater;
using namespace breakwater::byzantine_rig;

namespace {

const std::vector<std::string> kEngineStrategies = {
    "equivocate", "silent", "censor",  "forge",  "double-vote", "bad-checkpoint", "bad-view-change", "bad-new-view",
    "view-flood", "replay", "corrupt", "random", "collude",     "leave-out",      "favour"};

}  // namespace

BOOST_AUTO_TEST_SUITE(adversary_strategies)

BOOST_AUTO_TEST_CASE(every_name_parses_alone_and_with_from) {
  BOOST_TEST(adversary::strategy_names("pbft").size() >= 24u);
  for (const std::string_view name : adversary::strategy_names("pbft")) {
    const auto plain = adversary::parse_strategy(name, "pbft");
    BOOST_TEST_REQUIRE(plain.has_value());
    BOOST_TEST(plain->name == name);
    BOOST_TEST(plain->from.value == 0u);
    const auto late = adversary::parse_strategy(std::string(name) + ":from=20", "pbft");
    BOOST_TEST_REQUIRE(late.has_value());
    BOOST_TEST(late->name == name);
    BOOST_TEST(late->from.value == 20u);
    BOOST_TEST(late->options.at("from") == "20");
    BOOST_TEST(late->text == std::string(name) + ":from=20");
  }
}

BOOST_DATA_TEST_CASE(an_invalid_strategy_is_refused_in_one_line,
                     boost::unit_test::data::make(std::vector<std::string>{"",
                                                                           "honest",
                                                                           "Equivocate",
                                                                           "equivocate:",
                                                                           "equivocate:from",
                                                                           "equivocate:from=",
                                                                           "equivocate:from=x",
                                                                           "equivocate:from=-1",
                                                                           "equivocate:from=1x",
                                                                           "equivocate:until=3",
                                                                           "equivocate:from=1,from=2",
                                                                           "equivocate:from=1,",
                                                                           "equivocate:from=99999999999999999999",
                                                                           "equivocate:delay_ms=5",
                                                                           "equivocate:=5",
                                                                           "slow:client=1",
                                                                           "slow:delay_ms=",
                                                                           "slow:delay_ms=-1",
                                                                           "slow:delay_ms=5,delay_ms=5",
                                                                           "censor:client=",
                                                                           "censor:client=desk",
                                                                           "censor:client=desk-",
                                                                           "censor:client=desk-x",
                                                                           "censor:client=4294967296",
                                                                           "random:seed=one",
                                                                           "random:delay_ms=1",
                                                                           "collude:with=",
                                                                           "collude:with=1+",
                                                                           "collude:with=64",
                                                                           "collude:with=1,with=2"}),
                     text) {
  const auto parsed = adversary::parse_strategy(text, "pbft");
  BOOST_TEST_REQUIRE(!parsed.has_value());
  BOOST_TEST(parsed.error().find('\n') == std::string::npos);
  BOOST_TEST(!parsed.error().empty());
}

BOOST_AUTO_TEST_CASE(some_strategies_take_an_option_of_their_own) {
  const auto own = [](const std::string& text) { return adversary::parse_strategy(text, "pbft").value().own_option; };
  BOOST_TEST(own("slow:delay_ms=40").value() == 40u);
  BOOST_TEST(own("random:seed=7,from=3").value() == 7u);
  BOOST_TEST(own("censor:client=5").value() == 5u);
  BOOST_TEST(own("leave-out:every=3").value() == 3u);
  BOOST_TEST(own("collude:with=1").value() == 2u);
  BOOST_TEST(own("collude:from=3,with=0+2+63").value() == (1u | 4u | std::uint64_t{1} << 63));
  BOOST_TEST(own("censor:client=desk-12").value() == 12u);
  BOOST_TEST(own("censor:client=operator").value() == 0u);
  BOOST_TEST(!own("slow:from=3").has_value());
  BOOST_TEST(adversary::parse_strategy("random:seed=7,from=3", "pbft").value().from.value == 3u);
  const std::string line = adversary::parse_strategy("slow:client=1", "pbft").error();
  BOOST_TEST(line.find("from=SLOT and delay_ms=MILLISECONDS") != std::string::npos, line);
}

BOOST_AUTO_TEST_CASE(an_unknown_name_is_answered_with_the_known_ones) {
  const std::string line = adversary::parse_strategy("honest", "pbft").error();
  for (const std::string_view name : adversary::strategy_names("pbft")) {
    BOOST_TEST(line.find(name) != std::string::npos);
  }
}

BOOST_DATA_TEST_CASE(nothing_changes_before_from, boost::unit_test::data::make(kEngineStrategies), name) {
  ByzantineRig byzantine(name + ":from=20");
  for (std::uint64_t n = 1; n < 20; ++n) {
    byzantine.correct.chosen = SequenceNumber(n - 1);
    for (const MessagePtr& message :
         std::vector<MessagePtr>{byzantine.proposal(n, 3), byzantine.prepare(n), byzantine.commit(n)}) {
      BOOST_TEST(is_just(byzantine.send(message), message), "slot " << n << ", " << message->name());
    }
  }
}

BOOST_DATA_TEST_CASE(what_is_persisted_stays_as_it_was, boost::unit_test::data::make(kEngineStrategies), name) {
  ByzantineRig byzantine(name);
  byzantine.correct.ready.token = kToken;
  byzantine.correct.ready.persist.push_back({Table::journal, to_bytes("key"), to_bytes("value")});
  byzantine.correct.ready.execute.push_back({SequenceNumber(1), ViewNumber(0), nullptr, false});
  byzantine.correct.ready.send.push_back({std::nullopt, byzantine.proposal(1, 3), kToken});
  const Ready ready = byzantine.engine->finish_round();
  BOOST_TEST(ready.token.value == kToken.value);
  BOOST_TEST_REQUIRE(ready.persist.size() == 1u);
  BOOST_TEST(ready.persist[0].value == to_bytes("value"));
  BOOST_TEST(ready.execute.size() == 1u);
}

BOOST_DATA_TEST_CASE(equivocate_proposes_two_well_signed_batches, boost::unit_test::data::make({1u, 2u, 3u}),
                     requests) {
  ByzantineRig byzantine("equivocate");
  const auto honest = byzantine.proposal(4, requests);
  const std::vector<Outbound> sent = byzantine.send(honest);
  const auto proposals = addressed<pbft::PrePrepare>(sent);
  BOOST_TEST_REQUIRE(proposals.size() == 3u);
  BOOST_TEST(proposals[0].second == honest);
  BOOST_TEST(proposals[1].second == proposals[2].second);
  const auto& falsified = proposals[1].second;
  BOOST_TEST(byzantine.authenticate(falsified).good.has_value());

  const auto found = pbft::contradiction(honest->header, falsified->header, {});
  BOOST_TEST_REQUIRE(found.has_value());
  BOOST_TEST(pbft::verify(*found, byzantine.crypto, byzantine.config).has_value());
  BOOST_TEST(std::ranges::equal(falsified->batch->requests, honest->batch->requests | std::views::reverse));
  BOOST_TEST((falsified->batch->time != honest->batch->time) == (requests == 1));

  // Each backup gets a commit for the proposal that it received. All wait for the disk, like the honest proposal.
  const auto commits = addressed<pbft::Commit>(sent);
  BOOST_TEST_REQUIRE(commits.size() == 3u);
  for (std::size_t i = 0; i < 3; ++i) {
    BOOST_TEST(commits[i].first.value == proposals[i].first.value);
    BOOST_TEST(commits[i].second->digest() == proposals[i].second->digest());
    BOOST_TEST(byzantine.authenticate(commits[i].second).good.has_value());
  }
  for (const Outbound& o : sent) BOOST_TEST(o.after->value == kToken.value);
}

// Otherwise the two buyers of a race would get a slot each, and no order of a batch would sell their suite twice.
BOOST_AUTO_TEST_CASE(an_equivocator_does_not_pair_a_request_with_a_late_copy) {
  ByzantineRig byzantine("equivocate");
  byzantine.correct.role = ReplicaRole::primary;
  const auto passed_on_after = [&](std::uint64_t number) {
    byzantine.receive(std::make_shared<pbft::RelayedRequest>(ReplicaId(1), byzantine.request(number)));
    return std::exchange(byzantine.correct.stepped, {}).size();
  };
  BOOST_TEST(passed_on_after(1) == 0u);
  BOOST_TEST(passed_on_after(2) == 2u);
  BOOST_TEST(passed_on_after(2) == 1u);
  BOOST_TEST(passed_on_after(3) == 0u);
  BOOST_TEST(passed_on_after(1) == 1u);
  BOOST_TEST(passed_on_after(4) == 2u);
}

BOOST_AUTO_TEST_CASE(equivocate_tells_each_backup_the_same_again) {
  ByzantineRig byzantine("equivocate");
  const auto honest = byzantine.proposal(4, 3);
  for (const auto& [to, seen] : addressed<pbft::PrePrepare>(byzantine.send(honest))) {
    const auto again = addressed<pbft::PrePrepare>(byzantine.send(honest, to));
    BOOST_TEST_REQUIRE(again.size() == 1u);
    BOOST_TEST(again[0].first.value == to.value);
    BOOST_TEST(again[0].second->header == seen->header);
  }
}

BOOST_DATA_TEST_CASE(others_proposals_pass_unchanged,
                     boost::unit_test::data::make(std::vector<std::string>{"equivocate", "forge"}), name) {
  ByzantineRig byzantine(name);
  const auto relayed = byzantine.proposal(4, 3, 1);
  BOOST_TEST(is_just(byzantine.send(relayed), relayed));
}

BOOST_AUTO_TEST_CASE(slow_delays_its_own_proposals_from_its_slot_on) {
  ByzantineRig byzantine("slow:delay_ms=40,from=5");
  const auto delay_ms = [&](const MessagePtr& m) { return byzantine.faults.delivery(ReplicaId(2), *m).delay_ms; };
  BOOST_TEST(delay_ms(byzantine.proposal(4, 1)) == 0u);
  BOOST_TEST(delay_ms(byzantine.proposal(5, 1)) == 40u);
  BOOST_TEST(delay_ms(byzantine.proposal(5, 1, 1)) == 0u);
  byzantine.faults.set_strategy(std::nullopt);
  BOOST_TEST(delay_ms(byzantine.proposal(5, 1)) == 0u);
}

BOOST_AUTO_TEST_CASE(silent_hears_and_says_nothing) {
  ByzantineRig byzantine("silent");
  BOOST_TEST(byzantine.send(byzantine.commit(1)).empty());
  BOOST_TEST(byzantine.send(byzantine.proposal(2, 1)).empty());
  byzantine.receive(byzantine.commit(1, 2));
  BOOST_TEST(byzantine.correct.stepped.size() == 1u);
}

BOOST_AUTO_TEST_CASE(silent_from_a_slot_begins_when_the_group_is_there) {
  ByzantineRig byzantine("silent:from=5");
  byzantine.correct.chosen = SequenceNumber(3);
  BOOST_TEST(byzantine.send(byzantine.commit(5)).size() == 1u);
  byzantine.correct.chosen = SequenceNumber(4);
  BOOST_TEST(byzantine.send(byzantine.commit(5)).empty());
}

BOOST_AUTO_TEST_CASE(silent_does_not_answer_clients_either) {
  ByzantineRig byzantine{"silent:from=5"};
  const RecordingSender& honest = byzantine.outbox;
  byzantine.sender->reply(reply_of(4));
  byzantine.sender->reply(reply_of(0));
  BOOST_TEST(honest.replies.size() == 2u);
  byzantine.sender->reply(reply_of(5));
  byzantine.sender->reply(reply_of(0));
  byzantine.sender->reply(reply_of(4));
  BOOST_TEST(honest.replies.size() == 2u);
}

BOOST_DATA_TEST_CASE(forge_signs_what_no_client_signed, boost::unit_test::data::make({4, 5}), n) {
  ByzantineRig byzantine("forge");
  const std::vector<Outbound> sent = byzantine.send(byzantine.proposal(static_cast<std::uint64_t>(n), 2));
  BOOST_TEST_REQUIRE(sent.size() == 1u);
  const auto falsified = std::dynamic_pointer_cast<const pbft::PrePrepare>(sent[0].message);
  BOOST_TEST_REQUIRE(falsified != nullptr);
  BOOST_TEST(falsified->batch->requests.size() == (n == 4 ? 3u : 2u));  // invented, edited
  BOOST_TEST(byzantine.authenticate(falsified).convicts());
  const pbft::Evidence evidence{pbft::EvidenceKind::forged_request, falsified->header, std::nullopt,
                                falsified->batch->encoded};
  BOOST_TEST(pbft::verify(evidence, byzantine.crypto, byzantine.config).has_value());
}

BOOST_AUTO_TEST_CASE(forge_keeps_within_the_batch_limit) {
  ByzantineRig byzantine("forge");
  const std::vector<Outbound> sent = byzantine.send(byzantine.proposal(4, byzantine.config.max_batch_requests));
  const auto falsified = std::dynamic_pointer_cast<const pbft::PrePrepare>(sent.at(0).message);
  BOOST_TEST(falsified->batch->requests.size() == byzantine.config.max_batch_requests);
  BOOST_TEST(byzantine.authenticate(falsified).convicts());
}

BOOST_DATA_TEST_CASE(a_backup_sends_half_of_the_others_commits_that_convict_it,
                     boost::unit_test::data::make(std::vector<std::string>{"equivocate", "double-vote"}), name) {
  ByzantineRig byzantine(name, 1);
  const auto honest = byzantine.commit(5, 1);
  const auto votes = addressed<pbft::Commit>(byzantine.send(honest));
  BOOST_TEST_REQUIRE(votes.size() == 5u);
  BOOST_TEST(votes[0].first.value == 0u);
  BOOST_TEST(votes[0].second == honest);
  for (const std::size_t i : {1u, 3u}) {
    BOOST_TEST(votes[i].first.value == votes[i + 1].first.value);
    const auto found = pbft::contradiction(votes[i].second->header, votes[i + 1].second->header, {});
    BOOST_TEST_REQUIRE(found.has_value());
    BOOST_TEST(pbft::verify(*found, byzantine.crypto, byzantine.config).has_value());
  }
}

BOOST_AUTO_TEST_CASE(double_vote_leaves_everything_else_alone) {
  ByzantineRig byzantine("double-vote");
  const auto checkpoint =
      std::make_shared<pbft::Checkpoint>(byzantine.sign(StatementKind::checkpoint, 0, 128, hash("root", {})));
  BOOST_TEST(is_just(byzantine.send(checkpoint), checkpoint));
  const auto proposal = byzantine.proposal(4, 2);
  BOOST_TEST(is_just(byzantine.send(proposal), proposal));
}

BOOST_AUTO_TEST_CASE(corrupt_spoils_every_third_message) {
  ByzantineRig byzantine("corrupt");
  for (std::uint64_t i = 0; i < 60; ++i) {
    const MessagePtr honest = i % 2 == 0 ? MessagePtr(byzantine.proposal(4, 2)) : MessagePtr(byzantine.commit(4));
    const std::vector<Outbound> sent = byzantine.send(honest);
    BOOST_TEST_REQUIRE(sent.size() == 1u);
    const Authenticated checked = byzantine.authenticate(sent[0].message);
    // A message that was damaged after signing convicts nobody.
    BOOST_TEST(checked.dropped.has_value() == (i % 3 == 2), "message " << i);
    BOOST_TEST(checked.good.has_value() == (i % 3 != 2), "message " << i);
  }
}

BOOST_AUTO_TEST_CASE(corrupt_spoils_what_is_sent_to_those_who_lag) {
  ByzantineRig byzantine("corrupt");
  const BatchPtr batch = byzantine.proposal(4, 2)->batch;
  Certificate commits{without_signer(byzantine.sign(StatementKind::commit, 0, 4, batch->digest).statement), {}};
  for (std::uint32_t r = 0; r < 3; ++r) {
    commits.entries.push_back({ReplicaId(r), byzantine.sign(StatementKind::commit, r, 4, batch->digest).signature});
  }
  const auto slot = std::make_shared<pbft::DecidedSlot>(ReplicaId(0), commits, batch);
  int spoiled = 0;
  for (int i = 0; i < 9; ++i) spoiled += byzantine.authenticate(byzantine.send(slot).at(0).message).dropped.has_value();
  BOOST_TEST(spoiled == 3);
}

BOOST_AUTO_TEST_CASE(replay_says_old_messages_of_itself_and_others_again) {
  ByzantineRig byzantine("replay");
  const auto heard = byzantine.commit(1, 2);
  byzantine.receive(heard);
  BOOST_TEST(byzantine.correct.stepped.size() == 1u);
  const auto first = byzantine.commit(2), second = byzantine.commit(3);
  std::vector<Outbound> sent = byzantine.send(first);
  BOOST_TEST_REQUIRE(sent.size() == 2u);
  BOOST_TEST(sent[0].message == heard);
  BOOST_TEST(sent[1].message == first);
  sent = byzantine.send(second);
  BOOST_TEST_REQUIRE(sent.size() == 2u);
  BOOST_TEST(sent[0].message == first);
  BOOST_TEST(sent[0].after == kToken);  // the liar's own message still waits for the disk
  BOOST_TEST(sent[1].message == second);
}

BOOST_AUTO_TEST_CASE(replay_remembers_the_oldest_for_good_within_a_bound) {
  ByzantineRig byzantine("replay");
  const auto oldest = byzantine.commit(1, 2);
  byzantine.receive(oldest);
  for (std::uint64_t n = 2; n < 2000; ++n) byzantine.receive(byzantine.commit(n, 2));
  std::set<const Message*> replayed;
  for (int i = 0; i < 3000; ++i) replayed.insert(byzantine.send(byzantine.commit(1)).at(0).message.get());
  BOOST_TEST(replayed.contains(oldest.get()));
}

BOOST_AUTO_TEST_CASE(lie_to_clients_answers_wrongly_from_its_slot_on) {
  ByzantineRig byzantine{"lie-to-clients:from=5"};
  const RecordingSender& honest = byzantine.outbox;
  byzantine.sender->reply(reply_of(4));
  BOOST_TEST(honest.replies.back().results == reply_of(4).results);
  BOOST_TEST(honest.replies.back().view.value == 2u);
  for (int i = 0; i < 8; ++i) {
    byzantine.sender->reply(reply_of(6));
    const Reply& falsified = honest.replies.back();
    BOOST_TEST(falsified.view.value != 2u);
    BOOST_TEST(std::tuple(falsified.results, falsified.status, falsified.sequence.value) !=
               std::tuple(reply_of(6).results, ReplyStatus::executed, 6u));
  }
  Reply empty = reply_of(7);
  empty.results = {{}};
  for (int i = 0; i < 4; ++i) byzantine.sender->reply(empty);  // nothing to flip, nothing to crash on
  byzantine.sender->send(std::nullopt, nullptr);
  BOOST_TEST(honest.sent == 1);
}

BOOST_AUTO_TEST_CASE(only_these_strategies_touch_the_answers_to_clients) {
  for (const std::string_view name : adversary::strategy_names("pbft")) {
    ByzantineRig byzantine{std::string(name)};
    const RecordingSender& honest = byzantine.outbox;
    byzantine.sender->reply(reply_of(4));
    const bool same = honest.replies.size() == 1 && honest.replies[0].results == reply_of(4).results &&
                      honest.replies[0].view == reply_of(4).view;
    BOOST_TEST(same == (name != "lie-to-clients" && name != "silent"), name);
  }
}

BOOST_AUTO_TEST_CASE(random_signs_what_it_changes_of_its_own_and_damages_what_others_signed) {
  ByzantineRig byzantine("random");
  int changed = 0;
  for (std::uint64_t i = 1; i <= 400; ++i) {
    const auto mine = byzantine.commit(i % 20 + 1);
    for (const Outbound& outbound : byzantine.send(mine)) {
      BOOST_TEST(byzantine.authenticate(outbound.message).good.has_value());
      BOOST_TEST(outbound.after == kToken);
      changed += outbound.message != mine;
    }
    const auto others = byzantine.commit(i % 20 + 1, 2);
    for (const Outbound& outbound : byzantine.send(others)) {
      const auto& header = dynamic_cast<const pbft::StatementMessage&>(*outbound.message).header;
      BOOST_TEST(byzantine.authenticate(outbound.message).good.has_value() == (header == others->header));
    }
  }
  BOOST_TEST(changed > 40);
}

BOOST_AUTO_TEST_CASE(random_damages_archived_slots_on_their_way_out) {
  ByzantineRig byzantine("random");
  const BatchPtr batch = byzantine.proposal(4, 2)->batch;
  Certificate commits{without_signer(byzantine.sign(StatementKind::commit, 0, 4, batch->digest).statement), {}};
  for (std::uint32_t r = 0; r < 3; ++r) {
    commits.entries.push_back({ReplicaId(r), byzantine.sign(StatementKind::commit, r, 4, batch->digest).signature});
  }
  const RecordingSender& honest = byzantine.outbox;
  const auto slot = std::make_shared<pbft::DecidedSlot>(ReplicaId(0), commits, batch);
  for (int i = 0; i < 100; ++i) byzantine.sender->send(ReplicaId(1), slot);
  BOOST_TEST(honest.sent == 100);
  const auto changed = std::ranges::count_if(honest.messages, [&](const MessagePtr& m) { return m != slot; });
  BOOST_TEST(changed > 10);
  BOOST_TEST(changed < 60);
}

BOOST_AUTO_TEST_CASE(lie_to_clients_orders_honestly) {
  ByzantineRig byzantine("lie-to-clients");
  const auto message = byzantine.commit(4);
  BOOST_TEST(is_just(byzantine.send(message), message));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace adversary_test

// The client of a Raft group. One answer is enough, and the client finds the leader from what the replicas report.
#include <boost/test/unit_test.hpp>

#include "tests/support/assertions.hpp"
#include "tests/support/client_rig.hpp"

namespace breakwater::client_raft_test {
namespace {

using namespace std::chrono_literals;
using testing::ClientRig;

struct RaftClientRig : ClientRig {
  explicit RaftClientRig(std::uint32_t replicas = 3)
      : ClientRig(find_engine("raft")->routing_policy(Quorums::crash(replicas))) {}

  void hear_redirection(std::uint32_t from, std::uint64_t term, std::optional<std::uint32_t> leader,
                        std::uint64_t number = 3) {
    Reply out = reply(from, number);
    out.status = ReplyStatus::redirected;
    out.view = ViewNumber(term);
    out.sequence = {};
    out.results = Results();
    if (leader) out.leader = ReplicaId(*leader);
    hear(out);
  }
  void hear_executed(std::uint32_t from, std::uint64_t term, std::uint64_t number = 3) {
    Reply out = reply(from, number);
    out.view = ViewNumber(term);
    hear(out);
  }
  void hear_status(std::uint32_t from, std::uint64_t term, ReplicaRole role) {
    StatusReport report;
    report.replica = ReplicaId(from);
    report.engine = "raft";
    report.role = role;
    report.view = ViewNumber(term);
    hear(from, encode_frame(report));
  }
  // Who was sent something since the last call: "0 1 2 " for requests, "0? " for a question.
  std::string sent() {
    std::string out;
    for (const auto& [to, frame] : transport.sent) {
      const auto decoded = decode_client_frame(frame);
      BOOST_REQUIRE(decoded.has_value());
      out += std::to_string(to) + (std::holds_alternative<StatusQuery>(*decoded) ? "? " : " ");
    }
    transport.sent.clear();
    return out;
  }
};

BOOST_AUTO_TEST_SUITE(client_of_raft)

BOOST_AUTO_TEST_CASE(one_answer_is_the_outcome) {
  RaftClientRig rig;
  rig.submit();
  rig.hear_executed(2, 4);
  BOOST_REQUIRE(rig.concluded());
  BOOST_TEST(rig.outcomes[0].status == ReplyStatus::executed);
  BOOST_TEST(rig.outcomes[0].sequence == SequenceNumber(17));
  BOOST_TEST(rig.outcomes[0].view == ViewNumber(4));
  BOOST_TEST(rig.outcomes[0].replicas == std::vector{ReplicaId(2)});
}

BOOST_AUTO_TEST_CASE(requests_are_not_signed) {
  RaftClientRig rig;
  rig.submit();
  const auto frame = decode_client_frame(rig.transport.sent.at(0).second);
  BOOST_TEST(std::get<RequestPtr>(*frame)->signature == Signature{});
  BOOST_TEST(rig.signer.signatures() == 0u);
}

BOOST_AUTO_TEST_CASE(all_are_asked_while_no_leader_is_known) {
  RaftClientRig rig;
  rig.submit();
  BOOST_TEST(rig.sent() == "0 1 2 ");
  BOOST_TEST(!rig.concluded());
}

BOOST_AUTO_TEST_CASE(the_leader_is_learnt_from_a_status) {
  RaftClientRig rig;
  rig.hear_status(0, 3, ReplicaRole::follower);
  rig.hear_status(1, 3, ReplicaRole::leader);
  rig.submit();
  BOOST_TEST(rig.sent() == "1 ");
}

BOOST_AUTO_TEST_CASE(a_redirection_is_followed_at_once_and_is_no_outcome) {
  RaftClientRig rig;
  rig.hear_status(0, 3, ReplicaRole::leader);
  rig.submit();
  rig.submit(4);
  BOOST_TEST(rig.sent() == "0 0 ");
  rig.hear_redirection(0, 4, 2);
  BOOST_TEST(!rig.concluded());
  BOOST_TEST(rig.sent() == "0 1 2 0 1 2 ");  // all waiting requests, not only the redirected one
  rig.hear_redirection(0, 4, 2, 4);
  BOOST_TEST(rig.sent() == "");
  rig.hear_executed(2, 4);
  rig.submit(5);
  BOOST_TEST(rig.sent() == "2 ");
}

BOOST_AUTO_TEST_CASE(who_answered_last_is_asked_until_more_is_known) {
  RaftClientRig rig;
  rig.submit();
  rig.hear_executed(1, 3);
  rig.sent();
  rig.submit(4);
  BOOST_TEST(rig.sent() == "1 ");
  rig.hear_redirection(1, 3, 2, 4);  // replica 1 had only remembered the answer
  BOOST_TEST(rig.sent() == "0 1 2 ");
}

BOOST_AUTO_TEST_CASE(after_one_timeout_all_are_asked_until_the_leader_replies) {
  RaftClientRig rig;
  rig.hear_status(0, 3, ReplicaRole::leader);
  rig.submit();
  rig.after(600ms);
  rig.hear_executed(1, 3);
  rig.sent();
  rig.submit(4);
  BOOST_TEST(rig.sent() == "0 1 2 ");
  rig.hear_executed(0, 3, 4);
  rig.submit(5);
  BOOST_TEST(rig.sent() == "0 ");
}

BOOST_AUTO_TEST_CASE(a_later_term_counts_more) {
  RaftClientRig rig;
  rig.hear_status(0, 5, ReplicaRole::leader);
  rig.hear_status(1, 4, ReplicaRole::leader);  // it does not know yet
  rig.submit();
  BOOST_TEST(rig.sent() == "0 ");
  rig.hear_redirection(2, 4, 1);
  BOOST_TEST(rig.sent() == "");
  rig.hear_redirection(2, 6, 1);
  BOOST_TEST(rig.sent() == "0 1 2 ");
  rig.hear_executed(1, 6);
  rig.submit(4);
  BOOST_TEST(rig.sent() == "1 ");
}

// Two replicas may redirect to each other endlessly.
BOOST_AUTO_TEST_CASE(redirections_cannot_loop) {
  RaftClientRig rig;
  rig.submit();
  rig.sent();
  for (int i = 0; i < 100; ++i) {
    rig.hear_redirection(0, 3, 1);
    rig.hear_redirection(1, 3, 0);
  }
  BOOST_TEST(rig.sent() == "0 1 2 ");
}

BOOST_AUTO_TEST_CASE(a_leader_that_steps_down_and_its_followers_are_none_either) {
  RaftClientRig rig;
  rig.hear_status(1, 3, ReplicaRole::leader);
  rig.submit();
  rig.sent();
  for (int i = 0; i < 100; ++i) {
    rig.hear_redirection(1, 3, std::nullopt);
    rig.hear_redirection(0, 3, 1);  // replica 0 still names the old leader
  }
  BOOST_TEST(rig.sent() == "");
  rig.hear_status(1, 3, ReplicaRole::leader);  // its own word counts
  BOOST_TEST(rig.sent() == "1 ");
}

BOOST_AUTO_TEST_CASE(without_a_leader_it_looks_for_one_now_and_then) {
  RaftClientRig rig;
  rig.submit();
  rig.sent();
  rig.after(10ms);
  BOOST_TEST(rig.sent() == "");  // no replica has said that there is no leader
  for (const std::uint32_t id : {0u, 1u, 2u}) rig.hear_redirection(id, 3, std::nullopt);
  rig.after(1ms);
  BOOST_TEST(rig.sent() == "0? 1? 2? ");
  rig.after(50ms);
  BOOST_TEST(rig.sent() == "");
  rig.after(60ms);
  BOOST_TEST(rig.sent() == "0? 1? 2? ");
  rig.hear_status(0, 4, ReplicaRole::candidate);
  BOOST_TEST(rig.sent() == "");
  rig.hear_status(2, 4, ReplicaRole::leader);
  BOOST_TEST(rig.sent() == "2 ");
  rig.after(100ms);
  BOOST_TEST(rig.sent() == "");  // found
  rig.hear_executed(2, 4);
  BOOST_TEST(rig.concluded());
}

// The leader died; the others have not noticed and still name it.
BOOST_AUTO_TEST_CASE(the_client_searches_when_the_leader_does_not_answer) {
  RaftClientRig rig;
  rig.hear_status(0, 3, ReplicaRole::leader);
  rig.submit();
  rig.sent();
  rig.after(600ms);
  BOOST_TEST(rig.sent() == "0 1 2 ");  // it took long
  rig.hear_redirection(1, 3, 0);
  BOOST_TEST(rig.sent() == "");
  rig.after(10ms);
  BOOST_TEST(rig.sent() == "0? 1? 2? ");
  rig.hear_status(1, 4, ReplicaRole::leader);
  BOOST_TEST(rig.sent() == "1 ");
}

BOOST_AUTO_TEST_CASE(it_looks_only_while_something_waits) {
  RaftClientRig rig;
  rig.submit();
  rig.hear_redirection(1, 3, std::nullopt);
  rig.hear_executed(2, 3);
  BOOST_REQUIRE(rig.concluded());
  rig.sent();
  rig.after(1s);
  BOOST_TEST(rig.sent() == "");
}

BOOST_AUTO_TEST_CASE(a_leader_that_does_not_exist_is_not_believed) {
  RaftClientRig rig;
  rig.submit();
  rig.sent();
  rig.hear_redirection(1, 3, 3);
  rig.hear_redirection(1, 3, 1);  // it names itself
  BOOST_TEST(rig.sent() == "");
  rig.submit(4);
  BOOST_TEST(rig.sent() == "0 1 2 ");
}

BOOST_AUTO_TEST_CASE(without_any_answer_the_outcome_is_unknown) {
  RaftClientRig rig;
  rig.submit(3, 2s);
  rig.hear_redirection(1, 3, 2);
  for (int i = 0; i < 30; ++i) rig.after(100ms);
  BOOST_REQUIRE(rig.concluded());
  BOOST_TEST(!rig.outcomes[0].status.has_value());
}

BOOST_AUTO_TEST_CASE(a_request_sent_under_raft_is_signed_under_pbft) {
  RaftClientRig rig;
  rig.submit();
  rig.transport.sent.clear();
  rig.client.follow(find_engine("pbft")->routing_policy(Quorums::byzantine(4)), rig.now);
  const auto frame = decode_client_frame(rig.transport.sent.back().second);
  const Request& request = *std::get<RequestPtr>(frame.value());
  BOOST_TEST(request.digest == ClientRig::make_digest());
  BOOST_TEST(request.signature == rig.signer.sign(request_statement(testing::kCluster, request)));
  BOOST_TEST(rig.sent() == "0? 1? 2? 3? 0 1 2 3 ");
  rig.hear_executed(2, 0);
  BOOST_TEST(!rig.concluded());  // one answer was enough only under Raft
  rig.hear_executed(3, 0);
  BOOST_TEST(rig.concluded());
}

// Each configuration may have its own liar.
BOOST_AUTO_TEST_CASE(replies_of_two_configurations_are_never_counted_together) {
  ClientRig rig;
  rig.submit();
  rig.hear(ClientRig::reply(0));
  rig.client.follow(find_engine("pbft")->routing_policy(Quorums::byzantine(4)), rig.now);
  rig.hear(ClientRig::reply(1));
  BOOST_TEST(!rig.concluded());
  rig.hear(ClientRig::reply(2));
  BOOST_REQUIRE(rig.concluded());
  BOOST_TEST(rig.outcomes[0].replicas == (std::vector{ReplicaId(1), ReplicaId(2)}));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::client_raft_test

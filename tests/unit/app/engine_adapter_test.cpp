// What a replica process does differently for each engine: frames, the question that it asks when its store is empty,
// and how peers report the group's history.
#include "app/node/engines/engine_adapter.hpp"

#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>

#include "crypto/batch.hpp"
#include "pbft/messages.hpp"
#include "raft/messages.hpp"
#include "store/memory_disk.hpp"

namespace breakwater::engine_adapter_test {
namespace {

ClusterConfig cluster_of(const std::string& engine) {
  ClusterConfig config;
  config.engine = engine;
  for (std::uint32_t id = 0; id < config.kind().default_replicas; ++id) config.replicas[ReplicaId(id)] = {};
  return config;
}

ClusterConfig with(ClusterConfig config, const BenchSettings& settings) {
  config.bench = settings;
  return config;
}

// The adapter of replica 1, with what must outlive it.
struct Bench {
  explicit Bench(const std::string& engine, const BenchSettings& settings = {})
      : cluster(with(cluster_of(engine), settings)),
        roster(cluster.roster()),
        adapter(make_engine_adapter(cluster, cluster.chain().latest(), ReplicaId(1), Seed{{1}}, roster)) {}
  bool has_history(const Message& message) const {
    const std::optional<PeerReport> report = adapter->report_of(message);
    BOOST_REQUIRE(report.has_value());
    BOOST_TEST((report->peer == message.sender()));
    return report->has_history;
  }
  ClusterConfig cluster;
  Roster roster;
  std::unique_ptr<EngineAdapter> adapter;
};

raft::Status raft_status(std::uint64_t term, std::uint64_t last, std::uint64_t committed) {
  return {ReplicaId(2), ViewNumber(term), SequenceNumber(last), SequenceNumber(committed), false};
}

const char* const kEngines[] = {"pbft", "raft"};

BOOST_AUTO_TEST_SUITE(engine_adapter)

BOOST_DATA_TEST_CASE(a_padded_frame_is_refused, boost::unit_test::data::make(kEngines), engine) {
  const Bench bench(engine);
  Bytes frame = bench.adapter->encode(*bench.adapter->question(false));
  frame.resize(100'000);
  BOOST_TEST((bench.adapter->decode(frame) == std::unexpected(RejectReason::oversized)));
}

BOOST_DATA_TEST_CASE(the_question_travels_and_shows_no_history, boost::unit_test::data::make(kEngines), engine) {
  const Bench bench(engine);
  const MessagePtr question = bench.adapter->question(false);
  BOOST_TEST((question->sender() == ReplicaId(1)));
  const auto received = bench.adapter->decode(bench.adapter->encode(*question));
  BOOST_REQUIRE(received.has_value());
  BOOST_TEST(!bench.has_history(**received));
}

BOOST_AUTO_TEST_CASE(the_question_shows_whether_its_sender_has_joined) {
  const Bench bench("pbft");
  for (const bool has_joined : {false, true}) {
    const auto received = bench.adapter->decode(bench.adapter->encode(*bench.adapter->question(has_joined)));
    BOOST_TEST(bench.adapter->report_of(**received)->has_joined == has_joined);
  }
}

// No term begins before all have joined, so the asking member has lost a store.
BOOST_AUTO_TEST_CASE(a_raft_member_that_has_begun_shows_history) {
  const Bench bench("raft");
  raft::Status status = raft_status(0, 0, 0);
  for (const bool has_begun : {false, true}) {
    status.has_begun = has_begun;
    const auto received = bench.adapter->decode(bench.adapter->encode(status));
    BOOST_TEST(bench.has_history(**received) == has_begun);
  }
}

BOOST_AUTO_TEST_CASE(a_frame_of_the_other_engine_is_refused) {
  const Bench pbft("pbft"), raft("raft");
  BOOST_TEST(
      (raft.adapter->decode(pbft.adapter->encode(*pbft.adapter->question(false))).error() == RejectReason::malformed));
  BOOST_TEST(
      (pbft.adapter->decode(raft.adapter->encode(*raft.adapter->question(false))).error() == RejectReason::malformed));
}

// A single liar can cause the other signs of activity, and a new group must wait for hosts that come late.
BOOST_AUTO_TEST_CASE(proposals_are_pbfts_history) {
  const Bench bench("pbft");
  const auto shows = [&](auto change) {
    pbft::Status status{ReplicaId(2)};
    change(status);
    return bench.has_history(status);
  };
  BOOST_TEST(!shows([](pbft::Status&) {}));
  BOOST_TEST(!shows([](pbft::Status& s) { s.view = ViewNumber(1); }));
  BOOST_TEST(!shows([](pbft::Status& s) { s.view_changing = true; }));
  BOOST_TEST(!shows([](pbft::Status& s) { s.slots = {{SequenceNumber(5), 0}}; }));
  BOOST_TEST(shows([](pbft::Status& s) { s.decided = SequenceNumber(1); }));
  BOOST_TEST(shows([](pbft::Status& s) { s.stable_checkpoint = SequenceNumber(128); }));
  BOOST_TEST(shows([](pbft::Status& s) { s.slots = {{SequenceNumber(1), pbft::Status::kHasPrePrepare}}; }));
}

BOOST_AUTO_TEST_CASE(any_trace_of_rafts_work_is_history) {
  const Bench bench("raft");
  BOOST_TEST(!bench.has_history(raft_status(0, 0, 0)));
  BOOST_TEST(bench.has_history(raft_status(1, 0, 0)));
  BOOST_TEST(bench.has_history(raft_status(0, 1, 0)));
  BOOST_TEST(bench.has_history(raft_status(0, 0, 1)));
}

BOOST_AUTO_TEST_CASE(other_messages_tell_nothing) {
  const Bench bench("raft");
  const raft::RequestVoteResult vote(ReplicaId(2), ViewNumber(3), false, true, AgreedTime(0));
  BOOST_TEST(!bench.adapter->report_of(vote).has_value());
}

BOOST_AUTO_TEST_CASE(raft_signs_nothing) {
  BOOST_TEST((Bench("pbft").adapter->reply_signer() != nullptr));
  BOOST_TEST((Bench("raft").adapter->reply_signer() == nullptr));
}

// In a cluster made for measurement, an unsigned request is accepted only if request signatures are waived.
BOOST_AUTO_TEST_CASE(requests_are_checked_unless_that_is_waived) {
  const auto request = std::make_shared<const Request>(
      make_request(ClientId(1), RequestNumber(1), encode_commands({to_bytes("command")}), {}));
  const auto takes = [&](const std::string& engine, const BenchSettings& settings) {
    Bench bench(engine, settings);
    bench.roster.add_client(ClientId(1), {PublicKey{{1}}, ClientRole::writer});
    return bench.adapter->authenticator().authenticate(request).has_value();
  };
  BOOST_TEST(!takes("pbft", {}));
  BOOST_TEST(!takes("pbft", {.insecure_unsigned_votes = true}));
  BOOST_TEST(takes("pbft", {.insecure_unsigned_requests = true}));
  BOOST_TEST(takes("raft", {}));
  BOOST_TEST(!takes("raft", {.signed_requests = true}));
}

BOOST_AUTO_TEST_CASE(an_unsigned_replica_makes_no_signature) {
  const Statement statement{StatementKind::commit, {}, {SignerRole::replica, 1}, ViewNumber(0), SequenceNumber(1), {}};
  const Bench honest("pbft");
  honest.adapter->reply_signer()->sign(statement);
  BOOST_TEST(honest.adapter->signatures().made == 1u);
  const Bench unsigned_one("pbft", {.insecure_unsigned_votes = true});
  unsigned_one.adapter->reply_signer()->sign(statement);
  BOOST_TEST(unsigned_one.adapter->signatures().made == 0u);
}

BOOST_AUTO_TEST_CASE(the_channel_alone_says_who_sends_in_raft) {
  const Bench bench("raft");
  const MessagePtr question = bench.adapter->question(false);
  BOOST_TEST(bench.adapter->authenticator().authenticate(question, ReplicaId(1)).good.has_value());
  BOOST_TEST(
      (bench.adapter->authenticator().authenticate(question, ReplicaId(2)).dropped == RejectReason::sender_mismatch));
}

BOOST_AUTO_TEST_CASE(strategies_are_refused_where_they_make_no_sense) {
  BOOST_TEST(parse_strategy(cluster_of("pbft"), "collude").has_value());
  BOOST_TEST(parse_strategy(cluster_of("raft"), "equivocate").has_value());
  const auto refused = parse_strategy(cluster_of("raft"), "collude");
  BOOST_REQUIRE(!refused.has_value());
  BOOST_TEST(refused.error().find("makes no sense in a raft group") != std::string::npos);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::engine_adapter_test

// What a replica process does differently for each engine: frames and signatures.
#include "node/host/hosted_engine.hpp"

#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>

#include "crypto/batch.hpp"
#include "lab/adversary/strategies.hpp"
#include "node/os/system_environment.hpp"
#include "pbft/messages.hpp"
#include "raft/messages.hpp"
#include "store/memory_disk.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::hosted_engine_test {
namespace {

ClusterConfig cluster_of(const std::string& engine) {
  ClusterConfig config;
  config.engine = engine;
  for (std::uint32_t id = 0; id < config.descriptor().min_replicas; ++id) config.replicas[ReplicaId(id)] = {};
  return config;
}

ClusterConfig with(ClusterConfig config, const BenchSettings& settings) {
  config.bench = settings;
  return config;
}

// The engine of replica 1, with what must outlive it.
struct Bench {
  explicit Bench(const std::string& engine, const BenchSettings& settings = {})
      : cluster(with(cluster_of(engine), settings)),
        roster(cluster.roster()),
        hosted(std::make_unique<HostedEngine>(system_environment(), cluster, cluster.chain().latest(), ReplicaId(1),
                                              Seed{{1}}, roster)) {}
  MessagePtr message() const {
    if (cluster.engine == "pbft") return std::make_shared<pbft::Status>(ReplicaId(1));
    return std::make_shared<raft::InstallSnapshotResult>(ReplicaId(1), ViewNumber(0), SequenceNumber(0));
  }
  ClusterConfig cluster;
  Roster roster;
  std::unique_ptr<HostedEngine> hosted;
};

const char* const kEngines[] = {"pbft", "raft"};

BOOST_AUTO_TEST_SUITE(hosted_engine)

BOOST_DATA_TEST_CASE(a_padded_frame_is_refused, boost::unit_test::data::make(kEngines), engine) {
  const Bench bench(engine);
  Bytes frame = bench.hosted->encode(*bench.message());
  frame.resize(100'000);
  BOOST_TEST(bench.hosted->decode(frame) == std::unexpected(RejectReason::oversized));
}

BOOST_AUTO_TEST_CASE(a_frame_of_the_other_engine_is_refused) {
  const Bench pbft("pbft"), raft("raft");
  BOOST_TEST(raft.hosted->decode(pbft.hosted->encode(*pbft.message())).error() == RejectReason::malformed);
  BOOST_TEST(pbft.hosted->decode(raft.hosted->encode(*raft.message())).error() == RejectReason::malformed);
}

BOOST_AUTO_TEST_CASE(raft_signs_nothing) {
  BOOST_TEST(Bench("pbft").hosted->reply_signer() != nullptr);
  BOOST_TEST(Bench("raft").hosted->reply_signer() == nullptr);
}

// In a cluster made for measurement, an unsigned request is accepted only if request signatures are waived.
BOOST_AUTO_TEST_CASE(requests_are_checked_unless_that_is_waived) {
  const auto request = std::make_shared<const Request>(
      make_request(ClientId(1), RequestNumber(1), encode_commands({to_bytes("command")}), {}));
  const auto takes = [&](const std::string& engine, const BenchSettings& settings) {
    Bench bench(engine, settings);
    bench.roster.add_client(ClientId(1), {PublicKey{{1}}, ClientRole::writer});
    return bench.hosted->authenticator().authenticate(request).has_value();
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
  honest.hosted->reply_signer()->sign(statement);
  BOOST_TEST(honest.hosted->signatures_made() == 1u);
  const Bench unsigned_one("pbft", {.insecure_unsigned_votes = true});
  unsigned_one.hosted->reply_signer()->sign(statement);
  BOOST_TEST(unsigned_one.hosted->signatures_made() == 0u);
}

BOOST_AUTO_TEST_CASE(the_channel_alone_says_who_sends_in_raft) {
  const Bench bench("raft");
  const MessagePtr message = bench.message();
  BOOST_TEST(bench.hosted->authenticator().authenticate(message, ReplicaId(1)).good.has_value());
  BOOST_TEST(bench.hosted->authenticator().authenticate(message, ReplicaId(2)).dropped ==
             RejectReason::sender_mismatch);
}

BOOST_AUTO_TEST_CASE(strategies_are_refused_where_they_make_no_sense) {
  BOOST_TEST(adversary::parse_strategy("collude", cluster_of("pbft")).has_value());
  BOOST_TEST(adversary::parse_strategy("equivocate", cluster_of("raft")).has_value());
  const auto refused = adversary::parse_strategy("collude", cluster_of("raft"));
  BOOST_REQUIRE(!refused.has_value());
  BOOST_TEST(refused.error().find("makes no sense in a raft group") != std::string::npos);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::hosted_engine_test

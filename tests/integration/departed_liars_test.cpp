// Members that have left are outside the fault budget, so all of them may lie.
#include <boost/test/unit_test.hpp>

#include "net/transport/transport.hpp"
#include "sdk/config/cluster_config.hpp"
#include "sdk/config/key_files.hpp"
#include "tests/integration/expectations.hpp"

namespace breakwater::testing::departed_liars_test {

BOOST_AUTO_TEST_CASE(departed_liars_cannot_stop_a_late_member_by_naming_other_rules) {
  const ClusterRig rig({"--engine", "raft", "--replicas", "5"});
  const ClusterConfig before = load_cluster_config(rig.cluster_file()).value();
  std::map<ReplicaId, TransportKeyPair> kept_keys;
  for (const int id : {3, 4}) kept_keys[ReplicaId(id)] = KeyFiles(rig.replica_dir(id)).current().value().channel();
  rig.start();
  rig.kill_replica(2);
  rig.ask({"group", "change", "--remove", "3", "--remove", "4", "--absent", "2"});
  rig.stop();

  const TransportPublicKey late_key = load_cluster_config(rig.cluster_file())->member(ReplicaId(2))->transport_key;
  std::map<ReplicaId, std::unique_ptr<ReplicaTransport>> liars;
  for (const auto& [id, keys] : kept_keys) {
    ReplicaTransportConfig config;
    config.self = id;
    config.keys = keys;
    config.bind_clients = tcp_endpoint(before.member(id)->host, before.member(id)->client_port);
    config.clients = {{ClientId(1), late_key}};
    config.rules = 7;
    liars[id] = ReplicaTransport::open(config).value();
  }
  Process late = rig.begin({"replica", "--id", "2"});
  std::map<ReplicaId, int> answers;
  BOOST_REQUIRE(wait_until([&] {
    for (const auto& [id, liar] : liars) {
      liar->poll({}, 16, {}, [&](const FromClient& from, ByteView frame) {
        liar->reply(from.route, frame);
        ++answers[id];
      });
    }
    return late.ended() || std::min(answers[ReplicaId(3)], answers[ReplicaId(4)]) >= 3;
  }));
  BOOST_TEST(!late.ended(), (late.ended() ? late.finish() : ProcessResult{}));
}

}  // namespace breakwater::testing::departed_liars_test

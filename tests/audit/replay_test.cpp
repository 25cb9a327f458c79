// One replay for several stores.
#include <boost/test/unit_test.hpp>

#include "audit/history.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/audit_rig.hpp"

namespace breakwater::audit::replay_test {

using namespace testing;

BOOST_AUTO_TEST_SUITE(shared_replay)

BOOST_AUTO_TEST_CASE(stores_with_one_history_share_one_replay) {
  static int executed;
  struct Counting final : TextStateMachine {
    std::string run(const std::string&, const CommandContext&) override { return std::to_string(++executed); }
  };
  AuditRig cluster;
  AuditedGroup group({cluster.keys.roster, pbft::kProofFormat, {}}, nullptr);
  group.replay_with([]() -> std::unique_ptr<StateMachine> { return std::make_unique<Counting>(); });
  const auto batch_of = [](const char* text) {
    const Request request = make_request(kWriter, RequestNumber(1), encode_commands({to_bytes(text)}), {});
    return make_batch(AgreedTime(2), {std::make_shared<const Request>(request)});
  };
  for (const std::uint32_t id : {1u, 2u}) cluster[id].decide(2, batch_of("one"));
  cluster[3].decide(2, batch_of("another"));
  Replay replay(group);
  Signatures signatures;
  Findings findings;
  for (const std::uint32_t id : {0u, 1u, 2u, 0u}) {
    BOOST_REQUIRE(replay.can_continue_with(cluster[id].store));
    walk_history(cluster[id].store, group, replay, signatures, findings,
                 [](const HistorySlot& slot) { return slot.answers.has_value(); });
  }
  BOOST_TEST(executed == 1);
  BOOST_TEST(findings.lines().empty());
  BOOST_TEST(!replay.can_continue_with(cluster[3].store));
  walk_history(cluster[3].store, group, replay, signatures, findings, [](const HistorySlot&) { return true; });
  BOOST_TEST(findings.lines().size() == 1u);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::audit::replay_test

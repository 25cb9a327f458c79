// A directed scenario for the mutant of a repair's patience. Without the mutant it passes.
#include "replica/reconfig/codec/codec.hpp"
#include "tests/support/repairing_group.hpp"

namespace breakwater::sim::repair_test {
namespace {

// Each second, the donors send one of the 60 slots that a replica lacks.
void wait_for_slow_donors(const std::string& engine) {
  RepairingGroup group(engine, true);
  for (std::uint64_t slot = 1; slot <= 60; ++slot) group.spoil(2, Table::archive, sequence_key(SequenceNumber(slot)));
  group.world.host(2).revive();
  std::uint64_t sent_at = 0;
  for (const std::uint32_t id : group.all()) {
    group.world.host(id).tamper = [&](ByteView frame) -> std::optional<Bytes> {
      auto body = is_chain_frame(frame) ? decode_chain_frame(frame) : std::unexpected(RejectReason::bad_structure);
      auto* const answer = body ? std::get_if<CatchUpResponse>(&*body) : nullptr;
      if (answer == nullptr || !answer->slots || answer->slots->empty()) return std::nullopt;
      const bool is_due = group.world.now_ms() >= sent_at + 1000;
      if (is_due) sent_at = group.world.now_ms();
      answer->slots->resize(is_due ? 1 : 0);
      return encode_chain_frame(*body);
    };
  }
  group.world.run_for(2500);
  BOOST_TEST(group.world.host(2).is_repairing());
  group.world.run_for(1500);
  BOOST_REQUIRE(group.world.host(2).is_up());
  if (group.world.host(2).is_repairing()) BOOST_ERROR("violated: recovery: a slow donor keeps a replica from voting");
}

BOOST_AUTO_TEST_SUITE(directed)

BOOST_AUTO_TEST_CASE(slots_renew_patience) {
  for (const char* const engine : {"pbft", "raft"}) wait_for_slow_donors(engine);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::sim::repair_test

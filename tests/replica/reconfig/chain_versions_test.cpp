// A chain may begin under an outdated protocol version, but never returns to one. Chain::last_outdated_slot() relies on
// that, and so does everybody who asks it which slots this program can execute.
#include <boost/test/unit_test.hpp>

#include "tests/support/chain_samples.hpp"

namespace breakwater::testing::chain_versions_test {

constexpr std::uint32_t kOutdated = kOldestProtocolVersion - 1;

Configuration configuration(std::uint32_t number, std::uint32_t protocol_version) {
  Configuration made = samples::configuration(number, "pbft", {0, 1, 2, 3});
  made.protocol_version = protocol_version;
  return made;
}

// Offers the chain a certified switch to this version at `slot`. Returns "added", or the chain's reason to refuse it.
std::string switch_to(Chain& chain, std::uint32_t protocol_version, std::uint64_t slot) {
  const std::uint32_t ending = chain.latest().configuration.number;
  Reconfiguration change{chain.latest().name, SequenceNumber(slot), Digest{{8}},
                         configuration(ending + 1, protocol_version)};
  for (const std::uint32_t id : {1u, 2u, 3u})
    change.votes[id] = samples::key_in(ending, ReplicaId(id)).sign(change.statement(id).encode());

  const auto added = chain.add(change);
  return added ? "added" : added.error();
}

BOOST_AUTO_TEST_SUITE(chain_versions)

BOOST_AUTO_TEST_CASE(a_chain_never_goes_back_to_an_outdated_version) {
  Chain chain(Digest{{7}}, configuration(1, kOutdated));
  BOOST_TEST(switch_to(chain, kOutdated, 100) == "added");
  BOOST_TEST(switch_to(chain, kOldestProtocolVersion, 200) == "added");

  BOOST_TEST(switch_to(chain, kOutdated, 300) == "configuration 4 goes back to an outdated protocol version");
  BOOST_TEST(switch_to(chain, kOldestProtocolVersion, 300) == "added");
  BOOST_TEST(chain.last_outdated_slot().value == 200u);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::testing::chain_versions_test

// Which differences between two histories their history digests show.
#include "replica/reconfig/history_digest.hpp"

#include <boost/test/unit_test.hpp>

#include "crypto/batch.hpp"
#include "crypto/hash/digest.hpp"
#include "replica/reconfig/messages.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::history_digest_test {

// A checkpoint at slot 8, a batch with this time, and a null request.
HistoryDigest after(std::string_view state, std::uint64_t time) {
  RecentHistoryDigests recent;
  recent.add_checkpoint(SequenceNumber(8), hash("state", as_bytes(state)));
  recent.add_slot({SequenceNumber(9), {}, make_batch(AgreedTime(time), {}), false});
  recent.add_slot({SequenceNumber(10), {}, nullptr, false});
  return recent.find(SequenceNumber(10)).value();
}

BOOST_AUTO_TEST_SUITE(history_digests)

BOOST_AUTO_TEST_CASE(an_answer_shows_another_state_or_an_earlier_batch_behind_an_equal_slot) {
  CatchUpResponse answer{};
  answer.history_digest = after("a", 1);
  const HistoryDigest heard =
      std::get<CatchUpResponse>(decode_chain_body(encode(ChainMessage::Body(answer))).value()).history_digest.value();
  BOOST_TEST(!heard.contradicts(after("a", 1)));
  BOOST_TEST(heard.contradicts(after("b", 1)));
  BOOST_TEST(heard.contradicts(after("a", 2)));
  BOOST_TEST(!heard.contradicts({heard.slot, heard.batch}));
  BOOST_TEST(!heard.contradicts({heard.slot}));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::history_digest_test

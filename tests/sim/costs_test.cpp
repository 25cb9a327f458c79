// Checks that the simulated processor costs (faults/sim/cluster/costs.hpp) match this code. Absolute times vary between
// machines and from hour to hour, but their ratios hardly do.
#include "faults/sim/cluster/costs.hpp"

#include <time.h>

#include <algorithm>
#include <boost/test/unit_test.hpp>

#include "core/assert.hpp"
#include "crypto/batch.hpp"
#include "crypto/keys.hpp"
#include "net/codec/pbft.hpp"
#include "pbft/messages.hpp"
#include "tests/support/channel_pair.hpp"

namespace breakwater::sim::costs_test {
namespace {

constexpr double kTolerance = 3;  // a factor either way; tight enough to detect an outdated cost
constexpr int kRounds = 100;

// Nanoseconds of processor time that `work` takes, at best.
template <class Work>
double cost_of(int repetitions, const Work& work) {
  const auto now = [] {
    timespec t{};
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
    return static_cast<double>(t.tv_sec) * 1e9 + static_cast<double>(t.tv_nsec);
  };
  double best = 1e18;
  for (int round = 0; round < kRounds; ++round) {
    const double begin = now();
    for (int i = 0; i < repetitions; ++i) work();
    best = std::min(best, (now() - begin) / repetitions);
  }
  return best;
}

void check_price(const char* what, double measured, double price) {
  BOOST_TEST((measured < price * kTolerance && measured > price / kTolerance),
             what << " takes " << measured << " verifications, and is priced at " << price);
}

BOOST_AUTO_TEST_CASE(prices_are_those_of_the_real_program) {
  const SigningKey key = SigningKey::from_seed(Seed{});
  const PublicKey public_key = key.public_key();
  const Bytes statement(102, 7);
  const Signature signature = key.sign(statement);
  const double verify = cost_of(10, [&] { BW_ASSERT(verify_ed25519(public_key, statement, signature)); });
  const auto in_verifications = [&](double ns) { return ns / verify; };
  const double price = costs::kVerify;

  check_price("a signature", in_verifications(cost_of(10, [&] { (void)key.sign(statement); })), costs::kSign / price);

#ifndef __SANITIZE_ADDRESS__  // it slows our decoder, but not libsodium
  // The cost of receiving a large proposal: decrypting it, decoding it and recomputing its digest.
  std::vector<RequestPtr> requests;
  for (std::uint64_t n = 1; n <= 64; ++n) {
    const Bytes body = encode_commands({Bytes(4096, 1)});
    requests.push_back(std::make_shared<const Request>(make_request(ClientId(1), RequestNumber(n), body, {})));
  }
  const BatchPtr batch = make_batch(AgreedTime(1), std::move(requests));
  const Statement s{StatementKind::pre_prepare, {},           {SignerRole::replica, 0}, ViewNumber(0),
                    SequenceNumber(1),          batch->digest};
  Bytes frame;
  append_frame(frame, encode_frame(pbft::PrePrepare({s, {}}, batch)));

  breakwater::testing::ChannelPair pair;
  BOOST_REQUIRE(pair.client.is_open());
  std::vector<Bytes> encrypted(kRounds);
  for (Bytes& one : encrypted) {
    pair.client.write(frame);
    one = pair.client.take_output();
  }
  int decoded = 0;
  auto next = encrypted.begin();
  const double receive = cost_of(1, [&] {
    for (const std::string& whole : breakwater::testing::deliver(pair.server, *next++)) {
      decoded += decode_pbft_frame(as_bytes(whole)).has_value();
    }
  });
  BOOST_REQUIRE(decoded == kRounds);
  check_price("a byte", in_verifications(receive / static_cast<double>(frame.size())), costs::kByte / price);
#endif
}

}  // namespace
}  // namespace breakwater::sim::costs_test

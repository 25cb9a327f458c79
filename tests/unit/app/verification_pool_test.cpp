// Signature checks beside the event loop.
#include <poll.h>

#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>
#include <semaphore>

#include "app/node/verification_pool.hpp"
#include "crypto/batch.hpp"
#include "pbft/messages.hpp"

namespace breakwater::verification_pool_test {
namespace {

const Digest kCluster{{7}};
const Signature kGood{{1}};
const Signature kBad{{2}};

// Accepts the signature kGood. While the gate is closed, every check blocks.
class GateChecker final : public SignatureChecker {
 public:
  bool verifies(const SignedStatement& s) const override {
    if (closed_) {
      entered_.release();
      gate_.acquire();
      gate_.release();
    }
    return s.signature == kGood;
  }
  void close() { closed_ = true; }  // before any check
  void open() { gate_.release(); }
  void wait_until_entered() { entered_.acquire(); }

 private:
  bool closed_ = false;
  mutable std::counting_semaphore<> entered_{0};
  mutable std::counting_semaphore<> gate_{0};
};

MessagePtr commit_of(std::uint32_t sender, const Signature& signature = kGood) {
  const Signatory signer{SignerRole::replica, sender};
  const Statement statement{StatementKind::commit, kCluster, signer, ViewNumber(0), SequenceNumber(1), Digest{{3}}};
  return std::make_shared<pbft::Commit>(SignedStatement{statement, signature});
}

RequestPtr request_of(std::uint32_t client, const Signature& signature = kGood) {
  const Bytes body = encode_commands({to_bytes("x")});
  return std::make_shared<const Request>(make_request(ClientId(client), RequestNumber(1), body, signature));
}

struct Rig {
  explicit Rig(std::uint32_t threads, bool closed = false) : authenticator(checker, kCluster) {
    if (closed) checker.close();
    pool.emplace(authenticator, threads);
  }
  void note(const Principal& principal, const VerificationPool::Result& result) {
    from = principal;
    if (const auto* message = std::get_if<Authenticated>(&result)) {
      order += message->good ? 'M' : 'm';
      if (message->dropped) dropped = message->dropped;
      signatures += message->signatures;
      return;
    }
    const auto& request = std::get<VerificationPool::RequestResult>(result);
    order += request ? 'R' : 'r';
    if (!request) dropped = request.error();
  }
  // As the event loop does.
  void hand_over(VerificationPool::Job job) {
    if (pool->threads() > 0) return pool->submit(std::move(job));
    const VerificationPool::Done done = pool->check(std::move(job));
    note(done.principal, done.result);
  }
  void submit(MessagePtr message, std::uint32_t channel) {
    hand_over({Principal::of(ReplicaId(channel)), std::move(message), 100});
  }
  void submit(const RequestPtr& request) { hand_over({Principal::of(request->client), request, 100}); }
  // Waits on the descriptor, as the event loop does.
  void collect_all() {
    while (pool->pending() > 0) {
      pollfd item{pool->wake_fd(), POLLIN, 0};
      BOOST_REQUIRE(::poll(&item, 1, 60'000) == 1);
      for (const auto& done : pool->collect()) note(done.principal, done.result);
    }
  }
  GateChecker checker;
  SignatureAuthenticator authenticator;
  std::string order;  // M, R: good message, request; m, r: refused
  std::optional<RejectReason> dropped;
  std::size_t signatures = 0;     // checked in messages
  std::optional<Principal> from;  // whose input was checked last
  std::optional<VerificationPool> pool;
};

constexpr std::uint32_t kThreads[] = {0, 1, 3};

BOOST_AUTO_TEST_SUITE(verification_pool)

BOOST_DATA_TEST_CASE(every_input_comes_back_once, kThreads, threads) {
  Rig rig(threads);
  for (std::uint32_t i = 0; i < 50; ++i) {
    rig.submit(commit_of(1), 1);
    rig.submit(commit_of(2, kBad), 2);
    rig.submit(request_of(1));
    rig.submit(request_of(2, kBad));
  }
  rig.collect_all();
  for (const char kind : {'M', 'm', 'R', 'r'}) BOOST_TEST(std::ranges::count(rig.order, kind) == 50);
  BOOST_TEST((rig.dropped == RejectReason::bad_signature));
  BOOST_TEST(rig.signatures == 100u);
  BOOST_TEST(rig.pool->collect().empty());
}

BOOST_AUTO_TEST_CASE(without_threads_nothing_waits) {
  Rig rig(0);
  rig.submit(commit_of(1), 1);
  BOOST_TEST(rig.order == "M");
  BOOST_TEST(rig.pool->pending() == 0u);
  BOOST_TEST(rig.pool->wake_fd() == -1);
}

// The channel's owner is charged, and is named to the authenticator, whatever sender the message claims.
BOOST_DATA_TEST_CASE(the_channel_names_the_sender, kThreads, threads) {
  Rig rig(threads);
  rig.submit(std::make_shared<pbft::Status>(ReplicaId(2)), 1);
  rig.collect_all();
  BOOST_TEST(rig.order == "m");
  BOOST_TEST((rig.dropped == RejectReason::sender_mismatch));
  BOOST_TEST((rig.from == Principal::of(ReplicaId(1))));
}

BOOST_AUTO_TEST_CASE(it_ends_with_inputs_that_wait) {
  Rig rig(1, true);
  for (int i = 0; i < 10; ++i) rig.submit(commit_of(1), 1);
  rig.checker.wait_until_entered();
  rig.checker.open();
  rig.pool.reset();
  BOOST_TEST(rig.order.empty());
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::verification_pool_test

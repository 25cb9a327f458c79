// A client over a transport that the test controls.
#pragma once

#include <boost/test/unit_test.hpp>
#include <string>

#include "crypto/batch.hpp"
#include "crypto/keys.hpp"
#include "replica/engine_descriptor.hpp"
#include "sdk/client/client_proxy.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/fake_transport.hpp"

namespace breakwater::testing {

inline const ClientId kSelf(5);
inline const Digest kCluster{{7}};
inline const std::vector<Bytes> kCommands = {to_bytes("first"), to_bytes("second")};

// A client whose clock the test controls. It talks to a PBFT group of `replicas`, or to the group of its routing
// policy.
struct ClientRig {
  explicit ClientRig(std::uint32_t replicas = 4)
      : ClientRig(find_engine("pbft")->routing_policy(Quorums::byzantine(replicas))) {}
  explicit ClientRig(std::unique_ptr<RoutingPolicy> routing_policy)
      : client({kSelf, kCluster}, std::move(routing_policy), fake.links, signer) {}

  void submit(std::uint64_t number = 3, ClientProxy::Clock::duration timeout = std::chrono::seconds(30)) {
    client.submit(RequestNumber(number), kCommands, now, timeout,
                  [this](const RequestOutcome& o) { outcomes.push_back(o); });
  }
  // What a correct replica answers.
  static Reply reply(std::uint32_t from, std::uint64_t number = 3) {
    Reply out{};
    out.replica = ReplicaId(from);
    out.client = kSelf;
    out.number = RequestNumber(number);
    out.request = make_digest();
    out.status = ReplyStatus::executed;
    out.view = ViewNumber(0);
    out.sequence = SequenceNumber(17);
    out.results = {to_bytes("done"), to_bytes("and done")};
    return out;
  }
  static Digest make_digest() { return make_request(kSelf, RequestNumber(3), encode_commands(kCommands), {}).digest; }

  void hear(const Reply& answer) { hear(answer.replica.value, encode_frame(answer)); }
  void hear(std::uint32_t from, const Bytes& frame) {
    transport.inbox.emplace_back(from, frame);
    client.receive(now);
  }
  void after(ClientProxy::Clock::duration time) {
    now += time;
    client.drive(now);
  }
  bool concluded() const { return !outcomes.empty(); }

  FakeLinks fake;
  FakeTransport& transport = *fake.latest;
  Ed25519Signer signer{SigningKey::from_seed(Seed{{5}}), {SignerRole::client, kSelf.value}};
  ClientProxy client;
  ClientProxy::Clock::time_point now{std::chrono::hours(1)};
  std::vector<RequestOutcome> outcomes;
};

}  // namespace breakwater::testing

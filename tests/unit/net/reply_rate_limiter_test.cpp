// How much a client reads from each replica, and what the kernel keeps for a client that does not read.
#include "net/transport/reply_rate_limiter.hpp"

#include <boost/test/unit_test.hpp>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "core/admission/shares.hpp"
#include "net/transport/tcp_connection.hpp"
#include "tests/support/transport_rig.hpp"

namespace breakwater::reply_rate_limiter_test {

using namespace testing;

// Each replica offers so many bytes in each tenth of a second. Returns how many the client has read after a minute.
std::vector<std::uint64_t> read_of(const std::vector<std::uint64_t>& offered, std::size_t max_faulty,
                                   std::size_t clients) {
  ReplyRateLimiter limiter(offered.size(), max_faulty);
  std::vector<std::uint64_t> read(offered.size());
  for (std::uint64_t tenth = 1; tenth <= 600; ++tenth) {
    limiter.advance(ReplyRateLimiter::Clock::time_point(tenth * 100ms));
    for (int poll = 0; poll < 50; ++poll) {
      for (std::size_t id = 0; id < offered.size(); ++id) {
        const std::uint64_t bytes = std::min(tenth * offered[id] - read[id], limiter.allowance(id, clients));
        limiter.read(id, bytes);
        read[id] += bytes;
      }
    }
  }
  return read;
}

// The bytes that the kernel has not yet delivered on connections of that port, whether they are open or closed.
std::size_t unsent_from(int port) {
  std::ifstream table("/proc/net/tcp");
  std::size_t all = 0;
  std::string line, place, own, other, state, queues;
  for (std::getline(table, line); std::getline(table, line);) {
    std::istringstream(line) >> place >> own >> other >> state >> queues;
    if (std::stoi(own.substr(own.find(':') + 1), nullptr, 16) == port) all += std::stoul(queues, nullptr, 16);
  }
  return all;
}

// Counts the receive buffers of this process's sockets that have that port. `end`: getsockname or getpeername.
struct Buffers {
  int fixed = 0, growing = 0;
};
Buffers buffers_at(int (*end)(int, sockaddr*, socklen_t*), int port) {
  constexpr int kReceiveBufferIsFixed = 2;  // SOCK_RCVBUF_LOCK
  Buffers buffers;
  for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd")) {
    const int descriptor = std::stoi(entry.path().filename());
    sockaddr_in place{};
    socklen_t size = sizeof place;
    if (end(descriptor, reinterpret_cast<sockaddr*>(&place), &size) != 0) continue;
    if (place.sin_family != AF_INET || ntohs(place.sin_port) != port) continue;
    int locks = 0;
    size = sizeof locks;
    if (::getsockopt(descriptor, SOL_SOCKET, SO_BUF_LOCK, &locks, &size) != 0) continue;  // closed meanwhile
    ++((locks & kReceiveBufferIsFixed) != 0 ? buffers.fixed : buffers.growing);
  }
  return buffers;
}

constexpr std::uint64_t kFlood = 100'000'000;

BOOST_AUTO_TEST_SUITE(reply_rate_limiter)

BOOST_AUTO_TEST_CASE(byzantine_replicas_get_little_more_than_a_correct_one) {
  const auto read = read_of({kFlood, kFlood, 1000, 1000, 1000, 0, 0}, 2, 1000);
  BOOST_TEST(read[0] <= 2 * read[2] + 60 * kMinReplyBurstBytes);
  BOOST_TEST(read[2] == 600 * 1000u);
}

BOOST_AUTO_TEST_CASE(what_a_weak_quorum_sends_is_read_at_once) {
  BOOST_TEST(read_of({0, kFlood, kFlood / 2, 0}, 1, 100)[1] == 600 * kFlood);
  BOOST_TEST(read_of({kFlood, 0, 0}, 0, 100)[0] == 600 * kFlood);  // a Raft leader answers alone
}

BOOST_AUTO_TEST_CASE(a_replica_that_floods_has_to_wait_and_loses_nothing) {
  Group group;
  ClientTransportConfig config{nullptr, group.client_keys[0], {}, {}, 1};
  for (const Node& node : group.nodes) {
    config.servers[node.config.self] = {endpoint(node.client_port), node.config.keys.public_key};
  }
  const auto client = ClientTransport::open(config).value();
  std::size_t read[2] = {}, sent[2] = {};
  const auto poll = [&] {
    client->poll(1ms, [&](ReplicaId from, ByteView frame) { read[from.value] += frame.size(); });
  };
  for (const std::uint32_t id : {0, 1}) client->send(ReplicaId(id), as_bytes("hello"));
  BOOST_REQUIRE(
      group.until([&] { return group.nodes[0].heard_client("hello") && group.nodes[1].heard_client("hello"); }, poll));
  const Bytes answer(1 << 20, 7);
  const auto flood = [&](std::uint32_t id) {
    for (; sent[id] < 5 * kReplyBurstBytes; sent[id] += answer.size()) {
      group.nodes[id].transport->reply(group.nodes[id].from_clients.front().route, answer);
    }
  };
  flood(0);
  const Clock::time_point begun = Clock::now();
  BOOST_REQUIRE(group.until([&] { return read[0] >= 2 * kReplyBurstBytes; }, poll));
  BOOST_TEST((Clock::now() - begun >= 1s));  // a slow machine only adds to this
  flood(1);
  BOOST_TEST(group.until([&] { return read[0] == sent[0] && read[1] == sent[1]; }, poll));
}

BOOST_AUTO_TEST_CASE(the_kernel_keeps_little_for_a_client_and_nothing_after_the_close) {
  Group group;
  Node& zero = group.nodes[0];
  RawDealer greedy;
  const ClientRoute route = greedy.ask_and_never_read(group);
  for (int i = 0; i < 50; ++i) {
    zero.transport->reply(route, Bytes(1 << 20, 7));
    zero.poll(0ms);
  }
  BOOST_REQUIRE(group.until([&] { return unsent_from(zero.client_port) > 0; }));
  BOOST_TEST(unsent_from(zero.client_port) < 3u * kKernelBufferOfClient);
  zero.transport.reset();
  BOOST_TEST(unsent_from(zero.client_port) == 0u);
}

// Left to itself, the kernel lets a receive buffer grow to many megabytes.
BOOST_AUTO_TEST_CASE(only_the_kernel_buffers_of_peers_may_grow) {
  const int probe = ::socket(AF_INET, SOCK_STREAM, 0);
  const HeldSocket closes_it(probe);
  const int none_fixed = 0;
  if (::setsockopt(probe, SOL_SOCKET, SO_BUF_LOCK, &none_fixed, sizeof none_fixed) != 0 && errno == ENOPROTOOPT) {
    std::puts("skipped: the growth of receive buffers, because this kernel lacks SO_BUF_LOCK");
    return;
  }
  Group group;
  group.check_still_works();
  const Node& zero = group.nodes[0];
  const auto requester = group.client(group.client_keys[0], zero.client_port);
  const auto ask = [&] { requester->send(ReplicaId(0), as_bytes("hello")); };
  BOOST_REQUIRE(group.until([&] { return zero.heard_client("hello"); }, ask));
  BOOST_TEST(buffers_at(::getsockname, zero.client_port).growing == 0);
  BOOST_TEST(buffers_at(::getpeername, zero.client_port).growing == 0);
  BOOST_TEST(buffers_at(::getpeername, zero.client_port).fixed > 0);
  BOOST_TEST(buffers_at(::getsockname, zero.replica_port).growing > 1);  // the listener and replica 1
  TcpSocket unauthenticated_peer;
  unauthenticated_peer.connect(zero.replica_port);
  BOOST_TEST(group.until([&] { return buffers_at(::getsockname, zero.replica_port).fixed == 1; }));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::reply_rate_limiter_test

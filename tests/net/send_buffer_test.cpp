// What becomes of encrypted bytes when their receiver is slow or gone.
#include "net/transport/send_buffer.hpp"

#include <boost/test/unit_test.hpp>
#include <ranges>
#include <thread>

#include "net/transport/server/tcp_acceptor.hpp"
#include "net/transport/server/zmq_sockets.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/transport_rig.hpp"

namespace breakwater::send_buffer_test {

using namespace testing;

namespace {

// The handshake is made in memory. After it, the server's bytes go over TCP to `receiver`.
struct Sender {
  Sender(bool uses_zmq, const std::shared_ptr<UnreadBytes::Budget>& budget)
      : socket(uses_zmq ? zmq.make_acceptor(limits) : make_tcp_acceptor(limits)) {
    buffer.unread = std::make_shared<UnreadBytes>(budget);
    int port = 0;
    do {
      require_time_left();
      port = free_ports(1)[0];
    } while (socket->bind("127.0.0.1", static_cast<std::uint16_t>(port)) != 0);
    receiver->connect(port);
    std::optional<StreamSocket::Piece> start;
    for (; !start; std::this_thread::sleep_for(1ms)) {
      require_time_left();
      start = poll();
    }
    route = start->route;
  }
  std::optional<StreamSocket::Piece> poll() {
    socket->wake();
    return socket->receive();
  }
  void flush() { buffer.flush(pair.server, *socket, route); }
  void require_time_left() const { BOOST_REQUIRE(Clock::now() < deadline); }

  const Clock::time_point deadline = Clock::now() + kTimeout;
  const TransportLimits limits{.high_water_mark = 1, .linger_ms = 0};
  ZmqSockets zmq;
  const std::unique_ptr<Acceptor> socket;
  std::optional<TcpSocket> receiver{std::in_place};
  StreamSocket::Route route = 0;
  ChannelPair pair;
  TransportCounters counters;
  SendBuffer buffer{counters};
};

}  // namespace

BOOST_AUTO_TEST_SUITE(send_buffer)

// Encrypting so many bytes takes longer than the receiver waits. Any other timing must give the same result.
BOOST_AUTO_TEST_CASE(a_receiver_that_closes_during_a_write_leaves_nothing_unread) {
  const auto budget = UnreadBytes::budget(SIZE_MAX);
  for (const auto& [uses_zmq, delay] :
       std::views::cartesian_product(std::array{true, false}, std::array{1ms, 3ms, 9ms})) {
    Sender sender(uses_zmq, budget);
    sender.buffer.add(Bytes(std::size_t{32} << 20), 0);
    const std::jthread closing([&] {
      std::this_thread::sleep_for(delay);
      sender.receiver.reset();
    });
    sender.flush();
  }
  BOOST_TEST(budget->used == 0u);
}

static void check_slow_receiver(bool uses_zmq) {
  Sender sender(uses_zmq, UnreadBytes::budget(SIZE_MAX));
  std::uint64_t added = 0;
  const auto send = [&](const std::string& frame) {
    sender.require_time_left();
    sender.buffer.add(as_bytes(frame), 0);
    sender.flush();
    sender.poll();
    ++added;
  };
  while (sender.counters.dropped_sends < 3) send(std::string(100'000, 'x'));
  const std::uint64_t kept = added - sender.counters.dropped_sends;

  std::vector<std::string> frames;
  Bytes piece(1 << 16);
  while (frames.empty() || frames.back() != "later") {
    BOOST_REQUIRE(sender.pair.client.is_open());
    const ssize_t size = ::recv(sender.receiver->descriptor(), piece.data(), piece.size(), MSG_DONTWAIT);
    if (size > 0) std::ranges::move(deliver(sender.pair.client, ByteView(piece).first(size)), back_inserter(frames));
    else send("later");
  }
  BOOST_TEST(frames.size() - std::ranges::count(frames, "later") == kept);
}

BOOST_AUTO_TEST_CASE(a_slow_receiver_misses_only_the_frames_that_count_as_dropped) {
  for (const bool uses_zmq : {true, false}) check_slow_receiver(uses_zmq);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::send_buffer_test

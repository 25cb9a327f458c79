// Unauthenticated peers write garbage to every port. The group must still answer every client.
#include <arpa/inet.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <boost/test/unit_test.hpp>
#include <random>
#include <thread>

#include "sdk/config/cluster_config.hpp"
#include "tests/integration/expectations.hpp"
#include "tests/support/channel_pair.hpp"

namespace garbage_test {

namespace {

using namespace breakwater::testing;

int connect_to(std::uint16_t port) {
  const int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  // A replica may hang up on us at any time, and may not read at all: no call here waits longer than this.
  const timeval timeout{0, 200'000};
  ::setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);
  if (::connect(fd, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0) return fd;
  ::close(fd);
  return -1;
}

// A valid ClientHello makes the receiver read on, so that the garbage reaches deeper code.
const std::string& client_hello() {
  static const std::string hello(breakwater::as_text(ChannelPair(0).client.take_output()));
  return hello;
}

// Writes to one port after another until `done`, by connections of its own.
class GarbageSender {
 public:
  GarbageSender(std::vector<std::uint16_t> ports, unsigned seed, const std::atomic<bool>& done)
      : ports_(std::move(ports)), random_(seed), done_(done), thread_([this] { work(); }) {}
  ~GarbageSender() { thread_.join(); }
  std::uint64_t bytes() const { return bytes_; }

 private:
  static constexpr std::uint64_t kMaxBytes = 16 << 20;

  void work() {
    while (!done_ && bytes_ < kMaxBytes) {
      const int fd = connect_to(ports_[random_() % ports_.size()]);
      if (fd < 0) continue;
      if (random_() % 2 == 0) say(fd, client_hello());
      for (unsigned i = random_() % 4; i > 0 && !done_; --i) {
        if (!say(fd, garbage_bytes())) break;
      }
      ::close(fd);
    }
  }
  std::string garbage_bytes() {
    std::string text(random_() % 4096 + 1, '\0');
    for (char& c : text) c = static_cast<char>(random_());
    return text;
  }
  bool say(int fd, const std::string& text) {
    const ssize_t size = ::send(fd, text.data(), text.size(), MSG_NOSIGNAL);
    if (size > 0) bytes_ += static_cast<std::uint64_t>(size);
    return size == static_cast<ssize_t>(text.size());
  }

  const std::vector<std::uint16_t> ports_;
  std::mt19937 random_;
  const std::atomic<bool>& done_;
  std::atomic<std::uint64_t> bytes_ = 0;
  std::thread thread_;  // declared last, because it uses the other members
};

std::vector<std::uint16_t> all_ports(const ClusterRig& rig) {
  const auto config = breakwater::load_cluster_config(rig.cluster_file());
  BOOST_REQUIRE(config.has_value());
  std::vector<std::uint16_t> ports;
  for (const auto& [id, replica] : config->replicas) {
    ports.push_back(replica.replica_port);
    ports.push_back(replica.client_port);
  }
  return ports;
}

struct SetAtEnd {
  std::atomic<bool>& flag;
  ~SetAtEnd() { flag = true; }
};

}  // namespace

BOOST_AUTO_TEST_SUITE(garbage)

BOOST_AUTO_TEST_CASE(random_bytes_on_every_port) {
  constexpr int kCommands = 300;
  const ClusterRig rig;
  rig.start();
  const std::vector<std::uint16_t> ports = all_ports(rig);
  BOOST_REQUIRE(ports.size() == 2u * ClusterRig::kReplicas);

  std::atomic<bool> done = false;
  GarbageSender first(ports, 1, done), second(ports, 2, done), third(ports, 3, done);
  const SetAtEnd end{done};  // destroyed before the senders, which then stop
  Process replay = rig.begin({"replay", rig.trace(6, kCommands).string(), "--desks", "8", "--json"});
  const ProcessResult replayed = replay.finish();
  done = true;
  expect_all_answered(replayed, kCommands);
  BOOST_TEST(first.bytes() + second.bytes() + third.bytes() > 1000u);

  BOOST_TEST(rig.status()["quorum_healthy"] == true);
  BOOST_TEST(rig.processes().size() == static_cast<std::size_t>(ClusterRig::kReplicas));
  expect_agreement(rig);
  expect_safe(rig);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace garbage_test

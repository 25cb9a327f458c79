// The public client, while no replica runs. live_client_test.cpp uses it with a running cluster.
#include "breakwater/client.hpp"

#include <sys/resource.h>

#include <boost/test/unit_test.hpp>
#include <future>

#include "admin/init.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/scratch.hpp"

namespace breakwater::client_test {
namespace {

struct StoppedCluster {
  testing::Scratch scratch;
  ClientOptions options{.dir = scratch.path() / "cluster", .client = "desk-1"};

  StoppedCluster() {
    InitArguments arguments;
    arguments.desks = 1;
    init_cluster(options.dir, arguments);
  }
};

BOOST_FIXTURE_TEST_SUITE(public_client, StoppedCluster)

BOOST_AUTO_TEST_CASE(a_request_from_a_callback_is_answered_while_the_client_stops) {
  std::vector<ErrorCode> errors;
  {
    Client client(options);
    client.send({Bytes{1}}, [&](const Client::Answer& first) {
      errors.push_back(first.error);
      client.send({Bytes{2}}, [&](const Client::Answer& second) { errors.push_back(second.error); });
    });
  }
  BOOST_TEST(errors == (std::vector{ErrorCode::stopping, ErrorCode::stopping}));
}

BOOST_AUTO_TEST_CASE(a_callback_that_retries_a_refused_call_does_not_recurse) {
  static thread_local int depth = 0;
  std::atomic<int> refusals = 0;
  std::promise<int> last_depth;
  Client::Done retry;
  Client client(options);
  retry = [&](const Client::Answer&) {
    ++depth;
    if (++refusals < 10) client.send({Bytes{1}}, retry);
    else last_depth.set_value(depth);
    --depth;
  };

  for (std::size_t i = 0; i < Client::kMaxWaiting; ++i) client.send({Bytes{1}}, [](const Client::Answer&) {});
  client.send({Bytes{1}}, retry);
  BOOST_TEST(last_depth.get_future().get() == 1);
}

BOOST_AUTO_TEST_CASE(the_longest_timeout_does_not_end_at_once) {
  options.timeout = std::chrono::milliseconds::max();
  Client client(options);
  const Client::Answer answer = client.execute(booking::Confirm{"1"}, std::chrono::milliseconds(300));
  BOOST_TEST(answer.status == Client::Status::unknown);
}

BOOST_AUTO_TEST_CASE(a_directory_that_cannot_be_examined_is_an_error_with_a_code) {
  options.dir = scratch.path() / "loop";
  std::filesystem::create_symlink("loop", options.dir);
  BOOST_CHECK_THROW(const Client client(options), Error);
}

BOOST_AUTO_TEST_CASE(a_lack_of_descriptors_is_not_blamed_on_the_key) {
  std::string message;
  options.on_error = [&](const Error& error) { message = error.what(); };
  Client client(options);

  rlimit before{};
  ::getrlimit(RLIMIT_NOFILE, &before);
  const rlimit none{0, before.rlim_max};
  ::setrlimit(RLIMIT_NOFILE, &none);
  const Client::Answer answer = client.execute({Bytes{1}});
  ::setrlimit(RLIMIT_NOFILE, &before);

  BOOST_TEST(name_of(answer.error) == "environment");
  BOOST_TEST(message.contains("ulimit -n"), message);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::client_test

// Uses one client from many threads, in each way that <breakwater/client.hpp> allows:  client_threads DIR
// With a further word, it uses a client across fork() instead.
// The group in DIR must have the voyage V with suites of class C. ThreadSanitizer watches this in `scripts/dev/soak`.
#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <breakwater/client.hpp>
#include <iostream>
#include <latch>
#include <optional>
#include <thread>

using namespace breakwater;

namespace {

constexpr int kThreads = 6, kCallsPerThread = 20;

booking::Command reserve(const std::string& id) { return booking::Reserve{{.voyages = {"V"}, .suite_class = "C"}, id}; }

struct Counts {
  std::atomic<int> accepted = 0, answered_at_the_end = 0;

  void add(const Client::Answer& answer) { accepted += answer.result() && answer.result()->accepted ? 1 : 0; }
};

// Makes three bookings: one waits for its answer, one has a callback, and one is sent by that callback.
void book_three(Client& client, const std::string& id, Counts& counts, std::latch& callbacks) {
  client.send({booking::encode(reserve(id + "-sent"))}, [&, id](const Client::Answer& answer) {
    counts.add(answer);
    client.send({booking::encode(reserve(id + "-chained"))}, [&](const Client::Answer& next) {
      counts.add(next);
      callbacks.count_down();
    });
  });
  counts.add(client.execute(reserve(id)));
}

void use_client(const char* dir, bool wants_receipts, Counts& counts) {
  std::latch callbacks(std::ptrdiff_t{kThreads} * kCallsPerThread);
  Client client({.dir = dir, .client = "desk-1", .timeout = std::chrono::minutes(2), .wants_receipts = wants_receipts});
  const std::string prefix = wants_receipts ? "with-" : "without-";

  std::vector<std::jthread> threads;
  for (int thread = 0; thread < kThreads; ++thread) {
    threads.emplace_back([&, thread] {
      for (int call = 0; call < kCallsPerThread; ++call)
        book_three(client, prefix + std::to_string(thread * kCallsPerThread + call), counts, callbacks);
    });
  }
  threads.clear();
  callbacks.wait();

  // The destructor meets these calls in flight, and must answer each of them once.
  for (int call = 0; call < kCallsPerThread; ++call) {
    client.send({booking::encode(reserve(prefix + "late-" + std::to_string(call)))},
                [&](const Client::Answer&) { ++counts.answered_at_the_end; });
  }
}

// Prints what a child gets from each kind of call on the client that it has inherited, and then books with its own.
void use_after_fork(const char* dir) {
  std::optional<Client> client(std::in_place,
                               ClientOptions{.dir = dir, .client = "desk-1", .on_error = [](const Error& error) {
                                               std::cout << error.what() << '\n';
                                             }});
  client->execute(reserve("before"));

  Counts counts;
  if (const pid_t child = ::fork(); child != 0) {
    ::waitpid(child, nullptr, 0);
    counts.add(client->execute(reserve("parent")));
    std::cout << "the parent has booked " << counts.accepted << '\n';
    return;
  }

  const auto print = [](const Client::Answer& answer) {
    std::cout << (answer.status == Client::Status::not_sent ? name_of(answer.error) : "sent") << '\n';
  };
  const booking::Command command = reserve("child");
  const Client::Answer first = client->execute(command);
  print(first);
  print(client->execute(command, first.call));
  print(client->execute(command, std::chrono::seconds(60)));
  print(client->execute(std::vector<Bytes>{booking::encode(command)}));
  client->send({booking::encode(command)}, print);

  client.emplace(ClientOptions{.dir = dir, .client = "desk-1"});
  counts.add(client->execute(command, first.call));  // its key must not be the one that the parent takes next
  std::cout << "the child has booked " << counts.accepted << std::endl;
  ::_exit(0);
}

}  // namespace

int main(int argc, char** argv) {
  if (argc > 2) return use_after_fork(argv[1]), 0;

  Counts counts;
  {  // two clients share one key and its counter of requests
    const std::jthread with_receipts([&] { use_client(argv[1], true, counts); });
    use_client(argv[1], false, counts);
  }
  std::cout << counts.accepted << " accepted, " << counts.answered_at_the_end << " answered at the end\n";
}

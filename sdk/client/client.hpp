// The C++ library for a program that books: it sends commands to the group, and retries by itself.
#pragma once

#include <chrono>
#include <filesystem>
#include <functional>
#include <memory>

#include "booking/commands.hpp"
#include "core/ids.hpp"
#include "sdk/config/user_error.hpp"

namespace breakwater {

struct ClusterDir;

struct ClientOptions {
  std::filesystem::path cluster;
  std::string client;                         // its key must be in the cluster
  std::chrono::milliseconds timeout{30'000};  // for each order
  bool bundles = true;                        // false: each order is a request of its own
  bool wants_receipts = false;                // a receipt shows a whole request, so this turns bundling off
  // Says why orders get `no_key`. It is called on the client's thread, once for each new reason.
  std::function<void(const std::string&)> on_trouble = {};
};

// An order is a few commands that execute together, in one slot, at most once. Orders that wait together go out under
// one signature. The client works on a thread of its own, and connects at the first order. Any thread may call it.
class Client {
 public:
  static constexpr std::size_t kMaxWaiting = 4096, kMaxRequests = 16;  // orders; requests under way

  enum class Status : std::uint8_t {
    executed,
    not_sent,  // nothing has happened, and nothing will
    unknown,   // it may have executed, or may still execute
  };
  struct Answer {
    Status status;
    std::string why = {};  // unless executed: malformed, overloaded, no_quorum, no_key or stopping
    SequenceNumber slot = {};
    std::vector<Bytes> results = {};  // one for each command
    Bytes receipt = {};               // a file for `receipt verify`; empty if none was wanted, or too few signed

    // The result of that booking command. Returns nothing unless it has executed.
    std::optional<booking::Result> result(std::size_t command = 0) const;
  };
  using Done = std::function<void(Answer)>;

  // Throws UserError if the cluster or the key cannot be read.
  explicit Client(const ClientOptions& options);
  // For a program that has read its cluster already. The client books in no other group.
  Client(const ClusterDir& cluster, ClientOptions options);
  ~Client();  // orders without an answer get `not_sent` or `unknown`

  // Calls `done` once, on any thread; it must be quick. An order has 1 to 256 commands of at most 4 KiB each, and at
  // most 128 KiB in all.
  void send(std::vector<Bytes> commands, Done done);
  // These wait for the answer.
  Answer ask(std::vector<Bytes> commands);
  // It waits at most for `patience`. The fate is then unknown.
  Answer ask(const booking::Command& command, std::chrono::milliseconds patience);
  Answer ask(const booking::Command& command) { return ask(std::vector<Bytes>{booking::encode(command)}); }

 private:
  class Inner;
  std::unique_ptr<Inner> inner_;
};

}  // namespace breakwater

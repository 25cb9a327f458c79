// Sends commands to a cluster, and retries by itself. Link breakwater::client. See docs/library.md.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "breakwater/booking.hpp"
#include "breakwater/error.hpp"
#include "breakwater/types.hpp"

namespace breakwater {

// How a Client finds its cluster and sends its requests. Only `dir` and `client` are required.
struct ClientOptions {
  // The cluster directory. The client needs cluster.toml there, and must be able to write to clients/NAME/, which holds
  // its key and its request numbers.
  std::filesystem::path dir;
  // The name of a [[client]] in cluster.toml, such as "desk-1".
  std::string client;
  // How long the client tries each request, counted from the call that sends it. More than
  // Client::kMaxTimeout counts as that.
  std::chrono::milliseconds timeout{30'000};
  // Lets requests that wait together share one signature and one RequestNumber, which is much faster under load.
  bool bundling = true;
  // Asks for a receipt with each answer. A receipt shows everything under one signature, so this turns bundling off.
  bool wants_receipts = false;
  // If this is not empty, the constructor refuses a cluster with another id: the 64 hex digits of `id` in cluster.toml.
  // In any case, a client never sends to another cluster than the one that its constructor found.
  std::string cluster_id = {};
  // Explains why requests fail with ErrorCode::no_key. The client's thread calls it once for each new message. It must
  // not throw.
  std::function<void(const Error&)> on_error = {};
};

// A client of one cluster. A request is a list of commands that execute together, in order, in one slot, at most once.
// Under PBFT, the client accepts a result when f+1 replicas agree on it (OSDI '99, §4.1). It follows changes of the
// primary, the members and the engine.
//
// It works on a thread of its own, and connects at the first request. Any thread may call it, also concurrently.
class Client {
 public:
  // How many requests may wait to be sent. More are answered with ErrorCode::overloaded.
  static constexpr std::size_t kMaxWaiting = 4096;
  // The longest timeout: a year.
  static constexpr std::chrono::milliseconds kMaxTimeout = std::chrono::days(365);

  // What happened to a request.
  enum class Status : std::uint8_t {
    executed,  // the service ran its commands; each result tells whether the service accepted that command
    not_sent,  // nothing has happened and nothing will, so it is safe to send the request again
    unknown,   // it may have executed, or may still execute; read the state to find out
  };

  // The answer to one request. It is a plain value.
  struct Answer {
    Status status;
    // `none` if the request has executed. Otherwise malformed, overloaded, no_quorum, no_key or stopping.
    ErrorCode error = ErrorCode::none;
    // The slot in which the request executed, or after which it read the state. 0 unless it has executed.
    SequenceNumber slot = {};
    // One result for each command, in the service's encoding. Empty unless the request has executed.
    std::vector<Bytes> results = {};
    // The input for verify_receipt(), or the content of a file for `receipt verify`. Empty if no receipt was wanted, if
    // the engine does not sign (Raft), or if too few replicas signed within three seconds.
    Bytes receipt = {};

    // Decodes the result of the booking command with that index. Returns nothing if the request has not executed, if
    // the index is too large, or if the bytes are not a booking result.
    std::optional<booking::Result> result(std::size_t command = 0) const;
  };

  // Receives an answer, on the client's thread or inside send(). It must be quick and must not throw. It may call
  // send(), except after ErrorCode::stopping. It must not call execute() or destroy the client.
  using Done = std::function<void(Answer)>;

  // Reads cluster.toml and the client's key. Throws Error with the code bad_config, no_key or environment.
  // It accepts a cluster of any service. Another service answers a booking command, but not with a booking result.
  explicit Client(ClientOptions options);
  // Answers all open requests with ErrorCode::stopping, and waits for the client's thread. No other thread may still be
  // in a call.
  ~Client();

  // Queues a request, and calls `done` exactly once. It does not wait. A request has 1 to 256 commands of at most 4 KiB
  // each, and at most 128 KiB in all. The commands are in the service's encoding: see booking::encode(), or use
  // to_bytes() for a TextStateMachine.
  void send(std::vector<Bytes> commands, Done done);

  // Like send(), but waits for the answer. Failures are in the answer.
  Answer execute(std::vector<Bytes> commands);
  // The same for one booking command.
  Answer execute(const booking::Command& command) { return execute(std::vector<Bytes>{booking::encode(command)}); }
  // The same, but it waits at most for `timeout`. The status is then `unknown`, and the client goes on trying until
  // ClientOptions::timeout.
  Answer execute(const booking::Command& command, std::chrono::milliseconds timeout);

 private:
  class Inner;
  std::unique_ptr<Inner> inner_;
};

}  // namespace breakwater

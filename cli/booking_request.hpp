// Sends one command to the group, waits for its outcome, and saves its receipt. `book` and `send` share this.
#pragma once

#include "breakwater/booking.hpp"
#include "cli/commands/commands.hpp"
#include "sdk/client/cluster_client.hpp"

namespace breakwater::cli {

struct SendResult {
  RequestNumber sent;                     // the request's number, or 0 if nothing was sent
  std::optional<RequestOutcome> outcome;  // empty if the wait was cut short
  std::optional<AgreedTime> final_at;     // of a write that was sent: see GroupClient::final_at()

  bool is_sent() const { return sent.value != 0; }
  bool has_result() const {
    return outcome && outcome->status == ReplyStatus::executed && outcome->results.size() == 1;
  }
};

struct SendOptions {
  std::string as = "desk-1", receipt;
};
void add_send_options(Subcommand command, SendOptions& options);

class Sender {
 public:
  // Throws UserError if a receipt is wanted, but the group signs no replies, or the file exists or is unwritable.
  Sender(const ClusterDir& cluster, const SendOptions& options);

  // These send, and wait for an outcome, an interrupt, or the end of all replicas. A write gets a deadline. If it has
  // no outcome, do not send it again.
  SendResult read(Bytes command, ClientProxy::Clock::duration timeout);
  SendResult write(const Bytes& command, ClientProxy::Clock::duration timeout);
  std::size_t answering_replicas() { return client_.proxy().announce_replies(); }
  // If a receipt is wanted, writes it atomically, and names it in `text`. Returns whether it wrote one.
  bool save_receipt(const RequestOutcome& outcome, Lines& text);
  // If save_receipt() failed, explains why on stderr, and turns kDone into kUnknown. Returns the exit code.
  int finish(int exit_code) const;

 private:
  void await(SendResult& answer);

  const ClusterDir& cluster_;
  std::string receipt_file_;  // empty if no receipt is wanted
  std::string receipt_error_;
  ClusterClient client_;
};

// Sends a booking command, and describes its outcome. Throws UserError.
CommandResult book(const GlobalOptions& options, const SendOptions& send_options, const booking::Command& command);

}  // namespace breakwater::cli

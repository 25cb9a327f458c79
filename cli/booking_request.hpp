// Sends one booking command to the group and prints the outcome for a person or a script.
#pragma once

#include "breakwater/booking.hpp"
#include "cli/app.hpp"
#include "sdk/client/cluster_client.hpp"

namespace breakwater::cli {

struct SendResult {
  RequestNumber sent;                     // 0 if nothing was sent
  std::optional<RequestOutcome> outcome;  // empty if the wait was cut short

  bool is_sent() const { return sent.value != 0; }
  bool has_result() const {
    return outcome && outcome->status == ReplyStatus::executed && outcome->results.size() == 1;
  }
};
// Waits until there is an outcome, the user interrupts, or no replica is left to answer. If there is no outcome, the
// caller must not pump `client` again.
SendResult send_and_wait(const ClusterDir& cluster, ClusterClient& client, Bytes command,
                         ClientProxy::Clock::duration timeout);

// Sends `command` as the client `as`, saves a receipt in `receipt_file` unless that is empty, and prints the outcome.
// Returns the exit code. Throws UserError. During the call, an interrupt ends the wait, not the process.
int book(const GlobalOptions& options, const std::string& as, const std::string& receipt_file,
         const booking::Command& command);

}  // namespace breakwater::cli

// Lets a program's embedded learner pass outcomes straight to its Client (docs/adr/0027-learners-count-commits.md).
#pragma once

#include "core/ids.hpp"
#include "core/results.hpp"

namespace breakwater {

class Client;

// A request that has executed for the first time, in a slot that this process has verified. A plain value.
struct OwnExecution {
  ClientId client;
  RequestNumber number;
  Digest request_digest;
  SequenceNumber slot;
  Results results;
};

// If `client` waits for that request and needs no receipt, this outcome becomes its answer. Never blocks; any thread.
void report_execution(Client& client, OwnExecution execution);

}  // namespace breakwater

// The errors of all three libraries. When a service refuses a command, that is an ordinary result and not an error.
#pragma once

#include <cstdint>
#include <stdexcept>
#include <string>
#include <string_view>

namespace breakwater {

// What went wrong. Let your program decide by the code, because the wording of messages may change.
enum class ErrorCode : std::uint8_t {
  none,              // nothing went wrong; only a Client::Answer has this code
  environment,       // a file, a socket or the machine's cryptography does not work
  bad_config,        // cluster.toml is missing, unreadable or invalid, or describes another cluster than expected
  no_key,            // the client is unknown or revoked, or its key or its other files cannot be used
  malformed,         // the request has no commands, or exceeds a limit of Client::send()
  overloaded,        // too many requests wait in this client
  no_quorum,         // too few replicas answered in time
  stopping,          // the client is being destroyed, or was inherited through fork()
  malformed_proof,   // the bytes are not a proof of this kind, or their configurations are not in the cluster's history
  invalid_proof,     // the proof is well formed, but its signatures and contents prove nothing about this cluster
  insecure_cluster,  // the cluster has safeguards switched off for a benchmark, so its proofs mean nothing
  idempotency_key_reused,  // an earlier call with other commands had this idempotency key
  deadline_passed,         // the call's deadline came before the group could execute it
  idempotency_table_full,  // the group cannot remember another call of this client now; try again later
  deadline_too_far,        // the call has a key, and its deadline is more than idempotency_window ahead
  call_too_old,            // the deadline passed so long ago that the group no longer knows whether the call executed
  too_many_connections,  // replicas have turned this client away: they have too many clients, or too many with its key
};

// Returns the enumerator's name, such as "no_quorum". The text is static. Never fails; any thread.
std::string_view name_of(ErrorCode code);

// A code with a message. Constructors throw it, and other functions return it in a std::expected. what() is one line
// for people, and names the fix if there is one. It is an immutable value, so any thread may read or copy it.
class Error : public std::runtime_error {
 public:
  Error(ErrorCode code, const std::string& message) : std::runtime_error(message), code_(code) {}

  // Never ErrorCode::none in an error from these libraries.
  ErrorCode code() const noexcept { return code_; }

 private:
  ErrorCode code_;
};

}  // namespace breakwater

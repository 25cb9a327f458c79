// The audit's model of calls: commands that a caller may retry under one idempotency key. It sees only commands and
// results, and shares no code with the replicas' table of calls, so that each exposes bugs in the other.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "audit/models/earlier_calls.hpp"
#include "breakwater/state_machine.hpp"
#include "core/protocol_rules.hpp"
#include "core/sessions/call.hpp"
#include "crypto/hash/digest.hpp"
#include "replica/application.hpp"

namespace breakwater::audit {

// A call for which the group broke a guarantee of idempotency or deadlines.
struct CallViolation {
  SequenceNumber sequence;
  ClientId client;
  std::string what;  // one line, safe to print
  auto operator<=>(const CallViolation&) const = default;
};

// Takes one history's executed requests, in order. It reports these violations ("window": the idempotency window):
// - a call executes after its deadline;
// - until a window after its deadline, a call executes twice, or an attempt gets another outcome than the first;
// - a deadline beyond the window is accepted, or a call is refused for a deadline that never was beyond it;
// - an attempt gets the outcome of a call that its client never made.
// It does not check the size of the replicas' table of calls. Calls of a read-only client may run again. One thread.
class CallModel {
 public:
  // `earlier` holds the calls of the state at which the history begins, if it has any. It must outlive the model.
  explicit CallModel(const EarlierCalls* earlier = nullptr) : earlier_(earlier) {}

  // Sets the number, the agreed time, the settings and the protocol version of the next slot.
  void at_slot(SequenceNumber sequence, AgreedTime now, const ServiceSettings& settings,
               std::uint32_t version = kLatestProtocolVersion);
  // Records the outcome of a request in that slot. Returns the violations.
  std::vector<CallViolation> note(const Application::Answer& answer, ClientRole role);

 private:
  using CallId = std::pair<ClientId, std::string>;
  struct Attempt {
    Digest commands;
    std::optional<Digest> results;  // nothing if the deadline had passed
    SequenceNumber sequence;
    std::uint64_t promised_us = 0;  // the replicas must remember the call until this time
    std::uint64_t allowed_us = 0;   // and may remember it until this time
  };

  std::optional<std::string> note_attempt(const CallId& id, Attempt attempt, AgreedTime deadline,
                                          const CallResult& result);
  bool inherit(const CallId& id, const CallHeader& header, CallStatus status);
  void keep(const CallId& id, const Attempt& outcome);
  void forget(const CallId& id);
  static std::optional<std::string> compare(const Attempt& first, const Attempt& attempt, const CallResult& result);

  const EarlierCalls* earlier_;
  SequenceNumber sequence_;
  AgreedTime now_;
  ProtocolRules rules_{kLatestProtocolVersion};
  std::uint64_t window_us_ = 0;
  std::map<CallId, Attempt> calls_;  // the first attempt of each call
  std::set<std::pair<std::uint64_t, CallId>> by_allowed_us_;
  std::set<std::pair<std::uint64_t, CallId>> refused_deadlines_;  // too far ahead once; may be refused again
};

}  // namespace breakwater::audit

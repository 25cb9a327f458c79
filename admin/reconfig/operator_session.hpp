// An operator's connection to the group: it sends requests, asks the members about pending changes, and finds out why
// the group does not answer.
#pragma once

#include <ostream>

#include "sdk/client/cluster_client.hpp"

namespace breakwater {

// A command that changes the group has failed. The message is one line for the operator.
struct GroupCommandError : std::runtime_error {
  enum class Reason : std::uint8_t { refused, waits_for_operators, no_quorum };
  GroupCommandError(Reason cause, const std::string& line) : std::runtime_error(line), reason(cause) {}
  Reason reason;
};
inline GroupCommandError refused(const std::string& line) { return {GroupCommandError::Reason::refused, line}; }
inline constexpr const char* kSupersededMessage =
    "another operator's change came first, and this one was not made; see 'breakwater group show'";

using GroupReports = std::map<ReplicaId, GroupReport>;

// Functions throw GroupCommandError or UserError. `progress` must outlive it.
class OperatorSession {
 public:
  using Clock = ClientProxy::Clock;
  // `timeout` limits each step that waits for the group.
  OperatorSession(ClusterDir cluster, const std::string& client, std::chrono::milliseconds timeout,
                  std::ostream& progress);

  // The cluster, in the latest configuration that the session has heard of.
  const ClusterDir& cluster() const { return cluster_; }
  const Chain& chain() const { return client_.chain(); }
  const std::string& name() const { return client_.name(); }
  std::chrono::milliseconds timeout() const { return timeout_; }
  std::ostream& progress() { return progress_; }

  struct Ordered {
    GroupResult result;
    SequenceNumber slot;
  };
  Ordered request(const GroupCommand& command);
  // Approves the proposal, and returns once it is in effect. Throws if more operators must approve.
  void approve(const Proposal& proposal);
  // Like approve(), but returns false if the configuration ends first.
  bool approve_unless_ended(const Proposal& proposal);

  // Asks the members of the latest configuration. Returns when all that may be running have answered, or shortly after
  // a quorum has, or after `timeout`. Only an operator gets an answer about next keys.
  GroupReports ask(const GroupQuery& question, std::chrono::milliseconds timeout);
  // Returns the clients and pending changes on which a weak quorum agrees, or nothing. It remembers the clients.
  std::optional<GroupReport> agreed_report(std::chrono::milliseconds timeout, GroupReports* all = nullptr);
  // Like agreed_report() with timeout(), but throws if no weak quorum agrees.
  GroupReport expect_agreed_report();
  // Like ask(), but it does not wait. The answers come to `on_report` during wait().
  void send(ReplicaId to, const GroupQuery& question);
  std::function<void(ReplicaId, const GroupReport&)> on_report;
  void wait(std::chrono::milliseconds time);

  // Writes to cluster.toml what the session has learned, and these clients.
  void save(const Clients& clients = {});

 private:
  ClusterDir cluster_;
  ClusterClient client_;
  std::chrono::milliseconds timeout_;
  std::ostream& progress_;
};

// The first digits of a proposal's digest, which `group approve` takes. They are 128 bits, so that an attacker cannot
// cheaply make two proposals with one name, and swap them after another operator has read the first.
std::string short_name(const Proposal& proposal);
// The keys that the proposal gives a client, if it does.
std::optional<PublicKeys> client_keys_in(const Proposal& proposal);
// Like describe(), plus the fingerprint of the keys that the proposal gives a client.
std::string describe_with_keys(const Proposal& proposal);

// Queries the group without a client key, for when the group may no longer accept the keys on this machine.
// Whether a quorum votes, or the group has moved to a later configuration, which is then written to cluster.toml.
bool answers_anonymous_query(const ClusterDir& cluster, std::chrono::milliseconds timeout);

// Replicas ignore revoked and replaced keys. If that is why the session gets no answer, returns advice on the fix.
std::optional<std::string> explain_no_answer(OperatorSession& session);

}  // namespace breakwater

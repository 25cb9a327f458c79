// Oracles: the simulator's checkers for the invariants of correct replicas and of the answers to clients. They share no
// rule with the engine that they watch.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "audit/models/calls.hpp"
#include "audit/models/fencing.hpp"
#include "audit/models/occupancy.hpp"
#include "audit/models/permissions.hpp"
#include "lab/sim/cluster/observer.hpp"

namespace breakwater::sim {

// These name a slot or a replica in the text of a violation.
inline std::string text_of(SequenceNumber n) { return "slot " + std::to_string(n.value); }
inline std::string text_of(ReplicaId id) { return "replica " + std::to_string(id.value); }

// Keeps the first value of each key in `seen`. Returns whether `value` differs from the kept one.
template <class Key, class Value>
bool differs_from_first(std::map<Key, Value>& seen, const Key& key, const Value& value) {
  return seen.try_emplace(key, value).first->second != value;
}

// Checks the invariants that are common to all engines, as the simulated replicas and clients report their steps.
// It keeps the first violation. One thread.
class Oracles : public Observer {
 public:
  // Call this before the first slot if the replicas do not use the default service settings.
  void expect(const ServiceSettings& service) {
    service_ = service;
    rights_ = audit::PermissionModel(service);
  }
  // Call this if the oracle sees only some slots. It then does not check requests and their results.
  void sees_only_part() { sees_all_ = false; }
  const std::optional<Violation>& violation() const { return violation_; }
  // The names of all violated properties, including those that followed from the first violation.
  const std::set<std::string>& violated_properties() const { return violated_; }
  std::uint64_t slots() const { return results_.size(); }
  // The slots for which correct replicas have stored two different decisions at any time.
  const std::set<SequenceNumber>& decided_twice() const { return decided_twice_; }

  void started(ReplicaId id, SequenceNumber executed) override;
  void installed(ReplicaId id, SequenceNumber sequence) override;
  void replayed(ReplicaId id, const Committed& slot, const std::vector<Application::Answer>& answers) override;
  void executed(ReplicaId id, const Committed& slot, const std::vector<Application::Answer>& answers) override;
  void ticked(ReplicaId id, const Replica& replica) override;
  void submitted(const Request& request) override;
  void has_read(ReplicaId id, SequenceNumber sequence, const Request& request,
                const std::vector<Bytes>& results) override;
  void answered(const Request& request, SequenceNumber sequence, const Results& results,
                std::size_t asked_after) override;

  // How often correct replicas have left a view or term, summed over them: in planned hand-overs, and otherwise.
  std::uint64_t hand_overs() const { return hand_overs_; }
  std::uint64_t other_view_changes() const { return other_view_changes_; }

 protected:
  void violated(std::string property, std::string detail);
  void agree(ReplicaId id, SequenceNumber sequence, const Digest& digest);
  const std::map<SequenceNumber, Digest>& decided() const { return decided_; }
  SequenceNumber executed_by(ReplicaId id) const;
  void forget_view(ReplicaId id) { views_.erase(id); }
  // Records that a correct replica's archive holds this decision.
  void kept(SequenceNumber sequence, const Digest& digest);
  bool is_executed(SequenceNumber sequence) const;
  struct LogPosition {  // a request's place in the agreed order
    SequenceNumber sequence;
    std::size_t index = 0;
    auto operator<=>(const LogPosition&) const = default;
  };
  // Checks an answer, and returns its position in the agreed order. The caller guarantees is_executed(sequence), unless
  // no replica ever executes the slot.
  LogPosition check_answer(const Request& request, SequenceNumber sequence, const Results& results,
                           std::size_t asked_after);
  // Records that the request at `position` was answered. Requests that are sent from now on must be ordered later.
  void note_answer(const LogPosition& position);

 private:
  using ClientKey = std::pair<ClientId, RequestNumber>;
  struct Executed {
    LogPosition position;
    Results results;
  };

  void note_execution(ReplicaId id, const Committed& slot, const std::vector<Application::Answer>& answers);
  void note_first_execution(const Committed& slot, const std::vector<Application::Answer>& answers);

  bool sees_all_ = true;
  std::optional<Violation> violation_;
  std::set<std::string> violated_;

  std::map<SequenceNumber, Digest> decided_;
  std::map<SequenceNumber, Digest> kept_;
  std::set<SequenceNumber> decided_twice_;
  std::map<SequenceNumber, Digest> results_;  // the digest of each executed slot's outcomes
  std::map<ReplicaId, SequenceNumber> executed_;
  std::map<ReplicaId, ViewNumber> views_;
  std::uint64_t hand_overs_ = 0, other_view_changes_ = 0;
  std::set<std::pair<ClientKey, Digest>> submitted_;
  std::map<ClientKey, Executed> once_;
  std::map<ClientKey, std::set<std::pair<SequenceNumber, std::vector<Bytes>>>> reads_;  // reads answered without a slot
  audit::OccupancyModel occupancy_;
  audit::FencingModel fencing_;
  audit::PermissionModel rights_;
  audit::CallModel calls_;
  ServiceSettings service_;
  AgreedTime now_;
  std::vector<LogPosition> latest_answered_;  // at index n: the latest position among answers 0 to n
};

}  // namespace breakwater::sim

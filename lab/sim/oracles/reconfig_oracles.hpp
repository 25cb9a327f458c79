// The simulator's checkers for the invariants of a group that is reconfigured.
#pragma once

#include <memory>

#include "lab/sim/cluster/cluster.hpp"
#include "lab/sim/oracles/oracles.hpp"

namespace breakwater::sim {

// Returns the oracles of one configuration. `world` must outlive them.
std::unique_ptr<Oracles> make_engine_oracles(const Cluster& world, const ChainEntry& chain_entry);

// Checks the whole history as Oracles does, and each configuration with the oracles of its engine. It reads group
// commands and their results, and keeps its own record of them. `world` must outlive it. One thread.
class ReconfigOracles final : public Oracles {
 public:
  explicit ReconfigOracles(const Cluster& world);

  void entered_configuration(ReplicaId id, const Assignment& assignment, const std::vector<PublicKey>& keys) override;
  void client_follows(ClientId id, const Chain& chain) override;
  void started(ReplicaId id, SequenceNumber executed) override;
  void installed(ReplicaId id, SequenceNumber sequence) override;
  void sent_message(ReplicaId id, std::optional<ReplicaId> to, const Message& message) override;
  void has_signed(ReplicaId id, const Statement& statement) override;
  void wrote(ReplicaId id, const Record& record) override;
  void replayed(ReplicaId id, const Committed& slot, const std::vector<Application::Answer>& answers) override;
  void executed(ReplicaId id, const Committed& slot, const std::vector<Application::Answer>& answers) override;
  void convicted(ReplicaId id, const Conviction& conviction) override;
  void reads_clock(AgreedTime wall_clock) override;
  void ticked(ReplicaId id, const Replica& replica) override;

 private:
  struct ConfigurationState {  // what is known about one configuration
    std::uint32_t operators_needed = 1;
    std::unique_ptr<Oracles> engine;
    std::optional<SequenceNumber> end;
    std::optional<Configuration> next;  // as the reconfigure command ordered it
    std::optional<Digest> successor;    // the name of the next configuration
  };
  struct Position {
    Digest chain_entry;
    bool votes;
    bool operator==(const Position&) const = default;
  };

  ConfigurationState& state_of(const ChainEntry& chain_entry);
  // Passes an event to the oracles of the configuration in which the replica votes, if it votes in any.
  template <class Event>
  void notify_engine_oracles(ReplicaId id, const Event& event);
  void check_chain(const std::string& who, const Chain& chain);
  void check_not_void(ReplicaId id, SequenceNumber n, std::string_view did);
  void note_slot(ReplicaId id, const Committed& slot, const std::vector<Application::Answer>& answers);
  void note_command(ConfigurationState& state, ClientId by, SequenceNumber n, const GroupCommand& command,
                    GroupReason reason);

  const Cluster& world_;
  std::map<Digest, ConfigurationState> states_;
  std::map<ReplicaId, Position> positions_;
  AgreedTime latest_clock_;
  SequenceNumber noted_;  // the last slot whose group commands are recorded
  std::map<Digest, PlannedChange> plans_;
  std::map<Digest, std::set<ClientId>> approvers_;
  std::set<Digest> carried_out_;
  std::map<std::string, ClientId> names_;
  std::map<ClientId, std::optional<KeyVersion>> keys_;  // valid now; nothing if the client was revoked
};

}  // namespace breakwater::sim

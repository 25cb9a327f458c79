// Moves one replica from each configuration to the next (docs/design/reconfig.md, "Configurations"). Like Replica, it
// has no socket and no clock, so both a process and the simulator run it.
//
// The membership record says which configuration decides the next slot, and whether this store may vote in it. A
// replica enters the next configuration in three durable steps, and may crash after any of them:
//
// 1. It writes the last slot and its checkpoint, and only then sends its end vote. After a crash, it signs the same
//    vote again.
// 2. One transaction adds the reconfiguration, updates the membership record and empties the journal. After a crash,
//    the next start does step 3.
// 3. It renames the spare key over `key`, and overwrites the old key with zeros. Only then does it vote.
//
// So a current key always comes with a store that knows all its votes. If the key is there but that store is not, the
// replica refuses to start. Overwriting a key does not reach backups or blocks that the disk has moved.
#pragma once

#include "replica/learner.hpp"
#include "replica/participant.hpp"
#include "replica/reconfig/key_ring.hpp"
#include "replica/reconfig/messages.hpp"

namespace breakwater {

class Replica;

enum class MemberRole : std::uint8_t {
  votes,   // in the latest configuration
  learns,  // a newcomer, a member that has not yet executed up to the reconfiguration, or a reader (no member)
  leaves,  // a former member: it serves its slots and state until the latest configuration has begun
};

// A replica's current configuration, role and keys.
struct Assignment {
  const Chain& chain;
  const ChainEntry& chain_entry;  // the configuration of its next slot; the latest one if it votes
  MemberRole member_role;
  SecretKeys keys;  // for its connections. Only a replica that votes signs with them.
  // For a member that has not yet executed up to the last reconfiguration: the members that left at it. Only they may
  // have the last slot. The host must connect to them as a learner, under their old keys, and deliver their answers.
  std::vector<Member> leavers = {};
};

// The parts of a replica that depend on its assignment.
struct EngineParts {
  const Roster& roster;
  EngineFactory& factory;         // the configuration's engine; for a learner, it only reads the archive
  Signer* signer;                 // signs replies; null if they are unsigned, or the replica has no vote
  SlotCheckerOf slot_checker_of;  // for a learner and a repair, which get archived slots from peers
  std::function<std::unique_ptr<Engine>(std::unique_ptr<Engine>)> decorate = {};  // injects faults; not for a learner
};

// What a Reconfigurator needs from its host: a real process, or the simulator.
class ReplicaHost {
 public:
  virtual ~ReplicaHost() = default;
  // Makes the parts at the start, and whenever the assignment changes; the earlier parts are no longer in use. From now
  // on, the host must deliver only messages that keys of the latest configuration sent to the assignment's keys.
  virtual std::expected<EngineParts, std::string> make_parts(const Assignment& assignment) = 0;
  // The highest protocol version that this program can run.
  virtual std::uint32_t latest_protocol_version() const = 0;
  // Returns why this host cannot be `self` in that configuration, such as a port in use. Empty if it can.
  virtual std::string refusal_to_host(const Member& /*self*/, const Configuration&) const { return {}; }
};

// Owns a Replica, and replaces its engine and keys at each reconfiguration. One thread. The parts must outlive it.
class Reconfigurator {
 public:
  static constexpr std::uint64_t kVoteTicks = 5;  // the ticks between two sendings of an end vote

  struct Parts {
    ReplicaId self;
    Store& store;
    StateMachine& machine;
    MessageSender& message_sender;
    KeyRing& keys;
    ReplicaHost& host;
    std::optional<SecretKeys> reader = {};  // set for a learner that is no member; `keys` is then not used
    std::string lost_store_advice = {};
    std::uint64_t max_lag = 512;          // see Learner::Parts
    ReplicaObserver* observer = nullptr;  // see ReplicaParts
  };
  // `known` is the chain that the host trusts; the store may know more. An empty store stays empty if its replica is a
  // founding member: the caller must then find out whether the group is new. An error is one line.
  static std::expected<std::unique_ptr<Reconfigurator>, StoreError> recover(Parts parts, Chain known);

  // The participant is the same object in every configuration. It takes all input except the messages below. Call
  // tick() and run() on the reconfigurator, not on the participant.
  Participant& participant() const { return *participant_; }
  // The same object with its state. Null if the store has losses: the participant is then a Repairer.
  Replica* replica() const { return replica_; }
  const Chain& chain() const { return chain_; }
  // Whether it has learned of a configuration that this program is too old to run.
  bool lacks_protocol_version() const {
    return learned_chain_.latest().configuration.protocol_version > parts_.host.latest_protocol_version();
  }
  MemberRole member_role() const { return member_role_; }
  const Learner* learner() const { return learner_; }  // the replica's engine while it learns; otherwise null
  const ChainEntry& chain_entry() const { return *chain_.named(membership_.chain_entry); }

  // Takes a vote to end the configuration, from a member's authenticated channel. Returns whether it was useful.
  bool take(ReplicaId from, const EndVote& vote);
  // Takes reconfigurations from anybody. Set `from` only for an authenticated member of the latest configuration.
  bool take(const ChainResponse& answer, std::optional<ReplicaId> from = std::nullopt);
  ChainResponse answer(const ChainRequest& question) const;
  // Reports on the group. The caller must clear `with_next_keys` unless the question comes from an operator.
  // It returns nothing during a repair, because there is no state to answer from.
  std::optional<GroupReport> answer(const GroupQuery& question);

  void tick(AgreedTime wall_clock);
  // Like Participant::run(). Also an error if the replica cannot go on in the latest configuration.
  std::expected<void, StoreError> run();

  // True once a replica that leaves is no longer needed. Its keys are erased then.
  bool is_released() const { return is_released_; }

 private:
  // The configuration, role and keys that this replica should change to.
  struct Transition {
    MembershipRecord membership;
    MemberRole member_role;
    SecretKeys keys;
  };

  // Spare keys that this member has offered to an operator for the next configuration.
  struct Offer {
    Digest challenge;
    SecretKeys keys;
    AgreedTime made;
  };
  static constexpr std::size_t kMaxOffers = 8;
  static constexpr std::uint64_t kOfferLifetimeUs = 30'000'000;

  Reconfigurator(Parts parts, Chain chain)
      : parts_(std::move(parts)), chain_(std::move(chain)), learned_chain_(chain_) {}
  std::expected<void, StoreError> read_store();
  std::expected<void, StoreError> start(const ReplicaParts& parts);
  bool is_at(const Reconfiguration& end) const;
  std::expected<Transition, StoreError> choose(MembershipRecord membership) const;
  MembershipRecord current_membership();
  bool may_need_transition() const;
  std::expected<void, StoreError> begin_transition();
  std::expected<void, StoreError> finish_transition();
  std::expected<void, StoreError> erase_unused_offers();
  std::expected<void, StoreError> retire_keys(const Transition& transition);
  std::expected<ReplicaParts, StoreError> make_parts(const Transition& transition);
  void vote_for_end();
  void count_end_votes();
  std::expected<SecretKeys, std::string> keys_to_offer(const GroupQuery& question);
  void report_readiness(GroupReport& report);
  std::expected<void, StoreError> release();

  Parts parts_;
  Chain chain_;          // the chain that the current engine works with
  Chain learned_chain_;  // chain_, and any reconfigurations learned since the last transition
  std::size_t saved_reconfigurations_ = 0;
  MembershipRecord membership_{};
  MemberRole member_role_ = MemberRole::learns;
  SecretKeys keys_{};
  bool is_member_ = false;                // whether keys_ belong to a member of the latest configuration
  std::optional<Transition> transition_;  // the transition under way; its records wait for the disk
  std::unique_ptr<EngineFactory> learner_factory_;
  Learner* learner_ = nullptr;  // the replica's engine, unless it votes
  std::unique_ptr<Participant> participant_;
  Replica* replica_ = nullptr;

  std::optional<Reconfiguration> ending_;  // the reconfiguration that this replica has voted for
  std::map<ReplicaId, EndVote> end_votes_;
  std::uint64_t ticks_ = 0, next_vote_tick_ = 0;
  AgreedTime wall_clock_;
  std::optional<Readiness> ready_;
  std::vector<Offer> offers_;       // the oldest first
  std::set<PublicKey> ready_keys_;  // the keys that signed readiness since this process started
  std::set<ReplicaId> begun_;       // members that said that they vote in the latest configuration
  bool is_released_ = false;
};

}  // namespace breakwater

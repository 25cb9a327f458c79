// The settings and keys needed to read and check a group's stores, for each of its configurations.
#pragma once

#include <span>

#include "audit/record_reader.hpp"
#include "replica/application.hpp"
#include "replica/proof_format.hpp"
#include "replica/reconfig/chain.hpp"

namespace breakwater::audit {

// How to read a configuration's slots. `roster` must outlive this struct.
struct ReplaySettings {
  const Roster& roster;
  const ProofFormat& format;
  ExecutionSettings execution;
};

// One configuration of the group, with what the audit needs to read and check its slots.
struct Period {
  ReplaySettings replay;
  std::shared_ptr<const ProofChecker> signatures;  // null where replicas sign nothing
  const ChainEntry* chain_entry = nullptr;         // null if the group has no chain of configurations
  const Reconfiguration* end = nullptr;            // null for the latest configuration

  const Digest& name() const { return replay.roster.cluster(); }
  SequenceNumber base() const { return chain_entry == nullptr ? SequenceNumber(0) : chain_entry->base; }
  bool ends_before(SequenceNumber n) const { return end != nullptr && end->slot < n; }
  // True if replicas sign nothing in this period and `id` was no member. Its store then proves nothing about the slots.
  bool is_unproven_for(ReplicaId id) const;
};

// All configurations of a group. Copies share the keys and checkers.
class AuditedGroup {
 public:
  // A group without a chain of configurations, which can never change. With null for `signatures`, nothing is verified.
  AuditedGroup(ReplaySettings replay, std::shared_ptr<const ProofChecker> signatures)
      : periods_{{replay, std::move(signatures)}}, formats_{&replay.format} {}
  // The simulator checks signatures with `fake_checker`, which must outlive the group.
  AuditedGroup(Chain chain, const Clients& clients, const SignatureChecker* fake_checker = nullptr);

  std::span<const Period> periods() const { return periods_; }
  // The record format of each engine that the group has run. A store may hold records in any of them.
  std::span<const ProofFormat* const> formats() const { return formats_; }
  const Period& latest() const { return periods_.back(); }
  const Period& of_slot(SequenceNumber n) const;
  // Returns the period whose configuration has this digest as its name, or null.
  const Period* named(const Digest& name) const;
  const Chain* chain() const;  // may be null
  FirstState first_state() const { return chain() == nullptr ? FirstState{} : chain()->first_state(); }
  bool has_changed() const { return periods_.size() > 1; }
  bool ever_signs() const;
  // The members of the latest configuration, without the vacant places.
  std::set<ReplicaId> members() const;

  // Turns off all signature checks. It is for a group that a benchmark has run without signatures.
  void ignore_signatures();

  // Sets the service that replays the slots. It must know the group's protocol version. The default is bookings.
  using MakeService = std::unique_ptr<StateMachine> (*)();
  void replay_with(MakeService make) { make_service_ = make; }
  std::unique_ptr<StateMachine> make_service() const;

 private:
  struct Owned;
  std::shared_ptr<const Owned> owned_;
  std::vector<Period> periods_;
  std::vector<const ProofFormat*> formats_;
  MakeService make_service_ = nullptr;
};

// Adds the valid reconfigurations of `store` to `chain`.
void follow_reconfigurations_in(const Store& store, Chain& chain);
// Reports a reconfiguration or a membership record of `store` that is not in the group's chain.
void note_foreign_reconfigurations(const AuditedGroup& group, const Store& store, Findings& findings);
// Returns the reconfiguration that the store has not applied yet, or null. The store's slots after it do not count.
const Reconfiguration* reconfiguration_ahead_of(const AuditedGroup& group, const Store& store);

}  // namespace breakwater::audit

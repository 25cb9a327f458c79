// The settings and keys needed to read and check a group's stores.
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "audit/decided_slot.hpp"
#include "crypto/roster.hpp"
#include "pbft/config.hpp"
#include "replica/membership.hpp"

namespace breakwater::audit {

// How to read a group's histories. The roster must outlive it.
struct Reading {
  const Roster& roster;
  SlotDecoder decode;
  GroupRules rules;
};

// The settings and the checker for a group's signatures. The checker must outlive this struct.
struct SignedGroup {
  const SignatureChecker& checker;
  pbft::Config config;  // `self` is meaningless here
  // Makes a checker that uses the keys of another roster, which must outlive it. Empty if the keys do not come from a
  // roster, as in the simulator.
  std::function<std::unique_ptr<const SignatureChecker>(const Roster&)> checker_by = {};
};

struct Group {
  Reading reading;
  std::optional<SignedGroup> signatures;  // nothing where replicas sign nothing
};

// A group's keys according to one history: the initial keys, and the keys from its readmissions. Histories share
// nothing, so the claims of one store cannot affect how another is judged. One thread.
class Keyring {
 public:
  Keyring(const Group& group, const Roster& known) : roster_(known.apart()) {
    if (!group.signatures) return;
    const SignedGroup& given = *group.signatures;
    if (given.checker_by) checker_ = given.checker_by(roster_);
    signatures_.emplace(checker_ ? *checker_ : given.checker, given.config);
    signatures_->config.incarnations = roster_.incarnations();
  }
  Keyring(const Keyring&) = delete;
  Keyring& operator=(const Keyring&) = delete;

  Roster& roster() { return roster_; }
  const SignedGroup* signatures() const { return signatures_ ? &*signatures_ : nullptr; }

 private:
  Roster roster_;
  std::unique_ptr<const SignatureChecker> checker_;
  std::optional<SignedGroup> signatures_;
};

}  // namespace breakwater::audit

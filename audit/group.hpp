// The settings and keys needed to read and check a group's stores.
#pragma once

#include <optional>

#include "audit/decided_slot.hpp"
#include "crypto/roster.hpp"
#include "pbft/config.hpp"
#include "replica/application.hpp"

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
};

struct Group {
  Reading reading;
  std::optional<SignedGroup> signatures;  // nothing where replicas sign nothing
};

}  // namespace breakwater::audit

// The faults of a real store's files, in the simulator (lab/sim/disk/real_store.hpp). A liar has no files to hit.
#pragma once

#include "lab/fault/kind.hpp"
#include "lab/sim/disk/file_damage.hpp"

namespace breakwater::fault {

inline Check require_files(const Group& group, const Kind& kind) {
  if (group.options.real_stores) return std::nullopt;
  return Refusal{"", fmt::format("\"{}\" needs stores in files; add real_stores = true to [simulator]", kind.name)};
}

struct DamageFiles {
  // What the replica does meanwhile. If it is killed or stopped, it stays down.
  enum class State : std::uint8_t { killed, stopped, running };
  enum class IfFatal : std::uint8_t { stays, passes };  // see RealStore::damage()
  ReplicaId replica;
  sim::FileDamage how = sim::FileDamage::flip;
  State state = State::killed;
  IfFatal if_fatal = IfFatal::stays;
  std::uint64_t seed = 0;

  static constexpr Kind kKind{.name = "damage-files", .damages_store = true, .needs_files = true};
  static constexpr std::array<std::string_view, 7> kWays = {
      "flip", "zeros", "ones", "lost-write", "misdirected-write", "older-data", "older-log"};
  static constexpr std::array<std::string_view, 3> kStates = {"killed", "stopped", "running"};
  static constexpr std::array<std::string_view, 2> kFates = {"stays", "passes"};
  static void fields(auto& f, auto& visit) {
    visit(kReplica, f.replica), visit({.key = "how", .words = kWays}, f.how);
    visit({.key = "while", .words = kStates}, f.state), visit({.key = "if_fatal", .words = kFates}, f.if_fatal);
    visit({"seed"}, f.seed);
  }
  static Check check(const Group& group) { return require_files(group, kKind); }
  std::string describe(const Group& group) const {
    constexpr std::array kDoes = {"has a bit of its store flipped",
                                  "has a block of its store filled with zeros",
                                  "has a block of its store filled with ones",
                                  "loses a write to its store",
                                  "has a write to its store misdirected",
                                  "gets an older data.mdb",
                                  "gets an older write-ahead log"};
    return group.does(
        replica, fmt::format("{}, while it is {}", kDoes[std::to_underlying(how)], kStates[std::to_underlying(state)]));
  }
  bool apply(sim::Cluster& world) const;
};

struct PowerCut {
  ReplicaId replica;
  std::uint64_t skip = 0;

  static constexpr Kind kKind{.name = "power-cut", .is_counted_later = true, .needs_files = true};
  static void fields(auto& f, auto& visit) { visit(kReplica, f.replica), visit({"skip"}, f.skip); }
  static Check check(const Group& group) { return require_files(group, kKind); }
  std::string describe(const Group& group) const {
    return group.does(replica, fmt::format("will lose its power in the write after the next {}", skip));
  }
  void apply(sim::Cluster& world) const;
};

struct NoRoom {
  ReplicaId replica;

  static constexpr Kind kKind{.name = "no-room", .needs_files = true};
  static void fields(auto& f, auto& visit) { visit(kReplica, f.replica); }
  static Check check(const Group& group) { return require_files(group, kKind); }
  std::string describe(const Group& group) const { return group.does(replica, "has no room for a copy of its store"); }
  bool apply(sim::Cluster& world) const;
};

struct Scrub {
  ReplicaId replica;

  static constexpr Kind kKind{.name = "scrub", .needs_files = true};
  static void fields(auto& f, auto& visit) { visit(kReplica, f.replica); }
  static Check check(const Group& group) { return require_files(group, kKind); }
  std::string describe(const Group& group) const { return group.does(replica, "scrubs its store"); }
  bool apply(sim::Cluster& world) const;
};

}  // namespace breakwater::fault

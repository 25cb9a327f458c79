// The content of a scenario file (docs/scenarios.md): a group, rules for messages, steps, and the expected outcome.
#pragma once

#include <algorithm>
#include <variant>

#include "breakwater/booking.hpp"
#include "lab/lab_descriptor.hpp"
#include "lab/sim/cluster/options.hpp"
#include "lab/sim/plan/faults.hpp"

namespace breakwater::scenario {

// When a step happens. Steps happen in the order of the file, so a step also waits for the one before it.
struct Trigger {
  enum class Kind : std::uint8_t {
    at_slot,   // a correct replica has executed this slot; 0 is before the first request
    at_view,   // a correct replica is in this view or term, or is changing to it
    at_ms,     // since the start
    after_ms,  // since the step before
  };
  Kind kind = Kind::after_ms;
  std::uint64_t value = 0;
};

// The process dies at once.
struct Crash {
  ReplicaId replica;
};
// The process starts again; if it runs, it dies first. With amnesia, a Byzantine replica keeps only its key.
struct Restart {
  ReplicaId replica;
  bool amnesia = false;
};
// Replicas hear only their own group; one that is in no group is alone. Clients reach all. If a replica with a Twin is
// listed twice, the second mention is the twin; if once, both are in that group. This replaces an earlier partition.
struct Partition {
  std::vector<std::vector<ReplicaId>> groups;

  // Two processes hear each other if they get the same number.
  std::uint32_t side_of(ReplicaId id, bool is_twin) const {
    std::optional<std::uint32_t> side;
    for (std::uint32_t group = 0; group < groups.size(); ++group) {
      if (std::ranges::count(groups[group], id) > 0 && (is_twin || !side)) side = group;
    }
    return side.value_or(static_cast<std::uint32_t>(groups.size()) + id.value);
  }
};
// Ends the partition, and all other faults of links.
struct Heal {};
// A Byzantine replica plays this strategy from now on, as --byzantine takes it. "none" ends it.
struct SetStrategy {
  ReplicaId replica;
  std::string name;

  std::string text() const { return name == "none" ? "" : name; }  // empty if the strategy ends
};
// A second process starts with the key of a Byzantine replica and a copy of its store.
struct Twin {
  ReplicaId replica;
};
// A client sends a command. The run does not wait for the answer. Client 0 is the operator.
struct Book {
  ClientId client;
  booking::Command command;
  std::string text = {};  // replaces `command` for a simulated service other than the bookings; not in files
};
// Every replica that is down restarts, the network heals, and all other faults end. Strategies stay.
struct Recover {};

struct Step {
  Trigger when;
  // A sim::FaultEvent runs on real processes only if it is a fault of links. Its `at_ms` is not used.
  std::variant<Crash, Restart, Partition, Heal, SetStrategy, Twin, Book, Recover, sim::FaultEvent> action;
};

inline bool is_book(const Step& step) { return std::holds_alternative<Book>(step.action); }
// If a scenario has more `book` steps than this, its description only counts them.
inline constexpr std::ptrdiff_t kListedBooks = 20;

// The expected outcome of a run. A field without a value is not checked.
struct Expectation {
  std::optional<bool> safe, live;
  std::optional<std::set<ReplicaId>> convicted;
  std::optional<bool> stalled = {};
  std::optional<adversary::Range> p50_ms = {}, max_ms = {}, view = {};
  std::optional<bool> told_twice = {};
  bool operator==(const Expectation&) const = default;
};

// The texts with which the lab's page teaches a scenario. Each is one paragraph.
struct Lesson {
  std::string question, goal, why;
  std::vector<std::string> hints = {};
  std::string rule = {}, place = {};  // the rule of PBFT that it is about, and "FILE, FUNCTION" in our source
  std::size_t given_rules = 0;        // the student begins with this many of the first rules
};

struct Scenario {
  std::string title, source;  // both may be empty
  std::string explanation;    // the comment at the top of the file; to_toml() leaves it out
  std::string mutant;         // the bug that all replicas have (mutants.hpp), or empty
  // `engine`, `replicas` and `seed` are keys of the file's top level. All others are in the table [simulator].
  sim::ClusterOptions options;
  std::set<ReplicaId> byzantine;  // only these may lie; there may be more than f
  std::uint64_t slots = 20;       // the default load runs up to this slot; 0: only `book` steps send commands
  std::vector<adversary::Rule> rules;
  std::vector<Step> steps;
  Expectation expect;
  std::optional<Lesson> lesson;  // to_toml() leaves it out
};

inline Scenario without_mutant(Scenario scenario) {
  scenario.mutant.clear();
  return scenario;
}

}  // namespace breakwater::scenario

// What must always hold in a correct replica, whatever others send. OSDI '99, sections 4.2 to 4.4.
#pragma once

#include <map>
#include <optional>

#include "pbft/config.hpp"
#include "pbft/state/slot.hpp"

namespace breakwater::pbft {

// Checks the engine's state, and how it has changed since the previous check. One thread.
class Invariants {
 public:
  struct State {
    ViewNumber view;
    bool is_changing_view = false, is_quarantined = false;
    SequenceNumber low_watermark, delivered, executed;
  };
  using Log = std::map<SequenceNumber, Slot>;

  // Returns the rule that is broken, or null. It reads `log` only if Config::checks_all_invariants is set.
  const char* check(const Config& config, const State& now, const Log& log);

 private:
  // What this replica has promised in one slot.
  struct Promises {
    std::optional<std::pair<ViewNumber, Digest>> accepted;
    std::optional<ViewNumber> prepared;
    std::optional<Digest> committed;

    const char* follow(const Slot& slot);
  };
  const char* check_log(const Config& config, const State& now, const Log& log);

  std::optional<State> before_;
  std::map<SequenceNumber, Promises> promises_;  // between the watermarks
};

}  // namespace breakwater::pbft

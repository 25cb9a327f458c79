// Why a replica left its last view.
#pragma once

#include <cstdint>
#include <string_view>

namespace breakwater {

enum class ViewChangeReason : std::uint8_t {
  none,               // the replica only followed a new-view, or has not left a view
  planned_hand_over,  // no failure: the primary has led for its tenure, or another can do it better
  before_restart,
  restarted_as_primary,
  request_timeout,
  new_view_timeout,
  unusable_new_view,
  primary_lies,
  primary_overstays,
  primary_left,  // the primary has asked for a later view
  primary_disconnected,
  others_left,
  primary_slow,
  election,  // Raft
};
inline constexpr ViewChangeReason kLastViewChangeReason = ViewChangeReason::election;

constexpr std::string_view name_of(ViewChangeReason reason) {
  switch (reason) {
    case ViewChangeReason::none: break;
    case ViewChangeReason::planned_hand_over: return "planned hand-over";
    case ViewChangeReason::before_restart: return "before this replica restarted";
    case ViewChangeReason::restarted_as_primary: return "it restarted while it led";
    case ViewChangeReason::request_timeout: return "a request waited too long";
    case ViewChangeReason::new_view_timeout: return "its new-view did not come in time";
    case ViewChangeReason::unusable_new_view: return "nobody can follow its new-view";
    case ViewChangeReason::primary_lies: return "its primary lies";
    case ViewChangeReason::primary_overstays: return "its primary did not hand over";
    case ViewChangeReason::primary_left: return "its primary has left it";
    case ViewChangeReason::primary_disconnected: return "the connection to its primary closed";
    case ViewChangeReason::others_left: return "others left it";
    case ViewChangeReason::primary_slow: return "its primary was slower than usual";
    case ViewChangeReason::election: return "an election";
  }
  return "";
}

}  // namespace breakwater

// How a command describes itself. Its bytes, its JSON, its flags, and its codec tests all follow from this.
#pragma once

#include <cstdint>
#include <string_view>
#include <type_traits>

#include "core/state_machine.hpp"

namespace breakwater::booking {

enum class Effect {
  reads,          // changes nothing, and an engine may answer it without a slot
  needs_slot,     // the usual case
  fences_others,  // takes a lease or a shard, or ends an epoch, so that other writers are refused
};

struct Kind {
  std::uint8_t number;    // the first byte; never reuse one
  std::string_view name;  // the subcommand of `book`, and "kind" in JSON
  Effect effect;
  std::string_view shown_by;  // the flag of `book show` that tells whether it happened; empty: just ask again
  std::string_view help;
  std::uint32_t since_rules = kOldestRules;  // under earlier rules it is `malformed`, as it is for an older program
};
inline constexpr std::uint8_t kGuardNumber = 7;  // no command may have it

// A command's fields() calls visit(Field, member) for each member except the guard, in the order of the bytes.
struct Field {
  const char* name;  // the key in JSON; the flag is the same with '-' for '_'
  const char* help;
  bool is_required;  // on the command line; JSON leaves out an optional field that is empty
};
constexpr Field field(const char* name, const char* help = "") { return {name, help, true}; }
constexpr Field optional_field(const char* name, const char* help = "") { return {name, help, false}; }

template <class C, class... Others>
concept OneOf = (std::is_same_v<C, Others> || ...);

}  // namespace breakwater::booking

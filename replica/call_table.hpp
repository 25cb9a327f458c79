// The idempotency table: replicated state with the first outcome of each call that has a key (docs/design/calls.md).
//
// Older protocol versions promise less. Version 6 does not store `deadline_too_far`. It renews a record only if the
// table has room and the deadline is near, so a repeat with a later deadline can get `deadline_passed` afterwards.
// Version 5 keeps a record for `idempotency_window`, whatever its deadline, and has no reserve.
#pragma once

#include "breakwater/state_machine.hpp"
#include "core/sessions/call.hpp"
#include "core/sessions/expiring_table.hpp"
#include "replica/window_history.hpp"

namespace breakwater {

// A record holds a digest of the call's commands, then the CallResult that later attempts get. A follow-up is a command
// that continues or finishes earlier work; a reserve keeps its record if the table is full. Leaf keys begin with "c"
// (records), "r" (reserve), "d" (refused deadlines) or "w" (the WindowHistory). Deterministic; one thread.
class CallTable {
 public:
  // Longer results are not kept, so that no leaf grows large. A later attempt then learns only that the call executed.
  static constexpr std::size_t kMaxResultBytes = 256 * 1024;

  struct Attempt {
    Attempt(const CallHeader& header, std::span<const ByteView> of_call, const CommandContext& context);
    std::span<const ByteView> commands;
    AgreedTime deadline;
    std::optional<Digest> key;  // the digest of the client's id and the idempotency key
    Digest fingerprint;
  };

  // Call it before each slot's requests. `before` is the previous slot's agreed time. The context's client is ignored.
  void begin_slot(AgreedTime before, const CommandContext& context);
  // If the attempt's commands must not run, returns the result for its call header. Otherwise the caller runs them, and
  // then calls remember() if the attempt has a key and does not turn out to be `busy`.
  std::optional<Applied> admit(const Attempt& attempt, const StateMachine& service, const CommandContext& context);
  // `result` is the encoded CallResult for later attempts.
  void remember(const Attempt& attempt, const CommandContext& context, ByteView result);

  // For a restore that sets agreed time back, from `from` to the time of the context (docs/design/restore.md, "Wrong
  // clocks"). Drops the records that had expired. Then call keep_refusing() for each attempt in the old group's last
  // slots.
  void set_time_back(AgreedTime from, const CommandContext& context);
  // If the attempt's deadline had passed at `from`, makes sure that its key has a record until a window after it.
  void keep_refusing(const Attempt& attempt, AgreedTime from, const CommandContext& context);

  // How near the busiest client is to its limit: 0 in an empty table, and 1 when only its follow-ups still run.
  double usage(const ServiceSettings& settings, AgreedTime now) const;

  // As in StateMachine (breakwater/state_machine.hpp).
  bool owns(ByteView key) const;
  std::vector<Bytes> take_changed();
  std::optional<Bytes> leaf(ByteView key) const;
  bool load_leaf(ByteView key, ByteView value);

 private:
  Applied repeat(const ExpiringTable::Entry& first, const Attempt& attempt, const CommandContext& context);
  // Extends the record's life to suit this attempt's deadline. Returns `answer`, or a refusal in its place.
  Applied renew(Applied answer, const ExpiringTable::Entry& first, const Attempt& attempt,
                const CommandContext& context);
  // Takes the place of renew() without ProtocolRules::always_renews_keys.
  Applied renew_if_room(Applied answer, const ExpiringTable::Entry& first, const Attempt& attempt,
                        const CommandContext& context);
  bool was_too_far(const Attempt& attempt, AgreedTime now) const;
  Applied refuse_as_too_far(const Attempt& attempt, const CommandContext& context);
  bool may_have_forgotten(AgreedTime deadline, const CommandContext& context) const;
  bool make_room(const Attempt& attempt, const StateMachine& service, const CommandContext& context);

  ExpiringTable records_{"c"}, reserve_{"r"};
  ExpiringTable far_deadlines_{"d"};  // an empty record for each key and deadline that got deadline_too_far
  WindowHistory windows_;
  bool are_windows_changed_ = false;
};

}  // namespace breakwater

// What differs between the protocol versions. A slot must execute as it first did, in every later release. So a rule
// that changes a result or the state gets a flag here, and its old form stays. A new command names its first
// version itself, in its kKind.
#pragma once

#include "breakwater/state_machine.hpp"

namespace breakwater {

struct ProtocolRules {
  std::uint32_t version;

  // Release 1.0.0 made groups of version 5. Release 2.0.0 added version 6.
  bool keys_outlast_deadlines = version >= 6;  // before, a key lasted one window, and any deadline was taken
  bool has_reserve = version >= 6;             // before, a full idempotency table refused follow-ups too
  bool pages_by_expiry = version >= 6;         // before, an ExpiringTable appended each record to its last page
  bool always_cancels = version >= 6;          // before, too many tombstones refused a cancellation, and not a sale
  bool suggests_splits = version >= 6;         // before, a stay that fitted no single suite was sold_out
  bool checks_new_client_keys = version >= 6;  // before, the group took any key for a client

  // Release 2.1.0 added version 7.
  bool always_renews_keys = version >= 7;       // before, a repeat needed room and a near deadline to renew its key
  bool remembers_far_deadlines = version >= 7;  // before, deadline_too_far was not stored
  bool doubts_early_deadlines = version >= 7;   // before, a deadline earlier than the first slot was never too old
  bool shares_among_clients = version >= 7;  // before, one client could fill a table, a waitlist or the expired holds
  bool charges_full_work = version >= 7;     // before, a further voyage cost 1, and merges and jumps were free
  bool bounds_splits = version >= 7;         // before, each guest's run was searched in full, and any size was kept
};

inline ProtocolRules rules_of(const CommandContext& context) { return {context.protocol_version}; }

}  // namespace breakwater

// What an export says about its store, and about the moment at which it was made.
#pragma once

#include "audit/audited_group.hpp"

namespace breakwater::audit {

// Only `evidence` is proof. The other fields are claims of the host that made the export. A restore uses them to
// refuse, or to promise less, and never to choose a slot or a setting.
struct Origin {
  AgreedTime made_at;               // by that host's clock
  SharedSettings settings;          // the group's first settings; each later configuration carries its own
  std::optional<Digest> last_root;  // of the state after the last decided slot; nothing if the service failed before
  std::optional<Digest> votes_in;   // the name of the configuration in which the store votes
  SequenceNumber group_slot;        // when the export began, the group had decided at least this slot
  std::uint64_t transactions = 0;   // how many transactions the store had committed
  bool was_live = false;            // the store's owner or a quorum was running during the export
  bool was_cut_off = false;         // the host reached no quorum, so the group may be past `group_slot`
  bool is_old_copy = false;         // the store may lack votes that its replica has sent
  bool is_incomplete = false;       // the store was damaged
  bool is_marked_as_liar = false;   // its replica was told to lie or ran a mutant, with its present keys
  std::vector<Bytes> evidence;      // one piece against each convicted member
};

// made_at u64 | count u32 of settings, two texts each | last_root and votes_in: present u8, and 32 if so | group_slot
// u64 | transactions u64 | the five flags, u8 each | count u32 of evidence, a blob each.
void encode_origin(Writer& out, const Origin& origin);
Origin decode_origin(Reader& in);

// Reads `settings`, `votes_in`, `transactions` and `evidence`, if the store has them. `group` must have a chain.
Origin origin_of(const Store& store, const AuditedGroup& group);

// Returns the present member that this evidence convicts, unless it has been replaced or pardoned since.
std::optional<ReplicaId> member_convicted_by(ByteView evidence, const AuditedGroup& group);

}  // namespace breakwater::audit

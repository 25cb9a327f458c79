// The records of Table::journal: what a replica must remember to never contradict what it sent.
//
// Keys (sequence numbers big-endian), and values:
//   'V'                     view u64, changing u8, own view-change (statement, body blob; absent: no bytes), new-view
//                           in the same form. In view 0, only a primary that has proposed has this record
//   'S'                     the stable checkpoint's certificate
//   'k' sequence            own checkpoint's statement
//   's' sequence 'a'        accepted pre-prepare, then own prepare's statement if one was sent
//   's' sequence 'b' digest a batch body (canonical)
//   's' sequence 'c'        prepared certificate, then own commit's statement
// The records of one slot are adjacent, so that a transaction touches few pages.
#pragma once

#include <optional>
#include <variant>

#include "core/engine/record.hpp"
#include "pbft/messages.hpp"

namespace breakwater::pbft::journal {

struct View {
  ViewNumber view;
  bool is_changing;
  ViewChangePtr own_view_change;  // the replica's latest view-change, or null
  NewViewPtr new_view;            // null in view 0, and during a view change
};
struct Stable {
  Certificate votes;
};
struct OwnCheckpoint {
  SignedStatement vote;  // unsigned if the replica was not allowed to sign
};
struct Accepted {
  SignedStatement pre_prepare;
  std::optional<SignedStatement> own_prepare;
};
struct Body {
  SequenceNumber sequence;
  BatchPtr batch;
};
struct Prepared {
  PreparedCertificate certificate;
  SignedStatement own_commit;
};
// Recovery replays the entries in the order of these types.
using Entry = std::variant<View, Stable, Accepted, Body, Prepared, OwnCheckpoint>;

Record record_of(const Entry& entry);
// Returns nothing for an unknown key or a malformed value. Verifies no signature.
std::optional<Entry> read(ByteView key, ByteView value);

Bytes stable_key();
Bytes checkpoint_key(SequenceNumber n);
Bytes accepted_key(SequenceNumber n);
Bytes body_key(SequenceNumber n, const Digest& digest);
Bytes prepared_key(SequenceNumber n);
// Returns 0 for a key without a sequence number.
SequenceNumber slot_of_key(ByteView key);

}  // namespace breakwater::pbft::journal

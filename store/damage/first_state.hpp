// Tells the copy of a restored group's first state, which only audits read, from the promises beside it.
#pragma once

#include "store/layout.hpp"

namespace breakwater {

// Whether this record of Table::meta belongs to that copy. If its key is damaged, its checksum tells.
inline bool is_first_state(ByteView key, ByteView sealed) {
  if (as_text(key).starts_with(kFirstStateKey)) return true;
  if (key.size() < kFirstStateKey.size()) return false;
  const Bytes restored = Writer().raw(as_bytes(kFirstStateKey)).raw(key.subspan(kFirstStateKey.size())).take();
  return unseal_value(Table::meta, restored, sealed).has_value();
}

}  // namespace breakwater

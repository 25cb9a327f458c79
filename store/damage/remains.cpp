#include "store/damage/remains.hpp"

#include <algorithm>
#include <utility>

#include "store/layout.hpp"

namespace breakwater {

namespace {
ByteView checksum_in(ByteView sealed) { return sealed.first(std::min(sealed.size(), kChecksumBytes)); }
}  // namespace

Remains remains_of(const Disk& disk) {
  return [&disk](Table table, const RecordVisitor& visit) {
    if (!disk.scan(table, {}, visit)) visit({}, {});
  };
}

// Damage to a single record usually spares its key or its checksum, and either tells that record from any other.
bool Hole::may_have_held(Table table, ByteView its_key, ByteView value) const {
  if (as_text(its_key) <= as_text(after) || (!before.empty() && as_text(its_key) >= as_text(before))) return false;
  if (records != 1 || has_unreadable_part || std::ranges::equal(its_key, key)) return true;
  return std::ranges::equal(checksum_in(seal_value(table, its_key, value)), checksum);
}

bool any_may_have_held(std::span<const Hole> holes, Table table, ByteView key, ByteView value) {
  return std::ranges::any_of(holes, [&](const Hole& hole) { return hole.may_have_held(table, key, value); });
}

bool RecordSieve::add(ByteView key, ByteView sealed) {
  const bool is_counted = !key.empty() && !is_head(table_, key);
  if (is_counted) shown_.add(sealed);
  if (as_text(key) <= as_text(last_key_) || !unseal_value(table_, key, sealed)) {
    add_damage(key, sealed);
    return false;
  }

  last_key_.assign(key.begin(), key.end());
  if (std::exchange(is_in_hole_, false)) holes_.back().before = last_key_;
  if (is_counted) intact_.add(sealed);
  return true;
}

void RecordSieve::add_damage(ByteView key, ByteView sealed) {
  if (!std::exchange(is_in_hole_, true) && holes_.size() < kMaxHoles) holes_.push_back({.after = last_key_});
  Hole& hole = holes_.back();
  hole.before.clear();
  if (key.empty()) {
    hole.has_unreadable_part = true;
  } else if (hole.records++ == 0) {
    hole.key.assign(key.begin(), key.end());
    const ByteView checksum = checksum_in(sealed);
    hole.checksum.assign(checksum.begin(), checksum.end());
  }
}

}  // namespace breakwater

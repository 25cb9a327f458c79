#include "raft/archive.hpp"

#include "core/assert.hpp"
#include "core/engine/retention.hpp"

namespace breakwater::raft {

namespace {
Bytes archive_key(SequenceNumber n) { return Writer().ordered_u64(n.value).take(); }
}  // namespace

void Archive::add(SequenceNumber n, const Entry& entry) {
  BW_ASSERT(n == last_added_.next());
  last_added_ = n;
  unwritten_.push_back({Table::archive, archive_key(n), encode_archived({n, entry})});
  if (first_.value == 0) first_ = n;

  const auto erase = [&](SequenceNumber old) {
    unwritten_.push_back({Table::archive, archive_key(old), std::nullopt});
  };
  expire_slots(oldest_, n, first_kept(n, retention_), erase);
  first_ = std::max(first_, oldest_);
}

void Archive::restart_at(SequenceNumber n) {
  unwritten_.clear();  // the snapshot covers these slots
  oldest_ = first_ = last_written_ = last_added_ = n;
}

void Archive::write(Outbox& outbox) {
  for (Record& record : unwritten_) outbox.persist(std::move(record));
  unwritten_.clear();
  last_written_ = last_added_;
  is_due_ = false;
}

void Archive::join_transaction(Outbox& outbox) {
  if (outbox.has_records() && (is_due_ || unwritten_.size() >= kMaxUnwrittenRecords)) write(outbox);
}

void Archive::tick(Outbox& outbox) {
  if (is_due_) write(outbox);
  is_due_ = !unwritten_.empty();
}

}  // namespace breakwater::raft

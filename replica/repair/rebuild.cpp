#include "replica/repair/rebuild.hpp"

#include <deque>

#include "core/assert.hpp"
#include "core/mutant.hpp"
#include "replica/engine_descriptor.hpp"
#include "replica/repair/lost_slots.hpp"
#include "replica/superseded_history.hpp"
#include "store/damage/first_state.hpp"
#include "store/memory_disk.hpp"
#include "store/repair.hpp"

namespace breakwater {

namespace {

class Rebuilder {
 public:
  Rebuilder(const Remains& remains, const RecordSink& keep) : remains_(remains), keep_(keep) {}

  Verdict run(AgreedTime now) {
    if (!read_meta()) return Refused::damaged_meta;
    if (!complete_journal() && !mutant(Mutant::lost_vote_repaired)) return Refused::damaged_journal;
    const LostSlots lost = lost_slots();
    if (!journals_keep_slots() && lost.may_lack_more) return Refused::unknown_last_slot;

    const Record history = sealed(one_more_repair(repair_history_of(*meta_), now));
    copy(Table::meta, [&](ByteView key) {
      return !is_head(Table::meta, key) && as_text(key) != Losses::kKey && as_text(key) != as_text(history.key);
    });
    copy(Table::journal);
    for (const Record& record : completed_journal_) add(record);
    copy_archive(lost);
    copy_state();
    for (const Table table : {Table::evidence, Table::transcripts}) result_.dropped += missing_in(table, copy(table));
    add(history);
    if (losses_.any()) add(sealed(losses_record(losses_)));

    BW_ASSERT(rebuilt_.of(Table::journal) == head_.of(Table::journal) || mutant(Mutant::lost_vote_repaired));
    BW_ASSERT(rebuilt_.of(Table::leaves) == head_.of(Table::leaves) || losses_.lacks_leaves);
    rebuilt_.transactions = head_.transactions + 1;
    if (keep_) keep_(sealed({Table::meta, head_key(), encode(rebuilt_)}));
    return result_;
  }

 private:
  void add(const Record& record) { add(record.table, record.key, *record.value); }
  void add(Table table, ByteView key, ByteView sealed) {
    rebuilt_.of(table).add(sealed);
    result_.bytes += key.size() + sealed.size();
    if (keep_) keep_(copy_record(table, key, sealed));
  }
  RecordSieve sift(Table table, const std::function<void(ByteView key, ByteView sealed, bool is_intact)>& visit) const {
    RecordSieve sieve(table);
    remains_(table, [&](ByteView key, ByteView sealed) {
      visit(key, sealed, sieve.add(key, sealed));
      return true;
    });
    return sieve;
  }
  RecordSieve copy(Table table, const std::function<bool(ByteView key)>& is_kept = {}) {
    return sift(table, [&](ByteView key, ByteView sealed, bool is_intact) {
      if (is_intact && (!is_kept || is_kept(key))) add(table, key, sealed);
    });
  }
  std::uint64_t missing_in(Table table, const RecordSieve& sieve) const {
    const std::uint64_t counted = head_.of(table).records();
    return counted - std::min(counted, sieve.intact().records());
  }

  // Each record of Table::meta counts as a promise, except the copy of a first state. If only that is damaged, the
  // stored checksums must still add up to the head's sum, which shows that no other record is missing. If its
  // checksum is the damaged part, the one that its value gives must do that.
  bool read_meta() {
    std::vector<Record> records;
    bool is_promise_damaged = false;
    TableDigest resealed;
    const RecordSieve sieve = sift(Table::meta, [&](ByteView key, ByteView sealed, bool is_intact) {
      if (!is_head(Table::meta, key) && sealed.size() >= kChecksumBytes)
        resealed.add(seal_value(Table::meta, key, sealed.subspan(kChecksumBytes)));
      if (is_first_state(key, sealed)) return;
      if (is_intact) records.push_back(copy_record(Table::meta, key, sealed));
      else is_promise_damaged = true;
    });
    if (!meta_disk_.commit(records)) return false;
    const auto meta = Store::open_any(meta_disk_);
    if (!meta) return false;

    head_ = meta_.emplace(*meta).head();
    const auto earlier = losses_of(*meta_);
    if (!earlier) return false;
    losses_ = *earlier;
    checkpoint_ = checkpoint_of(*meta_).value();
    result_.dropped = missing_in(Table::meta, sieve);
    const TableDigest& sum = head_.of(Table::meta);
    return sieve.intact() == sum || (!is_promise_damaged && (sieve.shown() == sum || resealed == sum));
  }

  // Most bytes of a journal are batches that the archive has too. The head's sum decides whether such copies make the
  // journal exactly what it was. A hole at the journal's beginning also fits older slots, so the last copies count.
  bool complete_journal() {
    const RecordSieve journal = sift(Table::journal, [](ByteView, ByteView, bool) {});
    const std::uint64_t missing = missing_in(Table::journal, journal);
    const auto add_copies = [&](ByteView key, ByteView stored, bool is_intact) {
      for (const EngineDescriptor* const engine : engines()) {
        if (!is_intact || engine->proofs.copy_in_journal == nullptr) continue;
        const std::optional<Record> copy = engine->proofs.copy_in_journal(*unseal_value(Table::archive, key, stored));
        if (!copy || !any_may_have_held(journal.holes(), Table::journal, copy->key, *copy->value)) continue;
        completed_journal_.push_back(sealed(*copy));
        if (completed_journal_.size() > missing) completed_journal_.pop_front();
      }
    };
    if (missing > 0) sift(Table::archive, add_copies);

    TableDigest digest = journal.intact();
    for (const Record& record : completed_journal_) digest.add(*record.value);
    return digest == head_.of(Table::journal);
  }

  LostSlots lost_slots() const {
    SlotRanges known = losses_.slots;
    const RecordSieve sieve = sift(Table::archive, [&](ByteView key, ByteView, bool is_intact) {
      if (const auto n = is_intact ? sequence_of_key(key) : std::nullopt) known.add(*n, *n);
    });
    if (sieve.intact() == head_.of(Table::archive)) return {};
    return find_lost_slots(
        {known, sieve.holes(), missing_in(Table::archive, sieve), checkpoint_, installed_checkpoints(*meta_).value()});
  }

  void copy_archive(const LostSlots& lost) {
    for (const auto& [first, last] : lost.slots.ranges()) losses_.slots.add(first, last);
    if (lost.first_kept.value > 0) losses_.slots.remove(SequenceNumber(0), SequenceNumber(lost.first_kept.value - 1));
    copy(Table::archive, [&](ByteView key) { return sequence_of_key(key) >= lost.first_kept; });
  }

  void copy_state() {
    const RecordSieve leaves = copy(Table::leaves);
    if (leaves.intact() != head_.of(Table::leaves)) {
      losses_.lacks_leaves = true;
      losses_.holes.append_range(leaves.holes());
      if (losses_.holes.size() > 2 * RecordSieve::kMaxHoles) losses_.holes = {Hole{.has_unreadable_part = true}};
    }
    if (losses_.lacks_leaves) copy(Table::staging);

    losses_.lacks_root = checkpoint_.value > 0;
    copy(Table::roots, [&](ByteView key) {
      if (sequence_of_key(key) == checkpoint_) losses_.lacks_root = false;
      return true;
    });
  }

  const Remains& remains_;
  const RecordSink& keep_;
  MemoryDisk meta_disk_;  // the intact records of Table::meta, without the first state
  std::optional<Store> meta_;
  StoreHead head_, rebuilt_;  // of the damaged store, and of the result
  SequenceNumber checkpoint_;
  Repairable result_;
  Losses& losses_ = result_.losses;
  std::deque<Record> completed_journal_;  // the records that were missing
};

}  // namespace

bool journals_keep_slots() {
  return std::ranges::all_of(engines(), [](const auto* engine) { return engine->proofs.copy_in_journal != nullptr; });
}

Verdict rebuild_store(const Remains& remains, const RecordSink& keep, AgreedTime now) {
  return Rebuilder(remains, keep).run(now);
}

}  // namespace breakwater

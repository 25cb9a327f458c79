#include "audit/store_report.hpp"

#include <fmt/format.h>
#include <algorithm>

#include "core/text/plural.hpp"
#include "crypto/hash/merkle.hpp"
#include "replica/leaf_keys.hpp"
#include "store/repair.hpp"

namespace breakwater::audit {

namespace {

class StoreInspector {
 public:
  StoreInspector(const AuditedGroup& group, const Store& store) : group_(group), store_(store) {}

  StoreReport run() {
    read_checkpoint();
    note_foreign_reconfigurations(group_, store_, findings_);
    if (group_.ever_signs()) read_certificate();
    compare_with_reconfiguration();
    read_archive();
    if (group_.ever_signs()) read_evidence();
    report_.signatures = signatures_.counts();
    report_.problems = findings_.lines();
    return std::move(report_);
  }

 private:
  void read_checkpoint() {
    const auto checkpoint = findings_.check(checkpoint_of(store_));
    StateTree tree;
    std::uint64_t leaves = 0;
    const auto scanned = store_.scan(Table::leaves, {}, [&](ByteView stored, ByteView value) {
      tree.put(leaf_key(stored), value);
      ++leaves;
      return true;
    });
    if (!scanned) findings_.add(scanned.error().message);
    if (!checkpoint || !scanned) return;
    if (checkpoint->value == 0) {
      if (leaves != 0) findings_.add("the store has a checkpoint's leaves, but no record of its slot");
      return;
    }
    report_.checkpoint = *checkpoint;
    report_.root = tree.root();
    const auto root = findings_.check(store_.get(Table::roots, sequence_key(*checkpoint)));
    if (root && (!*root || Digest::from(**root) != report_.root)) {
      findings_.add(fmt::format("the leaves of checkpoint {} do not hash to its root", checkpoint->value));
    }
  }

  void read_certificate() {
    const auto certificate = findings_.check(stable_certificate(store_, group_));
    if (!certificate || !*certificate) return;
    const Statement& stable = (*certificate)->statement;
    report_.stable_checkpoint = stable.sequence;
    if (!certifies_checkpoint(group_, **certificate)) {
      return findings_.add(fmt::format("the certificate of checkpoint {} does not hold", stable.sequence.value));
    }
    report_.checkpoint_is_certified = report_.checkpoint == stable.sequence && report_.root == stable.digest;
    if (report_.checkpoint == stable.sequence && !report_.checkpoint_is_certified) {
      findings_.add(fmt::format("this replica's state at checkpoint {} is not the one that its group certified",
                                stable.sequence.value));
    }
  }

  void compare_with_reconfiguration() {
    const Reconfiguration* const end = report_.checkpoint ? group_.of_slot(*report_.checkpoint).end : nullptr;
    if (end == nullptr || end->slot != report_.checkpoint) return;
    report_.checkpoint_is_certified = report_.root == end->root;
    if (report_.checkpoint_is_certified) return;
    findings_.add(fmt::format("this replica's state at slot {} is not the one that configuration {} began with",
                              end->slot.value, end->next.number));
  }

  void read_archive() {
    const auto visit = [&](const HistorySlot& slot) {
      if (slot.validity == SlotValidity::unproven) {
        findings_.add(fmt::format("the certificate of slot {} does not hold", slot.slot.sequence.value));
      }
      return true;
    };
    const HistoryReport history = walk_history(store_, group_, signatures_, findings_, visit);
    report_.first_slot = history.first;
    if (history.first) report_.last_slot = history.last;
  }

  void read_evidence() {
    signatures_.read_evidence(group_, store_, findings_);
    report_.evidence = signatures_.evidence().size();
    if (const std::uint64_t rejected = signatures_.counts().evidence_rejected; rejected != 0)
      findings_.add(plural(rejected, "piece of evidence convicts", "pieces of evidence convict") + " nobody");
  }

  const AuditedGroup& group_;
  const Store& store_;
  Signatures signatures_;
  Findings findings_;
  StoreReport report_;
};

}  // namespace

StoreReport read_store(const AuditedGroup& group, const Store& store) { return StoreInspector(group, store).run(); }

std::expected<std::optional<Certificate>, StoreError> stable_certificate(const Store& store,
                                                                         const ProofFormat& format) {
  if (format.stable_checkpoint_key == nullptr) return {};
  const auto value = store.get(Table::journal, format.stable_checkpoint_key());
  if (!value) return std::unexpected(value.error());
  if (!*value) return {};
  Reader in(**value);
  if (Certificate votes = decode_certificate(in); in.finished()) return votes;
  return std::unexpected(StoreError{store.where() + ": the stable checkpoint's certificate does not decode"});
}

std::expected<std::optional<Certificate>, StoreError> stable_certificate(const Store& store,
                                                                         const AuditedGroup& group) {
  for (const ProofFormat* format : group.formats()) {
    if (auto stable = stable_certificate(store, *format); !stable || *stable) return stable;
  }
  return {};
}

std::optional<Certificate> verified_stable_certificate(const Store& store, const Period& period) {
  const auto stable = stable_certificate(store, period.replay.format).value_or(std::nullopt);
  return stable && period.signatures->certifies_checkpoint(*stable) ? stable : std::nullopt;
}

SequenceNumber first_archived(const Store& store) {
  SequenceNumber first;
  const auto read = store.scan_keys(Table::archive, [&](ByteView key) {
    first = sequence_of_key(key).value_or(SequenceNumber());
    return false;
  });
  return read ? first : SequenceNumber();
}

SequenceNumber last_archived(const Store& store) {
  const Bytes key = store.last_key(Table::archive).value_or(std::nullopt).value_or(Bytes());
  return sequence_of_key(key).value_or(SequenceNumber());
}

bool begins_with_the_first_slot(const Store& store, SequenceNumber base) {
  return first_archived(store) == base.next();
}

std::expected<StoreEnd, StoreError> end_of(const Store& store, const AuditedGroup& group) {
  StoreEnd end;
  for (const Table table : {Table::archive, Table::roots}) {
    const auto last = store.last_key(table);
    if (!last) return std::unexpected(last.error());
    if (*last) end.decided = std::max(end.decided, sequence_of_key(**last).value_or(SequenceNumber(0)));
  }
  // A stable checkpoint replaces the votes below it. Damage to its record is ignored here, and reported elsewhere.
  const std::optional<Certificate> stable = stable_certificate(store, group).value_or(std::nullopt);
  end.known = std::max(end.decided, stable ? stable->statement.sequence : SequenceNumber(0));
  const auto read = store.scan_keys(Table::journal, [&](ByteView key) {
    for (const ProofFormat* format : group.formats()) end.known = std::max(end.known, format->slot_of_journal_key(key));
    return true;
  });
  if (!read) return std::unexpected(read.error());
  return end;
}

bool certifies_checkpoint(const AuditedGroup& group, const Certificate& certificate) {
  const Period& period = group.of_slot(certificate.statement.sequence);
  return period.signatures && period.signatures->certifies_checkpoint(certificate);
}

}  // namespace breakwater::audit

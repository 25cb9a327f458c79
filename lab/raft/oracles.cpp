#include "lab/raft/oracles.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "raft/messages.hpp"

namespace breakwater::sim {

void RaftOracles::sent_message(ReplicaId id, std::optional<ReplicaId> to, const Message& message) {
  const auto* m = dynamic_cast<const raft::RaftMessage*>(&message);
  if (m == nullptr || m->sender() != id) return;
  // A message of an election may name a term that its sender has not entered.
  const bool is_vote = m->kind() == MessageKind::pre_vote || m->kind() == MessageKind::request_vote ||
                       m->kind() == raft::MessageKind::request_vote_result;
  if (!is_vote) terms_[id] = std::max(terms_[id], m->term);
  if (m->kind() == raft::MessageKind::append_entries || m->kind() == raft::MessageKind::install_snapshot) {
    check_leader(id, m->term);
  }
  // A replica counts as a leader if a correct replica follows it, even if it is a liar that this oracle cannot see.
  const auto* result = dynamic_cast<const raft::AppendEntriesResult*>(m);
  if (result != nullptr && result->success && to) leads(*to, m->term);
}

void RaftOracles::executed(ReplicaId id, const Committed& slot, const std::vector<Application::Answer>& answers) {
  committed_by_.try_emplace(slot.sequence, terms_[id]);
  committed_terms_.try_emplace(slot.sequence, slot.view);
  Oracles::executed(id, slot, answers);
  for (const auto& [sequence, early] : early_answers_) {
    if (sequence > slot.sequence) break;
    (void)check_answer(early.request, sequence, early.results, early.asked_after);
  }
  early_answers_.erase(early_answers_.begin(), early_answers_.upper_bound(slot.sequence));
}

void RaftOracles::answered(const Request& request, SequenceNumber sequence, const Results& results,
                           std::size_t asked_after) {
  if (is_executed(sequence)) return Oracles::answered(request, sequence, results, asked_after);
  early_answers_.emplace(sequence, EarlyAnswer{request, results, asked_after});
  note_answer({});
}

void RaftOracles::leads(ReplicaId id, ViewNumber term) {
  if (differs_from_first(leaders_, term, id))
    violated("election-safety",
             fmt::format("{} and {} both lead in term {}", text_of(id), text_of(leaders_[term]), term.value));
}

// Election safety: a term has one leader. Leader completeness: the leader has every entry committed in earlier terms.
void RaftOracles::check_leader(ReplicaId id, ViewNumber term) {
  leads(id, term);
  if (!led_.emplace(id, term).second) return;
  const auto& log = logs_[id];
  if (log.empty()) return;
  for (auto committed = decided().lower_bound(log.begin()->first); committed != decided().end(); ++committed) {
    const auto by = committed_by_.find(committed->first);
    if (by == committed_by_.end() || by->second >= term) continue;
    const auto own = log.find(committed->first);
    if (own == log.end() || own->second.digest != committed->second) {
      violated("leader-completeness", fmt::format("{} leads in term {} without the committed entry of {}", text_of(id),
                                                  term.value, text_of(committed->first)));
    }
  }
}

void RaftOracles::wrote(ReplicaId id, const Record& record) {
  if (record.table == Table::archive && record.value) {
    const auto slot = raft::decode_archived(*record.value);
    if (slot) agree(id, slot->sequence, digest_of(slot->entry));
  }
  if (record.table != Table::journal || record.key.empty() || record.key[0] != 'e') return;
  Reader key(ByteView(record.key).subspan(1));
  const SequenceNumber n(key.ordered_u64());
  if (!record.value) {
    note_loss(id, n);
    logs_[id].erase(n);
    return;
  }
  const auto entry = raft::decode_entry(*record.value);
  if (!entry) return violated("log-matching", text_of(id) + " wrote an entry that does not decode");
  // Only a leader of this entry's term can have made it, and that leader must have known what was committed before.
  const auto by = committed_by_.find(n);
  if (by != committed_by_.end() && entry->term > by->second) {
    violated("leader-completeness",
             fmt::format("{} took another entry for {} from the leader of term {}, which lacks the committed one",
                         text_of(id), text_of(n), entry->term.value));
  }
  check_entry(id, n, {entry->term, digest_of(*entry)});
}

void RaftOracles::rolled_back(ReplicaId id, const Disk& disk) {
  logs_[id].clear();
  (void)disk.scan(Table::journal, {}, [&](ByteView key, ByteView sealed) {
    if (const auto value = unseal_value(Table::journal, key, sealed))
      wrote(id, {Table::journal, Bytes(key.begin(), key.end()), Bytes(value->begin(), value->end())});
    return true;
  });
}

// Checks leader completeness for lying leaders. If the leader lacks a committed entry, its followers drop the entry
// too. The check waits one tick, to be sure that no snapshot replaced the entry.
void RaftOracles::note_loss(ReplicaId id, SequenceNumber n) {
  const auto committed = committed_terms_.find(n);
  const auto own = logs_[id].find(n);
  if (committed == committed_terms_.end() || own == logs_[id].end() || own->second.term != committed->second) return;
  given_up_.emplace(id, n);
}

void RaftOracles::ticked(ReplicaId id, const Replica& replica) {
  Oracles::ticked(id, replica);
  const auto [first, last] = std::pair(given_up_.lower_bound({id, SequenceNumber(0)}),
                                       given_up_.upper_bound({id, SequenceNumber(UINT64_MAX)}));
  for (auto lost = first; lost != last; ++lost) {
    const SequenceNumber n = lost->second;
    const auto own = logs_[id].find(n);
    if (n <= executed_by(id) || (own != logs_[id].end() && own->second.term == committed_terms_[n])) continue;
    violated("leader-completeness",
             fmt::format("{} gave up the committed entry of {} in term {}, whose leader lacks it", text_of(id),
                         text_of(n), terms_[id].value));
  }
  given_up_.erase(first, last);
}

// Log matching: entries with the same index and term are equal, and so are all entries before them.
void RaftOracles::check_entry(ReplicaId id, SequenceNumber n, const LogEntry& entry) {
  auto& log = logs_[id];
  log[n] = entry;
  if (differs_from_first(entries_, {n, entry.term}, entry.digest)) {
    violated("log-matching", fmt::format("{} disagrees with others on the entry for {} in term {}", text_of(id),
                                         text_of(n), entry.term.value));
  }
  const auto previous = n.value > 1 ? log.find(SequenceNumber(n.value - 1)) : log.end();
  if (previous != log.end() && differs_from_first(before_, {n, entry.term}, previous->second.term)) {
    violated("log-matching", fmt::format("{} disagrees with others on the entry before {}", text_of(id), text_of(n)));
  }
}

}  // namespace breakwater::sim

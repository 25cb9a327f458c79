#include "gateway/feed/event_recorder.hpp"

#include <algorithm>

#include "core/assert.hpp"

namespace breakwater::feed {

void EventRecorder::end_slot(std::uint64_t slot, const Digest& batch, const EventIds& ids) {
  for (std::uint64_t index = ids.first_index_of(slot); ended_ < pending_.size(); ++index)
    pending_[ended_++].id = {slot, index};
  pending_slots_.emplace_back(slot, batch);
  executed_mark_ = mark_of(batch, executed_mark_);
}

void EventRecorder::on_recovered(Journal& journal, std::uint64_t executed,
                                 const std::function<Digest(std::uint64_t)>& batch_of) {
  journal.add_missing_marks([&](std::uint64_t slot, Mark previous) { return mark_of(batch_of(slot), previous); });
  written_mark_ = written_mark_of(journal, span_.last);
  if (executed_mark_ == kNoMark) executed_mark_ = written_mark_of(journal, std::min(executed, span_.last));
}

Mark EventRecorder::written_mark_of(Journal& journal, std::uint64_t slot) const {
  return slot < span_.pruned_to || slot > span_.last ? kNoMark : journal.mark_at(slot);
}

bool EventRecorder::contradicts(Journal& journal) const {
  return std::ranges::any_of(pending_slots_, [&](const auto& executed) {
    const Mark written = written_mark_of(journal, executed.first);
    return written != kNoMark && written != mark_of(executed.second, written);
  });
}

bool EventRecorder::write(Journal& journal, std::uint64_t retention, const ClientNames& names) {
  // After a restart, the learner executes some slots again. The journal has their events already.
  std::vector<Journal::Line> lines;
  for (const auto& [id, time, event] : take_pending()) {
    if (id.slot > span_.last) lines.push_back({id, event_json(event, id, time, names)});
  }
  std::vector<Mark> marks;
  for (const auto& [slot, batch] : std::exchange(pending_slots_, {})) {
    if (slot <= span_.last) continue;
    BW_ASSERT(slot == span_.last + marks.size() + 1);
    marks.push_back(mark_of(batch, marks.empty() ? written_mark_ : marks.back()));
  }
  if (marks.empty()) return false;

  const std::uint64_t last = span_.last + marks.size();
  const Journal::Span next{std::max(span_.pruned_to, last - std::min(last, retention)), last};
  journal.append(lines, marks, span_, next);
  span_ = next;
  written_mark_ = marks.back();
  if (!lines.empty()) last_event_slot_ = lines.back().id.slot;
  return true;
}

void EventRecorder::skip_to(Journal& journal, std::uint64_t slot) {
  take_pending();
  pending_slots_.clear();
  if (slot > span_.last) {
    journal.clear(span_ = {slot, slot});
    written_mark_ = kNoMark;
  }
  executed_mark_ = written_mark_of(journal, slot);
}

}  // namespace breakwater::feed

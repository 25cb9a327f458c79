#include "gateway/feed/position.hpp"

#include "core/text/whole_number.hpp"
#include "replica/reconfig/history_digest.hpp"

namespace breakwater::feed {

namespace {
// The marks lie above every EventIds::first_index, and their ids below EventId::kEnd.
constexpr Mark kFirstMark = Mark{1} << 33, kMarks = Mark{1} << 36;
static_assert((kFirstMark + kMarks) * EventId::kIndexes < EventId::kEnd);
}  // namespace

std::string EventId::text() const { return std::to_string(slot) + '/' + std::to_string(index); }

std::optional<EventId> EventId::parse(std::string_view text) {
  const std::size_t slash = text.find('/');
  const auto slot = whole_number(text.substr(0, slash));
  const auto index = slash == std::string_view::npos ? kEnd : whole_number(text.substr(slash + 1));
  if (!slot || !index || *slot > kEnd || *index > kEnd) return std::nullopt;
  return EventId{*slot, *index};
}

Mark mark_of(const Digest& batch, Mark previous) {
  static const Digest kNoBatch = HistoryDigest::of_batch({}).batch;
  if (batch == kNoBatch) return previous;
  return batch == Digest{} ? kNoMark : kFirstMark + Reader(batch.view()).u64() % kMarks;
}

EventId with_mark(EventId id, Mark mark) {
  return mark == kNoMark ? id : EventId{id.slot, mark * EventId::kIndexes + id.index % EventId::kIndexes};
}

std::optional<Position> EventIds::position_of(EventId given) const {
  const std::uint64_t first = first_index_of(given.slot), place = given.index % EventId::kIndexes;
  if (given.index == EventId::kEnd) return is_rebuilt(given.slot) ? std::nullopt : std::optional(Position{given});

  const Mark mark = given.index / EventId::kIndexes;
  const bool has_mark = mark >= kFirstMark;
  if (has_mark ? given.slot <= first_slot : given.index - place != first) return std::nullopt;
  return Position{{given.slot, place == EventId::kIndexes - 1 ? EventId::kEnd : first + place},
                  has_mark ? mark : kNoMark};
}

}  // namespace breakwater::feed

// The SQLite file in which an embedded learner keeps booking events, so that readers of the feed can resume.
#pragma once

#include "gateway/feed/database.hpp"
#include "gateway/feed/event_text.hpp"

namespace breakwater::feed {

// One connection, for one thread. One connection may write while others read. Every function throws UserError.
class Journal {
 public:
  explicit Journal(const std::filesystem::path& file);

  struct Line {
    EventId id;
    std::string json;
  };
  // The journal has all events after slot `pruned_to`, up to slot `last`.
  struct Span {
    std::uint64_t pruned_to = 0, last = 0;
    // True if some events after that position are no longer kept.
    bool has_lost(EventId after) const { return pruned_to > 0 && after < EventId{pruned_to}; }
    bool operator==(const Span&) const = default;
  };
  Span span() { return head().span; }
  bool is_gone() { return database_->is_gone(); }  // the file was deleted or replaced; read() reopens it
  // Reads the whole file, and throws if it is damaged. read() also checks each event.
  void check();

  // Appends in one transaction, and drops the events up to `now.pruned_to`. Throws unless the file's span is `before`.
  // `marks` has the mark of each new slot.
  void append(const std::vector<Line>& lines, const std::vector<Mark>& marks, const Span& before, const Span& now);
  // A journal of release 4.0.0 has no marks. Call this before the first append, and before any reader comes.
  void add_missing_marks(const std::function<Mark(std::uint64_t slot, Mark previous)>& mark_of_slot);
  void clear(const Span& now);
  void copy_to(const std::filesystem::path& file);
  // Syncs the file. Until then, a loss of power may undo the last transactions. It waits for no reader.
  void sync();

  // The caller guarantees that the slot is `pruned_to`, or within the span.
  Mark mark_at(std::uint64_t slot);
  // Whether a reader can go on from a position. One beyond the span counts as `known`, because it is too early to tell.
  enum class Standing : std::uint8_t {
    known,
    gone,           // some later events are no longer kept, or the mark cannot be compared
    other_history,  // its slot has another mark here
  };
  Standing standing_of(const Position& position);
  // Whether `other` has nothing that this journal lacks.
  bool supersedes(Journal& other);

  struct Page {
    Standing standing = Standing::known;  // of the position; the other members count only if it is `known`
    std::vector<Line> lines;              // their ids have marks
    Position end;                         // from where to continue; the end of a slot, unless the page ends within one
  };
  // Returns the next events, until they have `bytes`. With `whole_slots`, it then goes on to the end of the slot.
  // The caller guarantees that the learner has reported later slots. Returns nothing if the file lacks them.
  std::optional<Page> read(const Position& after, std::size_t bytes, bool whole_slots = false);

 private:
  struct Head {
    Span span;
    EventId newest;
  };
  void in_transaction(const std::function<void()>& work);
  Head head();
  Standing standing_in(const Span& span, const Position& position);
  void add_mark(std::uint64_t slot, Mark mark);
  std::optional<std::string> json_at(EventId id);
  void save(const Span& now, EventId newest);
  // Passes the events after that position to `take`, until it returns false. Throws if one is changed or missing.
  void walk(EventId after, EventId newest, const std::function<bool(EventId, std::string_view)>& take);

  std::filesystem::path file_;
  std::unique_ptr<Database> database_;
};

}  // namespace breakwater::feed

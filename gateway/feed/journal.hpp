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
  void append(const std::vector<Line>& lines, const Span& before, const Span& now);
  void clear(const Span& now);
  void copy_to(const std::filesystem::path& file);
  // Syncs the file. Until then, a loss of power may undo the last transactions. It waits for no reader.
  void sync();

  struct Page {
    bool is_gone = false;  // some events after that position are no longer kept
    std::vector<Line> lines;
    EventId end;  // the position to continue from; the end of a slot, unless the page ends within one
  };
  // Returns the next events, until they have `bytes`. With `whole_slots`, it then goes on to the end of the slot.
  // The caller guarantees that the learner has reported later slots. Returns nothing if the file lacks them.
  std::optional<Page> read(EventId after, std::size_t bytes, bool whole_slots = false);

 private:
  struct Head {
    Span span;
    EventId newest;
  };
  void in_transaction(const std::function<void()>& work);
  Head head();
  void save(const Span& now, EventId newest);
  // Passes the events after that position to `take`, until it returns false. Throws if one is changed or missing.
  void walk(EventId after, EventId newest, const std::function<bool(EventId, std::string_view)>& take);

  std::filesystem::path file_;
  std::unique_ptr<Database> database_;
};

}  // namespace breakwater::feed

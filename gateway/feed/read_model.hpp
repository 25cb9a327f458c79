// Keeps the SQL tables of the bookings up to date, through outages of the database.
#pragma once

#include <chrono>

#include "gateway/feed/journal.hpp"
#include "gateway/feed/tables.hpp"

namespace breakwater::feed {

// Each transaction holds whole slots, and advances the slot in the table `progress` only from the expected value. So no
// event is lost or applied twice: not when the process is killed, not when the outcome of a commit is unknown, and not
// when several processes write. Nothing outlives a transaction in the database's session.
//
// Every function tries again while the database is unavailable, and says so on stderr. It throws UserError for any
// other error, or when the timeout ends. After an interrupt, it returns early. One thread.
class ReadModel {
 public:
  // `target` is sqlite:FILE or postgresql:URL. `group` is the group's id. Without `timeout`, it never gives up. It
  // creates the tables if they are missing. If the first connection fails, it throws at once.
  ReadModel(std::string target, std::string group, std::optional<std::chrono::milliseconds> timeout);

  // The database's last slot, when it was last read. Another process may move it forward, and a failover of the
  // database may move it back. It has no mark if release 4.0.0 or an earlier one wrote that slot.
  const Position& position() const { return position_; }
  void refresh();
  // For a position without a mark: whether the tables agree with the journal's last events up to there.
  bool agrees_with(Journal& journal);
  // Empties the tables, unless another process has moved the position.
  void reset();

  // Applies the events after position(), up to `end`. It may call `events` several times, and must get the same ones.
  // Returns how many, or 0 if the database had another position. The caller then goes on from the new position().
  std::size_t advance(const Events& events, const Position& end);

 private:
  void with_retries(const std::function<void()>& work);
  void connect();
  void read_position();
  // Moves the position and runs `work` in one transaction, or else reads the position that another process has left.
  void move_to(const Position& end, const std::function<void()>& work);

  const std::string target_, group_;
  const std::optional<std::chrono::milliseconds> timeout_;
  std::unique_ptr<Database> database_;  // null during an outage
  bool has_connected_ = false;
  std::string name_;  // that column: "ID" or "ID SLOT MARK", where only older releases read the ID
  Position position_;
};

}  // namespace breakwater::feed

// The contract of a replicated, deterministic service (Schneider, "Implementing Fault-Tolerant Services Using the State
// Machine Approach", 1990). To run one, see <breakwater/server.hpp>.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "breakwater/state_table.hpp"
#include "breakwater/types.hpp"
#include "breakwater/version.hpp"

namespace breakwater {

// Returns true for a valid name of a service: 1 to 64 lowercase letters, digits or hyphens. Any thread.
constexpr bool is_service_name(std::string_view name) {
  return !name.empty() && name.size() <= 64 &&
         name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == name.npos;
}

// The role that cluster.toml gives to a client. The service decides which of its commands each role may send.
enum class ClientRole : std::uint8_t {
  writer = 0,         // an ordinary client; "desk" in cluster.toml
  operator_role = 1,  // may also change the group and its clients
  coordinator = 2,    // a writer that leads background jobs, and so may decide who else writes
  reader = 3,         // must change nothing, but may follow the log as a learner
};

// Work is counted and not timed, so that all replicas refuse the same commands. One unit is about 2,000 instructions,
// from reading the state to writing the client's socket. Every command costs this many units.
inline constexpr std::uint64_t kWorkPerCommand = 16;
// The extra work units that all commands of one client may cost in one slot: about 10 ms. For an operator, the bound
// applies to each request. Execution cannot be interrupted, so a client may keep a replica from voting for that long.
inline constexpr std::uint64_t kMaxExtraWork = 20'000;

// Declares an integer setting that a service reads. Define it as a constant, because `name` must have static storage.
struct ServiceSetting {
  std::string_view name;        // the key in the [protocol] section of cluster.toml; not empty
  std::uint64_t default_value;  // applies while the group has set no other value
};

// For how many seconds of agreed time the group remembers the outcome of a call with an idempotency key, and how many
// bytes of memory it spends on that. One client gets at most half of those bytes. When they are used up, a reserve of
// the same size takes commands that continue or finish earlier work (FollowUp). Both settings apply to every service.
inline constexpr ServiceSetting kIdempotencyWindow{"idempotency_window", 15 * 60};
inline constexpr ServiceSetting kIdempotencyTableBytes{"idempotency_table_bytes", std::uint64_t{512} << 20};
// The largest value of idempotency_window, in seconds.
inline constexpr std::uint64_t kLongestIdempotencyWindow = std::uint64_t{7} * 24 * 3600;

// The values that the group has set. They may affect results, so they change only with the group's configuration.
// It is a plain value that never allocates. A service cannot add keys to cluster.toml: other names keep their defaults.
class ServiceSettings {
 public:
  // How many settings may differ from their defaults.
  static constexpr std::size_t kCapacity = 5;

  // Returns the value of `setting`, or its default. Never fails.
  constexpr std::uint64_t get(const ServiceSetting& setting) const {
    for (const Entry& entry : entries_) {
      if (entry.name == setting.name) return entry.value;
    }
    return setting.default_value;
  }
  // Sets the value, and returns *this. The caller guarantees that kCapacity is enough; otherwise the program aborts.
  ServiceSettings& set(const ServiceSetting& setting, std::uint64_t value);
  // True if get() returns the same for every setting.
  bool operator==(const ServiceSettings&) const = default;

 private:
  struct Entry {
    std::string_view name;  // empty: unused
    std::uint64_t value;
    bool operator==(const Entry&) const = default;
  };
  std::array<Entry, kCapacity> entries_{};  // sorted by name, without default values
};

// Everything that a command may depend on, besides its own bytes and the state. It is the same on all replicas.
struct CommandContext {
  ClientId client;  // who sent the command; the replica has authenticated it
  ClientRole role;  // that client's role
  AgreedTime now;   // the only clock that a service may read; within a group, it never runs backwards
  // What is left of kMaxExtraWork. A command that needs more must be refused before it does the work.
  std::uint64_t extra_work_left = kMaxExtraWork;
  // The settings of the configuration that decided this slot.
  ServiceSettings settings = {};
  // That configuration's protocol version. Under an older version, a newer program must act as older ones did.
  std::uint32_t protocol_version = kLatestProtocolVersion;
};

// The outcome of one command.
struct Applied {
  Bytes result;                  // in the service's own encoding; the client gets these bytes, and receipts show them
  std::uint64_t extra_work = 0;  // units beyond kWorkPerCommand; at most CommandContext::extra_work_left
  // True if the command did nothing, only because too little of the work budget was left. The client may send it again.
  bool is_over_budget = false;
};

// What a command does to work that the service has accepted before. When a client's share of the idempotency table is
// full, only follow-ups still run, and a reserve keeps their outcomes.
enum class FollowUp : std::uint8_t {
  none,       // it begins new work, would be refused, or would change nothing
  continues,  // it can succeed again and again, as prolonging a hold can; it may use half of the reserve
  finishes,   // it can succeed only once, as confirming a hold can
};

// A service that the group replicates. Its state is a set of leaves, each a key with a value. The replica hashes,
// stores and transfers those leaves, so the service does no I/O (Castro and Liskov, TOCS 2002, §6.2). Each leaf
// costs about 100 bytes of memory, and a page of the disk whenever it changes. So keep many small values in a
// StateTable, which packs them into few leaves.
//
// Determinism: the same calls must give the same results and leaves on every machine, byte for byte. Use no clock,
// random source or floating point, and do not iterate over an unordered container.
// Errors: no function may throw. Commands come from clients that may be hostile, and leaves from other replicas. If
// apply() does throw, the state may be half changed, so the replica stops and names the slot and the command.
// Threads: one thread at a time calls an object. A process may have several objects, so they must share no state.
// Lifetime: arguments are valid only during the call.
class StateMachine {
 public:
  virtual ~StateMachine() = default;

  // Executes one decided command, in the order of the log. A command that the service does not know must change
  // nothing and get a result that says so: health checks send such a command.
  virtual Applied apply(ByteView command, const CommandContext& context) = 0;

  // Announces that apply() is about to get these commands, or some of them. With a large state, most of a command's
  // time is a wait for memory. A service may begin those reads here, for all commands at once. It must change nothing.
  virtual void prefetch(std::span<const ByteView>) const {}

  // Returns the units that apply() would cost beyond kWorkPerCommand, without doing the work.
  virtual std::uint64_t extra_work(ByteView command, const CommandContext& context) const = 0;

  // Returns whether the command would continue or finish earlier work in the present state. It must be quick.
  virtual FollowUp follow_up(ByteView, const CommandContext&) const { return FollowUp::none; }

  // Returns true for a command that changes nothing in any state. An engine may then answer it without a slot.
  virtual bool only_reads(ByteView command) const = 0;
  // Returns what apply() would return. The caller guarantees only_reads(command).
  virtual Applied read(ByteView command, const CommandContext& context) const = 0;
  // Returns true if reaching the given time changes the state in a way that read() cannot show. Reads then need a slot.
  virtual bool is_overdue(AgreedTime) const { return false; }
  // Only a restore calls this, after wrong clocks have moved agreed time ahead: the old group ended at the given time,
  // and the new group begins at the earlier time of the context. Change the times in the state, so that nothing that
  // has expired comes back, and return true. With false, the state must be unchanged, and the wrong time stays.
  virtual bool set_time_back(AgreedTime /*from*/, const CommandContext&) { return false; }

  // Returns the keys whose leaves were added, changed or removed since the last call: sorted, each once. Begin every
  // key with the byte 'b', because the replica keeps leaves of its own under other first bytes.
  virtual std::vector<Bytes> take_changed() = 0;
  // Returns the value of a leaf, or nothing if the key does not exist.
  virtual std::optional<Bytes> leaf(ByteView key) const = 0;

  // Restores one leaf, after a restart or a state transfer. The replica begins with the empty state, and loads the
  // leaves in any order. Returns false if the key or the value does not decode.
  virtual bool load_leaf(ByteView key, ByteView value) = 0;
  // Called after the last load_leaf(), so that the service can rebuild its indexes. Returns false if the leaves
  // contradict each other.
  virtual bool finish_loading() { return true; }
  // Returns to the empty state.
  virtual void clear() = 0;

  // Returns how much of its capacity the state uses, in percent. It is shown to operators, and affects nothing.
  virtual std::uint64_t capacity_used_percent(const ServiceSettings&) const { return 0; }
  // The share, from 0 to 1, of idempotency_table_bytes that the service uses to remember cancelled ids (tombstones).
  virtual double tombstone_usage(const ServiceSettings&, AgreedTime /*now*/) const { return 0; }
};

// The short way to write a service: commands and results are text, and the state is a map of texts. Override run().
// It keeps them in a StateTable, so checkpoints, state transfer and the audit need no further code. The rules of
// StateMachine for determinism and threads apply.
class TextStateMachine : public StateMachine {
 public:
  // The limits of put(), and of the result of run().
  static constexpr std::size_t kMaxKeyBytes = 256, kMaxValueBytes = 4096, kMaxResultBytes = 4096;

  // Answers "not_permitted" to a reader, and "malformed" to a command with a zero byte. Calls run() for all others.
  Applied apply(ByteView command, const CommandContext& context) final;
  // The rest of StateMachine. No command costs extra work, and every command gets a slot.
  std::uint64_t extra_work(ByteView, const CommandContext&) const final { return 0; }
  bool only_reads(ByteView) const final { return false; }
  Applied read(ByteView, const CommandContext&) const final { return {}; }
  std::vector<Bytes> take_changed() final { return values_.take_changed(); }
  std::optional<Bytes> leaf(ByteView key) const final { return values_.leaf(key); }
  bool load_leaf(ByteView key, ByteView value) final { return values_.load_leaf(key, value); }
  bool finish_loading() final { return values_.finish_loading(); }
  void clear() final { values_ = StateTable("b"); }

 protected:
  // Executes one command and returns its result, which is cut to kMaxResultBytes. `command` may hold any bytes except
  // zero. It must be quick, and must keep all state in get(), put() and erase().
  // If it throws, its writes are undone and the result is "failed". The exception's text may differ between replicas,
  // so it goes only to stderr. std::bad_alloc stops the replica instead, because others may have had enough memory.
  virtual std::string run(const std::string& command, const CommandContext& context) = 0;

  // Returns the value of `key`, or nothing if it has none.
  std::optional<std::string> get(const std::string& key) const;
  // Sets the value of `key`. Returns false, and changes nothing, if the key or the value is too long.
  [[nodiscard]] bool put(const std::string& key, const std::string& value);
  // Removes `key`, if it exists.
  void erase(const std::string& key);

 private:
  Applied fail(ByteView command, const char* why);

  StateTable values_{"b"};
  std::map<std::string, std::optional<std::string>> undo_;  // the old values of the keys that run() has written
};

}  // namespace breakwater

#include "harbor/rejoin.hpp"

#include <fcntl.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <thread>

#include "crypto/keys.hpp"
#include "harbor/file_lock.hpp"
#include "harbor/hosts.hpp"
#include "harbor/init_harbor.hpp"
#include "harbor/interrupts.hpp"
#include "harbor/process.hpp"
#include "node/first_start.hpp"
#include "node/former_stores.hpp"
#include "node/process_table.hpp"
#include "replica/group_commands.hpp"
#include "store/salvage.hpp"

namespace breakwater {

namespace {

namespace fs = std::filesystem;

constexpr std::size_t kAdvancesAtOnce = 8;
constexpr auto kAnswerTimeout = std::chrono::seconds(20);
constexpr auto kFirstWait = std::chrono::seconds(3), kSecondWait = std::chrono::seconds(10);  // for status reports
constexpr auto kSettling = std::chrono::seconds(5);
constexpr auto kStatusPause = std::chrono::milliseconds(100);

void rename_durably(const fs::path& from, const fs::path& to) {
  fs::rename(from, to);
  if (!sync_directory(to.parent_path()))
    throw UserError(to.parent_path().string() + ": cannot be synced; check its disk");
}

void write_durably(const fs::path& file, const std::string& text) {
  const fs::path fresh = file.string() + ".new";
  const int fd = ::open(fresh.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);
  const bool written =
      fd >= 0 && ::write(fd, text.data(), text.size()) == static_cast<ssize_t>(text.size()) && ::fsync(fd) == 0;
  if (fd >= 0) ::close(fd);
  if (!written) throw UserError(file.string() + ": cannot be written; free space on this disk");
  rename_durably(fresh, file);
}

std::string first_word(const fs::path& file) {
  std::ifstream in(file);
  std::string word;
  in >> word;
  return word;
}

bool takes_part(const StatusReport& report) {
  return report.role == "primary" || report.role == "backup" || report.role == "view-changing";
}

std::string text_of(SequenceNumber n) { return std::to_string(n.value); }

// The file lists incarnations, the latest first. Only the first one counts.
void withdraw_marks_after(Incarnation current, const fs::path& file) {
  std::ifstream in(file);
  if (!in) return;
  std::uint32_t kept = 0;
  for (std::uint32_t mark = 0; in >> mark;) {
    if (mark <= current.value) kept = std::max(kept, mark);
  }
  write_durably(file, std::to_string(kept) + "\n");
}

}  // namespace

Rejoin::Rejoin(Harbor harbor, ReplicaId id, std::function<void(const std::string&)> say)
    : harbor_(std::move(harbor)), id_(id), say_(std::move(say)) {
  if (!harbor_.config.replicas.contains(id_)) {
    throw UserError("--id " + std::to_string(id_.value) + ": this harbor has replicas 0 to " +
                    std::to_string(harbor_.config.replicas.size() - 1));
  }
  if (!harbor_.config.kind().readmits) {
    throw UserError("rejoin is not supported in a " + harbor_.config.engine +
                    " group, whose members sign nothing; the group goes on without " + name() +
                    " until you restore it from a " + "checkpoint (docs/operations.md, A lost disk)");
  }
  if (!is_local(entry().host)) {
    throw UserError(name() + " runs on host " + entry().host + "; run 'breakwater rejoin' there");
  }
  struct stat harbor_info{};
  if (::geteuid() == 0 && ::stat(harbor_.dir.c_str(), &harbor_info) == 0 && harbor_info.st_uid != 0) {
    const passwd* user = ::getpwuid(harbor_info.st_uid);
    const std::string owner =
        user != nullptr ? user->pw_name : "its owner (" + std::to_string(harbor_info.st_uid) + ")";
    throw UserError(name() + " would end up with files owned by root; run this as " + owner + ", as with 'runuser -u'");
  }
}

Rejoin::Outcome Rejoin::run(std::chrono::milliseconds timeout) {
  deadline_ = Clock::now() + timeout;
  FileLock lock(harbor_.dir / kKeysLock);  // each run writes cluster.toml, with the keys that it made
  if (!lock.take()) {
    throw UserError("another replica of this harbor is being readmitted; run this again when that has ended");
  }
  auto current = load_cluster_config(harbor_.cluster_file());  // another run may have changed it
  if (!current) throw UserError(current.error().message);
  harbor_.config = std::move(*current);
  begin();
  const std::optional<PublicHalf> next = public_half_in("key.next");
  if (next) {
    const std::optional<Era> era = executed_ ? executed_ : readmit(*next);
    if (!era) {
      outcome_.waits_for = "the group to execute its readmission";
      return outcome_;
    }
    stop_replica();
    if (outcome_.lost) {
      set_store_aside();
      fs::create_directories(home() / "store");
      forget_store(home() / "store");
      write_durably(home() / "began-empty", std::to_string(era->incarnation.value) + "\n");
      write_durably(permit_to_begin(home() / "store", era->incarnation), "");
    } else {
      if (!mark_as_sound(home() / "store")) {
        throw UserError((home() / "store").string() + ": cannot be written; free space on this disk");
      }
      keep_old_key();
    }
    enter(*next, *era);
    rename_durably(home() / "key.next", home() / "key");
    outcome_.changed = true;
  }
  outcome_.incarnation = entry().incarnation;
  outcome_.readmitted = entry().readmitted;
  outcome_.effective = entry().effective;
  start_replica();
  outcome_.votes = carry();
  if (outcome_.votes) fs::remove(home() / "rejoin");
  return outcome_;
}

// A replica that runs and takes part has its memory; any other is taken for one that lost it, unless an earlier run
// stopped it at work, and it has not started since.
void Rejoin::begin() {
  if (const auto pid = running_replica(harbor_.dir, id_.value); pid && is_suspended(*pid)) {
    throw UserError(name() + " is suspended, and its store may be sound; run 'kill -CONT " + std::to_string(*pid) +
                    "' or stop it, and run this again");
  }
  if (process_of(harbor_, entry()) == ReplicaProcess::hidden) {
    throw UserError(name() + "'s port is open, but its process cannot be found from here, so it cannot get new keys; " +
                    "end that process, run '" + start_command(harbor_) + "', and then this again");
  }
  const fs::path under_way = home() / "rejoin";
  fs::create_directories(home());
  outcome_.resumed = fs::exists(under_way);
  if (public_half_in("key.next") == own()) rename_durably(home() / "key.next", home() / "key");
  // With an old cluster.toml, we cannot reach the replica itself yet.
  const std::vector<Readmitted> known = ask_patiently(false).readmissions(id_, harbor_.quorums());
  bool is_ahead = !known.empty() && known.back().era.incarnation > entry().incarnation;  // of cluster.toml
  const std::optional<PublicHalf> key = public_half_in("key"), next = public_half_in("key.next");
  if (is_ahead && !next && key && key->key == known.back().key) {
    enter_missing(known);
    is_ahead = false;
    const std::string told = "cluster.toml was an old copy; it has the keys of " + name() + " again";
    if (!running_replica(harbor_.dir, id_.value)) {
      throw UserError(told + ". Now run: " + start_command(harbor_) +
                      "; or this again, if the replica's store was lost or is an old copy too");
    }
    say_(told);
  }
  const bool has_keys = key == own();
  if (outcome_.resumed) say_("taking up the readmission of " + name() + " where it was left");
  if (outcome_.resumed && !is_ahead && !next && has_keys && is_store_as_left()) {
    outcome_.lost = first_word(under_way) == "lost";
    return;
  }
  if (is_ahead && next && next->key == known.back().key) executed_ = known.back().era;
  const GroupStatus group = settled_group();
  if (!executed_) expect_quorum_of_others(group);
  const auto report = group.reports.find(id_);
  const auto pid = running_replica(harbor_.dir, id_.value);
  const bool is_its_store = !pid || has_open(*pid, home() / "store" / "data.mdb");
  if (is_its_store && report != group.reports.end() && report->second.role == "paused") {
    throw UserError(name() + " only waits for room; free space on its disk, or stop it to give up its store");
  }
  const bool works = is_its_store && report != group.reports.end() &&
                     (takes_part(report->second) || (executed_ && group.outdated.contains(id_)));
  const bool worked = is_marked_as_sound(home() / "store");
  const bool are_keys_lost = executed_ ? executed_->incarnation != entry().incarnation.next() : is_ahead || !has_keys;
  outcome_.lost = are_keys_lost || (!works && !worked);
  if (outcome_.lost) expect_movable_store();
  // A restore that was called off leaves a mark that would retire the key which is in use.
  if (!outcome_.lost) withdraw_marks_after(entry().incarnation, home() / "began-empty");
  say_(!outcome_.lost ? name() + " takes part: it keeps its store and gets new keys"
                      : name() + (are_keys_lost ? " lost its keys" : " does not take part") +
                            ": it will come back with an empty store");
  if (!next) make_keys();  // keep existing keys: the group may already know them
  write_durably(under_way, outcome_.lost ? "lost\n" : "kept\n");
  enter_missing(known);  // the next one comes after those whose keys are lost
}

// Once a replica has started, what lies there may be another store: an old copy, after a disk was lost.
bool Rejoin::is_store_as_left() const {
  const fs::path store = home() / "store";
  return running_replica(harbor_.dir, id_.value) || is_marked_as_sound(store) ||
         fs::exists(permit_to_begin(store, entry().incarnation));
}

void Rejoin::enter_missing(const std::vector<Readmitted>& known) {
  for (const Readmitted& r : known) {
    const bool is_missing = r.era.incarnation > entry().incarnation;
    if (!is_missing || r.era == executed_) continue;
    // Keys from a restore of the whole group, which no slot tells of.
    if (r.era.incarnation != entry().incarnation.next()) {
      throw UserError(harbor_.cluster_file().string() + " is an old copy, and lacks keys of " + name() +
                      " that only another copy has; take the latest one from another host");
    }
    enter({r.key, r.curve_key}, r.era);
  }
}

// A store may lie on a disk of its own.
void Rejoin::expect_movable_store() const {
  const fs::path store = home() / "store";
  if (fs::is_symlink(store) && !fs::exists(store)) {
    throw UserError(store.string() + " is a link to nothing; remove it or mount its disk, and run this again");
  }
  struct stat above{};
  struct stat here{};
  if (!fs::exists(store / "data.mdb") || ::stat(home().c_str(), &above) != 0) return;
  if (!fs::is_symlink(store) && (::stat(store.c_str(), &here) != 0 || above.st_dev == here.st_dev)) return;
  throw UserError(store.string() +
                  " is a link or a mount point and cannot be put aside; move data.mdb out of it, and run this again");
}

// Two lost packets delay a connection by three seconds. So a replica that does not answer at once may still work.
GroupStatus Rejoin::ask_patiently(bool needs_own_report) const {
  const auto is_enough = [&](const GroupStatus& group) {
    if (was_interrupted()) throw UserError("interrupted while asking the replicas; run this again");
    if (needs_own_report && group.late.contains(id_)) return false;
    return group.late.empty() || group.reports.size() - group.reports.count(id_) >= harbor_.quorums().quorum;
  };
  GroupStatus group = ask_group(harbor_, kFirstWait, false);
  if (is_enough(group)) return group;
  say_("some replicas have not answered; asking again");
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline_ - Clock::now());
  group = ask_group(harbor_, std::min<std::chrono::milliseconds>(kSecondWait, left), false);
  if (is_enough(group) || left >= kSecondWait) return group;
  throw UserError("some replicas did not answer in time; start them, or run this again with a longer --timeout");
}

// A replica that has just started listens for a moment before it takes part.
GroupStatus Rejoin::settled_group() const {
  const Clock::time_point patience = Clock::now() + kSettling;
  GroupStatus group = ask_patiently(true);
  while (!std::ranges::all_of(group.reports, [&](const auto& r) { return takes_part(r.second); }) &&
         group.outdated.empty() && Clock::now() < patience) {
    std::this_thread::sleep_for(kStatusPause);
    group = ask_patiently(true);
  }
  return group;
}

void Rejoin::expect_quorum_of_others(const GroupStatus& group) const {
  const auto others =
      std::ranges::count_if(group.reports, [&](const auto& r) { return r.first != id_ && takes_part(r.second); });
  if (static_cast<std::uint32_t>(others) < harbor_.quorums().quorum) {
    throw UserError("only " + std::to_string(others) + " other replicas work, and it takes " +
                    std::to_string(harbor_.quorums().quorum) + " to readmit " + name() +
                    "; start them first, or copy the latest cluster.toml from another host");
  }
}

void Rejoin::make_keys() const {
  std::error_code none;
  fs::remove(home() / "key.next", none);
  const fs::path fresh = home() / "key.next.new";
  fs::remove(fresh, none);
  if (const auto written = write_secret_keys(fresh, new_keys().secret); !written)
    throw UserError(written.error().message);
  rename_durably(fresh, home() / "key.next");
}

// Returns nothing if the key file is missing or incomplete.
std::optional<Rejoin::PublicHalf> Rejoin::public_half_in(const char* file) const {
  const auto keys = load_secret_keys(home() / file);
  if (!keys) return std::nullopt;
  return PublicHalf{SigningKey::from_seed(keys->seed).public_key(), curve_public_key(keys->curve)};
}

// Returns nothing if the user interrupted. An outcome without a status means that the group did not answer in time.
std::optional<breakwater::Outcome> Rejoin::order(HarborClient& client, const GroupCommand& command,
                                                 Clock::duration patience) {
  const auto answer = std::make_shared<std::optional<breakwater::Outcome>>();
  client.submit({encode(command)}, patience, [answer](const breakwater::Outcome& o) { *answer = o; });
  while (!*answer && !was_interrupted()) pump({&client});
  return *answer;
}

// Nothing when the group does not answer in time.
std::optional<Era> Rejoin::readmit(const PublicHalf& half) {
  const Readmit command{id_, entry().incarnation.next(), half.key, ChannelKey{half.curve_key.bytes}};
  HarborClient client(harbor_, "operator", nullptr, HarborClient::kOne);
  bool waits_for_earlier = false;
  while (Clock::now() < deadline_) {
    const auto answer = order(client, command, std::min<Clock::duration>(kAnswerTimeout, deadline_ - Clock::now()));
    if (!answer) break;
    if (answer->status != ReplyStatus::executed || answer->results.size() != 1) continue;
    const auto result = decode_group_result(answer->results[0]);
    if (result && result->reason == GroupReason::not_in_effect_yet) {
      // An earlier readmission is pending. The group must first reach its checkpoint, with or without other work.
      if (answer->sequence > kBeforeAnyCheckpoint && !std::exchange(waits_for_earlier, true)) {
        say_("an earlier readmission does not count yet: carrying the group to its checkpoint");
      }
      ++outcome_.advances;
      if (!order(client, Advance{}, kAnswerTimeout)) break;
      continue;
    }
    if (!result || !result->era) {
      throw UserError("the group refused to readmit " + name() + ": " +
                      std::string(result ? name_of(result->reason) : "it does not know the command") +
                      "; compare cluster.toml with that of the other hosts");
    }
    say_("readmitted as incarnation " + std::to_string(result->era->incarnation.value) + " by slot " +
         text_of(result->era->readmitted) + "; it speaks from checkpoint " + text_of(result->era->effective) + " on");
    return result->era;
  }
  return std::nullopt;
}

void Rejoin::stop_replica() {
  if (const auto pid = running_replica(harbor_.dir, id_.value)) stop_processes({*pid}, std::chrono::seconds(10));
}

// The replica fetches its slots again, but the old store may still be useful to an operator.
void Rejoin::set_store_aside() {
  const fs::path store = home() / "store";
  if (fs::exists(store / "data.mdb")) {
    const fs::path aside = place_for_former_store(home(), entry().incarnation);
    rename_durably(store, aside);
    say_("the old store is put aside as " + aside.string());
  }
  end_doubt(store);  // the doubt was about the old store
}

void Rejoin::keep_old_key() {
  const fs::path kept = home() / ("key." + std::to_string(entry().incarnation.value));
  if (fs::exists(kept) && (!fs::exists(home() / "key") || fs::equivalent(kept, home() / "key"))) return;
  fs::remove(kept);  // of a restore that was given up
  fs::create_hard_link(home() / "key", kept);
  if (!sync_directory(home())) throw UserError(home().string() + ": cannot be synced; check its disk");
}

void Rejoin::enter(const PublicHalf& half, const Era& era) {
  harbor_.config.replicas.at(id_).succeed(era, half.key, half.curve_key);
  if (const auto saved = save_cluster_config(harbor_.cluster_file(), harbor_.config); !saved) {
    throw UserError(saved.error().message);
  }
}

void Rejoin::start_replica() {
  if (running_replica(harbor_.dir, id_.value)) return;
  take_mark_away(home() / "store");  // once: if it cannot start, it has lost this store too
  started_ = spawn_replica(harbor_, id_, "");
}

// Until it takes part and its new incarnation counts, and a slot is decided in which it does: an audit can vouch for
// such slots alone. False when time runs out.
bool Rejoin::carry() {
  HarborClient client(harbor_, "operator");
  GroupWatch watch(harbor_);
  Clock::time_point next_look{};
  SequenceNumber reached, told;
  const std::string checkpoint = "checkpoint " + text_of(entry().effective) + ", from where its new incarnation counts";
  outcome_.waits_for = checkpoint;
  while (Clock::now() < deadline_ && !was_interrupted()) {
    if (Clock::now() >= next_look) {
      const Clock::time_point asked = Clock::now();
      const GroupStatus group = watch.look();
      reached = std::max(reached, group.reached(harbor_.quorums(), &StatusReport::chosen, id_));
      if (const auto mine = group.reports.find(id_); mine != group.reports.end()) {
        const StatusReport& report = mine->second;
        const bool has_a_view = report.role == "primary" || report.role == "backup";
        const bool counts = report.stable_checkpoint >= entry().effective && reached > entry().effective;
        if (has_a_view && counts) return true;
        outcome_.waits_for = report.waiting_for.empty() ? checkpoint : report.waiting_for;
      } else {
        // Between fork and exec, a process cannot be found by its command line.
        if (started_ ? has_ended(*started_) : !running_replica(harbor_.dir, id_.value)) {
          fs::remove(home() / "rejoin");  // it may have lost its store again, so the next run starts over
          throw UserError(name() + " ended: " + last_log_line(harbor_, id_) + "; fix that, and run this again");
        }
        outcome_.waits_for = name() + " to answer; see " + (home() / "log").string();
      }
      if (reached.value >= told.value + 100 && reached < entry().effective) {
        say_("slot " + text_of(reached) + " of " + text_of(entry().effective));
        told = reached;
      }
      next_look =
          Clock::now() + std::max<Clock::duration>(kStatusPause, 4 * (Clock::now() - asked));  // most time is for slots
    }
    while (reached <= entry().effective && client.outstanding() < kAdvancesAtOnce) {
      ++outcome_.advances;
      client.submit({encode(GroupCommand(Advance{}))}, kAnswerTimeout,
                    [&](const breakwater::Outcome& o) { reached = std::max(reached, o.sequence); });
    }
    pump({&client});
  }
  return false;
}

}  // namespace breakwater

// The second half of `group change`: new members catch up, all members report being ready, and the group reconfigures.
#include <fmt/format.h>

#include <algorithm>
#include <thread>

#include "admin/process/hosts.hpp"
#include "admin/process/process.hpp"
#include "admin/reconfig/group_change.hpp"
#include "admin/reconfig/newcomer_progress.hpp"
#include "core/text/printable.hpp"
#include "replica/reconfig/codec/codec.hpp"
#include "sdk/config/key_files.hpp"

namespace breakwater {

namespace {

using std::chrono::milliseconds;
using Clock = OperatorSession::Clock;

bool is_local_newcomer(const ClusterDir& cluster, const Member& member) {
  const KeyFiles files(cluster.replica_dir(member.id));
  return is_local(member.host) && !files.current() && files.has_spare(member.keys());
}

// Returns the members that start with a new process. One that already answers at its next address is not among them.
std::set<ReplicaId> newcomers_of(OperatorSession& session, const PlannedChange& plan) {
  const GroupReports reports = session.ask({.with_next_keys = true}, session.timeout());
  const std::set<ReplicaId> moved = moved_members(session.cluster().config.present(), plan.next);
  std::set<ReplicaId> newcomers;
  for (const auto& [id, member] : plan.next.replicas) {
    const auto report = reports.find(id);
    if (report == reports.end() || (moved.contains(id) && report->second.next_keys != member.keys()))
      newcomers.insert(id);
  }
  return newcomers;
}

class ReconfigurationDriver {
 public:
  ReconfigurationDriver(OperatorSession& session, PlannedChange plan, std::set<ReplicaId> newcomers, bool names_leader)
      : session_(session), plan_(std::move(plan)), newcomers_(std::move(newcomers)), names_leader_(names_leader) {
    std::erase_if(newcomers_, [&](ReplicaId id) { return plan_.absent.contains(id); });
    auto servers = servers_of(plan_.next);
    std::erase_if(servers, [&](const auto& server) { return !newcomers_.contains(server.first); });
    const ClusterDir& cluster = session.cluster();
    for (const ReplicaId id : newcomers_) {
      if (is_local_newcomer(cluster, *plan_.next.member(id)) && !is_running(cluster, id))
        started_[id] = spawn_replica(cluster, id, "");
    }
    const TransportKeyPair keys = keys_of_client(cluster, session.name()).channel();
    TransportLimits limits = cluster.config.limits;
    limits.reconnect_ms = 5;  // retry often: a newcomer opens its port only after catching up
    const Bytes ping = chain_question(session.chain().latest());
    if (const auto error = to_newcomers_.open({nullptr, keys, std::move(servers), limits}, ping, Clock::now()))
      throw UserError(error->message).passing_if(error->is_transient);
  }

  // Drives the change. Returns the time at which it requested the reconfiguration, or nothing if another operator did.
  std::optional<Clock::time_point> run() {
    deadline_ = Clock::now() + session_.timeout();
    for (milliseconds timeout{200}; !has_ended(); timeout = std::min(2 * timeout, milliseconds(2000))) {
      // Wait only briefly at first: members that answer quickly are nearly caught up, so the group pauses only briefly.
      poll_until(Clock::now() + timeout,
                 [&] { return std::ranges::all_of(newcomers_, [&](ReplicaId id) { return reports_.contains(id); }); });
      const SequenceNumber check_slot = session_.request(ReadinessCheck{}).slot;
      poll_until(Clock::now() + timeout, [&] { return unready(check_slot).empty(); });
      if (has_ended()) break;
      if (const auto missing = unready(check_slot); !missing.empty()) {
        for (const auto& [id, why] : missing) {
          if (progress_.take_progress(id)) deadline_ = Clock::now() + session_.timeout();
        }
        handle_unready(missing);
        continue;
      }
      Reconfigure request{plan_.digest(), check_slot, *root_at(check_slot), {}};
      for (const ReplicaId id : needed()) request.ready[id.value] = ready_.at(id).signature;
      const Clock::time_point requested_at = Clock::now();
      const GroupReason reason = session_.request(request).result.reason;
      if (reason == GroupReason::none) return requested_at;
      if (reason == GroupReason::configuration_ended || has_ended()) break;
      if (reason == GroupReason::superseded) abort_superseded();
      if (reason != GroupReason::stale || Clock::now() >= deadline_)
        throw refused(fmt::format("the group refused the change: {}", name_of(reason)));
    }
    return std::nullopt;
  }

  const PlannedChange& plan() const { return plan_; }

 private:
  // Gives up because another operator's plan came first. Stops only the newcomers that this other plan does not use.
  [[noreturn]] void abort_superseded() {
    const std::optional<GroupReport> group = session_.agreed_report(session_.timeout());
    PlannedChange unused = plan_;
    std::erase_if(unused.next.replicas, [&](const auto& entry) {
      const bool has_plan = group && group->pending_changes.plan;
      const Member* const other = has_plan ? group->pending_changes.plan->next.member(entry.first) : nullptr;
      return other != nullptr && other->keys() == entry.second.keys();
    });
    if (group && !has_ended()) stop_newcomers(session_.cluster(), unused);
    throw refused(kSupersededMessage);
  }

  static constexpr GroupQuery kQuestion{.with_next_keys = true};

  bool has_ended() const { return session_.chain().latest().name != plan_.ends; }
  std::vector<ReplicaId> needed() const {
    std::vector<ReplicaId> ids = plan_.next.quorums().ids();
    std::erase_if(ids, [&](ReplicaId id) { return plan_.absent.contains(id); });
    return ids;
  }

  void poll_until(Clock::time_point end, const std::function<bool()>& is_done) {
    constexpr milliseconds kQueryInterval{25};
    session_.on_report = [&](ReplicaId from, const GroupReport& report) {
      if (!newcomers_.contains(from)) record_report(from, report);
      else check_readiness(from, report);
    };
    for (Clock::time_point next; !is_done() && !has_ended() && Clock::now() < end;) {
      if (Clock::now() >= next) {
        for (const auto& [id, member] : session_.cluster().config.replicas) session_.send(id, kQuestion);
        for (const ReplicaId id : newcomers_) to_newcomers_.send(id, encode_chain_frame(kQuestion));
        next = Clock::now() + kQueryInterval;
      }
      session_.wait(milliseconds(2));
      to_newcomers_.poll(Clock::now(), {}, [&](ReplicaId from, ByteView frame) {
        const auto body = decode_chain_frame(frame);
        if (const auto* report = body ? std::get_if<GroupReport>(&*body) : nullptr) record_report(from, *report);
        return ReplicaLinks::Outcome::no_progress;
      });
    }
    session_.on_report = nullptr;
  }

  void record_report(ReplicaId from, const GroupReport& report) {
    progress_.record(from, report.catch_up_requests);
    reports_[from] = report;
    check_readiness(from, report);
  }
  void check_readiness(ReplicaId from, const GroupReport& report) {
    const Member* const member = plan_.next.member(from);
    if (member == nullptr || !report.ready) return;
    const Statement statement = ready_statement(plan_, from, report.ready->readiness_check, report.ready->root);
    if (verify_ed25519(member->key, statement.encode(), report.ready->signature)) ready_[from] = *report.ready;
  }

  // Returns the state root that most members report for `check_slot`.
  std::optional<Digest> root_at(SequenceNumber check_slot) const {
    std::map<Digest, int> holders;
    for (const auto& [id, ready] : ready_) {
      if (ready.readiness_check == check_slot) ++holders[ready.root];
    }
    if (holders.empty()) return std::nullopt;
    return std::ranges::max_element(holders, {}, [](const auto& entry) { return entry.second; })->first;
  }

  // Returns the members that are not ready at `check_slot`, each with the reason.
  std::map<ReplicaId, std::string> unready(SequenceNumber check_slot) const {
    const std::optional<Digest> root = root_at(check_slot);
    std::map<ReplicaId, std::string> missing;
    for (const ReplicaId id : needed()) {
      const auto ready = ready_.find(id);
      const auto report = reports_.find(id);
      if (ready != ready_.end() && ready->second.readiness_check == check_slot) {
        if (ready->second.root != root) missing[id] = "its state differs from the others'";
      } else if (report == reports_.end()) {
        missing[id] = progress_.has_asked(id) && Clock::now() < deadline_
                          ? "it is catching up; its log shows how far it is"
                          : "no answer from " + plan_.next.member(id)->host;
      } else if (const std::string& why = report->second.why_not_ready; !why.empty()) {
        constexpr std::size_t kLongest = 200;
        missing[id] = printable(why.substr(0, kLongest));
      } else {
        missing[id] = fmt::format("it is at slot {} of {}", report->second.executed.value, check_slot.value);
      }
    }
    return missing;
  }

  void handle_unready(const std::map<ReplicaId, std::string>& missing) {
    // A Reconfigure without readiness proofs is always refused, and the reason shows whether the plan is still pending.
    const GroupReason reason = session_.request(Reconfigure{plan_.digest(), {}, {}, {}}).result.reason;
    if (reason == GroupReason::configuration_ended || has_ended()) return;
    if (reason == GroupReason::superseded) abort_superseded();
    std::string who;
    for (const auto& [id, why] : missing)
      who += fmt::format("{}{} ({})", who.empty() ? "replica " : ", replica ", id.value, why);
    for (const auto& [id, pid] : started_) {
      if (!breakwater::has_ended(pid)) continue;
      stop_newcomers(session_.cluster(), plan_);
      throw refused(fmt::format("replica {} cannot start: {}", id.value, last_log_line(session_.cluster(), id)));
    }
    if (Clock::now() >= next_progress_at_) {
      session_.progress() << "waiting for " << who << std::endl;
      next_progress_at_ = Clock::now() + std::chrono::seconds(3);
    }
    if (mark_absent(missing) || Clock::now() < deadline_) return;
    throw refused(
        fmt::format("not ready: {}. The present configuration goes on; fix that and run the same command again, or run "
                    "'breakwater group change' with --absent ID, or 'breakwater group cancel'",
                    who));
  }

  // Marks unready members as absent, so that a Byzantine one cannot hold up the change; they may rejoin later. A member
  // whose address would change is never marked.
  bool mark_absent(const std::map<ReplicaId, std::string>& missing) {
    PlannedChange without = plan_;
    for (const auto& [id, why] : missing) {
      const Member *const present = session_.cluster().config.member(id), &next = *plan_.next.member(id);
      const bool keeps_address =
          present != nullptr && present->host == next.host && present->replica_port == next.replica_port;
      if (newcomers_.contains(id) || !keeps_address || (names_leader_ && id == plan_.next.first)) return false;
      without.absent.insert(id);
    }
    const bool has_waited = Clock::now() >= deadline_ - session_.timeout() +
                                                std::min<milliseconds>(session_.timeout() / 2, std::chrono::seconds(5));
    if (!has_waited || without.absent.size() > plan_.next.quorums().f) return false;
    plan_ = std::move(without);
    const auto is_convicted = [&](ReplicaId id) { return plan_.next.member(id)->standing == Standing::convicted; };
    if (plan_.absent.contains(plan_.next.first)) plan_.next.first = std::ranges::min(needed(), {}, is_convicted);
    session_.progress() << "going on without replica " << listed(plan_.absent) << std::endl;
    ready_.clear();
    session_.approve(plan_);
    return true;
  }

  OperatorSession& session_;
  PlannedChange plan_;
  std::set<ReplicaId> newcomers_;  // future members that the present configuration has no connection to
  const bool names_leader_;
  std::map<ReplicaId, pid_t> started_;
  ReplicaLinks to_newcomers_;
  GroupReports reports_;
  std::map<ReplicaId, Readiness> ready_;  // with verified signatures
  NewcomerProgress progress_{newcomers_, session_.cluster().config.quorums().weak};
  Clock::time_point deadline_, next_progress_at_ = Clock::now() + std::chrono::seconds(1);
};

}  // namespace

ChangeResult execute_plan(OperatorSession& session, PlannedChange plan, const PlanContext& context) {
  const auto has_ended = [&] { return session.chain().latest().name != plan.ends; };
  std::optional<Clock::time_point> requested_at;
  // If the configuration has ended already, only the next one shows whether this plan or another ended it.
  if (!has_ended() && session.approve_unless_ended(plan) && !has_ended()) {
    ReconfigurationDriver driver(session, plan, context.newcomers ? *context.newcomers : newcomers_of(session, plan),
                                 context.names_leader);
    requested_at = driver.run();
    plan = driver.plan();
  }
  const ChangeResult changed = wait_until_begun(session, plan.ends, requested_at);
  if (changed.chain_entry.configuration != plan.next) throw refused(kSupersededMessage);
  return changed;
}

ChangeResult wait_until_begun(OperatorSession& session, const Digest& ended,
                              std::optional<Clock::time_point> requested_at) {
  const Clock::time_point deadline = Clock::now() + session.timeout();
  const auto check_deadline = [&] {
    if (Clock::now() < deadline) return;
    throw GroupCommandError(GroupCommandError::Reason::no_quorum,
                            "the change is decided, but too few members have begun it yet; see 'breakwater status', "
                            "and switch nothing off until the same command succeeds");
  };
  for (; session.chain().after(ended).empty(); session.wait(milliseconds(2))) check_deadline();
  session.save();
  session.request(ReadinessCheck{});
  const milliseconds took =
      requested_at ? std::chrono::ceil<milliseconds>(Clock::now() - *requested_at) : milliseconds(0);
  ChangeResult changed{*session.chain().named(session.chain().after(ended).front().name()), {}, {}, took};

  for (const Clock::time_point for_all = Clock::now() + std::chrono::seconds(2);; session.wait(milliseconds(10))) {
    const GroupReports reports = session.ask({}, session.timeout());
    changed.voting.clear();
    for (const auto& [id, report] : reports) {
      if (report.votes) changed.voting.insert(id);
    }
    const Quorums quorums = session.cluster().quorums();
    const bool may_wait = changed.voting.size() < reports.size() && Clock::now() < for_all;
    if (changed.voting.size() >= quorums.n - quorums.f && !may_wait) break;
    check_deadline();
  }
  std::erase_if(changed.voting, [&](ReplicaId id) { return changed.chain_entry.configuration.member(id) == nullptr; });
  for (const auto& [id, member] : session.chain().named(ended)->configuration.replicas) {
    const Member* const next = session.chain().latest().configuration.member(id);
    if (next != nullptr && (next->host == member.host || (is_local(next->host) && is_local(member.host)))) continue;
    changed.left.push_back(member);
    // A removed member exits by itself. Wait for that, because a script may want its ports or its store next.
    const Clock::time_point end = Clock::now() + std::chrono::seconds(3);
    while (next == nullptr && is_running(session.cluster(), id) && Clock::now() < end)
      std::this_thread::sleep_for(milliseconds(20));
  }
  return changed;
}

void stop_newcomers(const ClusterDir& cluster, const PlannedChange& plan) {
  std::vector<pid_t> pids;
  for (const auto& [id, member] : plan.next.replicas) {
    const auto pid = is_local_newcomer(cluster, member) ? replica_pid(cluster, id) : std::nullopt;
    if (pid) pids.push_back(*pid);
  }
  stop_processes(pids, std::chrono::seconds(10));
}

}  // namespace breakwater

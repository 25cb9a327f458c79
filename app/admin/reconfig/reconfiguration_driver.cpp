// The second half of a change: the newcomers catch up, all members say that they are ready, and the group crosses.
#include <algorithm>
#include <thread>

#include "app/admin/process/hosts.hpp"
#include "app/admin/process/process.hpp"
#include "app/admin/reconfig/group_change.hpp"
#include "app/node/os/process_table.hpp"
#include "core/printable.hpp"
#include "sdk/config/key_files.hpp"

namespace breakwater {

namespace {

using std::chrono::milliseconds;
using Clock = OperatorSession::Clock;

bool waits_here(const ClusterDir& cluster, const Member& member) {
  const KeyFiles files(cluster.replica_dir(member.id));
  return is_local(member.host) && !files.current() && files.has_spare(member.keys());
}

// A process of the present configuration that answers at its next address is no newcomer, whatever keys it names.
std::set<ReplicaId> newcomers_of(OperatorSession& console, const PlannedChange& plan) {
  const GroupReports reports = console.ask({.with_next_keys = true}, console.timeout());
  const std::set<ReplicaId> moved = moved_members(console.cluster().config.present(), plan.next);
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
  ReconfigurationDriver(OperatorSession& console, PlannedChange plan, std::set<ReplicaId> newcomers, bool names_leader)
      : console_(console), plan_(std::move(plan)), newcomers_(std::move(newcomers)), names_leader_(names_leader) {
    std::erase_if(newcomers_, [&](ReplicaId id) { return plan_.absent.contains(id); });
    auto servers = servers_of(plan_.next);
    std::erase_if(servers, [&](const auto& server) { return !newcomers_.contains(server.first); });
    const ClusterDir& cluster = console.cluster();
    for (const ReplicaId id : newcomers_) {
      if (waits_here(cluster, *plan_.next.member(id)) && !running_replica(cluster.dir, id.value))
        started_[id] = spawn_replica(cluster, id, "");
    }
    const CurveKeyPair keys = keys_of_client(cluster, console.name()).channel();
    auto transport = ClientTransport::open({nullptr, keys, std::move(servers), cluster.config.limits, 0});
    if (!transport) throw UserError(transport.error().message);
    to_newcomers_ = std::move(*transport);
  }

  // Returns when the order was given, or nothing if somebody else gave it.
  std::optional<Clock::time_point> cross() {
    deadline_ = Clock::now() + console_.timeout();
    for (milliseconds patience{200}; !has_ended(); patience = std::min(2 * patience, milliseconds(2000))) {
      // A member that answers a roll call quickly is near the end of the log, so the pause at the reconfiguration is
      // short.
      listen_until(Clock::now() + patience, [&] {
        return std::ranges::all_of(newcomers_, [&](ReplicaId id) { return reports_.contains(id); });
      });
      const SequenceNumber called = console_.order(RollCall{}).slot;
      listen_until(Clock::now() + patience, [&] { return unready(called).empty(); });
      if (has_ended()) break;
      if (const auto missing = unready(called); !missing.empty()) {
        bear_with(missing);
        continue;
      }
      Reconfigure order{plan_.digest(), called, *root_at(called), {}};
      for (const ReplicaId id : needed()) order.ready[id.value] = ready_.at(id).signature;
      const Clock::time_point ordered = Clock::now();
      const GroupReason reason = console_.order(order).result.reason;
      if (reason == GroupReason::none) return ordered;
      if (reason == GroupReason::configuration_ended || has_ended()) break;
      if (reason == GroupReason::superseded) give_way();
      if (reason != GroupReason::stale || Clock::now() >= deadline_)
        throw refused("the group refused the change: " + std::string(name_of(reason)));
    }
    return std::nullopt;
  }

  const PlannedChange& plan() const { return plan_; }

 private:
  // The other operator's plan may have the same newcomers.
  [[noreturn]] void give_way() {
    const std::optional<GroupReport> group = console_.believed(console_.timeout());
    PlannedChange unused = plan_;
    std::erase_if(unused.next.replicas, [&](const auto& entry) {
      const bool has_plan = group && group->affairs.plan;
      const Member* const other = has_plan ? group->affairs.plan->next.member(entry.first) : nullptr;
      return other != nullptr && other->keys() == entry.second.keys();
    });
    if (group && !has_ended()) stop_newcomers(console_.cluster(), unused);
    throw refused(kAnotherCameFirst);
  }

  static constexpr GroupQuestion kQuestion{.with_next_keys = true};

  bool has_ended() const { return console_.chain().latest().name != plan_.ends; }
  std::vector<ReplicaId> needed() const {
    std::vector<ReplicaId> ids = plan_.next.quorums().ids();
    std::erase_if(ids, [&](ReplicaId id) { return plan_.absent.contains(id); });
    return ids;
  }

  void listen_until(Clock::time_point end, const std::function<bool()>& is_done) {
    constexpr milliseconds kBetweenQuestions{25};
    console_.on_report = [&](ReplicaId from, const GroupReport& report) {
      if (!newcomers_.contains(from)) hear(from, report);
      else check_readiness(from, report);
    };
    for (Clock::time_point next; !is_done() && !has_ended() && Clock::now() < end;) {
      if (Clock::now() >= next) {
        for (const auto& [id, member] : console_.cluster().config.replicas) console_.send(id, kQuestion);
        for (const ReplicaId id : newcomers_) to_newcomers_->send(id, encode_chain_frame(kQuestion));
        next = Clock::now() + kBetweenQuestions;
      }
      console_.wait(milliseconds(2));
      to_newcomers_->poll({}, [&](ReplicaId from, ByteView frame) {
        const auto body = decode_chain_frame(frame);
        if (const auto* report = body ? std::get_if<GroupReport>(&*body) : nullptr) hear(from, *report);
      });
    }
    console_.on_report = nullptr;
  }

  void hear(ReplicaId from, const GroupReport& report) {
    reports_[from] = report;
    check_readiness(from, report);
  }
  void check_readiness(ReplicaId from, const GroupReport& report) {
    const Member* const member = plan_.next.member(from);
    if (member == nullptr || !report.ready) return;
    const Statement statement = ready_statement(plan_, from, report.ready->roll_call, report.ready->root);
    if (ed25519_holds(member->key, statement.encode(), report.ready->signature)) ready_[from] = *report.ready;
  }

  // The root that most members hold.
  std::optional<Digest> root_at(SequenceNumber called) const {
    std::map<Digest, int> holders;
    for (const auto& [id, ready] : ready_) {
      if (ready.roll_call == called) ++holders[ready.root];
    }
    if (holders.empty()) return std::nullopt;
    return std::ranges::max_element(holders, {}, [](const auto& entry) { return entry.second; })->first;
  }

  // With the reason for each.
  std::map<ReplicaId, std::string> unready(SequenceNumber called) const {
    const std::optional<Digest> root = root_at(called);
    std::map<ReplicaId, std::string> missing;
    for (const ReplicaId id : needed()) {
      const auto ready = ready_.find(id);
      const auto report = reports_.find(id);
      if (ready != ready_.end() && ready->second.roll_call == called) {
        if (ready->second.root != root) missing[id] = "its state differs from the others'";
      } else if (report == reports_.end()) {
        missing[id] = "no answer from " + plan_.next.member(id)->host;
      } else if (const std::string& why = report->second.why_not_ready; !why.empty()) {
        constexpr std::size_t kLongest = 200;
        missing[id] = printable(why.substr(0, kLongest));
      } else {
        missing[id] =
            "it is at slot " + std::to_string(report->second.executed.value) + " of " + std::to_string(called.value);
      }
    }
    return missing;
  }

  void bear_with(const std::map<ReplicaId, std::string>& missing) {
    // An order without readiness changes nothing, but its refusal says whether the plan still stands.
    const GroupReason reason = console_.order(Reconfigure{plan_.digest(), {}, {}, {}}).result.reason;
    if (reason == GroupReason::configuration_ended || has_ended()) return;
    if (reason == GroupReason::superseded) give_way();
    std::string who;
    for (const auto& [id, why] : missing)
      who += (who.empty() ? "replica " : ", replica ") + std::to_string(id.value) + " (" + why + ")";
    for (const auto& [id, pid] : started_) {
      if (!breakwater::has_ended(pid)) continue;
      stop_newcomers(console_.cluster(), plan_);
      throw refused("replica " + std::to_string(id.value) + " cannot start: " + last_log_line(console_.cluster(), id));
    }
    if (Clock::now() >= next_word_) {
      console_.progress() << "waiting for " << who << std::endl;
      next_word_ = Clock::now() + std::chrono::seconds(3);
    }
    if (excuse(missing) || Clock::now() < deadline_) return;
    throw refused("not ready: " + who +
                  ". The present configuration goes on; fix that and run the same command again, or run 'breakwater "
                  "group change' with --absent ID, "
                  "or 'breakwater group cancel'");
  }

  // A member that stays may lie, and must not hold up the change. It keeps its place, and comes when it can. But one
  // that would lose its address is waited for.
  bool excuse(const std::map<ReplicaId, std::string>& missing) {
    PlannedChange without = plan_;
    for (const auto& [id, why] : missing) {
      const Member *const present = console_.cluster().config.member(id), &next = *plan_.next.member(id);
      const bool keeps_address =
          present != nullptr && present->host == next.host && present->replica_port == next.replica_port;
      if (newcomers_.contains(id) || !keeps_address || (names_leader_ && id == plan_.next.first)) return false;
      without.absent.insert(id);
    }
    const bool has_waited = Clock::now() >= deadline_ - console_.timeout() +
                                                std::min<milliseconds>(console_.timeout() / 2, std::chrono::seconds(5));
    if (!has_waited || without.absent.size() > plan_.next.quorums().f) return false;
    plan_ = std::move(without);
    if (plan_.absent.contains(plan_.next.first)) plan_.next.first = needed().front();
    console_.progress() << "going on without replica " << listed(plan_.absent) << std::endl;
    ready_.clear();
    console_.approve(plan_);
    return true;
  }

  OperatorSession& console_;
  PlannedChange plan_;
  std::set<ReplicaId> newcomers_;  // they have no connection of the present configuration
  const bool names_leader_;
  std::map<ReplicaId, pid_t> started_;
  std::unique_ptr<ClientTransport> to_newcomers_;
  GroupReports reports_;
  std::map<ReplicaId, Readiness> ready_;  // checked
  Clock::time_point deadline_, next_word_ = Clock::now() + std::chrono::seconds(1);
};

}  // namespace

Changed carry_out(OperatorSession& console, PlannedChange plan, const Intent& intent) {
  const auto has_ended = [&] { return console.chain().latest().name != plan.ends; };
  std::optional<Clock::time_point> ordered;
  // If the configuration has ended, only the next one can tell whether it was by this plan.
  if (!has_ended() && console.approve_unless_ended(plan) && !has_ended()) {
    ReconfigurationDriver crossing(console, plan, intent.newcomers ? *intent.newcomers : newcomers_of(console, plan),
                                   intent.names_leader);
    ordered = crossing.cross();
    plan = crossing.plan();
  }
  const Changed changed = wait_until_begun(console, plan.ends, ordered);
  if (changed.chain_entry.configuration != plan.next) throw refused(kAnotherCameFirst);
  return changed;
}

Changed wait_until_begun(OperatorSession& console, const Digest& ended, std::optional<Clock::time_point> ordered) {
  const Clock::time_point deadline = Clock::now() + console.timeout();
  const auto expect_time = [&] {
    if (Clock::now() < deadline) return;
    throw NotDone(NotDone::Because::no_quorum,
                  "the change is ordered, but too few members have begun it yet; see 'breakwater status', "
                  "and switch nothing off until the same command succeeds");
  };
  for (; console.chain().after(ended).empty(); console.wait(milliseconds(2))) expect_time();
  console.save();
  console.order(RollCall{});
  const milliseconds took = ordered ? std::chrono::ceil<milliseconds>(Clock::now() - *ordered) : milliseconds(0);
  Changed changed{*console.chain().named(console.chain().after(ended).front().name()), {}, {}, took};

  for (const Clock::time_point for_all = Clock::now() + std::chrono::seconds(2);; console.wait(milliseconds(10))) {
    const GroupReports reports = console.ask({}, console.timeout());
    changed.voting.clear();
    for (const auto& [id, report] : reports) {
      if (report.votes) changed.voting.insert(id);
    }
    const Quorums quorums = console.cluster().quorums();
    const bool may_wait = changed.voting.size() < reports.size() && Clock::now() < for_all;
    if (changed.voting.size() >= quorums.n - quorums.f && !may_wait) break;
    expect_time();
  }
  std::erase_if(changed.voting, [&](ReplicaId id) { return changed.chain_entry.configuration.member(id) == nullptr; });
  for (const auto& [id, member] : console.chain().named(ended)->configuration.replicas) {
    const Member* const next = console.chain().latest().configuration.member(id);
    if (next != nullptr && (next->host == member.host || (is_local(next->host) && is_local(member.host)))) continue;
    changed.left.push_back(member);
    // It ends by itself. A script may want its ports or its store next.
    const Clock::time_point end = Clock::now() + std::chrono::seconds(3);
    while (next == nullptr && running_replica(console.cluster().dir, id.value) && Clock::now() < end)
      std::this_thread::sleep_for(milliseconds(20));
  }
  return changed;
}

void stop_newcomers(const ClusterDir& cluster, const PlannedChange& plan) {
  std::vector<pid_t> pids;
  for (const auto& [id, member] : plan.next.replicas) {
    const auto pid = waits_here(cluster, member) ? running_replica(cluster.dir, id.value) : std::nullopt;
    if (pid) pids.push_back(*pid);
  }
  stop_processes(pids, std::chrono::seconds(10));
}

}  // namespace breakwater

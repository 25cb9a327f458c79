// The first half of `group change`: from options to an approved plan. reconfiguration_driver.cpp has the second half.
#include "admin/reconfig/group_change.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "admin/health/group_status.hpp"
#include "admin/process/hosts.hpp"
#include "admin/reconfig/data_dirs.hpp"
#include "admin/reconfig/key_request.hpp"
#include "admin/reconfig/resume_file.hpp"
#include "core/text/named_replicas.hpp"
#include "replica/reconfig/proof_of_possession.hpp"
#include "sdk/config/key_files.hpp"
#include "store/files/durable_tree.hpp"

namespace breakwater {

namespace {

constexpr const char* kResumeFileName = "change.pending";
constexpr std::chrono::minutes kResumeFileMaxAge{10};

std::optional<ConfigDraft> read_draft(const ResumeFile& resume_file) {
  const Bytes bytes = resume_file.read();
  Reader in(bytes);
  const PlannedChange kept = decode_plan(in);
  return in.finished() ? std::optional(ConfigDraft{kept.ends, kept.next, kept.absent}) : std::nullopt;
}

void save_draft(const ConfigDraft& draft, const ResumeFile& resume_file) {
  Writer out;
  encode(out, PlannedChange{draft.ends, draft.next, draft.fresh});
  resume_file.write(out.bytes());
}

bool has_same_address(const Member* a, const Member* b) {
  return a == nullptr || b == nullptr ? a == b : a->host == b->host && a->replica_port == b->replica_port;
}

// Whether the configuration that followed `draft.ends` matches the draft.
bool has_happened(const ConfigDraft& draft, const ChangeOptions& options, const Chain& chain) {
  const std::span<const Reconfiguration> later = chain.after(draft.ends);
  if (later.empty()) return false;
  const Configuration& began = later.front().next;
  const auto matches_draft = [](const auto& drafted, const auto& real) {
    const Member &a = drafted.second, &b = real.second;
    return a.id == b.id && has_same_address(&a, &b) && (a.standing != Standing::cleared || b.standing == a.standing) &&
           (a.is_vacant() || a.keys() == b.keys());
  };
  return began.engine == draft.next.engine && began.protocol == draft.next.protocol &&
         std::ranges::equal(draft.next.replicas, began.replicas, matches_draft) &&
         (!options.lead || began.first == draft.next.first) &&
         (options.protocol_version.empty() || began.protocol_version > draft.next.protocol_version);
}

// Whether a later change has undone some of what the draft changed.
bool is_undone(const ConfigDraft& draft, const Chain& chain) {
  const Configuration &before = chain.named(draft.ends)->configuration, &drafted = draft.next;
  const Configuration& now = chain.latest().configuration;
  for (ReplicaId id; id.value < kMaxReplicas; id = id.next()) {
    if (!has_same_address(before.member(id), drafted.member(id)) &&
        !has_same_address(now.member(id), drafted.member(id)))
      return true;
  }
  return drafted.engine != before.engine && drafted.engine != now.engine;
}

// Whether the options of a finished change now ask for a new one, because a disk was lost or keys were stolen again.
// The old resume file may still exist, if another operator finished the change or the command was killed at its end.
bool is_needed_again(const OperatorSession& session, const ChangeOptions& options, const ResumeFile& resume_file,
                     const GroupReports& reports) {
  const ConfigDraft draft = read_draft(resume_file).value();
  if (is_undone(draft, session.chain())) return true;
  const ClusterDir& cluster = session.cluster();
  // Count a replica as lost only if its local directory shows it. One that is merely silent must not lose its keys.
  const auto is_lost = [&](std::uint32_t number) {
    const Member* const member = cluster.config.member(ReplicaId(number));
    if (member == nullptr || !is_local(member->host) || is_listening(*member)) return false;
    return has_lost_keys_or_store(cluster, *member);
  };
  const auto is_newer = [&](const auto& entry) {
    return entry.second.latest_protocol_version > cluster.config.protocol_version;
  };
  if (!options.add.empty() || !options.remove.empty() || !options.move.empty() || !options.requests.empty())
    return false;
  if (!options.replace.empty()) return std::ranges::any_of(options.replace, is_lost);
  if (!options.protocol_version.empty() && std::ranges::none_of(reports, is_newer)) return false;
  return resume_file.age() > kResumeFileMaxAge || session.chain().after(draft.ends).size() > 1;
}

// Returns the members that lie, or that only claim to vote. The group cannot count on them, even while they run.
std::set<ReplicaId> faulty_members(const ClusterDir& cluster, const GroupStatus& status) {
  std::set<ReplicaId> ids = status.convicted(cluster.config);
  ids.merge(status.twinned(cluster.quorums()));
  const std::set<ReplicaId> voting = status.voting();
  for (const auto& [id, report] : status.reports) {
    if (!report.byzantine.empty() || (votes(report) && !voting.contains(id))) ids.insert(id);
  }
  return ids;
}

// Asks the members for their next keys, and decides who is absent, who leads and which protocol version runs.
class Planner {
 public:
  Planner(OperatorSession& session, const ChangeOptions& options, const ConfigDraft& draft)
      : session_(session),
        cluster_(session.cluster()),
        options_(options),
        draft_(draft),
        plan_{draft.ends, draft.next, {}} {}

  PlannedChange plan(const GroupStatus& status) {
    for (const std::uint32_t id : options_.absent) plan_.absent.insert(ReplicaId(id));
    ask_members();
    if (session_.chain().latest().name != draft_.ends) throw refused(kSupersededMessage);
    expect_no_healthy_one_to_stop(status);
    expect_few_moves();
    expect_enough_operators();
    expect_timeouts_to_fit(cluster_.config, plan_.next, status);
    expect_quorum();
    forget_taken_keys();
    for (auto& [id, member] : plan_.next.replicas) {
      if (stays(id)) take_keys(member);
    }
    if (!options_.protocol_version.empty()) choose_protocol_version();
    const std::uint32_t f = plan_.next.quorums().f;
    if (plan_.absent.size() > f) {
      throw refused(
          fmt::format("the next configuration would lack {}, but may lack at most {}; start them, or name them with "
                      "--replace or --remove. Nothing was changed",
                      named_replicas(plan_.absent), f));
    }
    for (const ReplicaId id : status.convicted(cluster_.config)) {
      if (plan_.next.member(id) != nullptr && plan_.next.member(id)->standing != Standing::cleared)
        plan_.next.replicas.at(id).standing = Standing::convicted;
    }
    for (const auto& [id, report] : status.reports) {
      if (!report.byzantine.empty() && std::ranges::count(options_.pardon, id.value) > 0)
        session_.progress() << fmt::format("warning: replica {} still lies, so it may be convicted again; run: {}\n",
                                           id.value, command_for(cluster_.dir, "fault clear"));
    }
    choose_first(status);
    return plan_;
  }

 private:
  // Whether the member keeps running, and so offers its own next keys over its present connection.
  bool stays(ReplicaId id) const { return !draft_.fresh.contains(id) && draft_.next.member(id)->is_vacant(); }

  // Whether the member runs from a directory that this command cannot reach, so that only the member can make its keys.
  bool is_out_of_reach(const Member& member) const {
    if (member.is_vacant() || has_local_data_dir(cluster_, member)) return false;
    const auto is_here = [&](const auto& other) { return has_local_data_dir(cluster_, other.second); };
    return !is_local(member.host) || is_listening(member) || std::ranges::none_of(cluster_.config.replicas, is_here);
  }

  // Asks the members for their next keys. One silent remote member stops the change, so wait longer than the three
  // seconds by which two lost packets delay a new connection.
  void ask_members() {
    const auto deadline = OperatorSession::Clock::now() +
                          std::min<std::chrono::milliseconds>(session_.timeout(), std::chrono::seconds(8));
    const auto is_awaited = [&](const auto& entry) {
      const auto& [id, member] = entry;
      return plan_.next.member(id) != nullptr && stays(id) && !plan_.absent.contains(id) && !reports_.contains(id) &&
             is_out_of_reach(member);
    };
    const Digest challenge{SigningKey::random_seed().bytes};
    do {
      reports_ = session_.ask({.with_next_keys = true, .challenge = challenge}, session_.timeout());
    } while (std::ranges::any_of(cluster_.config.replicas, is_awaited) && OperatorSession::Clock::now() < deadline);
    for (auto& [id, r] : reports_) {
      if (!r.next_keys || !r.possession || !proves_possession(*r.possession, id, *r.next_keys, challenge))
        r.next_keys.reset();
    }
  }

  // Refuses to replace a healthy local replica. It would have to stop before the change, which is one more fault, and
  // one silent Byzantine replica could then stop the group for good.
  void expect_no_healthy_one_to_stop(const GroupStatus& status) const {
    const std::set<ReplicaId> faulty = faulty_members(cluster_, status);
    for (const ReplicaId id : draft_.fresh) {
      const Member* const present = cluster_.config.member(id);
      if (present == nullptr || !has_local_data_dir(cluster_, *present)) continue;
      if (reports_.contains(id) && !is_local(draft_.next.member(id)->host)) {
        throw UserError(named_replicas({id}) +
                        " works, and would have to stop before the change; run 'breakwater group request' on its new "
                        "host, and use --request");
      }
      expect_no_sound_member(cluster_, id, faulty);
    }
  }

  // Refuses to move more than f members at once: a moved member's old process cannot be asked for the change's slot.
  void expect_few_moves() const {
    if (moved_members(cluster_.config.present(), plan_.next).size() > cluster_.quorums().f) {
      throw refused(
          fmt::format("one change may move {} of these replicas; move the others afterwards", cluster_.quorums().f));
    }
  }

  // Checks operators_needed early. The group checks it too, but only after a replaced member's keys have been erased.
  void expect_enough_operators() {
    const std::uint32_t needed = plan_.next.protocol.operators_needed;
    if (needed <= cluster_.config.protocol.operators_needed || !session_.agreed_report(session_.timeout())) return;
    const auto operators = std::ranges::count_if(cluster_.config.clients,
                                                 [](const auto& client) { return client.second.is_live_operator(); });
    if (operators >= needed) return;
    throw refused("the group has fewer operators than operators_needed would be; add one first. Nothing was changed");
  }

  void expect_quorum() const {
    std::set<ReplicaId> missing;
    for (const auto& [id, member] : cluster_.config.replicas) {
      const bool stops = draft_.fresh.contains(id) && has_local_data_dir(cluster_, member);
      if (stops || !reports_.contains(id) || !reports_.at(id).votes) missing.insert(id);
    }
    const Quorums quorums = cluster_.quorums();
    if (quorums.n - missing.size() >= quorums.quorum) return;
    throw GroupCommandError(GroupCommandError::Reason::no_quorum,
                            fmt::format("a change needs {} replicas that vote, and it cannot count on {}; see "
                                        "'breakwater status'. Nothing was changed",
                                        quorums.quorum, named_replicas(missing)));
  }

  // Drops offered keys that are or were in use: by offering such keys, a Byzantine member could get the plan refused.
  void forget_taken_keys() {
    for (auto& [id, report] : reports_) {
      if (draft_.next.member(id) == nullptr || !stays(id) || plan_.absent.contains(id)) report.next_keys.reset();
    }
    std::map<Bytes, int> uses;
    const auto count = [&](const PublicKeys& keys, int more) {
      const auto of = [&](ByteView key) { return uses[Bytes(key.begin(), key.end())] += more; };
      return std::max(of(keys.key.view()), of(keys.transport_key.view()));
    };
    count({}, 1);
    for (const ChainEntry& chain_entry : session_.chain().entries()) {
      for (const auto& [id, member] : chain_entry.configuration.replicas) count(member.keys(), 1);
    }
    for (const auto& [id, member] : draft_.next.replicas) count(member.keys(), 1);
    for (const auto& [id, client] : cluster_.config.clients) {
      count(client.keys(), 1);
      for (const PublicKeys& keys : client.earlier) count(keys, 1);
    }
    for (const auto& [id, report] : reports_) count(report.next_keys.value_or(PublicKeys{}), 1);
    for (auto& [id, report] : reports_) {
      if (report.next_keys && (count(*report.next_keys, 0) > 1 || !are_valid(*report.next_keys)))
        report.next_keys.reset();
    }
  }

  void take_keys(Member& member) {
    const Member& present = *cluster_.config.member(member.id);
    const auto report = reports_.find(member.id);
    std::optional<PublicKeys> keys = report == reports_.end() ? std::nullopt : report->second.next_keys;
    if (!keys) {
      if (is_out_of_reach(present) && !plan_.absent.contains(member.id)) {
        const char* const fix = report == reports_.end() ? "start it" : "it runs, so read its log for the cause";
        throw refused(
            fmt::format("replica {} on {} gives no keys for the next configuration; {}, or name it with "
                        "--replace, --remove or --absent {}. Nothing was changed",
                        member.id.value, present.host, fix, member.id.value));
      }
      plan_.absent.insert(member.id);
      if (!has_local_data_dir(cluster_, present) || present.is_vacant()) return;
      keys = keys_for_absent(member.id);
    }
    member.set_keys(*keys);
  }

  // Makes next keys for an absent local member, so that it can rejoin later. They must be new, because the replica
  // erases the keys that it offered earlier when it catches up. See also Reconfigurator::keys_to_offer.
  PublicKeys keys_for_absent(ReplicaId id) {
    const std::filesystem::path data_dir = cluster_.replica_dir(id);
    const KeyFiles files(data_dir);
    if (!files.current()) return newcomer_keys(cluster_, id);  // it will connect with its only spare key
    const bool must_repeat = cluster_.config.protocol.operators_needed > 1;
    if (const auto group = must_repeat ? session_.agreed_report(session_.timeout()) : std::nullopt) {
      for (const PublicKeys& keys : group->pending_changes.planned_keys_of(id)) {
        if (files.has_spare(keys)) return keys;
      }
    }
    return new_keys_in(cluster_, data_dir);
  }

  // Picks the highest protocol version that all but f members can run, so Byzantine members cannot force the choice.
  void choose_protocol_version() {
    std::vector<std::uint32_t> known;
    for (const auto& [id, member] : plan_.next.replicas) {
      if (!plan_.absent.contains(id)) known.push_back(stays(id) ? reports_.at(id).latest_protocol_version : UINT32_MAX);
    }
    std::ranges::sort(known, std::greater{});
    const Quorums quorums = plan_.next.quorums();
    const std::uint32_t version = known.size() < quorums.n - quorums.f ? 0 : known[quorums.n - quorums.f - 1];
    std::set<ReplicaId> behind;
    const std::uint32_t wanted = std::max(version, plan_.next.protocol_version + 1);
    for (const auto& [id, member] : plan_.next.replicas) {
      if (stays(id) && (plan_.absent.contains(id) || reports_.at(id).latest_protocol_version < wanted))
        behind.insert(id);
    }
    if (version <= plan_.next.protocol_version || version == UINT32_MAX) {
      const std::string fix = plan_.absent.empty() ? "; if there is a newer program, upgrade "
                                                   : "; if there is a newer program, start or upgrade ";
      throw refused(fmt::format(
          "the group runs protocol version {}, and too few replicas support a later one{}. Nothing was changed",
          plan_.next.protocol_version, behind.empty() ? "" : fmt::format("{}{} first", fix, named_replicas(behind))));
    }
    plan_.next.protocol_version = version;
    plan_.absent.merge(behind);
  }

  // The present leader goes on leading, unless the operator names another.
  void choose_first(const GroupStatus& status) {
    const std::set<ReplicaId> convicted = plan_.next.with_standing(Standing::convicted);
    const std::set<ReplicaId> twinned = status.twinned(cluster_.quorums());
    const auto fitness = [&](ReplicaId id) {
      const bool leads =
          status.reports.contains(id) && status.reports.at(id).role == cluster_.config.descriptor().leading_role;
      return std::tuple(!plan_.absent.contains(id), !convicted.contains(id), !twinned.contains(id), stays(id), leads);
    };
    const ReplicaId best = std::ranges::max(plan_.next.quorums().ids(), {}, fitness);
    if (!options_.lead) plan_.next.first = best;
    const ReplicaId first = plan_.next.first;
    if (plan_.absent.contains(first)) throw refused(named_replicas({first}) + " is absent, so it cannot lead");
    if (!convicted.contains(first) || convicted.contains(best)) return;
    throw refused(fmt::format("replica {} is convicted, so it cannot lead; name another, or first run: {}", first.value,
                              command_for(cluster_.dir, fmt::format("group change --pardon {}", first.value))));
  }

  OperatorSession& session_;
  const ClusterDir& cluster_;
  const ChangeOptions& options_;
  const ConfigDraft& draft_;
  PlannedChange plan_;
  GroupReports reports_;
};

// Gives each member in `draft.fresh` a directory with keys and a store, unless an interrupted run has done that.
void prepare_data_dirs(OperatorSession& session, ConfigDraft& draft, const std::set<ReplicaId>& faulty) {
  const ClusterDir& cluster = session.cluster();
  for (const ReplicaId id : draft.fresh) {
    Member& member = draft.next.replicas.at(id);
    const bool has_keys = KeyFiles(cluster.replica_dir(id)).has_spare(member.keys()) && cluster.has_store(id);
    if (has_keys || (!member.is_vacant() && !is_local(member.host))) continue;
    const bool was_used = was_ever_member(session.chain(), id);
    // Erase nothing until the group has really decided a slot: a Byzantine member may only claim that it votes.
    if (was_used) session.request(ReadinessCheck{});
    if (session.chain().latest().name != draft.ends) throw refused(kSupersededMessage);
    if (was_used) clear_data_dir(cluster, id, session.progress(), faulty);
    member.set_keys(newcomer_keys(cluster, id));
  }
}

void expect_to_fit_in_a_command(PlannedChange plan) {
  Reconfigure request{};
  for (const auto& [id, member] : plan.next.replicas) request.ready[id.value] = {};
  if (std::max(encode(Approve{std::move(plan)}).size(), encode(request).size()) <= kMaxCommandBytes) return;
  throw refused("that configuration does not fit in one command; take fewer replicas, or shorter names of hosts");
}

std::optional<ChangeResult> make_change(OperatorSession& session, const ChangeOptions& options, ConfigDraft draft,
                                        const ResumeFile& resume_file,
                                        const std::function<bool(const PlannedChange&)>& on_plan) {
  const ClusterDir& cluster = session.cluster();
  constexpr std::chrono::seconds kStatusTimeout{2};
  const GroupStatus status = ask_group(cluster, kStatusTimeout, false);
  PlannedChange plan = Planner(session, options, draft).plan(status);
  expect_to_fit_in_a_command(plan);
  if (!on_plan(plan)) return std::nullopt;
  prepare_data_dirs(session, draft, faulty_members(cluster, status));
  save_draft(draft, resume_file);
  for (const ReplicaId id : draft.fresh) {
    const Member& member = plan.next.replicas[id] = draft.next.replicas.at(id);
    if (is_local(member.host) || !std::filesystem::exists(cluster.replica_dir(id))) continue;
    session.progress() << "move " << cluster.replica_dir(id).string() << " to " << member.host
                       << ", copy cluster.toml beside it, and start replica " << id.value << " there" << std::endl;
  }
  session.save();
  std::set<ReplicaId> newcomers = draft.fresh;
  for (const std::string& file : options.requests) newcomers.insert(read_member_request(file, cluster.id()).id);
  return execute_plan(session, plan, {newcomers, options.lead.has_value()});
}

}  // namespace

void forget_change(const ClusterDir& cluster) { remove_durably(cluster.dir / kResumeFileName); }

std::optional<ChangeResult> change_group(OperatorSession& session, const ChangeOptions& options,
                                         const std::function<bool(const PlannedChange&)>& on_plan) {
  const ResumeFile resume_file(session.cluster().dir / kResumeFileName, options.digest());
  const GroupReports reports = session.ask({}, session.timeout());  // the group may have moved on
  const Digest present = session.chain().latest().name;
  std::optional<ConfigDraft> saved = read_draft(resume_file);
  std::optional<ChangeResult> changed;
  if (saved && has_happened(*saved, options, session.chain()) &&
      !is_needed_again(session, options, resume_file, reports)) {
    if (!on_plan({saved->ends, session.chain().after(saved->ends).front().next, {}})) return std::nullopt;
  } else {
    try {
      changed =
          make_change(session, options, saved && saved->ends == present ? *saved : draft_of(session.cluster(), options),
                      resume_file, on_plan);
      if (!changed) return std::nullopt;
    } catch (const GroupCommandError& error) {
      // The change that superseded this one may be the same change, if an earlier run's request took effect meanwhile.
      saved = read_draft(resume_file);
      const bool is_this = saved && saved->ends == present && has_happened(*saved, options, session.chain());
      if (error.reason != GroupCommandError::Reason::refused || !is_this) throw;
    }
  }
  if (!changed) {
    session.progress()
        << "an earlier run of this command has requested that already, or another operator has; for a second change, "
           "run it once more"
        << std::endl;
    changed = wait_until_begun(session, saved->ends, std::nullopt);
  }
  resume_file.remove();
  return changed;
}

}  // namespace breakwater

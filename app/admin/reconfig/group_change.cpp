// The first half of a change: from an operator's wishes to an approved plan.
// app/admin/reconfig/reconfiguration_driver.cpp has the second half.
#include "app/admin/reconfig/group_change.hpp"

#include <algorithm>

#include "app/admin/health/group_status.hpp"
#include "app/admin/process/hosts.hpp"
#include "app/admin/reconfig/data_dirs.hpp"
#include "app/admin/reconfig/key_request.hpp"
#include "app/admin/reconfig/resume_file.hpp"
#include "app/admin/reconfig/timeouts.hpp"
#include "replica/reconfig/proof_of_possession.hpp"
#include "sdk/config/key_files.hpp"

namespace breakwater {

namespace {

constexpr const char* kNote = "change.pending";
constexpr std::chrono::minutes kOldNote{10};

std::optional<Sketch> sketch_in(const ResumeFile& note) {
  const Bytes bytes = note.read();
  Reader in(bytes);
  const PlannedChange kept = decode_plan(in);
  return in.finished() ? std::optional(Sketch{kept.ends, kept.next, kept.absent}) : std::nullopt;
}

void keep(const Sketch& sketch, const ResumeFile& note) {
  Writer out;
  encode(out, PlannedChange{sketch.ends, sketch.next, sketch.fresh});
  note.write(out.bytes());
}

bool has_same_place(const Member* a, const Member* b) {
  return a == nullptr || b == nullptr ? a == b : a->host == b->host && a->replica_port == b->replica_port;
}

// Whether the configuration after the sketch's end is the one that it drew.
bool has_happened(const Sketch& sketch, const ChangeOptions& wishes, const Chain& chain) {
  const std::span<const Reconfiguration> later = chain.after(sketch.ends);
  if (later.empty()) return false;
  const Configuration& began = later.front().next;
  const auto is_as_drawn = [](const auto& drawn, const auto& real) {
    const Member &a = drawn.second, &b = real.second;
    return a.id == b.id && has_same_place(&a, &b) && (a.is_vacant() || a.keys() == b.keys());
  };
  return began.engine == sketch.next.engine && began.protocol == sketch.next.protocol &&
         std::ranges::equal(sketch.next.replicas, began.replicas, is_as_drawn) &&
         (!wishes.lead || began.first == sketch.next.first) &&
         (wishes.rules.empty() || began.rules > sketch.next.rules);
}

// Whether a later change has undone some of what the sketch changed.
bool is_undone(const Sketch& sketch, const Chain& chain) {
  const Configuration &before = chain.named(sketch.ends)->configuration, &drawn = sketch.next;
  const Configuration& now = chain.latest().configuration;
  for (ReplicaId id; id.value < kMaxReplicas; id = id.next()) {
    if (!has_same_place(before.member(id), drawn.member(id)) && !has_same_place(now.member(id), drawn.member(id)))
      return true;
  }
  return drawn.engine != before.engine && drawn.engine != now.engine;
}

// The note outlives a change that another operator finished, or whose command was killed at the very end. Later, the
// same words may mean a new need: the disk is lost again, or the keys are stolen again.
bool is_needed_again(const OperatorSession& console, const ChangeOptions& wishes, const ResumeFile& note,
                     const GroupReports& reports) {
  const Sketch sketch = sketch_in(note).value();
  if (is_undone(sketch, console.chain())) return true;
  const ClusterDir& cluster = console.cluster();
  // Silence shows nothing: a replica may be slow, and must not lose its keys for that.
  const auto is_lost = [&](std::uint32_t number) {
    const Member* const member = cluster.config.member(ReplicaId(number));
    if (member == nullptr || !is_local(member->host) || is_listening(*member)) return false;
    const KeyFiles keys(cluster.replica_dir(member->id));
    return !keys.has_spare(member->keys()) && !(keys.current() && cluster.has_store(member->id));
  };
  const auto knows_later_rules = [&](const auto& report) { return report.second.latest_rules > cluster.config.rules; };
  if (!wishes.add.empty() || !wishes.remove.empty() || !wishes.move.empty() || !wishes.requests.empty()) return false;
  if (!wishes.replace.empty()) return std::ranges::any_of(wishes.replace, is_lost);
  if (!wishes.rules.empty() && std::ranges::none_of(reports, knows_later_rules)) return false;
  return note.age() > kOldNote || console.chain().after(sketch.ends).size() > 1;
}

std::string replicas(const std::set<ReplicaId>& ids) {
  return (ids.size() == 1 ? "replica " : "replicas ") + listed(ids);
}

// Asks the members for their next keys, and decides who is absent, who leads and which rules run.
class Planner {
 public:
  Planner(OperatorSession& console, const ChangeOptions& wishes, const Sketch& sketch)
      : console_(console),
        cluster_(console.cluster()),
        wishes_(wishes),
        sketch_(sketch),
        plan_{sketch.ends, sketch.next, {}} {}

  PlannedChange plan(const GroupStatus& status) {
    for (const std::uint32_t id : wishes_.absent) plan_.absent.insert(ReplicaId(id));
    ask_members();
    if (console_.chain().latest().name != sketch_.ends) throw refused(kAnotherCameFirst);
    expect_no_healthy_one_to_stop(status);
    expect_few_moves();
    expect_enough_operators();
    expect_timeouts_to_fit(cluster_.config, plan_.next, status);
    expect_quorum();
    forget_taken_keys();
    for (auto& [id, member] : plan_.next.replicas) {
      if (stays(id)) take_keys(member);
    }
    if (!wishes_.rules.empty()) choose_rules();
    const std::uint32_t f = plan_.next.quorums().f;
    if (plan_.absent.size() > f) {
      throw refused("the next configuration would lack " + replicas(plan_.absent) + ", and it may lack " +
                    std::to_string(f) + "; start them, or name them with --replace or --remove. Nothing was changed");
    }
    choose_first(status);
    return plan_;
  }

 private:
  // It brings its own keys for the next configuration, over its present connection.
  bool stays(ReplicaId id) const { return !sketch_.fresh.contains(id) && sketch_.next.member(id)->is_vacant(); }

  // Only it can make its next keys, and it may be well. That holds on this machine too, if it has another directory.
  bool is_out_of_reach(const Member& member) const {
    if (member.is_vacant() || lives_here(cluster_, member)) return false;
    const auto is_here = [&](const auto& other) { return lives_here(cluster_, other.second); };
    return !is_local(member.host) || is_listening(member) || std::ranges::none_of(cluster_.config.replicas, is_here);
  }

  // One silent member on another host stops the change. Two lost packets delay a new connection by three seconds, so a
  // member gets longer than that.
  void ask_members() {
    const auto deadline = OperatorSession::Clock::now() +
                          std::min<std::chrono::milliseconds>(console_.timeout(), std::chrono::seconds(8));
    const auto is_awaited = [&](const auto& entry) {
      const auto& [id, member] = entry;
      return plan_.next.member(id) != nullptr && stays(id) && !plan_.absent.contains(id) && !reports_.contains(id) &&
             is_out_of_reach(member);
    };
    const CurveKeyPair challenge = new_curve_key_pair();
    do {
      reports_ = console_.ask({.with_next_keys = true, .challenge = challenge.public_key}, console_.timeout());
    } while (std::ranges::any_of(cluster_.config.replicas, is_awaited) && OperatorSession::Clock::now() < deadline);
    for (auto& [id, r] : reports_) {
      if (!r.next_keys || !r.possession || !proves_possession(*r.possession, id, *r.next_keys, challenge))
        r.next_keys.reset();
    }
  }

  // A replica of this machine that is replaced has to stop before the change. If it was not faulty already, it would be
  // one more fault, and one silent liar could then stop the group for good.
  void expect_no_healthy_one_to_stop(const GroupStatus& status) const {
    for (const ReplicaId id : sketch_.fresh) {
      const Member* const present = cluster_.config.member(id);
      if (present == nullptr || !lives_here(cluster_, *present) || !reports_.contains(id)) continue;
      const std::string number = std::to_string(id.value);
      if (!is_local(sketch_.next.member(id)->host)) {
        throw refused(replicas({id}) +
                      " works, and would have to stop before the change; run 'breakwater group request' on its new "
                      "host, and use --request");
      }
      const bool lies = status.liars(cluster_.quorums()).contains(id) ||
                        (status.reports.contains(id) && !status.reports.at(id).byzantine.empty());
      const bool takes_part = !status.reports.contains(id) || status.voting().contains(id);
      if (!reports_.at(id).votes || !takes_part || lies || !cluster_.has_store(id)) continue;
      throw refused(replicas({id}) + " works, and the group may need its vote; 'breakwater group change --rotate " +
                    number + "' gives it new keys. If its store must go, stop it first. Nothing was changed");
    }
  }

  // Nobody can ask the old process of a moved id for the last slot.
  void expect_few_moves() const {
    if (moved_members(cluster_.config.present(), plan_.next).size() > cluster_.quorums().f) {
      throw refused("one change may move " + std::to_string(cluster_.quorums().f) +
                    " of these replicas; move the others afterwards");
    }
  }

  // The group would refuse that too, but only after a replaced member's keys are erased.
  void expect_enough_operators() {
    const std::uint32_t needed = plan_.next.protocol.operators_needed;
    if (needed <= cluster_.config.protocol.operators_needed || !console_.believed(console_.timeout())) return;
    const auto operators = std::ranges::count_if(cluster_.config.clients,
                                                 [](const auto& client) { return client.second.is_live_operator(); });
    if (operators >= needed) return;
    throw refused("the group has fewer operators than operators_needed would be; add one first. Nothing was changed");
  }

  void expect_quorum() const {
    std::set<ReplicaId> missing;
    for (const auto& [id, member] : cluster_.config.replicas) {
      const bool stops = sketch_.fresh.contains(id) && lives_here(cluster_, member);
      if (stops || !reports_.contains(id) || !reports_.at(id).votes) missing.insert(id);
    }
    const Quorums quorums = cluster_.quorums();
    if (quorums.n - missing.size() >= quorums.quorum) return;
    throw NotDone(NotDone::Because::no_quorum, "a change needs " + std::to_string(quorums.quorum) +
                                                   " replicas that vote, and it cannot count on " + replicas(missing) +
                                                   "; see 'breakwater status'. Nothing was changed");
  }

  // A liar may offer keys that it has used before, or shares with another liar. The group would refuse the whole plan
  // for that.
  void forget_taken_keys() {
    for (auto& [id, report] : reports_) {
      if (sketch_.next.member(id) == nullptr || !stays(id) || plan_.absent.contains(id)) report.next_keys.reset();
    }
    std::map<Bytes, int> uses;
    const auto count = [&](const PublicKeys& keys, int more) {
      const auto of = [&](ByteView key) { return uses[Bytes(key.begin(), key.end())] += more; };
      return std::max(of(keys.key.view()), of(keys.curve_key.view()));
    };
    count({}, 1);
    for (const ChainEntry& chain_entry : console_.chain().entries()) {
      for (const auto& [id, member] : chain_entry.configuration.replicas) count(member.keys(), 1);
    }
    for (const auto& [id, member] : sketch_.next.replicas) count(member.keys(), 1);
    for (const auto& [id, client] : cluster_.config.clients) {
      count(client.keys(), 1);
      for (const PublicKeys& keys : client.earlier) count(keys, 1);
    }
    for (const auto& [id, report] : reports_) count(report.next_keys.value_or(PublicKeys{}), 1);
    for (auto& [id, report] : reports_) {
      if (report.next_keys && count(*report.next_keys, 0) > 1) report.next_keys.reset();
    }
  }

  void take_keys(Member& member) {
    const Member& present = *cluster_.config.member(member.id);
    const auto report = reports_.find(member.id);
    std::optional<PublicKeys> keys = report == reports_.end() ? std::nullopt : report->second.next_keys;
    if (!keys) {
      if (is_out_of_reach(present) && !plan_.absent.contains(member.id)) {
        const std::string id = std::to_string(member.id.value);
        throw refused("replica " + id + " on " + present.host +
                      " gives no keys for the next configuration; start it, or name it "
                      "with --replace, --remove or --absent " +
                      id + ". Nothing was changed");
      }
      plan_.absent.insert(member.id);
      if (!lives_here(cluster_, present) || present.is_vacant()) return;
      keys = keys_for_absent(member.id);
    }
    member.key = keys->key;
    member.curve_key = keys->curve_key;
  }

  // With these, it can follow when it is back. They are new for the reasons in Reconfigurator::keys_to_offer, and
  // because the replica erases its own earlier offers when it catches up.
  PublicKeys keys_for_absent(ReplicaId id) {
    const std::filesystem::path home = cluster_.replica_dir(id);
    const KeyFiles files(home);
    if (!files.current()) return next_keys_in(cluster_, home);  // a newcomer, which connects with its only spare
    const bool must_repeat = cluster_.config.protocol.operators_needed > 1;
    if (const auto group = must_repeat ? console_.believed(console_.timeout()) : std::nullopt) {
      for (const PublicKeys& keys : group->affairs.planned_keys_of(id)) {
        if (files.has_spare(keys)) return keys;
      }
    }
    return new_keys_in(cluster_, home);
  }

  // The highest version that all but f can run. A liar can neither raise that nor lower it.
  void choose_rules() {
    std::vector<std::uint32_t> known;
    for (const auto& [id, member] : plan_.next.replicas) {
      if (!plan_.absent.contains(id)) known.push_back(stays(id) ? reports_.at(id).latest_rules : UINT32_MAX);
    }
    std::ranges::sort(known, std::greater{});
    const Quorums quorums = plan_.next.quorums();
    const std::uint32_t rules = known.size() < quorums.n - quorums.f ? 0 : known[quorums.n - quorums.f - 1];
    std::set<ReplicaId> behind;
    const std::uint32_t wanted = std::max(rules, plan_.next.rules + 1);
    for (const auto& [id, member] : plan_.next.replicas) {
      if (stays(id) && (plan_.absent.contains(id) || reports_.at(id).latest_rules < wanted)) behind.insert(id);
    }
    if (rules <= plan_.next.rules || rules == UINT32_MAX) {
      const std::string fix = plan_.absent.empty() ? "; upgrade " : "; start or upgrade ";
      throw refused("the group runs rules " + std::to_string(plan_.next.rules) +
                    ", and too few programs know later ones" +
                    (behind.empty() ? "" : fix + replicas(behind) + " first") + ". Nothing was changed");
    }
    plan_.next.rules = rules;
    plan_.absent.merge(behind);
  }

  // The present leader goes on leading, unless the operator names another.
  void choose_first(const GroupStatus& status) {
    if (wishes_.lead) {
      if (plan_.absent.contains(plan_.next.first))
        throw refused(replicas({plan_.next.first}) + " is absent, so it cannot lead");
      return;
    }
    const std::set<ReplicaId> liars = status.liars(cluster_.quorums());
    const auto fitness = [&](ReplicaId id) {
      const bool leads =
          status.reports.contains(id) && status.reports.at(id).role == cluster_.config.kind().leading_role;
      return std::tuple(!plan_.absent.contains(id), !liars.contains(id), stays(id), leads);
    };
    plan_.next.first = std::ranges::max(plan_.next.quorums().ids(), {}, fitness);
  }

  OperatorSession& console_;
  const ClusterDir& cluster_;
  const ChangeOptions& wishes_;
  const Sketch& sketch_;
  PlannedChange plan_;
  GroupReports reports_;
};

// Gives each fresh member a directory with keys. An interrupted run may have done that already.
void prepare_homes(OperatorSession& console, Sketch& sketch) {
  const ClusterDir& cluster = console.cluster();
  for (const ReplicaId id : sketch.fresh) {
    Member& member = sketch.next.replicas.at(id);
    const bool has_keys = KeyFiles(cluster.replica_dir(id)).has_spare(member.keys());
    if (has_keys || (!member.is_vacant() && !is_local(member.host))) continue;
    const bool was_used = std::ranges::any_of(console.chain().entries(), [&](const ChainEntry& chain_entry) {
      return chain_entry.configuration.member(id) != nullptr;
    });
    // A liar may say that it votes. Erase nothing before the group has shown that it decides.
    if (was_used) console.order(RollCall{});
    if (console.chain().latest().name != sketch.ends) throw refused(kAnotherCameFirst);
    if (const auto place = was_used ? clear_home(cluster, id) : std::nullopt) {
      console.progress() << "the old store of replica " << id.value << " is now " << place->string() << std::endl;
    }
    const PublicKeys keys = next_keys_in(cluster, cluster.replica_dir(id));
    member.key = keys.key;
    member.curve_key = keys.curve_key;
  }
}

void expect_to_fit_in_a_command(PlannedChange plan) {
  Reconfigure order{};
  for (const auto& [id, member] : plan.next.replicas) order.ready[id.value] = {};
  if (std::max(encode(Approve{std::move(plan)}).size(), encode(order).size()) <= kMaxCommandBytes) return;
  throw refused("that configuration does not fit in one command; take fewer replicas, or shorter names of hosts");
}

// Returns nothing if `shown` says no.
std::optional<Changed> make(OperatorSession& console, const ChangeOptions& wishes, Sketch sketch,
                            const ResumeFile& note, const std::function<bool(const PlannedChange&)>& shown) {
  const ClusterDir& cluster = console.cluster();
  constexpr std::chrono::seconds kForStatus{2};
  PlannedChange plan = Planner(console, wishes, sketch).plan(ask_group(cluster, kForStatus, false));
  expect_to_fit_in_a_command(plan);
  if (!shown(plan)) return std::nullopt;
  prepare_homes(console, sketch);
  keep(sketch, note);
  for (const ReplicaId id : sketch.fresh) {
    const Member& member = plan.next.replicas[id] = sketch.next.replicas.at(id);
    if (is_local(member.host) || !std::filesystem::exists(cluster.replica_dir(id))) continue;
    console.progress() << "move " << cluster.replica_dir(id).string() << " to " << member.host
                       << ", copy cluster.toml beside it, and start replica " << id.value << " there" << std::endl;
  }
  console.save();
  std::set<ReplicaId> newcomers = sketch.fresh;
  for (const std::string& file : wishes.requests) newcomers.insert(read_member_request(file, cluster).id);
  return carry_out(console, plan, {newcomers, wishes.lead.has_value()});
}

}  // namespace

void forget_change(const ClusterDir& cluster) { std::filesystem::remove(cluster.dir / kNote); }

std::optional<Changed> change_group(OperatorSession& console, const ChangeOptions& wishes,
                                    const std::function<bool(const PlannedChange&)>& shown) {
  const ResumeFile note(console.cluster().dir / kNote, wishes.digest());
  const GroupReports reports = console.ask({}, console.timeout());  // the group may have moved on
  const Digest present = console.chain().latest().name;
  std::optional<Sketch> noted = sketch_in(note);
  std::optional<Changed> changed;
  if (noted && has_happened(*noted, wishes, console.chain()) && !is_needed_again(console, wishes, note, reports)) {
    if (!shown({noted->ends, console.chain().after(noted->ends).front().next, {}})) return std::nullopt;
  } else {
    try {
      changed = make(console, wishes, noted && noted->ends == present ? *noted : sketch_of(console.cluster(), wishes),
                     note, shown);
      if (!changed) return std::nullopt;
    } catch (const NotDone& not_done) {
      // The change that came first may be this one: the order of an earlier run took effect meanwhile.
      noted = sketch_in(note);
      const bool is_this = noted && noted->ends == present && has_happened(*noted, wishes, console.chain());
      if (not_done.because != NotDone::Because::refused || !is_this) throw;
    }
  }
  if (!changed) {
    console.progress()
        << "an earlier run of this command has ordered that already, or another operator has; for a second change, "
           "run it once more"
        << std::endl;
    changed = wait_until_begun(console, noted->ends, std::nullopt);
  }
  note.remove();
  return changed;
}

}  // namespace breakwater

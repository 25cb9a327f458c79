#include "admin/backup/loss_report.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "admin/stores/local_stores.hpp"
#include "audit/fault_margin.hpp"
#include "core/text/plural.hpp"
#include "core/text/printable.hpp"
#include "node/restore_marks.hpp"
#include "sdk/config/key_files.hpp"
#include "sdk/config/suggested_commands.hpp"

namespace breakwater {

namespace {

using Sentences = std::vector<std::string>;

// Local stores with slots beyond the exports, or unreadable ones, each as the option that makes 'store export' read it.
struct StoresToExport {
  std::vector<std::string> ahead, unreadable;
};

StoresToExport stores_to_export(SequenceNumber last, const ClusterDir& old) {
  StoresToExport found;
  const auto examine = [&](ReplicaId id, const std::filesystem::path& store, const std::string& option) {
    const std::optional<SequenceNumber> own = last_slot_in(old, id, store);
    if (own > last) found.ahead.push_back(option);
    if (!own && is_unreadable_copy(old, id, store)) found.unreadable.push_back(option);
  };
  const auto from = [](const std::filesystem::path& store) { return "--from " + shell_word(store); };
  for (const ReplicaId id : old.data_dir_ids()) {
    examine(id, old.replica_dir(id) / "store", fmt::format("--id {}", id.value));
    for (const std::filesystem::path& store : former_stores(old.replica_dir(id)).found) examine(id, store, from(store));
  }
  for (const std::filesystem::path& dir : follower_dirs(old)) {
    std::vector<std::filesystem::path> stores = former_stores(dir).found;
    stores.push_back(dir / "store");
    for (const std::filesystem::path& store : stores) examine(follower_id(), store, from(store));
  }
  return found;
}

std::string advice_to_export(const std::vector<std::string>& options, const ClusterDir& old) {
  const std::string others =
      options.size() == 1 ? ""
                          : fmt::format(" (and again with {})", fmt::join(std::span(options).subspan(1), ", with "));
  return fmt::format("run: {}{}; then make a new plan with those files too",
                     command_for(old.dir, fmt::format("store export NEW_FILE {}", options.front())), others);
}

void name_unreadable_stores(const std::vector<std::string>& options, const ClusterDir& old, Sentences& out) {
  if (options.empty()) return;
  out.push_back(fmt::format("The plan cannot read {} in {}. Unless you have done so, {}.",
                            plural(options.size(), "store"), old.dir.string(), advice_to_export(options, old)));
}

// Collects what a restore loses, or may lose. Each loss is a gap, and a sentence of the plan.
class RestoreLosses {
 public:
  RestoreLosses(const AcceptedLosses& accepted, SequenceNumber last, LossReport& report)
      : accepted_(accepted), until_(fmt::format("--until {}", last.value)), report_(report) {}

  // Slots after the restored ones are lost.
  void add_later_slots(std::string what, std::string fix) {
    needs_until_ = true;
    add({"later_slots", std::move(what), std::move(fix), until_, accepted_.later_slots});
  }
  // There may be such slots. Operators who drop all later slots, or have to, accept that too.
  void add_unknown_end(std::string what, std::string fix) {
    if (!accepted_.later_slots && !needs_until_) return add_risk("unknown_end", std::move(what), std::move(fix));
    add({"unknown_end", std::move(what), std::move(fix), until_, accepted_.later_slots});
  }
  void add_risk(const char* kind, std::string what, std::string fix) {
    add({kind, std::move(what), std::move(fix), kRiskLostSlots, accepted_.risk});
  }
  void add_successor(std::string what, std::string fix) {
    add({"successor", std::move(what), std::move(fix), kAbandonSuccessor, accepted_.successor});
  }

 private:
  void add(Gap gap) {
    report_.sentences.push_back(fmt::format("WARNING: {}{}{}.", gap.what, gap.fix.empty() ? "" : "; ", gap.fix));
    report_.gaps.push_back(std::move(gap));
  }

  const AcceptedLosses& accepted_;
  const std::string until_;
  LossReport& report_;
  bool needs_until_ = false;
};

void find_stores_ahead(const std::vector<std::string>& options, const ClusterDir& old, RestoreLosses& losses) {
  if (options.empty()) return;
  losses.add_later_slots("this restore loses later slots that are still in " + old.dir.string(),
                         "to keep them, " + advice_to_export(options, old));
}

void find_earlier_restores(const ClusterDir& old, const Digest& own_id, RestoreLosses& losses) {
  for (const RestoreMark& mark : restore_marks(old, own_id)) {
    losses.add_successor(fmt::format("this group was restored before, as the group {}. That group must never run "
                                     "beside the new one, and whatever it has decided is lost",
                                     mark.successor),
                         "restore that one instead");
  }
}

void find_short_history(const audit::LongestHistory& history, RestoreLosses& losses) {
  const std::uint64_t last = history.last.value;
  if (history.available > history.last) {
    losses.add_later_slots(fmt::format("--until leaves out {} after slot {}. The calls in that part are lost",
                                       plural(history.available.value - last, "slot"), last),
                           "");
  }
  if (history.ends_configuration) {
    losses.add_later_slots(fmt::format("slot {} changes the group, and neither the exports nor cluster.toml have the "
                                       "certificate of that change. The change and all later slots are lost",
                                       last),
                           "look for stores of the new members, and for a later cluster.toml");
  } else if (history.reached > history.available && !history.claimant.empty()) {
    losses.add_later_slots(fmt::format("{} says, without proof, that the old group reached at least slot {}. All "
                                       "bookings after slot {} are then lost",
                                       history.claimant, history.reached.value, last),
                           "look for more stores, or leave that file out if you do not trust its host");
  } else if (history.reached > history.available) {
    losses.add_later_slots(fmt::format("the old group reached at least slot {}. All bookings after slot {} are lost",
                                       history.reached.value, last),
                           "look for more stores");
  }
}

void find_weak_survivors(const MergedExports& merged, RestoreLosses& losses) {
  const audit::Survivors& survivors = merged.survivors;
  const audit::LongestHistory& history = merged.history;
  if (survivors.members.size() < survivors.needed) {
    const auto other = survivors.others.begin();
    const std::string example =
        survivors.others.empty() ? "" : fmt::format(" ({} does not count: {})", other->first, other->second);
    losses.add_unknown_end(
        fmt::format("the restore cannot know whether the group went beyond slot {}; later slots would be lost. It "
                    "counts the exports of {}, and needs {} to be sure",
                    std::max(history.reached, history.available).value, plural(survivors.members.size(), "member"),
                    survivors.needed),
        "export all stores that are left, with the group stopped" + example);
  } else if (survivors.last_known < history.reached) {
    losses.add_unknown_end(
        fmt::format("no survivor knows slot {}, which the group has decided{}. So their stores are old copies, and "
                    "later slots may be lost",
                    history.reached.value, history.claimant.empty() ? "" : " according to " + history.claimant),
        "look for more stores");
  }
  if (fault_margin(merged.known.quorums(), merged.known.descriptor().signs, survivors.liars.size()).is_compromised) {
    losses.add_risk("fork",
                    "more replicas count as liars than the group tolerates. It may have forked, and the other history "
                    "would be lost",
                    "");
  }
}

void explain_undecided(const audit::LongestHistory& history, LossReport& report, RestoreLosses& losses) {
  if (history.last == history.decided) return;
  const std::uint64_t decided = history.decided.value;
  report.sentences.push_back(
      fmt::format("The exports show votes, but no decision, for slots after {}. They count, because callers may have "
                  "their results.",
                  decided));
  if (report.is_nothing_lost) return;
  losses.add_risk("undecided",
                  fmt::format("the group may have decided the slots after {} differently. The restore would then "
                              "execute calls that were refused, also with 412 (deadline_passed)",
                              decided),
                  fmt::format("leave them out with --until {}", decided));
}

void name_byzantine(const MergedExports& merged, Sentences& out) {
  for (const auto& [id, member] : merged.known.replicas) {
    if (!merged.survivors.liars.contains(id)) continue;
    if (!merged.survivors.convicted.contains(id)) {
      out.push_back(fmt::format("The old replica {} was told to lie or ran a mutant, and counts as a liar.", id.value));
      continue;
    }
    out.push_back(
        fmt::format("WARNING: the old replica {} at {}:{} is convicted of lying. The new group begins without "
                    "convictions, so run no replica on that host until you have removed the cause.",
                    id.value, member.host, member.replica_port));
  }
}

// Warns that cluster.toml may be out of date: the lost slots may have replaced or revoked a client's key.
void warn_of_old_clients(const Clients& clients, const ClusterDir& old, Sentences& out) {
  out.emplace_back(
      "Use the latest cluster.toml. With an older one, client keys that were replaced or revoked after these exports "
      "work again.");
  for (const auto& [id, client] : clients) {
    const std::optional<SecretKeys> own = KeyFiles(old.client_dir(client.name)).current();
    if (!own || own->public_keys() == client.keys() || std::ranges::count(client.earlier, own->public_keys()) > 0)
      continue;
    out.push_back(
        fmt::format("WARNING: neither the exports nor cluster.toml know the key in {}, so the new group would refuse "
                    "it. Make a new plan with a later cluster.toml.",
                    printable(old.client_dir(client.name).string())));
  }
}

}  // namespace

LossReport report_loss(const MergedExports& merged, const ClusterDir& old, const AcceptedLosses& accepted,
                       const Digest& own_id) {
  LossReport report;
  RestoreLosses losses(accepted, merged.history.last, report);
  Sentences& out = report.sentences;
  if (merged.group_answers) {
    losses.add_unknown_end("replicas of the old group still answer, and whatever they decide is lost",
                           "stop them all, export them again, and make a new plan");
  }
  const StoresToExport stores = stores_to_export(merged.history.available, old);
  find_stores_ahead(stores.ahead, old, losses);
  find_earlier_restores(old, own_id, losses);
  find_short_history(merged.history, losses);
  if (!merged.history.unproven.empty()) {  // --trust-state has accepted it
    out.push_back(
        fmt::format("Nothing proves the state in {}. If it is wrong, bookings may be lost.", merged.history.unproven));
  }
  find_weak_survivors(merged, losses);
  report.is_nothing_lost = out.empty();
  if (report.is_nothing_lost) {
    out.push_back(
        fmt::format("Every quorum includes a survivor ({}). So no answered call is lost, unless a survivor lies, has "
                    "run since its export, or was exported from an older copy of its disk, or the group was restored "
                    "before from another directory.",
                    listed(merged.survivors.members)));
  }

  for (const auto& [name, why] : merged.survivors.others)
    out.push_back(fmt::format("{} contributes its slots, but does not count as a survivor: {}.", name, why));
  name_unreadable_stores(stores.unreadable, old, out);
  if (!report.is_nothing_lost) warn_of_old_clients(merged.known.clients, old, out);
  explain_undecided(merged.history, report, losses);
  name_byzantine(merged, out);
  const Chain chain = merged.known.chain();
  if (const EngineDescriptor& engine = chain.of_slot(merged.history.last).configuration.descriptor(); !engine.signs)
    out.push_back(fmt::format("{} signs nothing, so take exports only from hosts that you trust.", engine.title));
  return report;
}

}  // namespace breakwater

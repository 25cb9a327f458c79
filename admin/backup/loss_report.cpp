#include "admin/backup/loss_report.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "admin/stores/local_stores.hpp"
#include "audit/fault_margin.hpp"
#include "core/text/plural.hpp"
#include "core/text/printable.hpp"
#include "node/restore_marks.hpp"
#include "sdk/config/key_files.hpp"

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
  for (const ReplicaId id : old.data_dir_ids())
    examine(id, old.replica_dir(id) / "store", fmt::format("--id {}", id.value));
  for (const std::filesystem::path& dir : follower_dirs(old)) {
    std::vector<std::filesystem::path> stores = former_stores(dir).found;
    stores.push_back(dir / "store");
    for (const std::filesystem::path& store : stores)
      examine(follower_id(), store, "--from " + printable(store.string()));
  }
  return found;
}

void name_unreadable_stores(const std::vector<std::string>& options, const ClusterDir& old, Sentences& out) {
  if (options.empty()) return;
  out.push_back(
      fmt::format("The plan cannot read {} in {}. Unless you have done so, run 'store export' with {}, and make a new "
                  "plan with those files too.",
                  plural(options.size(), "store"), old.dir.string(), fmt::join(options, ", then with ")));
}

// Warns of local stores with later slots, but does not refuse: after a fork, the operators must choose one history.
void warn_of_stores_ahead(const std::vector<std::string>& options, const ClusterDir& old, Sentences& out) {
  if (options.empty()) return;
  out.push_back(
      fmt::format("WARNING: this restore loses later slots that are still in {}. To keep them, run 'store export' with "
                  "{}, and make a new plan with those files too.",
                  old.dir.string(), fmt::join(options, ", then with ")));
}

void warn_of_earlier_restores(const ClusterDir& old, const Digest& own_id, Sentences& out) {
  for (const RestoreMark& mark : restore_marks(old, own_id)) {
    out.push_back(
        fmt::format("WARNING: this group was restored before, as the group {}. Whatever that group has decided is "
                    "lost, unless you restore that one instead.",
                    mark.successor));
  }
}

void warn_of_short_history(const audit::LongestHistory& history, Sentences& out) {
  const std::uint64_t last = history.last.value;
  if (history.available > history.last) {
    out.push_back(fmt::format("WARNING: --until leaves out {} after slot {}. The calls in that part are lost.",
                              plural(history.available.value - last, "slot"), last));
  }
  if (history.ends_configuration) {
    out.push_back(
        fmt::format("WARNING: slot {} changes the group, and neither the exports nor cluster.toml have the certificate "
                    "of that change. The change and all later slots are lost. Look for stores of the new members, and "
                    "for a later cluster.toml.",
                    last));
  } else if (history.reached > history.available && !history.claimant.empty()) {
    out.push_back(
        fmt::format("{} says, without proof, that the old group reached at least slot {}. All bookings after slot {} "
                    "are then lost. Leave that file out if you do not trust its host.",
                    history.claimant, history.reached.value, last));
  } else if (history.reached > history.available) {
    out.push_back(fmt::format("The old group reached at least slot {}. All bookings after slot {} are lost.",
                              history.reached.value, last));
  }
  if (!history.unproven.empty()) {
    out.push_back(
        fmt::format("Nothing proves the state in {}. If it is wrong, bookings may be lost.", history.unproven));
  }
}

void warn_of_weak_survivors(const MergedExports& merged, Sentences& out) {
  const audit::Survivors& survivors = merged.survivors;
  const audit::LongestHistory& history = merged.history;
  if (survivors.members.size() < survivors.needed) {
    out.push_back(
        fmt::format("The restore cannot know whether the group went beyond slot {}; later slots would be lost. It "
                    "counts the exports of {}, and needs {} to be sure.",
                    std::max(history.reached, history.available).value, plural(survivors.members.size(), "member"),
                    survivors.needed));
  } else if (survivors.last_known < history.reached) {
    out.push_back(
        fmt::format("No survivor knows slot {}, which the group has decided{}. So their stores are old copies, and "
                    "later slots may be lost.",
                    history.reached.value, history.claimant.empty() ? "" : " according to " + history.claimant));
  }
  if (fault_margin(merged.known.quorums(), merged.known.descriptor().signs, survivors.liars.size()).is_compromised)
    out.emplace_back(
        "More replicas count as liars than the group tolerates. It may have forked, and the other history would be "
        "lost.");
}

void explain_undecided(const audit::LongestHistory& history, bool is_nothing_lost, Sentences& out) {
  if (history.last == history.decided) return;
  const std::uint64_t decided = history.decided.value;
  out.push_back(
      fmt::format("The exports show votes, but no decision, for slots after {}. They count, because callers may have "
                  "their results.",
                  decided));
  if (is_nothing_lost) return;
  out.push_back(
      fmt::format("WARNING: the group may have decided those slots differently. The restore would then execute calls "
                  "that were refused, also with 412 (deadline_passed). --until {} leaves them out.",
                  decided));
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

LossReport report_loss(const MergedExports& merged, const ClusterDir& old, const Digest& own_id) {
  Sentences out;
  if (merged.group_answers)
    out.emplace_back(
        "WARNING: replicas of the old group still answer, and whatever they decide is lost. Stop them all, export them "
        "again, and make a new plan.");
  const StoresToExport stores = stores_to_export(merged.history.available, old);
  warn_of_stores_ahead(stores.ahead, old, out);
  warn_of_earlier_restores(old, own_id, out);
  warn_of_short_history(merged.history, out);
  warn_of_weak_survivors(merged, out);
  const bool is_nothing_lost = out.empty();
  if (is_nothing_lost) {
    out.push_back(
        fmt::format("Every quorum includes a survivor ({}). So no answered call is lost, unless a survivor lies, has "
                    "run since its export, or was exported from an older copy of its disk, or the group was restored "
                    "before from another directory.",
                    listed(merged.survivors.members)));
  }

  for (const auto& [name, why] : merged.survivors.others)
    out.push_back(fmt::format("{} contributes its slots, but does not count as a survivor: {}.", name, why));
  name_unreadable_stores(stores.unreadable, old, out);
  if (!is_nothing_lost) warn_of_old_clients(merged.known.clients, old, out);
  explain_undecided(merged.history, is_nothing_lost, out);
  name_byzantine(merged, out);
  const Chain chain = merged.known.chain();
  if (const EngineDescriptor& engine = chain.of_slot(merged.history.last).configuration.descriptor(); !engine.signs)
    out.push_back(fmt::format("{} signs nothing, so take exports only from hosts that you trust.", engine.title));
  return {is_nothing_lost, std::move(out)};
}

}  // namespace breakwater

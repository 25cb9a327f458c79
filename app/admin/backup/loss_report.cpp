#include "app/admin/backup/loss_report.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "app/admin/backup/local_copies.hpp"
#include "app/admin/stores/former_stores.hpp"
#include "core/text/plural.hpp"
#include "core/text/printable.hpp"
#include "store/files/durable_file.hpp"

namespace breakwater {

namespace {

using Sentences = std::vector<std::string>;

constexpr std::string_view kRestoredMark = "restored-as-";

std::string restored_mark_of(const Digest& id) {
  return fmt::format("{}{}", kRestoredMark, to_hex(id.view().first(8)));
}

// A store with later slots is no reason to refuse: after a fork, the operators choose one history.
void warn_of_stores_ahead(SequenceNumber last, const ClusterDir& old, Sentences& out) {
  std::vector<std::string> options;
  for (const ReplicaId id : old.data_dir_ids()) {
    if (last_slot_in(old, id, old.replica_dir(id) / "store") > last)
      options.push_back(fmt::format("--replica {}", id.value));
  }
  for (const std::filesystem::path& dir : reader_dirs(old)) {
    std::vector<std::filesystem::path> stores = former_stores(dir).found;
    stores.push_back(dir / "store");
    for (const std::filesystem::path& store : stores) {
      if (last_slot_in(old, reader_id(), store) > last) options.push_back("--from " + printable(store.string()));
    }
  }
  if (options.empty()) return;
  out.push_back(
      fmt::format("WARNING: this restore loses later slots that are still in {}. To keep them, run 'store export' with "
                  "{}, and make a new plan with those files too.",
                  old.dir.string(), fmt::join(options, ", then with ")));
}

void warn_of_earlier_restores(const ClusterDir& old, const Digest& own_id, Sentences& out) {
  std::error_code is_unreadable;
  for (const auto& entry : std::filesystem::directory_iterator(old.dir, is_unreadable)) {
    const std::string name = entry.path().filename().string();
    if (!name.starts_with(kRestoredMark) || name == restored_mark_of(own_id)) continue;
    out.push_back(
        fmt::format("WARNING: this group was restored before, as the group {}. Whatever that group has decided is "
                    "lost, unless you restore that one instead.",
                    printable(name.substr(kRestoredMark.size()))));
  }
}

void warn_of_short_history(const audit::LongestHistory& history, Sentences& out) {
  const std::uint64_t last = history.last.value;
  if (history.available > history.last) {
    out.push_back(fmt::format("WARNING: --until leaves out {} after slot {}. All calls in what is left out are lost.",
                              plural(history.available.value - last, "slot"), last));
  }
  if (history.ends_configuration) {
    out.push_back(
        fmt::format("WARNING: slot {} changes the group, and neither the exports nor cluster.toml have the certificate "
                    "of that change. The change and all later slots are lost. Look for stores of the new members, and "
                    "for a later cluster.toml.",
                    last));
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
  if (survivors.members.size() < survivors.needed) {
    out.push_back(
        fmt::format("The restore cannot know whether the group decided later slots; those would be lost. It counts the "
                    "exports of {}, and needs {} to be sure.",
                    plural(survivors.members.size(), "member"), survivors.needed));
  } else if (survivors.last_known < merged.history.reached) {
    out.push_back(
        fmt::format("No survivor knows slot {}, which the group has decided. So their stores are old copies, and later "
                    "slots may be lost.",
                    merged.history.reached.value));
  }
  if (survivors.convicted.size() > merged.known.quorums().f)
    out.emplace_back(
        "More replicas are convicted than the group tolerates. It may have forked, and the other history would be "
        "lost.");
}

void explain_undecided(const audit::LongestHistory& history, bool is_nothing_lost, Sentences& out) {
  if (history.last == history.decided) return;
  const std::uint64_t decided = history.decided.value;
  out.push_back(
      fmt::format("The exports show votes, but no decision, for slots after {}. Those count, because callers may have "
                  "their results.",
                  decided));
  if (is_nothing_lost) return;
  out.push_back(
      fmt::format("WARNING: the group may have decided those slots differently. The restore would then execute calls "
                  "that were refused, also with 412 (deadline_passed). --until {} leaves them out.",
                  decided));
}

void name_convictions(const MergedExports& merged, Sentences& out) {
  for (const auto& [id, member] : merged.known.replicas) {
    if (!merged.survivors.convicted.contains(id)) continue;
    out.push_back(
        fmt::format("WARNING: the old replica {} at {}:{} is convicted of lying. The new group begins without "
                    "convictions, so give that host no member unless you have removed the cause.",
                    id.value, member.host, member.replica_port));
  }
}

}  // namespace

LossReport report_loss(const MergedExports& merged, const ClusterDir& old, const Digest& own_id) {
  Sentences out;
  warn_of_stores_ahead(merged.history.available, old, out);
  warn_of_earlier_restores(old, own_id, out);
  warn_of_short_history(merged.history, out);
  warn_of_weak_survivors(merged, out);
  const bool is_nothing_lost = out.empty();
  if (is_nothing_lost) {
    out.push_back(
        fmt::format("Every quorum includes a survivor ({}). So no answered call is lost, unless a survivor lies, has "
                    "run since its export, or was exported from an older copy of its disk.",
                    listed(merged.survivors.members)));
  }

  for (const auto& [name, why] : merged.survivors.others)
    out.push_back(fmt::format("{} adds its slots, but does not count as a survivor: {}.", name, why));
  explain_undecided(merged.history, is_nothing_lost, out);
  name_convictions(merged, out);
  const Chain chain = merged.known.chain();
  if (const EngineDescriptor& engine = chain.of_slot(merged.history.last).configuration.descriptor(); !engine.signs)
    out.push_back(fmt::format("{} signs nothing, so take exports only from hosts that you trust.", engine.title));
  return {is_nothing_lost, std::move(out)};
}

void mark_as_restored(const ClusterDir& old, const Digest& id) {
  static_cast<void>(write_durably(old.dir / restored_mark_of(id), {}, {.owner_of = old.dir}));
}

}  // namespace breakwater

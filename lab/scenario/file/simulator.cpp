// Reads and writes a scenario file's table [simulator], and the steps that inject the simulator's own faults.
#include <algorithm>

#include "lab/injection/host_faults.hpp"
#include "lab/scenario/file/parts.hpp"
#include "lab/scenario/link_table.hpp"
#include "replica/reconfig/settings.hpp"

namespace breakwater::scenario {

namespace {

using sim::FaultKind;

// Calls flag(key, member) or number(key, member, low, high) for each option.
void for_each_option(auto& o, const auto& flag, const auto& number) {
  constexpr std::uint64_t kMaxDelayMs = 60'000, kMaxTicks = 60'000, kMaxSlots = 1'000'000;
  number("min_delay_ms", o.min_delay_ms, 1, kMaxDelayMs);
  number("max_delay_ms", o.max_delay_ms, 1, kMaxDelayMs);
  number("tail_percent", o.tail_percent, 0, 100);
  number("tail_ms", o.tail_ms, 0, kMaxDelayMs);
  number("drop_percent", o.drop_percent, 0, 100);
  number("duplicate_percent", o.duplicate_percent, 0, 100);
  number("quorum_delay_ms", o.quorum_delay_ms, 0, kMaxDelayMs);
  number("checkpoint_interval", o.checkpoint_interval, 1, kLongestLogWindow / 2);
  number("log_window", o.log_window, 1, kLongestLogWindow);
  number("archive_retention", o.archive_retention, 1, kMaxSlots);
  number("max_batch_requests", o.max_batch_requests, 1, kMaxRequestsPerBatch);
  number("sessions", o.sessions, 1, 4);
  number("view_change_timeout_ticks", o.view_change_timeout_ticks, 5, kMaxTicks);
  number("view_change_timeout_cap_ticks", o.view_change_timeout_cap_ticks, 5, kMaxTicks);
  number("primary_term_ticks", o.primary_term_ticks, 5, kMaxTicks);
  number("rollback_detection_ticks", o.rollback_detection_ticks, 0, kMaxTicks);
  number("election_timeout_ticks", o.election_timeout_ticks, 11, kMaxTicks);  // more than two heartbeats
  number("snapshot_lag", o.snapshot_lag, 1, kMaxSlots);
  number("spare_hosts", o.spare_hosts, 0, 8);
  number("operators_needed", o.operators_needed, 1, 2);
  number("max_lag", o.max_lag, 1, kMaxSlots);
  number("weakened_quorum", o.weakened_quorum, 2, o.replicas);
  number("reconfiguration_schedule", o.reconfiguration_schedule, 0, UINT32_MAX);
  flag("any_first_leader", o.any_first_leader);
  flag("late_clients", o.late_clients);
  flag("lies_end", o.lies_end);
  flag("always_checks_properties", o.always_checks_properties);
  flag("closes_links", o.closes_links);
  flag("hands_over", o.hands_over);
  flag("whole_rounds", o.whole_rounds);
  flag("real_crypto", o.real_crypto);
  flag("checks_all_invariants", o.checks_all_invariants);
  flag("may_change", o.may_change);
  flag("falsifies_chain", o.falsifies_chain);
}

constexpr ServiceSetting kServiceKeys[] = {booking::kMaxHoldSeconds, booking::kMaxHoldsPerClient, kIdempotencyWindow,
                                           kIdempotencyTableBytes};

// The options as keys with their values. An option without a value is left out.
std::vector<std::string> option_lines(const sim::ClusterOptions& options) {
  std::vector<std::string> lines;
  const auto add = [&](std::string_view key, const auto& value, auto...) {
    if constexpr (requires { value.has_value(); }) {
      if (value) lines.push_back(fmt::format("{} = {}\n", key, *value));
    } else {
      lines.push_back(fmt::format("{} = {}\n", key, value));
    }
  };
  for_each_option(options, add, add);
  for (const ServiceSetting& setting : kServiceKeys) add(setting.name, options.service.get(setting));
  std::vector<std::string> spares;
  spares.reserve(options.byzantine.size());
  for (const auto& [id, strategy] : options.byzantine)
    spares.push_back(toml_string(fmt::format("{}={}", id, strategy.empty() ? "none" : strategy)));
  add("lying_spares", toml_list(spares));
  return lines;
}

// Reads "ID=STRATEGY", which makes a spare host (one that may join the group later) Byzantine. With the
// strategy "none", it lies only as the steps say.
void read_byzantine_spare(const FileValue& value, Scenario& scenario) {
  sim::ClusterOptions& options = scenario.options;
  const std::string text = value.text();
  const std::size_t equals = text.find('=');
  const std::uint64_t id = whole_number(text.substr(0, equals)).value_or(0);
  if (equals == std::string::npos || id < options.replicas || id >= options.hosts())
    value.fail(fmt::format("'{}' names no spare host; write ID=STRATEGY, and set spare_hosts", text));

  const std::string name = text.substr(equals + 1);
  const auto strategy = adversary::parse_strategy(name, scenario.options.engine);
  if (!strategy && name != "none") value.fail(strategy.error());
  if (!options.byzantine.emplace(id, strategy ? strategy->text : "").second)
    value.fail(fmt::format("host {} has two strategies; remove one", id));
}

void check_options(const TableReader& table, const sim::ClusterOptions& o, Target target) {
  const LabDescriptor& lab = lab_of(o.engine);
  if (o.min_delay_ms > o.max_delay_ms) table.fail("min_delay_ms is above max_delay_ms; raise max_delay_ms");
  if (o.view_change_timeout_ticks > o.view_change_timeout_cap_ticks)
    table.fail("view_change_timeout_ticks is above its cap; raise view_change_timeout_cap_ticks");
  const std::uint64_t min_intervals = target == Target::simulator ? lab.min_window_intervals : 2;
  if (o.log_window % o.checkpoint_interval != 0 || o.log_window < min_intervals * o.checkpoint_interval)
    table.fail("log_window does not fit checkpoint_interval; make it a multiple, at least twice as large");
  if (o.archive_retention && *o.archive_retention < o.log_window)
    table.fail("archive_retention is below log_window; raise it");
  if (!o.may_change && (o.spare_hosts > 0 || o.falsifies_chain || o.operators_needed > 1))
    table.fail("spare_hosts, falsifies_chain and operators_needed need a group that changes; add may_change = true");
  if (o.reconfiguration_schedule && (!lab.messages.proposed_batch || o.replicas != 4 || o.spare_hosts == 0))
    table.fail(
        "reconfiguration_schedule does not fit this group; leave out engine and replicas, and add spare_hosts = 1");
}

// How a fault of the simulator is written: the keys for its host, its other host and its value.
struct FaultForm {
  FaultKind kind;
  std::string_view action, host, other, value;
};
constexpr FaultForm kFaultForms[] = {
    // The first two have the same meaning as the ordinary steps "crash" and "heal".
    {FaultKind::crash, "crash", "replica", "", ""},
    {FaultKind::heal, "heal", "", "", ""},
    {FaultKind::restart, "restart-all", "", "", ""},
    {FaultKind::kill_all, "kill-all", "", "", ""},
    {FaultKind::crash_at_send, "crash-at-send", "replica", "", "skip"},
    {FaultKind::crash_at_commit, "crash-at-commit", "replica", "", "skip"},
    {FaultKind::commit_error, "commit-error", "replica", "", "skip"},
    {FaultKind::sync_error, "sync-error", "replica", "", "skip"},
    {FaultKind::disk_full, "disk-full", "replica", "", "skip"},
    {FaultKind::disk_freed, "free-disk", "replica", "", ""},
    {FaultKind::flip_bit, "flip-bit", "replica", "", "seed"},
    {FaultKind::wipe_disk, "wipe-disk", "replica", "", ""},
    {FaultKind::pause, "pause", "replica", "", "ms"},
    {FaultKind::isolate, "isolate", "replica", "", ""},
    {FaultKind::split, "split", "", "", "groups"},
    {FaultKind::one_way, "cut-link", "from", "to", ""},
    {FaultKind::clog, "clog", "from", "to", "ms"},
    {FaultKind::swizzle, "swizzle", "replica", "", "ms"},
    {FaultKind::replay_old, "replay", "", "", "messages"},
    {FaultKind::skew_clock, "skew-clock", "replica", "", "by_ms"},
    {FaultKind::freeze_clock, "freeze-clock", "replica", "", ""},
    {FaultKind::byzantine_client, "lying-client", "", "", "seed"},
    {FaultKind::impersonate, "impersonate", "", "", "seed"},
    {FaultKind::slow_disk, "slow-disk", "replica", "", "ms"},
    {FaultKind::thin_link, "thin-link", "replica", "", "kbit"},
    {FaultKind::roll_back, "roll-back", "replica", "", "ms"},
    {FaultKind::change_group, "change-group", "", "operator", "seed"},
    {FaultKind::change_client, "change-client", "", "operator", "seed"},
    {FaultKind::leak_keys, "leak-keys", "", "", ""},
    {FaultKind::late_attempt, "late-attempt", "replica", "", "seed"},
    {FaultKind::hostile_frames, "hostile-frames", "replica", "", "seed"},
    {FaultKind::flood, "flood", "replica", "", "seed"},
    {FaultKind::stall, "stall", "replica", "", "which"},
    {FaultKind::step_clocks, "step-clocks", "", "", "by_ms"},
};
static_assert(std::size(kFaultForms) == sim::kFaultKinds);
// Real processes lack the faults that need the simulator's own connections, keys or operator. A running group also
// lacks those that stop or start a process.
bool can_play(Target target, FaultKind kind) {
  using enum FaultKind;
  const bool is_by_message = is_fault_of_links(kind) || HostFaults::has(kind) || kind == step_clocks;
  const bool needs_process =
      HostFaults::ends_process(kind) || kind == restart || kind == kill_all || kind == pause || kind == wipe_disk;
  if (target == Target::running) return is_by_message && !needs_process;
  return target == Target::simulator || is_by_message || needs_process;
}

// The words for each sim::Stall.
const std::vector<std::string> kStalls = {"of-replica", "between-replicas", "of-clients", "all"};

// Empty if the fault names no host.
std::string_view host_key(const sim::FaultEvent& fault) {
  const bool is_wide_stall = fault.kind == FaultKind::stall && fault.value % kStalls.size() != 0;
  return is_wide_stall ? "" : std::ranges::find(kFaultForms, fault.kind, &FaultForm::kind)->host;
}

// The hosts on one side of a split, as a TOML list.
std::string side_of(std::uint64_t sides, bool side, std::uint32_t hosts) {
  std::vector<ReplicaId> ids;
  for (std::uint32_t host = 0; host < hosts; ++host) {
    if (((sides >> host & 1) != 0) == side) ids.emplace_back(host);
  }
  return toml_list(id_texts(ids));
}

std::uint64_t read_split(const FileValue& groups, const Scenario& scenario) {
  const std::vector<FileValue> sides = groups.items();
  if (sides.size() != 2) groups.fail("a split needs two groups; write it like [[0, 1], [2, 3]]");
  std::set<ReplicaId> all = read_replicas(sides[0], scenario, true);
  const std::size_t first_side = all.size();
  const std::set<ReplicaId> second = read_replicas(sides[1], scenario, true);
  all.insert(second.begin(), second.end());
  if (all.size() != scenario.options.hosts() || all.size() != first_side + second.size())
    groups.fail("a split needs each replica in one group; name each once");
  std::uint64_t bits = 0;
  for (const ReplicaId id : second) bits |= std::uint64_t{1} << id.value;
  return bits;
}

std::uint64_t read_fault_value(TableReader& table, const std::string& key, const Scenario& scenario) {
  constexpr std::int64_t kMaxSkewMs = 1'000'000'000;
  if (key == "groups") return read_split(table.require(key, "[[0, 1], [2, 3]]"), scenario);
  if (key == "by_ms") return table.require(key, "-5000").signed_number(kMaxSkewMs) * 1000;
  if (key == "which") {
    const auto which = table.find(key);
    return which ? which->choice(kStalls, "a set of connections") : 0;
  }
  if (key == "ms" || key == "messages") return table.require(key, "100").number(1, kMaxScenarioMs);
  const auto value = table.find(key);
  return value ? value->number(0, UINT64_MAX) : 0;
}

std::string fault_value(const sim::FaultEvent& fault, std::uint32_t hosts) {
  if (fault.kind == FaultKind::split)
    return toml_list({side_of(fault.value, false, hosts), side_of(fault.value, true, hosts)});
  if (fault.kind == FaultKind::stall) return toml_string(kStalls[fault.value % kStalls.size()]);
  if (fault.kind != FaultKind::skew_clock && fault.kind != FaultKind::step_clocks) return toml_number(fault.value);
  return std::to_string(static_cast<std::int64_t>(fault.value) / 1000);
}

}  // namespace

void read_simulator_table(TableReader table, Scenario& scenario, Target target) {
  sim::ClusterOptions& options = scenario.options;
  const auto find = [&](const std::string& key) {
    const auto value = table.find(key);
    const bool works_live = key == "checkpoint_interval" || key == "log_window" || key == "election_timeout_ticks";
    const bool is_only_timing =
        key == "min_delay_ms" || key == "max_delay_ms" || key == "whole_rounds" || key == "late_clients";
    if (value && target == Target::running && works_live)
      value->fail(fmt::format("a running group keeps its settings; remove '{}', or leave out --dir", key));
    if (value && target != Target::simulator && !works_live && !is_only_timing)
      value->fail(fmt::format("only the simulator can use '{}'; remove it, or use 'scenario run' without --live", key));
    return value;
  };
  const auto flag = [&](const char* key, bool& member) {
    if (const auto value = find(key)) member = value->flag();
  };
  const auto number = [&]<class T>(const char* key, T& member, std::uint64_t low, std::uint64_t high) {
    const auto value = find(key);
    if (!value) return;
    if constexpr (std::is_integral_v<T>) member = static_cast<T>(value->number(low, high));
    else member = static_cast<T::value_type>(value->number(low, high));
  };
  for_each_option(options, flag, number);
  for (const ServiceSetting& setting : kServiceKeys) {
    const Setting& limits = *std::ranges::find(all_settings(), setting.name, &Setting::name);
    // A group that may be reconfigured needs valid settings. Others may have tiny limits that a few calls reach.
    if (const auto value = find(std::string(setting.name)))
      options.service.set(setting, value->number(options.may_change ? limits.low : 1, limits.high));
  }
  if (const auto spares = find("lying_spares")) {
    for (const FileValue& spare : spares->items(true)) read_byzantine_spare(spare, scenario);
  }
  table.finish();
  check_options(table, options, target);
}

std::string simulator_keys(const sim::ClusterOptions& options) {
  const std::vector<std::string> defaults = option_lines(Scenario().options);
  std::string text;
  for (const std::string& line : option_lines(options)) {
    if (std::ranges::count(defaults, line) == 0) text += line;
  }
  return text;
}

std::vector<std::string> simulator_actions(Target target) {
  std::vector<std::string> actions;
  for (const FaultForm& form : std::span(kFaultForms).subspan(2)) {
    if (can_play(target, form.kind)) actions.emplace_back(form.action);
  }
  return actions;
}

std::vector<sim::FaultEvent> read_simulator_faults(TableReader& table, std::string_view action,
                                                   const Scenario& scenario) {
  const FaultForm& form = *std::ranges::find(kFaultForms, action, &FaultForm::action);
  const auto replicas = [&](std::string_view key) {
    const FileValue value = table.require(std::string(key), "1");
    return key == "replica" ? read_targets(value, scenario) : read_replicas(value, scenario);
  };
  const std::set<ReplicaId> receivers = form.other == "to" ? replicas(form.other) : std::set<ReplicaId>();
  sim::FaultEvent fault;
  fault.kind = form.kind;
  if (const auto which = form.other == "operator" ? table.find("operator") : std::nullopt)
    fault.other = static_cast<std::uint32_t>(which->number(0, 1));
  if (!form.value.empty()) fault.value = read_fault_value(table, std::string(form.value), scenario);
  const std::set<ReplicaId> hosts = host_key(fault).empty() ? std::set{ReplicaId(0)} : replicas(form.host);
  if ((form.other == "operator" || form.kind == FaultKind::leak_keys) && !scenario.options.may_change)
    table.fail(fmt::format("\"{}\" needs a group that changes; add may_change = true to [simulator]", action));

  // Skip a replica's link to itself if `from` and `to` merely overlap. A saved run may name such a link on purpose.
  const bool has_lists = hosts.size() > 1 || receivers.size() > 1;
  std::vector<sim::FaultEvent> faults;
  for (const ReplicaId host : hosts) {
    fault.host = host.value;
    if (receivers.empty()) faults.push_back(fault);
    for (const ReplicaId receiver : receivers) {
      fault.other = receiver.value;
      if (receiver != host || !has_lists) faults.push_back(fault);
    }
  }
  return faults;
}

std::string simulator_fault_keys(const sim::FaultEvent& fault, const Scenario& scenario) {
  const FaultForm& form = *std::ranges::find(kFaultForms, fault.kind, &FaultForm::kind);
  std::string text = fmt::format("action = \"{}\"\n", form.action);
  const auto key = [&](std::string_view name, const auto& value) {
    if (!name.empty()) text += fmt::format("{} = {}\n", name, value);
  };
  key(host_key(fault), target_value(ReplicaId(fault.host)));
  key(form.other, fault.other);
  key(form.value, fault_value(fault, scenario.options.hosts()));
  return text;
}

}  // namespace breakwater::scenario

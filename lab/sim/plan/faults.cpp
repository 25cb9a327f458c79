#include "lab/sim/plan/faults.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "core/text/named_replicas.hpp"

namespace breakwater::sim {

namespace {

std::string describe_split(std::uint64_t sides, std::uint32_t hosts) {
  std::set<ReplicaId> apart;
  for (std::uint32_t host = 0; host < std::min(hosts, 64u); ++host) {
    if ((sides >> host & 1) != 0) apart.emplace(host);
  }
  if (apart.empty() || apart.size() == hosts) return "the network splits, but all replicas are on one side";
  return "the network cuts off " + named_replicas(apart);
}

std::string_view describe_byzantine_client(std::uint64_t how) {
  switch (how % 9) {
    case 0: return "sends two requests under one number";
    case 1: return "uses the highest request number";
    case 2: return "skips 300 request numbers";
    case 3: return "signs a request in another client's name";
    case 4: return "tries to take the bookings and leases of others";
    case 5: return "sends 20 requests at once";
    default: return "sends a request with a bad signature";
  }
}

}  // namespace

std::string describe(const FaultEvent& event, std::uint32_t hosts) {
  const std::uint64_t value = event.value;
  const auto replica = [&](std::string_view does) { return fmt::format("replica {} {}", event.host, does); };
  const auto next = [&](std::string_view what) {
    return value == 0 ? fmt::format("its next {}", what) : fmt::format("its {} number {} from now", what, value + 1);
  };
  constexpr std::array<std::string_view, 3> kForged = {"pre-prepares", "view-changes", "commits"};
  switch (event.kind) {
    case FaultKind::crash: return replica("crashes");
    case FaultKind::restart: return "every replica that is down restarts";
    case FaultKind::crash_at_send: return replica("will crash before " + next("message"));
    case FaultKind::crash_at_commit: return replica("will crash in " + next("transaction"));
    case FaultKind::commit_error: return replica("will get a write error in " + next("transaction"));
    case FaultKind::sync_error: return replica("will get a sync error in " + next("transaction"));
    case FaultKind::disk_full: return replica("will find its disk full in " + next("transaction"));
    case FaultKind::disk_freed: return replica("has free disk space again");
    case FaultKind::flip_bit: return replica(value % 5 == 0 ? "loses a stored record" : "has a stored bit flipped");
    case FaultKind::wipe_disk: return replica("loses its store, and stays down");
    case FaultKind::kill_all: return "all replicas crash at once, and restart";
    case FaultKind::pause: return replica(fmt::format("pauses for {} ms", value));
    case FaultKind::isolate: return fmt::format("the network cuts off replica {}", event.host);
    case FaultKind::split: return describe_split(value, hosts);
    case FaultKind::one_way: return replica(fmt::format("no longer reaches replica {}", event.other));
    case FaultKind::clog:
      return fmt::format("the link from replica {} to replica {} stalls for {} ms", event.host, event.other, value);
    case FaultKind::swizzle: return fmt::format("each link of replica {} stalls for up to {} ms", event.host, value);
    case FaultKind::heal: return "the network heals";
    case FaultKind::replay_old: return fmt::format("the network replays old messages, {} at most", value);
    case FaultKind::skew_clock:
      return fmt::format("the clock of replica {} is off by {:+g} s", event.host,
                         static_cast<double>(static_cast<std::int64_t>(value)) / 1e6);
    case FaultKind::freeze_clock: return fmt::format("the clock of replica {} stops", event.host);
    case FaultKind::byzantine_client: return fmt::format("a lying client {}", describe_byzantine_client(value));
    case FaultKind::impersonate: return fmt::format("a liar forges {} in the names of others", kForged[value % 3]);
    case FaultKind::slow_disk: return replica(fmt::format("needs {} ms for each sync", value));
    case FaultKind::thin_link: return replica(fmt::format("receives only {} kbit/s", value));
    case FaultKind::roll_back: return replica(fmt::format("will be reset to its present store in {} ms", value));
    case FaultKind::change_group: return "an operator begins to change the configuration";
    case FaultKind::change_client: return "an operator adds, rotates or revokes a client";
    case FaultKind::leak_keys: return "a thief forges reconfigurations with the keys of ended configurations";
    case FaultKind::hostile_frames: return "hostile frames begin";
    case FaultKind::flood: return "a flood begins";
    case FaultKind::stall:
      return fmt::format("{} stall, and stay open",
                         std::array<std::string, 4>{fmt::format("the connections of replica {}", event.host),
                                                    "the connections between the replicas",
                                                    "the connections of the clients", "all connections"}[value % 4]);
    case FaultKind::step_clocks:
      return fmt::format("all clocks are off by {:+g} s", static_cast<double>(static_cast<std::int64_t>(value)) / 1e6);
    case FaultKind::late_attempt: break;
  }
  return "a caller repeats a call, and its first attempt arrives late";
}

}  // namespace breakwater::sim

// links: adds delay, a bandwidth limit or loss to the network links between running replicas, cuts them, or heals them.
#include <charconv>
#include <cmath>

#include "bench/live/case_cluster.hpp"
#include "cli/commands/commands.hpp"
#include "cli/lab/region_options.hpp"
#include "cli/replica_arguments.hpp"
#include "core/text/named_replicas.hpp"
#include "lab/live/fault_commands.hpp"
#include "node/events/event.hpp"

namespace breakwater::cli {

namespace {

struct LinksArguments {
  std::optional<std::uint32_t> delay_ms;
  std::uint32_t jitter_ms = 0;
  std::optional<std::uint32_t> kbit_per_s;
  std::string loss = "0", between;
  RegionOptions regions;
};

// Parses "0:1,2,3", "clients:0" or "primary:others".
std::array<std::set<ReplicaId>, 2> parse_between(const std::string& text, const ClusterDir& cluster,
                                                 std::chrono::milliseconds timeout) {
  const auto wrong = [&](const std::string& why) {
    return user_error(
        "--between '{}': {}; write the two sides as 0:1,2 or clients:0 or primary:others, with replicas from {}", text,
        why, ids_of(cluster.config));
  };
  if (std::ranges::count(text, ':') != 1) throw wrong("there must be two sides");
  const bool has_others = text.ends_with(":others");
  const std::size_t colon = text.find(':');

  std::array<std::set<ReplicaId>, 2> sides;
  for (std::size_t at = 0; at <= (has_others ? colon : text.size());) {
    const std::size_t end = std::min(text.find_first_of(",:", at), text.size());
    const std::string word = text.substr(at, end - at);
    const std::optional<ReplicaId> id = word == "clients" ? kAllClients : find_replica(cluster, word, timeout);
    if (!id) throw wrong(word.empty() ? "a replica's number is missing" : word + " is not a replica's number");
    if (word != "clients" && !cluster.config.replicas.contains(*id)) throw wrong("there is no replica " + word);
    if (sides[0].contains(*id) || !sides[at > colon ? 1 : 0].insert(*id).second)
      throw wrong((*id == kAllClients ? word : named_replicas({*id})) + " is named twice");
    at = end + 1;
  }

  for (const ReplicaId id : cluster.quorums().ids()) {
    if (has_others && !sides[0].contains(id)) sides[1].insert(id);
  }
  if (sides[1].empty()) throw wrong("there are no other replicas");
  return sides;
}

std::string side_in_words(std::set<ReplicaId> side) {
  if (side.erase(kAllClients) == 0) return listed(side);
  return side.empty() ? "clients" : listed(side) + ", clients";
}

std::string bandwidth_in_words(const LinkFault& fault) {
  return fault.kbit_per_s == 0 ? "" : fmt::format(", at {} kbit/s", fault.kbit_per_s);
}

std::string link_in_words(const LinkFault& fault) {
  if (fault == LinkFault{}) return "normal";
  if (fault.is_cut()) return "cut";
  const std::string up_to = fault.jitter_ms > 0 ? fmt::format(" to {}", fault.delay_ms + fault.jitter_ms) : "";
  return fmt::format("faulty: in each direction, {}{} ms of delay and {:g} % loss{}", fault.delay_ms, up_to,
                     100.0 * fault.loss_ppm / LinkFault::kAllLost, bandwidth_in_words(fault));
}

// What the command did. `json` has only the fields that depend on --between or --regions.
struct LinksChange {
  std::set<ReplicaId> unconfirmed;
  Lines text;
  Json json = Json::object();
};

LinksChange set_equal_links(const ClusterDir& cluster, const std::string& between, const LinkFault& fault,
                            std::chrono::milliseconds timeout) {
  if (between.empty()) return {set_links(cluster, fault, timeout), Lines("all links are {}", link_in_words(fault))};
  const auto [one, other] = parse_between(between, cluster, timeout);
  return {set_links(cluster, one, other, fault, timeout),
          Lines("the links between {} and {} are {}", side_in_words(one), side_in_words(other), link_in_words(fault)),
          {{"between", between}}};
}

LinksChange set_region_links(const ClusterDir& cluster, const RegionOptions& regions, const LinkFault& common,
                             std::chrono::milliseconds timeout) {
  const std::vector<ReplicaId> ids = cluster.quorums().ids();
  const bench::RegionMatrix matrix = bench::read_region_matrix(regions.file);
  const bench::Placement placement =
      regions.placement(matrix, ids.size(), fmt::format("the group has {} replicas", ids.size()));
  const auto requests = region_links(ids, delays_of(matrix, placement), common);

  LinksChange change{send_link_faults(cluster, requests, timeout),
                     Lines("the links have the delays of {}, with the clients in {}:", matrix.file, placement.client),
                     {{"delay_ms", nullptr}, {"client_region", placement.client}}};
  for (std::size_t i = 0; i < ids.size(); ++i) {
    const SetLinkFaults& own = requests.at(ids[i]);
    Json to_replicas = Json::object();
    std::string delays;
    for (const auto& [to, fault] : own.links) {
      to_replicas[std::to_string(to.value)] = fault.delay_ms;
      delays += fmt::format("{} ms to replica {}, ", fault.delay_ms, to.value);
    }
    change.text.add("  replica {} in {}: {}{} ms to and from clients", ids[i].value, placement.replicas[i], delays,
                    own.clients->delay_ms);
    change.json["replicas"].push_back({{"id", ids[i].value},
                                       {"region", placement.replicas[i]},
                                       {"delay_ms", std::move(to_replicas)},
                                       {"client_delay_ms", own.clients->delay_ms}});
  }
  if (common != LinkFault{}) {
    change.text.add("each link also has up to {} ms of jitter and {:g} % loss{}", common.jitter_ms,
                    100.0 * common.loss_ppm / LinkFault::kAllLost, bandwidth_in_words(common));
  }
  return change;
}

CommandResult links(const GlobalOptions& options, const LinksArguments& a) {
  const LinkFault fault{a.delay_ms.value_or(0), a.jitter_ms, parse_loss(a.loss), a.kbit_per_s.value_or(0)};
  const bool has_regions = a.regions.are_given();
  if (has_regions && (a.delay_ms || !a.between.empty())) {
    throw user_error("--regions sets the delay of every link; leave out {}, or give it in a second command",
                     a.delay_ms ? "--delay-ms" : "--between");
  }
  const ClusterDir cluster = open_cluster(options.cluster());
  const LinksChange change = has_regions ? set_region_links(cluster, a.regions, fault, options.timeout_or(5))
                                         : set_equal_links(cluster, a.between, fault, options.timeout_or(5));

  Json json = {{"between", nullptr},
               {"delay_ms", fault.delay_ms},
               {"jitter_ms", fault.jitter_ms},
               {"loss", static_cast<double>(fault.loss_ppm) / LinkFault::kAllLost},
               {"bandwidth_kbit", or_null(a.kbit_per_s)},
               {"unconfirmed", events::numbers_of(change.unconfirmed)}};
  json.update(change.json);
  const bool is_confirmed = change.unconfirmed.empty();
  return {
      json,
      is_confirmed ? change.text : Lines("{} did not confirm the change in time", named_replicas(change.unconfirmed)),
      is_confirmed ? kDone : kUnknown};
}

}  // namespace

std::uint32_t parse_loss(const std::string& text) {
  const bool is_percent = text.ends_with('%');
  const char* const end = text.data() + text.size() - (is_percent ? 1 : 0);
  double share = -1;
  const bool is_number = std::from_chars(text.data(), end, share).ptr == end;
  if (is_percent) share /= 100;
  if (!is_number || !(share >= 0 && share <= 1))
    throw user_error("--loss {}: give a share such as 0.01 or 1%; 1 or 100% cuts the links", text);
  return static_cast<std::uint32_t>(std::lround(share * LinkFault::kAllLost));
}

void add_links_command(Subcommand app, const GlobalOptions& options) {
  Subcommand command = app.add_subcommand(
      "links", "slow down or cut the links of running replicas; without options, heal them (fault injection)");
  const auto a = std::make_shared<LinksArguments>();
  command.add_option("--delay-ms", a->delay_ms, "the delay in each direction").range(0, LinkFault::kMaxDelayMs);
  command.add_option("--jitter-ms", a->jitter_ms, "add a random delay of up to this much")
      .range(0, LinkFault::kMaxDelayMs);
  command.add_option("--bandwidth-kbit", a->kbit_per_s, "kilobits per second on each link, in each direction")
      .range(1, 100'000'000);
  command.add_option("--loss", a->loss, "the share of messages that is lost, such as 0.01 or 1%; 1 cuts the links");
  command.add_option("--between", a->between,
                     "change only the links between these two sides, such as 0:1,2,3 or clients:0 or primary:others "
                     "(default: all links, also those of clients)");
  add_region_options(command, a->regions, "give every link the delay between its two ends");
  command.runs([&options, a] { return links(options, *a); });
}

}  // namespace breakwater::cli

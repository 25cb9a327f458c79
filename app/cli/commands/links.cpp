// links: makes the links between running replicas slow, lossy or cut, and heals them.
#include <fmt/format.h>
#include <charconv>
#include <cmath>
#include <iostream>
#include <memory>

#include "app/admin/process/link_faults.hpp"
#include "app/cli/commands/commands.hpp"
#include "app/cli/output/output.hpp"

namespace breakwater::cli {

namespace {

struct LinksArguments {
  std::uint32_t delay_ms = 0, jitter_ms = 0;
  std::string loss = "0", between;
};

// Parses "0:1,2,3".
std::array<std::set<ReplicaId>, 2> parse_between(const std::string& text, const ClusterDir& cluster) {
  const auto wrong = [&](const std::string& why) {
    return UserError(fmt::format("--between '{}': {}; write the two sides as 0:1,2 or clients:0, with replicas from {}",
                                 text, why, ids_of(cluster.config)));
  };
  if (std::ranges::count(text, ':') != 1) throw wrong("there must be two sides");
  std::array<std::set<ReplicaId>, 2> sides;
  for (std::size_t at = 0; at <= text.size();) {
    const std::size_t end = std::min(text.find_first_of(",:", at), text.size());
    const std::string word = text.substr(at, end - at);
    ReplicaId id = kAllClients;
    if (word != "clients") {
      const auto [stop, error] = std::from_chars(text.data() + at, text.data() + end, id.value);
      if (error != std::errc() || stop != text.data() + end)
        throw wrong(word.empty() ? "a replica's number is missing" : word + " is not a replica's number");
      if (!cluster.config.replicas.contains(id)) throw wrong("there is no replica " + word);
    }
    if (sides[0].contains(id) || !sides[at > text.find(':') ? 1 : 0].insert(id).second)
      throw wrong(fmt::format("{}{} is named twice", id == kAllClients ? "" : "replica ", word));
    at = end + 1;
  }
  return sides;
}

std::string side_in_words(std::set<ReplicaId> side) {
  if (side.erase(kAllClients) == 0) return listed(side);
  return side.empty() ? "clients" : listed(side) + ", clients";
}

std::string link_in_words(const LinkFault& fault) {
  if (fault == LinkFault{}) return "normal";
  if (fault.is_cut()) return "cut";
  const std::string up_to = fault.jitter_ms > 0 ? fmt::format(" to {}", fault.delay_ms + fault.jitter_ms) : "";
  return fmt::format("faulty: in each direction, {}{} ms of delay and {:g} % loss", fault.delay_ms, up_to,
                     100.0 * fault.loss_ppm / LinkFault::kAllLost);
}

int links(const GlobalOptions& options, const LinksArguments& a) {
  const LinkFault fault{a.delay_ms, a.jitter_ms, parse_loss(a.loss)};
  const ClusterDir cluster = open_cluster(options.cluster());
  std::set<ReplicaId> unconfirmed;
  std::string which = "all links";
  if (a.between.empty()) {
    unconfirmed = set_links(cluster, fault, options.timeout_or(5));
  } else {
    const auto [one, other] = parse_between(a.between, cluster);
    which = fmt::format("the links between {} and {}", side_in_words(one), side_in_words(other));
    unconfirmed = set_links(cluster, one, other, fault, options.timeout_or(5));
  }
  if (options.json) {
    Json silent = Json::array();
    for (const ReplicaId id : unconfirmed) silent.push_back(id.value);
    print_json({{"between", a.between.empty() ? Json(nullptr) : Json(a.between)},
                {"delay_ms", fault.delay_ms},
                {"jitter_ms", fault.jitter_ms},
                {"loss", static_cast<double>(fault.loss_ppm) / LinkFault::kAllLost},
                {"not_told", std::move(silent)}});
  } else if (unconfirmed.empty()) {
    std::cout << which << " are " << link_in_words(fault) << "\n";
  } else {
    std::cout << "replica " << listed(unconfirmed) << " did not confirm the change in time\n";
  }
  return unconfirmed.empty() ? kDone : kUnknown;
}

}  // namespace

std::uint32_t parse_loss(const std::string& text) {
  const bool is_percent = text.ends_with('%');
  const char* const end = text.data() + text.size() - (is_percent ? 1 : 0);
  double share = -1;
  const bool is_number = std::from_chars(text.data(), end, share).ptr == end;
  if (is_percent) share /= 100;
  if (!is_number || !(share >= 0 && share <= 1))
    throw UserError(fmt::format("--loss {}: give a share such as 0.01 or 1%; 1 or 100% cuts the links", text));
  return static_cast<std::uint32_t>(std::lround(share * LinkFault::kAllLost));
}

void add_links_command(Subcommand app, const GlobalOptions& options) {
  Subcommand command = app.add_subcommand(
      "links", "slow down or cut the links of running replicas; without options, heal them (fault injection)");
  const auto a = std::make_shared<LinksArguments>();
  command.add_option("--delay-ms", a->delay_ms, "the delay in each direction").range(0, LinkFault::kMaxDelayMs);
  command.add_option("--jitter-ms", a->jitter_ms, "add a random delay of up to this much")
      .range(0, LinkFault::kMaxDelayMs);
  command.add_option("--loss", a->loss, "the share of messages that is lost, such as 0.01 or 1%; 1 cuts the links");
  command
      .add_option("--between", a->between,
                  "IDS:IDS, such as 0:1,2,3 or clients:0; other links stay as they are (default: all links, also those "
                  "of clients)")
      .not_empty("name two sides, such as 0:1,2,3");
  command.runs([&options, a] { return links(options, *a); });
}

}  // namespace breakwater::cli

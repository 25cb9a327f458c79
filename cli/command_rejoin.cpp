// rejoin: a replica comes back as a new incarnation, without its store or with new keys.
#include <csignal>
#include <iostream>
#include <memory>

#include "cli/commands.hpp"
#include "cli/output.hpp"
#include "harbor/interrupts.hpp"
#include "harbor/rejoin.hpp"

namespace breakwater::cli {

namespace {

Json rejoin_json(ReplicaId id, const Rejoin::Outcome& o) {
  return {{"replica", id.value},
          {"incarnation", o.incarnation.value},
          {"readmitted_at", o.readmitted.value},
          {"effective_from", o.effective.value},
          {"store", o.lost ? "empty" : "kept"},
          {"resumed", o.resumed},
          {"keys_changed", o.changed},
          {"advances", o.advances},
          {"votes", o.votes},
          {"waiting_for", o.votes ? Json(nullptr) : Json(o.waits_for)}};
}

int rejoin(const GlobalOptions& options, std::uint32_t given_id) {
  const ReplicaId id(given_id);
  catch_interrupts();
  std::signal(SIGHUP, SIG_IGN);  // finish even if the terminal closes, or the replica is left unable to vote
  Rejoin steps(open_harbor(options.harbor()), id, [&](const std::string& line) {
    if (!options.json) std::cout << "  " << line << std::endl;
  });
  const Rejoin::Outcome outcome = steps.run(options.timeout_or(120));
  if (options.json) {
    print_json(rejoin_json(id, outcome));
  } else if (outcome.votes) {
    std::cout
        << "replica " << id.value << " votes as incarnation " << outcome.incarnation.value
        << (outcome.lost ? ", from an empty store" : ", under new keys")
        << (outcome.changed ? "" : "; its keys were changed by an earlier run. To change them again, run this again")
        << "\n  cluster.toml has the new keys, and clients/operator/counter has moved on: every other copy of the two "
           "is out of date\n";
  } else {
    std::cout << "unknown: replica " << id.value << " does not vote yet, it waits for " << outcome.waits_for
              << "; run the same command again to go on\n";
  }
  return outcome.votes ? kDone : kUnknown;
}

}  // namespace

void add_rejoin_command(Subcommand app, const GlobalOptions& options) {
  Subcommand command = app.add_subcommand("rejoin", "bring back a replica that lost its store, or give it new keys");
  const auto id = std::make_shared<std::uint32_t>(0);
  command.add_option("--id", *id, "which replica").required();
  command.runs([&options, id] { return rejoin(options, *id); });
}

}  // namespace breakwater::cli

#include "cli/receipt_writer.hpp"

#include <fmt/format.h>
#include <iostream>

#include "admin/stores/proof_file.hpp"
#include "replica/reconfig/proof_envelope.hpp"

namespace breakwater::cli {

ReceiptWriter::ReceiptWriter(const ClusterDir& cluster, const std::string& file) : file_(file) {
  if (!cluster.config.descriptor().signs) {
    const EngineDescriptor* const signing = *std::ranges::find_if(engines(), &EngineDescriptor::signs);
    throw UserError(
        fmt::format("no receipt from a group with engine \"{}\" ({}): its replicas trust each other and sign nothing; "
                    "ask a {} group, or leave --receipt out",
                    cluster.config.engine, cluster.cluster_file().string(), signing->title));
  }
  if (const std::string warning = cluster.config.bench.warning(); !warning.empty()) {
    throw UserError(fmt::format("no receipt from this group ({}): it is {}; leave --receipt out",
                                cluster.cluster_file().string(), warning));
  }
  if (file_.starts_with('-'))
    throw UserError(fmt::format("--receipt must name a file, and {} looks like an option", file_));
  or_throw(can_write_new_file(file_));
}

void ReceiptWriter::save(const RequestOutcome& outcome, const Chain& chain) {
  const ChainEntry& chain_entry = chain.of_slot(outcome.sequence);
  if (outcome.receipt) {
    const auto written = write_new_file(file_, with_reconfigurations(chain, chain_entry, encode(*outcome.receipt)));
    error_ = written ? "" : fmt::format("no receipt: {}; the outcome stands", written.error());
  } else if (outcome.status == ReplyStatus::executed && !chain_entry.configuration.descriptor().signs) {
    error_ = fmt::format("no receipt: a {} configuration decided that slot; the outcome stands",
                         chain_entry.configuration.engine);
  } else if (outcome.status == ReplyStatus::executed) {
    error_ = fmt::format(
        "no receipt: only {} of the {} required replicas still had their signature of slot {}; the outcome stands, and "
        "a new request can get a receipt: 'breakwater book --receipt FILE show ...'",
        outcome.signed_replies, chain_entry.configuration.quorums().weak, outcome.sequence.value);
  } else {
    error_ = "no receipt: the group did not execute the request";
  }
}

int ReceiptWriter::report(const GlobalOptions& options, int booked) const {
  if (is_saved()) {
    if (!options.json) std::cout << "  receipt " << file_ << "\n";
    return booked;
  }
  std::cerr << "breakwater: " << error_ << "\n";
  return booked == kDone ? kUnknown : booked;  // not a usage error: the command was sent and booked
}

}  // namespace breakwater::cli

// send: sends one command to a service other than the bookings (docs/own-service.md).
#include <fmt/format.h>
#include <iostream>
#include <memory>

#include "admin/interrupts.hpp"
#include "cli/booking_request.hpp"
#include "cli/commands/commands.hpp"
#include "cli/output/output.hpp"
#include "cli/receipt_writer.hpp"
#include "core/text/printable.hpp"
#include "replica/reconfig/commands.hpp"

namespace breakwater::cli {

namespace {

struct SendArguments {
  std::string text, as = "desk-1", receipt;
};

int send_text(const GlobalOptions& options, const SendArguments& a) {
  if (a.text.empty() || a.text.size() > kMaxCommandBytes || is_group_command(as_bytes(a.text)))
    throw UserError(fmt::format("a command is text of 1 to {} bytes", kMaxCommandBytes));
  const ClusterDir cluster = open_cluster(options.cluster());
  catch_interrupts();
  std::optional<ReceiptWriter> receipt;
  if (!a.receipt.empty()) receipt.emplace(cluster, a.receipt);
  ClusterClient client(cluster, a.as, nullptr, ClusterClient::kOne);
  if (receipt) client.want_receipts(ReceiptWriter::kWait);
  const SendResult send_result = send_and_wait(cluster, client, to_bytes(a.text), options.timeout_or(30));
  const std::optional<RequestOutcome>& outcome = send_result.outcome;
  const bool is_sent = send_result.is_sent();
  if (!send_result.has_result()) {
    if (options.json)
      print_json({{"outcome", "unknown"}, {"sequence", nullptr}, {"result", nullptr}, {"sent", is_sent}});
    else if (is_sent) std::cout << "unknown: it may have happened, or may still happen\n";
    else std::cout << "not sent, nothing has happened; see " << command_for(cluster.dir, "status") << "\n";
    return kUnknown;
  }
  const std::string result(as_text(outcome->results[0]));
  if (options.json)
    print_json({{"outcome", "executed"}, {"sequence", outcome->sequence.value}, {"result", result}, {"sent", true}});
  else std::cout << printable(result) << "\n";
  if (!receipt) return kDone;
  receipt->save(*outcome, client.chain());
  return receipt->report(options, kDone);
}

}  // namespace

void add_send_command(Subcommand app, const GlobalOptions& options) {
  Subcommand command = app.add_subcommand("send", "send one command to the group, and print its result");
  const auto a = std::make_shared<SendArguments>();
  command.add_option("text", a->text, "the command").required();
  command.add_option("--as", a->as, "the client that sends the command").show_default();
  command.add_option("--receipt", a->receipt, "save a signed proof of the outcome in this new file")
      .not_empty("must name a file");
  command.runs([&options, a] { return send_text(options, *a); });
}

}  // namespace breakwater::cli

// send: sends one command, in a program that replicates its own service instead of bookings
// (docs/integrate/service.md).
#include "admin/interrupts.hpp"
#include "cli/booking_request.hpp"
#include "cli/commands/commands.hpp"
#include "core/text/printable.hpp"
#include "replica/reconfig/commands.hpp"

namespace breakwater::cli {

namespace {

struct SendArguments : SendOptions {
  std::string text;
};

CommandResult send_text(const GlobalOptions& options, const SendArguments& a) {
  if (a.text.empty() || a.text.size() > kMaxCommandBytes || is_group_command(as_bytes(a.text)))
    throw user_error("a command is text of 1 to {} bytes", kMaxCommandBytes);
  const ClusterDir cluster = open_cluster(options.cluster());
  catch_interrupts();

  Sender sender(cluster, a);
  const SendResult send_result = sender.write(to_bytes(a.text), options.timeout_or(30));
  if (!send_result.has_result()) {
    Json json = {{"outcome", "unknown"}, {"sequence", nullptr}, {"result", nullptr}, {"sent", send_result.is_sent()}};
    if (!send_result.final_at)
      return {json, Lines("not sent, nothing has happened; see {}", command_for(cluster.dir, "status")), kUnknown};
    json["final_at_us"] = send_result.final_at->value;
    return {json,
            Lines("unknown: it may have happened, or may still happen; a command that you send from {} on sees whether "
                  "it has",
                  utc_text(send_result.final_at->value)),
            kUnknown};
  }

  const RequestOutcome& outcome = *send_result.outcome;
  const std::string answer(as_text(outcome.results[0]));
  Lines text("{}", printable(answer));
  sender.save_receipt(outcome, text);
  return {{{"outcome", "executed"}, {"sequence", outcome.sequence.value}, {"result", answer}, {"sent", true}},
          text,
          sender.finish(kDone)};
}

}  // namespace

void add_send_command(Subcommand app, const GlobalOptions& options) {
  Subcommand command = app.add_subcommand("send", "send one command to the group, and print its result");
  const auto a = std::make_shared<SendArguments>();
  command.add_option("text", a->text, "the command").required();
  add_send_options(command, *a);
  command.needs(kRunningGroup).runs([&options, a] { return send_text(options, *a); });
}

}  // namespace breakwater::cli

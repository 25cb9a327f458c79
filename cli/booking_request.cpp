// Sends the command of `book`, and explains the answer: the booking, why it was refused, or why the outcome is unknown.
#include "cli/booking_request.hpp"

#include <variant>

#include "admin/health/group_status.hpp"
#include "admin/interrupts.hpp"
#include "admin/stores/proof_file.hpp"
#include "booking/command_kind.hpp"
#include "booking/results.hpp"
#include "node/events/event.hpp"
#include "replica/reconfig/proof_envelope.hpp"
#include "sdk/verify/proofs.hpp"

namespace breakwater::cli {

namespace {

constexpr auto kProcessCheckDelay = std::chrono::milliseconds(300);  // after this wait, check that any replica runs
constexpr std::chrono::seconds kReceiptWait{3};  // how long to ask for signed replies after the outcome

// What is known about a request after the wait.
struct Answer : SendResult {
  std::optional<booking::Result> result;  // what the group decided, if that is known
};

Answer ask(Sender& sender, const booking::Command& command, ClientProxy::Clock::duration timeout) {
  const bool only_reads = booking::describe_kind(command).shown_by.empty();
  const SendResult send_result =
      only_reads ? sender.read(booking::encode(command), timeout) : sender.write(booking::encode(command), timeout);
  return {send_result,
          send_result.has_result() ? booking::decode_result(send_result.outcome->results[0]) : std::nullopt};
}

// A long answer to `show` comes in pages. The returned outcome is that of the last page, with the latency of all pages.
Answer ask_for_all_pages(Sender& sender, const booking::Show& show, ClientProxy::Clock::duration timeout) {
  Answer answer;
  std::chrono::microseconds latency{};
  answer.result = booking::show_all_pages(show, [&](const booking::Show& page) {
    answer = ask(sender, page, timeout - latency);
    if (answer.outcome) latency = answer.outcome->latency += latency;
    return answer.result;
  });
  return answer;
}

// Returns the options of `book show` with which the user can see whether a write happened.
std::string show_flags_for(const booking::Command& command) {
  const std::string name(booking::describe_kind(command).shown_by);
  const auto* party = std::get_if<booking::Party>(&command);
  const Json value = party != nullptr ? Json(party->bookings.front()) : command_json(command)[name];
  if (value.is_null()) return "--" + name;
  return fmt::format("--{} {}", name, shell_word(value.is_string() ? value.get<std::string>() : value.dump()));
}

std::string why_not_sent(const ClusterDir& cluster, const std::string& as, std::size_t answering) {
  const Quorums quorums = cluster.quorums();
  const std::string status = command_for(cluster.dir, "status");
  if (is_stopped(cluster)) return "no replica runs; start them with: " + start_command(cluster);
  if (answering == 0) return "no replica answered in time (after a restore, take the new cluster.toml); see " + status;
  if (answering < quorums.live_quorum()) {
    return fmt::format("only {} of {} replicas answered in time, and a quorum needs {}; see {}", answering, quorums.n,
                       quorums.live_quorum(), status);
  }
  return fmt::format(
      "time ran out; if another process books as {} and waits for an answer, book as another client (--as)", as);
}

std::string why_unknown(const Answer& answer, const Quorums& quorums) {
  if (!answer.outcome) return "interrupted";
  if (answer.outcome->status == ReplyStatus::expired) {
    return fmt::format("the group has forgotten the outcome of request {}", answer.outcome->number.value);
  }
  if (answer.outcome->status == ReplyStatus::key_refused) return "this client was revoked, or has new keys";
  if (answer.outcome->status) return "this program does not understand the answer";
  if (quorums.weak == 1) return "no replica answered in time";
  return fmt::format("fewer than {} replicas agreed in time", quorums.weak);
}

// Tells the user what is known and what to do next, in at most two lines.
std::string unknown_outcome_text(const ClusterDir& cluster, const std::string& as, const Answer& answer,
                                 std::size_t answering, const booking::Command& command) {
  if (!answer.is_sent()) {
    const std::string why = was_interrupted() ? "interrupted" : why_not_sent(cluster, as, answering);
    return "not sent, nothing has happened: " + why;
  }
  const std::string why = "unknown: " + why_unknown(answer, cluster.quorums());
  if (!answer.final_at) return why + "; ask again";
  return fmt::format(
      "{}; it may have happened, or may still happen\n  the answer of `show` is final from {}; ask with: {} show {}",
      why, utc_text(answer.final_at->value), command_for(cluster.dir, "book --as " + shell_word(as)),
      show_flags_for(command));
}

Json answer_json(const Answer& answer, const std::string& client, const Clients& clients) {
  const RequestOutcome outcome = answer.outcome.value_or(RequestOutcome{});
  Json json = {{"outcome", "unknown"},
               {"reason", nullptr},
               {"sequence", answer.result ? Json(outcome.sequence.value) : Json(nullptr)},
               {"view", outcome.view.value},
               {"client", client},
               {"request", answer.sent.value},
               {"result", nullptr},
               {"replies", events::numbers_of(outcome.replicas)},
               {"sent", answer.is_sent()}};
  if (answer.final_at && !answer.result) json["final_at_us"] = answer.final_at->value;
  if (!answer.result) return json;
  json.update(outcome_json(*answer.result, clients));
  if (const auto* view = std::get_if<booking::ClassesView>(&answer.result->view)) json["classes"] = view->classes;
  return json;
}

std::string view_text(const booking::ShardView& view) {
  return fmt::format("shard {}, {}, epoch {}", view.shard, view.owner ? "owner " + *view.owner : "no owner",
                     view.epoch);
}

std::string view_text(const booking::JobView& view) {
  const std::string job = fmt::format("job {}, ", view.job);
  if (view.lease) {
    return fmt::format("{}token {}, held by {} until {}", job, view.token, view.lease->candidate,
                       utc_text(view.lease->expires_us));
  }
  return job + (view.token == 0 ? "never held" : fmt::format("free, last token {}", view.token));
}

std::string view_text(const booking::EpochView& view) { return fmt::format("epoch {}", view.epoch); }

std::string booking_line(const booking::BookingView& view) {
  const std::string voyages =
      view.voyages.size() == 1 ? "voyage " + view.voyages[0] : "voyages " + voyages_text(view.voyages);
  const std::string line = fmt::format("booking {}, {}, suite {}", view.booking, voyages, view.suite);
  const bool is_held = view.state == booking::SuiteState::held && view.hold_expires_us;
  return is_held ? fmt::format("{}, held until {}", line, utc_text(*view.hold_expires_us)) : line;
}

std::string view_text(const booking::BookingView& view) { return booking_line(view) + voyage_lines(view.voyages); }

std::string view_text(const booking::OpenView& view) {
  return fmt::format("{} of class {} on voyage {}", plural(view.suites, "suite"), view.suite_class, view.voyage);
}

std::string view_text(const booking::VoyageView& view) {
  std::string lines = "voyage " + view.voyage;
  for (const booking::SuiteView& s : view.suites) {
    lines += fmt::format("\n  {}  {}", s.suite, name_of(s.state));
    if (s.booking) lines += fmt::format("  {}", *s.booking);
  }
  if (view.has_more)
    lines += "\n  more suites follow; to see them, add --after " + shell_word(view.suites.back().suite);
  return lines;
}

std::string view_text(const booking::PartyView& view) {
  std::string lines = fmt::format("a party of {}", view.bookings.size());
  for (const booking::BookingView& booking : view.bookings) lines += "\n  " + booking_line(booking);
  return view.bookings.empty() ? lines : lines + voyage_lines(view.bookings.front().voyages);
}

std::string view_text(const booking::WaitView& view) {
  return fmt::format("booking {}, voyage {}, place {} on the waitlist of class {}", view.booking, view.voyage,
                     view.place, view.suite_class);
}

std::string view_text(const booking::ClosedView& view) {
  return fmt::format("voyage {} is closed; {} had a suite on it", view.voyage, plural(view.bookings, "booking"));
}

// Only the result of a refused command has one of these three kinds of view.
std::string view_text(std::monostate) { return ""; }
std::string view_text(const booking::ClassesView&) { return ""; }
std::string view_text(const booking::SplitView& view) {
  std::string lines;
  for (const auto& [booking, suite, voyages] : view.parts)
    lines +=
        fmt::format("\n  booking {}: suite {} on {}{}", booking, suite, voyages_text(voyages), voyage_lines(voyages));
  return lines;
}

std::string result_text(const booking::Result& result) {
  return std::visit([](const auto& view) { return view_text(view); }, result.view);
}

// The text for `book show`. Unlike result_text(), it includes a booking's state and owner.
std::string shown_text(const booking::Result& result, const Clients& clients) {
  if (const auto* view = std::get_if<booking::WaitView>(&result.view))
    return fmt::format("{}, owner {}", view_text(*view), audit::client_name(clients, view->owner));
  const auto* view = std::get_if<booking::BookingView>(&result.view);
  if (view == nullptr) return result_text(result);
  const std::string state = view->state == booking::SuiteState::held ? "" : fmt::format(", {}", name_of(view->state));
  return fmt::format("{}{}, owner {}{}", booking_line(*view), state, audit::client_name(clients, view->owner),
                     voyage_lines(view->voyages));
}

std::string agreement(const RequestOutcome& outcome) {
  if (outcome.replicas.size() == 1) return fmt::format("replica {} answered", outcome.replicas[0].value);
  return fmt::format("{} replicas agree", outcome.replicas.size());
}

// Describes the limits of a command, because the group only answers "malformed".
std::string limits_of(const booking::Command& command, const ClusterDir& cluster) {
  std::string names = fmt::format("a name has 1 to {} bytes", booking::kMaxNameBytes);
  if (booking::describe_kind(command).since_protocol_version > cluster.config.protocol_version)
    return "this command needs a later protocol version; upgrade the programs, and run "
           "'breakwater group change --protocol-version latest'";
  if (std::holds_alternative<booking::Open>(command) || std::holds_alternative<booking::Extend>(command)) {
    return fmt::format(
        "a class has 1 to {} suites, a voyage {}; --names takes {} at a time, each unique in its voyage; {}",
        booking::kMaxSuitesPerClass, booking::kMaxSuitesPerVoyage, booking::kMaxNamesPerOpen, names);
  }
  if (std::holds_alternative<booking::Hold>(command) || std::holds_alternative<booking::Prolong>(command) ||
      std::holds_alternative<booking::Party>(command)) {
    return fmt::format("a hold lasts 1 to {} seconds; {}",
                       cluster.config.protocol.service.get(booking::kMaxHoldSeconds), names);
  }
  if (std::holds_alternative<booking::Acquire>(command) || std::holds_alternative<booking::Renew>(command)) {
    return fmt::format("a lease lasts 1 to {} seconds; {}", booking::kMaxTtlSeconds, names);
  }
  return names;
}

std::string unknown_voyage_hint(const booking::Command& command) {
  const Json json = command_json(command);
  if (json.contains("voyages") && json["voyages"].size() > 1)
    return "at least one of the voyages is not open; if a comma is part of a name, write it as '\\,'";
  const bool is_list = std::holds_alternative<booking::Wait>(command) && json.value("voyage", "").contains(',');
  return is_list ? "a booking can wait for one voyage only" : "";
}

// What to do about a refusal. Empty if the reason says enough.
std::string hint_for(const booking::Result& result, const booking::Command& command, const ClusterDir& cluster) {
  using enum booking::Reason;
  switch (result.reason) {
    case malformed: return limits_of(command, cluster);
    case not_permitted:
      return std::holds_alternative<booking::Open>(command) ? "only an operator opens a voyage; add --as operator" : "";
    case unknown_voyage: return unknown_voyage_hint(command);
    case booking_exists:
      if (std::holds_alternative<std::monostate>(result.view))
        return "the id belongs to a different booking, or to another client; choose another id";
      return "it is already exactly that: " + shown_text(result, cluster.config.clients);
    case no_single_suite:
      return "it fits only with a change of suite; book each part under an id of its own" + result_text(result);
    case not_held: return "only a hold can be prolonged; this booking is reserved or confirmed, and does not expire";
    case hold_is_longer: return "the hold already lasts longer; --ttl counts from now, so give a larger one";
    case booking_cancelled: return "this id was cancelled a short time ago; choose another id";
    case too_many_tombstones: return "this client has cancelled too many bookings recently; try again later";
    default: return "";
  }
}

std::string refusal(const booking::Result& result, const booking::Command& command, const ClusterDir& cluster) {
  std::string line = fmt::format("refused: {}", name_of(result.reason));
  if (const std::string hint = hint_for(result, command, cluster); !hint.empty()) line += ": " + hint;

  const auto* has = std::get_if<booking::ClassesView>(&result.view);
  if (has == nullptr || has->classes.empty()) return line;
  line += fmt::format(": voyage {} has the class{}", has->voyage, has->count == 1 ? "" : "es");
  for (const std::string& name : has->classes) line += (name == has->classes.front() ? " " : ", ") + name;
  const std::size_t others = has->count - has->classes.size();
  return others == 0 ? line : fmt::format("{} and {} more", line, others);
}

// Describes the group's decision. The caller guarantees that the answer has a result.
Lines decided_text(const Answer& answer, const booking::Command& command, const ClusterDir& cluster) {
  const booking::Result& result = *answer.result;
  const bool is_show = std::holds_alternative<booking::Show>(command);
  Lines text;
  if (!result.accepted) text.add("{}", refusal(result, command, cluster));
  else text.add("accepted  {}", is_show ? shown_text(result, cluster.config.clients) : result_text(result));
  text.add("  slot {}, {}, {:g} ms", answer.outcome->sequence.value, agreement(*answer.outcome),
           static_cast<double>(answer.outcome->latency.count()) / 1000);
  return text;
}

// Returns `file`. Throws UserError if a file is named, but a receipt of this group could not be written to it.
std::string checked_receipt_file(const ClusterDir& cluster, const std::string& file) {
  if (file.empty()) return file;
  if (!cluster.config.descriptor().signs) {
    const EngineDescriptor* const signing = *std::ranges::find_if(engines(), &EngineDescriptor::signs);
    throw user_error(
        "no receipt from a group with engine \"{}\" ({}): its replicas trust each other and sign nothing; "
        "ask a {} group, or leave --receipt out",
        cluster.config.engine, cluster.cluster_file().string(), signing->title);
  }
  if (const std::string warning = cluster.config.bench.warning(); !warning.empty()) {
    throw user_error("no receipt from this group ({}): it is {}; leave --receipt out", cluster.cluster_file().string(),
                     warning);
  }
  if (file.starts_with('-')) throw user_error("--receipt must name a file, and {} looks like an option", file);
  or_throw(can_write_new_file(file));
  return file;
}

}  // namespace

void add_send_options(Subcommand command, SendOptions& options) {
  command.add_option("--as", options.as, "the client that sends the command").show_default();
  command.add_option("--receipt", options.receipt, "save a signed proof of the outcome in this new file");
}

Sender::Sender(const ClusterDir& cluster, const SendOptions& options)
    : cluster_(cluster),
      receipt_file_(checked_receipt_file(cluster, options.receipt)),
      client_(cluster, options.as, nullptr, ClusterClient::kOne) {
  if (!receipt_file_.empty()) client_.want_receipts(kReceiptWait);
}

SendResult Sender::read(Bytes command, ClientProxy::Clock::duration timeout) {
  SendResult answer;
  client_.submit({std::move(command)}, timeout, [&](const RequestOutcome& outcome) { answer.outcome = outcome; });
  await(answer);
  return answer;
}

// An attempt that the group calls late or busy has done nothing, and never will. So another one follows.
SendResult Sender::write(const Bytes& command, ClientProxy::Clock::duration timeout) {
  using Clock = ClientProxy::Clock;
  constexpr std::uint64_t kSecondUs = 1'000'000;
  const Clock::time_point end = Clock::now() + timeout;
  for (Clock::time_point now = end - timeout; now < end && !was_interrupted(); now = Clock::now()) {
    SendResult answer;
    client_.submit_calls({encode(CallHeader{}), command}, now, end - now,
                         [&](const RequestOutcome& outcome) { answer.outcome = outcome; });
    await(answer);
    if (answer.is_sent()) answer.final_at = AgreedTime((client_.final_at().value / kSecondUs + 1) * kSecondUs);
    if (!answer.outcome || answer.outcome->results.empty()) return answer;

    std::vector<Bytes>& results = answer.outcome->results;
    const std::optional<CallResult> call = decode_call_result(results.front());
    if (!call || (call->status != CallStatus::deadline_passed && call->status != CallStatus::busy)) {
      results.erase(results.begin());
      return answer;
    }
  }
  return {};
}

void Sender::await(SendResult& answer) {
  const ClientProxy::Clock::time_point check_at = ClientProxy::Clock::now() + kProcessCheckDelay;
  bool has_checked = false;
  while (!answer.outcome && !was_interrupted()) {
    poll_clients({&client_});
    answer.sent = std::max(answer.sent, client_.proxy().first_outstanding());
    if (has_checked || ClientProxy::Clock::now() < check_at) continue;
    has_checked = true;
    if (!answer.is_sent() && answering_replicas() == 0 && is_stopped(cluster_)) break;
  }
  if (answer.outcome) answer.sent = std::max(answer.sent, answer.outcome->number);
}

bool Sender::save_receipt(const RequestOutcome& outcome, Lines& text) {
  if (receipt_file_.empty()) return false;
  const Chain& chain = client_.chain();
  const ChainEntry& entry = chain.of_slot(outcome.sequence);
  if (outcome.receipt) {
    const auto written =
        write_new_file(receipt_file_, with_reconfigurations(chain, entry, encode(*outcome.receipt)), cluster_.dir);
    if (written) text.add("  receipt {}", receipt_file_);
    else receipt_error_ = fmt::format("{}; the outcome stands", written.error());
  } else if (outcome.status != ReplyStatus::executed) {
    receipt_error_ = "the group did not execute the request";
  } else if (!entry.configuration.descriptor().signs) {
    receipt_error_ =
        fmt::format("a {} configuration decided that slot; the outcome stands", entry.configuration.engine);
  } else {
    receipt_error_ = fmt::format(
        "only {} of the {} required replicas still had their signature of slot {}; the outcome stands, and "
        "a new request can get a receipt: 'breakwater book --receipt FILE show ...'",
        outcome.signed_replies, entry.configuration.quorums().weak, outcome.sequence.value);
  }
  return receipt_error_.empty();
}

int Sender::finish(int exit_code) const {
  if (receipt_error_.empty()) return exit_code;
  warn("no receipt: {}", receipt_error_);
  return exit_code == kDone ? kUnknown : exit_code;  // not kUserError, because the group has executed the command
}

CommandResult book(const GlobalOptions& options, const SendOptions& send_options, const booking::Command& command) {
  const auto& [as, receipt] = send_options;
  const ClusterDir cluster = open_cluster(options.cluster());
  if (const std::size_t bytes = booking::encode(command).size(); bytes > kMaxCommandBytes) {
    throw user_error("this command has {} bytes, but the limit is {}; use shorter names, or fewer at a time", bytes,
                     kMaxCommandBytes);
  }

  catch_interrupts();
  Sender sender(cluster, send_options);
  const auto* const show = std::get_if<booking::Show>(&command);
  // A receipt proves the result of one request, so with --receipt, `show` gets only one page.
  const Answer answer = show != nullptr && receipt.empty() ? ask_for_all_pages(sender, *show, options.timeout_or(30))
                                                           : ask(sender, command, options.timeout_or(30));

  Json json = answer_json(answer, as, cluster.config.clients);
  Lines text = answer.result
                   ? decided_text(answer, command, cluster)
                   : Lines("{}", unknown_outcome_text(cluster, as, answer, sender.answering_replicas(), command));
  const bool has_receipt = answer.outcome && sender.save_receipt(*answer.outcome, text);
  if (!receipt.empty()) json["receipt"] = has_receipt ? Json(receipt) : Json(nullptr);
  return {json, text, answer.result ? sender.finish(answer.result->accepted ? kDone : kRefused) : kUnknown};
}

}  // namespace breakwater::cli

#include "cli/book.hpp"

#include <iostream>
#include <variant>

#include "booking/limits.hpp"
#include "cli/book_control.hpp"
#include "cli/group_status.hpp"
#include "cli/interrupts.hpp"
#include "cli/output.hpp"
#include "cli/receipt_keeper.hpp"

namespace breakwater::cli {

namespace {

constexpr auto kFirstLook = std::chrono::milliseconds(300);  // at the processes, when nobody answers

// Where a request stands.
struct Answer {
  bool is_sent = false;
  std::optional<Outcome> outcome;         // nothing when the waiting was cut short
  std::optional<booking::Result> result;  // what the group decided, if that is known
};

std::optional<booking::Result> result_of(const Outcome& outcome) {
  if (outcome.status != ReplyStatus::executed || outcome.results.size() != 1) return std::nullopt;
  return booking::decode_result(outcome.results[0]);
}

// Until there is an outcome, an interrupt, or nobody left who could give one.
Answer ask(const Harbor& harbor, HarborClient& client, const booking::Command& command,
           Client::Clock::duration timeout) {
  Answer answer;
  client.submit({booking::encode(command)}, timeout, [&](const Outcome& outcome) { answer.outcome = outcome; });
  const Client::Clock::time_point look = Client::Clock::now() + kFirstLook;
  bool has_looked = false;
  while (!answer.outcome && !was_interrupted()) {
    pump({&client});
    answer.is_sent |= client.client().outstanding() > 0;
    if (has_looked || Client::Clock::now() < look) continue;
    has_looked = true;
    if (!answer.is_sent && client.client().greeted() == 0 && is_stopped(harbor)) break;
  }
  if (answer.outcome) {
    answer.is_sent |= answer.outcome->number.value != 0;
    answer.result = result_of(*answer.outcome);
  }
  return answer;
}

template <class... F>
struct Overloaded : F... {
  using F::operator()...;
};

// The question that tells what became of a command; empty when the command is one.
std::string question_about(const booking::Command& command) {
  const auto about_booking = [](const auto& c) { return "--booking " + std::to_string(c.booking); };
  const auto about_job = [](const auto& c) { return "--job " + shell_word(c.job); };
  return std::visit(Overloaded{
                        [](const booking::Open& c) { return "--voyage " + shell_word(c.voyage); },
                        [&](const booking::Reserve& c) { return about_booking(c); },
                        [&](const booking::Hold& c) { return about_booking(c); },
                        [&](const booking::Confirm& c) { return about_booking(c); },
                        [&](const booking::Cancel& c) { return about_booking(c); },
                        [](const booking::AssignShard& c) { return "--shard " + shell_word(c.shard); },
                        [&](const booking::Acquire& c) { return about_job(c); },
                        [&](const booking::Renew& c) { return about_job(c); },
                        [&](const booking::Release& c) { return about_job(c); },
                        [](const booking::BumpEpoch&) { return std::string("--epoch"); },
                        [](const auto&) { return std::string(); },
                    },
                    command);
}

std::string why_not_sent(const Harbor& harbor, const std::string& as, std::size_t answering) {
  const Quorums quorums = harbor.quorums();
  const std::string status = command_for(harbor.dir, "status");
  if (is_stopped(harbor)) return "no replica runs; start them with: " + start_command(harbor);
  if (answering == 0) return "no replica answered in time; see " + status;
  if (answering < quorums.quorum) {
    return "only " + std::to_string(answering) + " of " + std::to_string(quorums.n) +
           " replicas answered in time, and it takes " + std::to_string(quorums.quorum) + "; see " + status;
  }
  return "the time was up; if another process books as " + as +
         " and waits for an answer, book as another client (--as)";
}

std::string why_unknown(const Answer& answer, const Quorums& quorums) {
  if (!answer.outcome) return "interrupted";
  if (answer.outcome->status == ReplyStatus::expired) {
    return "the group has forgotten what became of request " + std::to_string(answer.outcome->number.value);
  }
  if (answer.outcome->status) return "the answer is none that this program knows";
  if (quorums.weak == 1) return "no replica answered in time";
  return "no " + std::to_string(quorums.weak) + " replicas agreed in time";
}

// In two lines at most: what is known, and what to do next.
std::string tell_unknown(const Harbor& harbor, const std::string& as, const Answer& answer, std::size_t answering,
                         const booking::Command& command) {
  if (!answer.is_sent) {
    const std::string why = was_interrupted() ? "interrupted" : why_not_sent(harbor, as, answering);
    return "not sent, nothing has happened: " + why;
  }
  const std::string why = "unknown: " + why_unknown(answer, harbor.quorums());
  const std::string question = question_about(command);
  if (question.empty()) return why + "; ask again";
  return why + "; it may have happened, or happen yet\n  ask with: " +
         command_for(harbor.dir, "book --as " + shell_word(as)) + " show " + question;
}

Json outcome_json(const Answer& answer, const std::string& client) {
  const Outcome outcome = answer.outcome.value_or(Outcome{});
  const booking::Result* const result = answer.result ? &*answer.result : nullptr;
  Json replies = Json::array();
  for (const ReplicaId id : outcome.replicas) replies.push_back(id.value);
  return {{"outcome", result == nullptr ? "unknown" : outcome_name(*result)},
          {"reason", result == nullptr ? Json(nullptr) : reason_json(*result)},
          {"sequence", result == nullptr ? Json(nullptr) : Json(outcome.sequence.value)},
          {"view", outcome.view.value},
          {"client", client},
          {"request", outcome.number.value},
          {"result", result == nullptr ? Json(nullptr) : result_json(*result)},
          {"replies", std::move(replies)},
          {"sent", answer.is_sent}};
}

std::string describe(const booking::Result& result) {
  if (const auto* v = std::get_if<booking::BookingView>(&result.view)) {
    std::string line = "booking " + std::to_string(v->booking) + ", voyage " + v->voyage + ", suite " + v->suite;
    if (v->state) line += ", " + std::string(name_of(*v->state));
    return line;
  }
  if (const auto* v = std::get_if<booking::OpenView>(&result.view)) {
    return std::to_string(v->suites) + " suites of class " + v->suite_class + " on voyage " + v->voyage;
  }
  if (const auto* v = std::get_if<booking::VoyageView>(&result.view)) {
    std::string lines = "voyage " + v->voyage;
    for (const booking::SuiteView& s : v->suites) {
      lines += "\n  " + s.suite + "  " + std::string(name_of(s.state));
      if (s.booking) lines += "  " + std::to_string(*s.booking);
    }
    return lines;
  }
  return describe_control(result);
}

std::string agreement(const Outcome& outcome) {
  if (outcome.replicas.size() == 1) return "replica " + std::to_string(outcome.replicas[0].value) + " says so";
  return std::to_string(outcome.replicas.size()) + " replicas agree";
}

// What a command may hold: the group says "malformed" and no more.
std::string limits_of(const booking::Command& command, const Harbor& harbor) {
  const std::string names = "a name has 1 to " + std::to_string(booking::kMaxNameBytes) + " bytes";
  if (std::holds_alternative<booking::Open>(command)) {
    return "a class has 1 to " + std::to_string(booking::kMaxSuitesPerClass) + " suites, a voyage " +
           std::to_string(booking::kMaxSuitesPerVoyage) + "; --names takes " +
           std::to_string(booking::kMaxNamesPerOpen) + " at a time, none twice in a voyage; " + names;
  }
  if (std::holds_alternative<booking::Hold>(command)) {
    return "a hold lasts 1 to " + std::to_string(harbor.config.protocol.service.max_hold_seconds) + " seconds; " +
           names;
  }
  if (std::holds_alternative<booking::Acquire>(command) || std::holds_alternative<booking::Renew>(command)) {
    return "a lease lasts 1 to " + std::to_string(booking::kMaxTtlSeconds) + " seconds; " + names;
  }
  return names;
}

std::string refusal(const booking::Result& result, const booking::Command& command, const Harbor& harbor) {
  std::string line = "refused: " + std::string(name_of(result.reason));
  if (result.reason == booking::Reason::malformed) line += ": " + limits_of(command, harbor);
  const auto* has = std::get_if<booking::ClassesView>(&result.view);
  if (has == nullptr || has->classes.empty()) return line;
  line += ": voyage " + has->voyage + " has the class" + (has->count == 1 ? "" : "es");
  for (const std::string& name : has->classes) line += (name == has->classes.front() ? " " : ", ") + name;
  const std::size_t others = has->count - has->classes.size();
  return others == 0 ? line : line + " and " + std::to_string(others) + " more";
}

}  // namespace

int book(const GlobalOptions& options, const std::string& as, const std::string& receipt_file,
         const booking::Command& command) {
  const Harbor harbor = open_harbor(options);
  if (const std::size_t bytes = booking::encode(command).size(); bytes > kMaxCommandBytes) {
    throw UserError("this command has " + std::to_string(bytes) + " bytes, and one may have " +
                    std::to_string(kMaxCommandBytes) + "; use shorter names, or fewer at a time");
  }
  catch_interrupts();
  std::optional<ReceiptKeeper> receipt;
  if (!receipt_file.empty()) receipt.emplace(harbor, receipt_file);
  HarborClient client(harbor, as, nullptr, HarborClient::kOne);
  if (receipt) receipt->ask(client.client());
  const Answer answer = ask(harbor, client, command, options.timeout_or(30));
  if (receipt && answer.outcome) receipt->keep(*answer.outcome);
  if (options.json) {
    Json json = outcome_json(answer, as);
    const auto* has = answer.result ? std::get_if<booking::ClassesView>(&answer.result->view) : nullptr;
    if (has != nullptr) json["classes"] = has->classes;
    if (receipt) json["receipt"] = receipt->kept() ? Json(receipt->file()) : Json(nullptr);
    print_json(json);
  }
  if (!answer.result) {
    if (!options.json) std::cout << tell_unknown(harbor, as, answer, client.client().greeted(), command) << "\n";
    return kUnknown;
  }
  const booking::Result& result = *answer.result;
  if (!options.json) {
    if (result.accepted) std::cout << "accepted  " << describe(result) << "\n";
    else std::cout << refusal(result, command, harbor) << "\n";
    std::cout << "  slot " << answer.outcome->sequence.value << ", " << agreement(*answer.outcome) << ", "
              << static_cast<double>(answer.outcome->latency.count()) / 1000 << " ms\n";
  }
  const int exit_code = result.accepted ? kDone : kRefused;
  return receipt ? receipt->report(options, exit_code) : exit_code;
}

}  // namespace breakwater::cli

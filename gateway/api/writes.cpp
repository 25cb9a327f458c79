// Turns the API's write requests into booking commands, sends them to the group, and answers with their results.
#include "gateway/api/writes.hpp"

#include <fmt/format.h>

#include "booking/new_names.hpp"
#include "booking/results.hpp"
#include "crypto/hash/digest.hpp"
#include "gateway/api/reads.hpp"
#include "gateway/api/request_fields.hpp"
#include "gateway/api/responses.hpp"
#include "gateway/http/body.hpp"
#include "node/os/clocks.hpp"

namespace breakwater::gateway {

namespace {

// --- Each of these turns a request into its command, or throws BadRequest.

std::vector<std::string> voyages_in(const Body& body) {
  std::vector<std::string> voyages = body.names("voyages", booking::kMaxVoyagesPerBooking);
  const std::optional<std::string> one = body.name("voyage");
  if (one && !voyages.empty()) throw BadRequest("give either voyage or voyages, not both");
  if (one) voyages.push_back(*one);
  return voyages;
}

// A PUT without an idempotency key may be a late retry of a booking that was cancelled since, and must not revive it.
booking::Guard guard_of_new_booking(const RouteCall& call) {
  return {.unless_cancelled = !call.request.header("idempotency-key")};
}

void expect_no_body(const RouteCall& call) { const Body empty(call.request.body, {}); }

booking::Command put_booking(const RouteCall& call) {
  const booking::BookingId id = checked_id(call.words[0]);
  const Body body(call.request.body, {"voyage", "voyages", "class", "suite", "hold_s", "wait"});
  booking::Target target{voyages_in(body), body.name("suite"), body.name("class")};
  const std::optional<std::uint64_t> ttl = body.number("hold_s", booking::kMaxTtlSeconds);
  const booking::Guard guard = guard_of_new_booking(call);
  if (target.voyages.empty()) throw BadRequest("give voyage or voyages");
  if (!target.is_valid()) throw BadRequest("give either a suite or a class");
  if (body.flag("wait")) {
    if (ttl || target.suite || target.voyages.size() > 1)
      throw BadRequest("wait needs exactly one voyage and a class, and no hold_s");
    return booking::Wait{target.voyages[0], *target.suite_class, id, guard};
  }
  if (ttl) return booking::Hold{std::move(target), id, *ttl, guard};
  return booking::Reserve{std::move(target), id, guard};
}

booking::Command post_party(const RouteCall& call) {
  const Body body(call.request.body, {"voyage", "voyages", "bookings", "class", "suites", "hold_s"});
  booking::Party party{voyages_in(body),
                       body.ids("bookings", booking::kMaxPartySize),
                       body.name("class"),
                       body.names("suites", booking::kMaxPartySize),
                       body.number("hold_s", booking::kMaxTtlSeconds),
                       guard_of_new_booking(call)};
  if (party.voyages.empty()) throw BadRequest("give voyage or voyages");
  if (!party.is_valid()) throw BadRequest("give bookings, and either a class or one suite for each booking");
  return party;
}

booking::Command post_change(const RouteCall& call) {
  const Body body(call.request.body, {"voyage", "voyages", "class", "suite"});
  booking::ChangeSuite change{checked_id(call.words[0]), voyages_in(body), body.name("suite"), body.name("class")};
  if (!change.is_valid()) throw BadRequest("give either a suite or a class");
  return change;
}

booking::Command post_prolong(const RouteCall& call) {
  const std::optional<std::uint64_t> ttl =
      Body(call.request.body, {"hold_s"}).number("hold_s", booking::kMaxTtlSeconds);
  if (!ttl) throw BadRequest("give hold_s, the seconds from now until the hold expires");
  return booking::Prolong{checked_id(call.words[0]), *ttl};
}

booking::Command post_confirm(const RouteCall& call) {
  expect_no_body(call);
  return booking::Confirm{checked_id(call.words[0])};
}

booking::Command delete_booking(const RouteCall& call) {
  expect_no_body(call);
  return booking::Cancel{.booking = checked_id(call.words[0]), .tombstone = true};
}

booking::Command put_class(const RouteCall& call) {
  const Body body(call.request.body, {"suites", "names"});
  booking::Open open{checked_name(call.words[0], "a voyage"), checked_name(call.words[1], "a class"),
                     static_cast<std::uint32_t>(body.number("suites", booking::kMaxSuitesPerClass).value_or(0)),
                     body.names("names", booking::kMaxNamesPerOpen)};
  if ((open.suites == 0) == open.names.empty()) throw BadRequest("give either suites or names");
  return open;
}

template <class Command>
booking::Command post_suite(const RouteCall& call) {
  expect_no_body(call);
  return Command{checked_name(call.words[0], "a voyage"), checked_name(call.words[1], "a suite")};
}

// This cannot be undone, and the path alone is no proof of intent: a caller's library makes this very path of
// /v1/voyages/V/suites/../close. So the body must name the voyage too.
booking::Command post_close_voyage(const RouteCall& call) {
  const std::string voyage = checked_name(call.words[0], "a voyage");
  if (Body(call.request.body, {"voyage"}).name("voyage") != voyage)
    throw BadRequest(R"(this closes a whole voyage for good; to do that, name it in the body too: {"voyage":"NAME"})");
  return booking::CloseVoyage{voyage};
}

// --- Sending

HttpResponse overloaded_response() { return failure_response({Client::Status::not_sent, ErrorCode::overloaded}); }

// Which client may send a route's command: the desk (the gateway's client for bookings), or the gateway's operator.
enum class Sender { desk, desk_or_operator, operator_only };

// Derives the idempotency key for a write's next call. Such keys are not ASCII, so no caller can choose them. They
// depend on the desk, because several desks may share an operator.
Call next_call(Call call, ClientId desk) {
  if (!call.idempotency_key.empty()) {
    const Digest next = hash("next call", Writer().u32(desk.value).bytes(), as_bytes(call.idempotency_key));
    call.idempotency_key = "\u2192" + to_hex(next.bytes);
  }
  return call;
}

// Sends the command of a write to the group, and answers the HTTP request. For the server's thread.
class WriteHandler {
 public:
  explicit WriteHandler(WriteContext context) : context_(std::move(context)) {}

  // Sends every write as the desk first, so that the group detects a reused idempotency key across all routes.
  void begin(const RouteCall& call, booking::Command (*command_of)(const RouteCall&), Sender sender) const {
    if (sender == Sender::operator_only && context_.operator_client == nullptr) {
      return call.respond(
          problem(403, "not_permitted", "only a gateway with --operator NAME may open and close voyages and suites"));
    }
    Write write{command_of(call), identity_of(call.request), &context_.writer, sender != Sender::desk, call.respond};
    if (booking::makes_dot_name(write.command)) throw BadRequest(booking::kDotNameRefusal);
    if (!write.identity.deadline) set_default_deadline(write);
    if (context_.server.reserve_connection()) return send(std::move(write));
    write.outcome = WriteOutcome::not_sent;
    finish(write, overloaded_response());
  }

  // Fetches a receipt with a request of its own, because a receipt shows its whole request, and must not show other
  // customers' commands. That costs a slot, like a write.
  void get_receipt(const RouteCall& call) const {
    const auto fetch = [this, id = checked_id(call.words[0]), respond = call.respond] {
      context_.receipt_client.send({booking::encode(booking::Show{{}, {}, id})},
                                   [id, respond, desk = context_.writer_id](const Client::Answer& answer) {
                                     respond(receipt_file_response(id, desk, answer));
                                   });
    };
    const std::uint64_t after = slot_to_await(call);
    if (!context_.server.reserve_connection()) return call.respond(overloaded_response());
    if (after == 0) return fetch();
    context_.read_replica.await(after, [this, fetch, respond = call.respond](bool is_fresh) {
      is_fresh ? fetch() : respond(context_.read_replica.stale_response());
    });
  }

 private:
  struct Write {
    booking::Command command;
    Call identity;
    Client* sender;
    bool may_escalate;  // may retry as the operator, if the desk is not permitted
    HttpServer::Respond respond;
    HttpResponse refusal = {};  // the desk's refusal, once the write has escalated
    WriteOutcome outcome = {};  // of its latest call
    bool has_default_deadline = false;
  };

  // Without a deadline, a Byzantine replica could hold an attempt back until the group has forgotten its key, and then
  // have it executed a second time.
  void set_default_deadline(Write& write) const {
    feed::EmbeddedLearner::Progress learner = context_.read_replica.learner().progress();
    if (!learner.has_caught_up) learner.time.idempotency_window_us = context_.idempotency_window_us;
    write.identity.deadline = learner.time.default_deadline(kSystemClocks.wall_time());
    write.has_default_deadline = true;
  }

  using AnswerHandler = void (WriteHandler::*)(Write, const Client::Answer&) const;

  void send(Write write) const {
    Bytes command = booking::encode(write.command);
    send(std::move(write), std::move(command), &WriteHandler::on_answer);
  }
  void send(Write write, Bytes command, AnswerHandler then) const {
    const auto shared = std::make_shared<Write>(std::move(write));
    std::vector<Bytes> commands;
    commands.reserve(2);  // Client::send() adds one command, the call's header
    commands.push_back(std::move(command));
    shared->sender->send(std::move(commands), shared->identity,
                         [this, &server = context_.server, shared, then](auto answer) {
                           server.post([this, shared, then, known = std::move(answer)] {
                             shared->outcome = context_.monitor.note_call(known, shared->sender == &context_.writer);
                             (this->*then)(std::move(*shared), known);
                           });
                         });
  }

  void finish(const Write& write, HttpResponse response) const {
    context_.monitor.count_write(write.outcome);
    write.respond(std::move(response));
  }

  // If the group refuses the default deadline, the caller has nothing to correct, and its next attempt gets a new one.
  // But a key remembers deadline_passed, so that refusal is final.
  void fail(Write write, const Client::Answer& answer) const {
    const bool may_try_again = answer.error == ErrorCode::deadline_too_far ||
                               (answer.error == ErrorCode::deadline_passed && write.identity.idempotency_key.empty());
    if (write.has_default_deadline && may_try_again) {
      write.outcome = WriteOutcome::not_sent;
      return finish(write, default_deadline_response());
    }
    finish(write, mark_repeat(failure_response(answer, time_ahead_s()), answer.is_repeat));
  }

  // Retries a write as the operator. A desk's gateways may have different operators, or none, so a no-op call first
  // records this gateway's operator under the idempotency key. Other gateways then find the key reused, and answer 422.
  void escalate(Write write, HttpResponse refusal) const {
    write.may_escalate = false;
    write.refusal = std::move(refusal);
    if (write.identity.idempotency_key.empty()) return send_as_operator(std::move(write));
    write.identity = next_call(std::move(write.identity), context_.writer_id);
    const booking::CheckFence claim{context_.operator_client == nullptr ? "no operator" : context_.operator_name, 0};
    send(std::move(write), booking::encode(claim), &WriteHandler::on_claim);
  }
  void on_claim(Write write, const Client::Answer& answer) const {
    if (answer.error == ErrorCode::idempotency_key_reused) {
      return finish(write, problem(422, std::string(name_of(answer.error)),
                                   "a gateway with another --operator got this call first; ask it for the outcome"));
    }
    if (!answer.result()) return fail(std::move(write), answer);
    send_as_operator(std::move(write));
  }
  void send_as_operator(Write write) const {
    if (context_.operator_client == nullptr) return finish(write, write.refusal);
    write.sender = context_.operator_client;
    write.identity = next_call(std::move(write.identity), context_.writer_id);
    send(std::move(write));
  }

  // Two refusals lead to another call. The group remembers them by idempotency key, so all retries take the same path.
  void on_answer(Write write, const Client::Answer& answer) const {
    const std::optional<booking::Result> result = answer.result();
    if (!result) return fail(std::move(write), answer);
    if (result->reason == booking::Reason::not_permitted && write.may_escalate) {
      HttpResponse refusal = mark_repeat(response_to(write, *result, "", answer.slot.value), answer.is_repeat);
      return escalate(std::move(write), std::move(refusal));
    }
    const auto* const open = std::get_if<booking::Open>(&write.command);
    if (result->reason == booking::Reason::voyage_exists && open != nullptr) {
      write.command = booking::Extend{open->voyage, open->suite_class, open->suites, open->names};
      write.identity = next_call(std::move(write.identity), context_.writer_id);
      return send(std::move(write));
    }
    answer_with(std::move(write), *result, answer.slot.value, answer.is_repeat);
  }

  // The answer names the booking's owner. If that client is newer than the local state, this waits for the state.
  void answer_with(Write write, const booking::Result& result, std::uint64_t slot, bool is_repeat) const {
    if (const std::optional<std::string> owner = owner_name(result))
      return finish(write, mark_repeat(response_to(write, result, *owner, slot), is_repeat));
    context_.read_replica.await(slot, [this, later = std::move(write), result, slot, is_repeat](bool) {
      const std::optional<std::string> owner = owner_name(result);
      if (!owner) return finish(later, failure_response({Client::Status::unknown}));
      finish(later, mark_repeat(response_to(later, result, *owner, slot), is_repeat));
    });
  }

  std::uint64_t time_ahead_s() const {
    return context_.read_replica.learner().progress().time.seconds_ahead_of(kSystemClocks.wall_time());
  }

  std::optional<std::string> owner_name(const booking::Result& result) const {
    const ClientId owner = owner_in(result).value_or(context_.writer_id);
    return owner == context_.writer_id ? context_.writer_name : context_.read_replica.learner().client_name(owner);
  }

  static HttpResponse response_to(const Write& write, const booking::Result& result, std::string_view owner,
                                  std::uint64_t slot) {
    return write_response(write.command, !write.identity.idempotency_key.empty(), result, owner, slot);
  }

  static HttpResponse mark_repeat(HttpResponse response, bool is_repeat) {
    if (is_repeat) response.headers["Idempotent-Replayed"] = "true";
    return response;
  }

  static HttpResponse receipt_file_response(const booking::BookingId& id, ClientId desk, const Client::Answer& answer) {
    const std::optional<booking::Result> result = answer.result();
    if (!result) return failure_response(answer);
    if (!result->accepted) return not_found_response(result->reason, answer.slot.value);
    if (owner_in(*result) != desk) return not_found_response(booking::Reason::not_permitted, answer.slot.value);
    if (answer.receipt.empty())
      return problem(404, "no_signatures", "the group's engine signs nothing, or too few replicas signed in time");
    return {200,
            "application/octet-stream",
            std::string(as_text(answer.receipt)),
            {{"Content-Disposition", fmt::format("attachment; filename=\"booking-{}.bwr\"", id)}},
            answer.slot.value};
  }

  WriteContext context_;
};

}  // namespace

std::vector<Route> write_routes(const WriteContext& context) {
  const auto handler = std::make_shared<const WriteHandler>(context);
  const auto write = [&](const char* method, const char* pattern, booking::Command (*command_of)(const RouteCall&),
                         Sender sender = Sender::desk) {
    return write_route(method, pattern, [=](const RouteCall& call) { handler->begin(call, command_of, sender); });
  };
  return {write("PUT", "/v1/bookings/*", put_booking),
          write("DELETE", "/v1/bookings/*", delete_booking, Sender::desk_or_operator),
          write("POST", "/v1/bookings/*/confirm", post_confirm),
          write("POST", "/v1/bookings/*/prolong", post_prolong),
          write("POST", "/v1/bookings/*/change", post_change),
          write("POST", "/v1/parties", post_party),
          write("PUT", "/v1/voyages/*/classes/*", put_class, Sender::operator_only),
          write("POST", "/v1/voyages/*/suites/*/close", post_suite<booking::CloseSuite>, Sender::operator_only),
          write("POST", "/v1/voyages/*/suites/*/reopen", post_suite<booking::ReopenSuite>, Sender::operator_only),
          write("POST", "/v1/voyages/*/close", post_close_voyage, Sender::operator_only),
          read_route("/v1/bookings/*/receipt", {"after"}, std::bind_front(&WriteHandler::get_receipt, handler),
                     Access::gateway_token)};
}

}  // namespace breakwater::gateway

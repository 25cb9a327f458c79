#include "gateway/api/responses.hpp"

#include <fmt/format.h>

#include <nlohmann/json.hpp>

#include "gateway/feed/event_text.hpp"

namespace breakwater::gateway {

namespace {

std::pair<unsigned, const char*> meaning_of(booking::Reason reason) {
  using enum booking::Reason;
  switch (reason) {
    case not_permitted: return {403, "this booking belongs to another client of the group"};
    case unknown_voyage: return {404, "there is no such voyage; an operator must open it first"};
    case unknown_suite: return {404, "the voyage has no such suite or class"};
    case unknown_booking: return {404, "no booking has this id now"};
    case booking_exists: return {409, "a different booking, or another client's, has this id; use another id"};
    case booking_cancelled:
      return {409, "a booking with this id was cancelled recently; use another id, or send an Idempotency-Key"};
    case hold_expired: return {409, "the hold's time ran out, and it lost its suite"};
    case not_held: return {409, "the booking is not a hold, and does not expire"};
    case hold_is_longer: return {409, "the hold lasts longer than that already"};
    case suite_taken: return {409, "another booking has that suite"};
    case sold_out: return {409, "too few suites of that class are free"};
    case no_single_suite:
      return {409,
              "each voyage has room in that class, but only with a change of suite; split shows how, unless that is "
              "too long"};
    case too_many_holds: return {409, "the gateway's client has as many holds as max_holds_per_client allows"};
    case voyage_exists: return {409, "the class has other suites already, and a class never loses a suite"};
    case voyage_closed: return {409, "that voyage is closed for good"};
    case suite_closed: return {409, "that suite is closed"};
    case still_waiting: return {409, "the booking is on a waitlist, and has no suite yet"};
    case waitlist_full: return {409, "this client's share of that voyage's waitlists is full"};
    case capacity_reached: return {409, "the group has max_suites suites, or a million voyages; close old voyages"};
    case too_many_tombstones:
      return {409, "this client has cancelled too many bookings recently; make a new call later"};
    case too_much_at_once: return {503, "too much work for one slot, so nothing was done; try again later"};
    default: return {409, "the group refused the request"};
  }
}

// Names the limit that a refused command exceeds. The gateway has checked its form, so only a limit can be at fault.
const char* exceeded_limit(const booking::Command& command) {
  if (std::holds_alternative<booking::Open>(command) || std::holds_alternative<booking::Extend>(command))
    return "a suite's name is taken or longer than 64 bytes, or the class or the voyage would have too many suites";
  return "a value is beyond the group's limits; hold_s must not exceed the setting max_hold_seconds";
}

HttpResponse refusal_response(const booking::Command& command, bool has_key, const booking::Result& result,
                              std::uint64_t slot) {
  const std::string reason(name_of(result.reason));
  auto [status, detail] = meaning_of(result.reason);
  if (result.reason == booking::Reason::malformed) detail = exceeded_limit(command);
  if (status == 503 && !has_key) return unavailable(reason, detail);
  Json members = Json::object({{"slot", slot}});
  if (const auto* has = std::get_if<booking::ClassesView>(&result.view)) members["classes"] = has->classes;
  add_split_stay(members, result);
  // With an idempotency key, every refusal is the call's final outcome, so a retry needs a new key.
  HttpResponse response = status == 503 ? problem(409, reason, fmt::format("{}, with a new key", detail), members)
                                        : problem(status, reason, detail, members);
  response.slot = slot;
  return response;
}

// The JSON of one booking. One that is on a waitlist has no suite, but a `place`.
std::string booking_json(const booking::BookingView& view, std::string_view state, std::string_view owner,
                         std::uint32_t place = 0) {
  feed::JsonObject out;
  out.text("booking", view.booking).text("voyage", view.voyages.at(0)).texts("voyages", view.voyages);
  out.text("class", view.suite_class).text_or_null("suite", view.suite).text("state", state).text("owner", owner);
  if (state == "held" && view.hold_expires_us) out.text("hold_expires", feed::iso_time(*view.hold_expires_us));
  if (state == "waiting") out.number("place", place);
  return out.close();
}

std::string suite_json(const booking::SuiteView& suite, bool names_booking) {
  feed::JsonObject out;
  out.text("suite", suite.suite).text("class", suite.suite_class).text("state", name_of(suite.state));
  if (names_booking || !suite.booking) out.text_or_null("booking", suite.booking.value_or(""));
  return out.close();
}

// Returns nothing if the result describes no booking and no inventory.
std::optional<std::string> result_json(const booking::Result& result, std::string_view owner, bool is_cancelled) {
  feed::JsonObject out;
  if (const auto* one = std::get_if<booking::BookingView>(&result.view))
    return booking_json(*one, is_cancelled ? "cancelled" : name_of(one->state), owner);
  if (const auto* waits = std::get_if<booking::WaitView>(&result.view)) {
    return booking_json({waits->booking, {waits->voyage}, "", waits->suite_class, waits->owner},
                        is_cancelled ? "cancelled" : "waiting", owner, waits->place);
  }
  if (const auto* party = std::get_if<booking::PartyView>(&result.view)) {
    std::string list = "[";
    for (const booking::BookingView& one : party->bookings)
      feed::add_item(list, booking_json(one, name_of(one.state), owner));
    return out.raw("bookings", list + "]").close();
  }
  if (const auto* voyage = std::get_if<booking::VoyageView>(&result.view))
    return suite_json(voyage->suites.at(0), true);
  if (const auto* open = std::get_if<booking::OpenView>(&result.view))
    return out.text("voyage", open->voyage).text("class", open->suite_class).number("suites", open->suites).close();
  if (const auto* closed = std::get_if<booking::ClosedView>(&result.view))
    return out.text("voyage", closed->voyage).number("bookings", closed->bookings).close();
  return std::nullopt;
}

template <class C>
constexpr bool kCreates =
    std::is_same_v<C, booking::Reserve> || std::is_same_v<C, booking::Hold> || std::is_same_v<C, booking::Wait> ||
    std::is_same_v<C, booking::Party> || std::is_same_v<C, booking::Open>;

}  // namespace

void add_split_stay(Json& object, const booking::Result& result) {
  const auto* split = std::get_if<booking::SplitView>(&result.view);
  if (split == nullptr) return;
  for (const auto& [booking, suite, voyages] : split->parts)
    object["split"].push_back({{"booking", booking}, {"suite", suite}, {"voyages", voyages}});
  object["fewest_changes"] = split->is_fewest;
}

std::string voyage_json(const booking::Voyage& voyage, const booking::VoyageView* suites, bool names_bookings) {
  std::string classes = "[", lines = "[";
  for (const auto& [name, position] : voyage.classes()) {
    const booking::SuiteClass& all = voyage.suite_class(position);
    feed::JsonObject line;
    line.text("class", name).number("suites", all.suites.size()).number("free", all.free.size());
    feed::add_item(classes, line.number("waiting", all.waitlist.size()).close());
  }
  feed::JsonObject out;
  out.text("voyage", voyage.name()).raw("classes", classes + "]");
  if (suites == nullptr) return out.close();
  for (const booking::SuiteView& suite : suites->suites) feed::add_item(lines, suite_json(suite, names_bookings));
  return out.raw("suites", lines + "]").close();
}

HttpResponse object_response(std::string object, std::uint64_t slot) {
  object.pop_back();
  object.append(",\"slot\":").append(std::to_string(slot)).append("}\n");
  return {200, "application/json", std::move(object), {}, slot};
}

HttpResponse booking_response(const booking::Result& result, std::string_view owner, std::uint64_t slot) {
  if (!result.accepted) return not_found_response(result.reason, slot);
  return object_response(result_json(result, owner, false).value(), slot);
}

HttpResponse not_found_response(booking::Reason reason, std::uint64_t slot) {
  HttpResponse response = problem(404, std::string(name_of(reason)), meaning_of(reason).second);
  response.slot = slot;
  return response;
}

HttpResponse write_response(const booking::Command& command, bool has_key, const booking::Result& result,
                            std::string_view owner, std::uint64_t slot) {
  // booking_exists has a view only if the booking is this client's, and exactly what it asks for.
  std::optional<std::string> json = result_json(result, owner, std::holds_alternative<booking::Cancel>(command));
  if (!json || (!result.accepted && result.reason != booking::Reason::booking_exists))
    return refusal_response(command, has_key, result, slot);
  HttpResponse response = object_response(std::move(*json), slot);
  if (result.accepted && std::visit([]<class C>(const C&) { return kCreates<C>; }, command)) response.status = 201;
  return response;
}

namespace {
std::string clock_advice(std::uint64_t seconds, std::string_view direction) {
  return fmt::format(
      "the group's agreed time is {} s {} the gateway's clock, so calls with a deadline may be refused; "
      "'breakwater doctor' on the gateway's host names the fix",
      seconds, direction);
}
}  // namespace

HttpResponse clock_response(std::uint64_t seconds, std::string_view direction) {
  return unavailable("clock", clock_advice(seconds, direction));
}

HttpResponse default_deadline_response() {
  return unavailable("late",
                     "this attempt waited too long, or the gateway's clock is wrong, so it did nothing; try again, and "
                     "if that fails too, run 'breakwater doctor' on the gateway's host");
}

HttpResponse failure_response(const Client::Answer& answer, std::uint64_t time_ahead_s) {
  const std::string reason(name_of(answer.error));
  const std::string advice =
      time_ahead_s > 0 ? clock_advice(time_ahead_s, "ahead of") : "if that is a surprise, check your clock";
  if (answer.error == ErrorCode::call_too_old)
    return problem(410, reason,
                   "the group no longer knows whether this call executed, and it will not execute now; read the "
                   "booking or the change feed to find out; " +
                       advice);
  if (answer.status != Client::Status::not_sent)
    return problem(504, "unknown", "the write may have executed, or still may; repeat it with the same headers");
  const auto not_now = [&](const char* why) {
    return unavailable(reason, fmt::format("{}, so this attempt did nothing; try again", why));
  };
  switch (answer.error) {
    case ErrorCode::idempotency_key_reused:
      return problem(422, reason,
                     "an earlier, different request had this Idempotency-Key; use a new key for each call");
    case ErrorCode::deadline_passed:
      return problem(
          412, reason,
          fmt::format("the call's deadline has passed, and {}; {}",
                      answer.call.idempotency_key.empty() ? "this attempt did nothing"
                                                          : "no attempt with this key and deadline has executed",
                      advice));
    case ErrorCode::deadline_too_far:
      return problem(400, reason,
                     "the Breakwater-Deadline is more than the group's idempotency_window ahead, so this attempt did "
                     "nothing; check the clocks, give an earlier deadline, or raise that setting");
    case ErrorCode::idempotency_table_full: return not_now("the group cannot remember another Idempotency-Key now");
    case ErrorCode::overloaded: return not_now("too many requests wait");
    case ErrorCode::too_many_connections:
      return not_now("the replicas have too many connections, or too many of this key");
    case ErrorCode::stopping: return not_now("the gateway is stopping");
    case ErrorCode::no_key: return not_now("the gateway's key cannot be used");
    case ErrorCode::bad_config: return not_now("the gateway's cluster.toml cannot be used; its log says why");
    case ErrorCode::environment: return not_now("the gateway cannot use a file or a socket; its log says why");
    default: return not_now("too few replicas answer");
  }
}

}  // namespace breakwater::gateway

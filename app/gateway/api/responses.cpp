#include "app/gateway/api/responses.hpp"

#include <nlohmann/json.hpp>

#include "app/feed/event_text.hpp"

namespace breakwater::gateway {

namespace {

std::pair<unsigned, const char*> meaning_of(booking::Reason reason) {
  using enum booking::Reason;
  switch (reason) {
    case not_permitted: return {403, "another client of the group made this booking"};
    case malformed:
      return {400, "a value is beyond the group's limits, or the group's rules are older than this request"};
    case unknown_voyage: return {404, "there is no such voyage; an operator must open it first"};
    case unknown_suite: return {404, "the voyage has no such suite or class"};
    case unknown_booking: return {404, "no booking has this number now"};
    case booking_exists: return {409, "this number belongs to a booking of something else"};
    case hold_expired: return {409, "the hold's time ran out, and it lost its suite"};
    case suite_taken: return {409, "another booking has that suite"};
    case sold_out: return {409, "too few suites of that class are free"};
    case too_many_holds: return {409, "the gateway's client has as many holds as max_holds_per_client allows"};
    case voyage_closed: return {409, "that voyage is closed for good"};
    case suite_closed: return {409, "that suite is closed"};
    case still_waiting: return {409, "the booking is on a waitlist, and has no suite yet"};
    case waitlist_full: return {409, "the waitlists of that voyage are full"};
    default: return {409, "the group refused it"};
  }
}

}  // namespace

std::optional<BookingDetails> BookingDetails::of(const booking::Result& result,
                                                 const booking::BookingMachine& machine) {
  if (const auto* waits = std::get_if<booking::WaitView>(&result.view))
    return BookingDetails{waits->booking, waits->voyage, waits->suite_class, "", "waiting", 0, waits->place};
  const auto* const view = std::get_if<booking::BookingView>(&result.view);
  if (view == nullptr) return std::nullopt;
  const booking::Voyage* const voyage = machine.inventory().find_voyage(view->voyage);
  const auto suite = voyage == nullptr ? std::nullopt : voyage->find_suite(view->suite);
  return BookingDetails{view->booking,
                        view->voyage,
                        suite ? voyage->suite_class(voyage->suite(*suite).suite_class).name : "",
                        view->suite,
                        name_of(view->state.value_or(booking::SuiteState::free)),
                        view->hold_expires_us.value_or(0)};
}

std::string BookingDetails::json() const {
  feed::JsonObject out;
  out.number("booking", number).text("voyage", voyage).text_or_null("class", suite_class).text_or_null("suite", suite);
  out.text("state", state);
  if (hold_expires_us != 0) out.text("hold_expires", feed::iso_time(hold_expires_us));
  if (place != 0) out.number("place", place);
  return out.close();
}

Json BookingDetails::to_json() const {
  const auto or_null = [](const std::string& text) { return text.empty() ? Json() : Json(text); };
  Json out = {{"booking", number},
              {"voyage", voyage},
              {"class", or_null(suite_class)},
              {"suite", or_null(suite)},
              {"state", state}};
  if (hold_expires_us != 0) out["hold_expires"] = feed::iso_time(hold_expires_us);
  if (place != 0) out["place"] = place;
  return out;
}

static std::string suite_json(const booking::SuiteView& suite) {
  feed::JsonObject out;
  out.text("suite", suite.suite).text("class", suite.suite_class).text("state", name_of(suite.state));
  return out.raw("booking", suite.booking ? std::to_string(*suite.booking) : "null").close();
}

std::string voyage_json(const booking::Voyage& voyage, const booking::VoyageView* suites) {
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
  for (const booking::SuiteView& suite : suites->suites) feed::add_item(lines, suite_json(suite));
  return out.raw("suites", lines + "]").close();
}

HttpResponse read_response(std::string object, std::uint64_t slot) {
  object.pop_back();
  object.append(",\"slot\":").append(std::to_string(slot)).append("}\n");
  return {200, "application/json", std::move(object), {}, slot};
}

HttpResponse write_response(unsigned status, Json object, std::uint64_t slot) {
  object["slot"] = slot;
  return {status, "application/json", serialize(object) + "\n", {}, slot};
}

HttpResponse refusal_response(const booking::Result& result, std::uint64_t slot) {
  if (result.reason == booking::Reason::too_much_at_once)
    return unavailable("overloaded", "the group had no time for it, and did nothing; try again");
  const auto [status, detail] = meaning_of(result.reason);
  Json members = Json::object();
  if (const auto* has = std::get_if<booking::ClassesView>(&result.view)) members["classes"] = has->classes;
  HttpResponse response = problem(status, std::string(name_of(result.reason)), detail, members);
  response.slot = slot;
  return response;
}

HttpResponse not_found_response(const booking::Result& result, std::uint64_t slot) {
  HttpResponse response = problem(404, std::string(name_of(result.reason)), meaning_of(result.reason).second);
  response.slot = slot;
  return response;
}

std::optional<booking::BookingNumber> booking_number(std::string_view text, const HttpServer::Respond& respond) {
  const auto number = feed::parse_number(text);
  if (!number) respond(problem(400, "malformed", "a booking's number has only digits, and is below 2^64"));
  return number;
}

}  // namespace breakwater::gateway

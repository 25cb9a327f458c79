#include "app/gateway/api/writes.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "app/gateway/api/responses.hpp"
#include "app/gateway/http/body.hpp"

namespace breakwater::gateway {

namespace {

HttpResponse without_outcome(const Client::Answer& answer) {
  if (answer.status != Client::Status::not_sent)
    return problem(504, "unknown", "it may have happened, or may still happen; repeat the same request");
  const char* const why = answer.error == ErrorCode::overloaded ? "too many requests wait"
                          : answer.error == ErrorCode::no_key
                              ? "the gateway's key or its cluster directory cannot be used"
                              : "too few replicas answer";
  return unavailable(std::string(name_of(answer.error)), fmt::format("{}, so nothing was sent; try again", why));
}

// What a caller wants a new booking to be.
struct RequestedBooking {
  booking::BookingNumber number;
  booking::Target target;
  bool is_hold = false, may_wait = false;

  // It may have been confirmed since, or have got its suite from the waitlist.
  bool is(const std::optional<BookingDetails>& booked) const {
    if (!booked || booked->voyage != target.voyage) return false;
    if (target.suite ? booked->suite != *target.suite : booked->suite_class != *target.suite_class) return false;
    if (booked->state == "waiting") return may_wait;
    return booked->state == "confirmed" || (booked->state == "held") == is_hold;
  }
};

class WriteHandler {
 public:
  explicit WriteHandler(WriteContext context) : context_(std::move(context)) {}

  void put_booking(const Call& call) const {
    const auto number = booking_number(call.words[0], call.respond);
    if (!number) return;
    const Body body(call.request.body, {"voyage", "class", "suite", "hold_s", "wait"});
    const std::optional<std::uint64_t> ttl = body.number("hold_s");
    const RequestedBooking requested{*number,
                                     {body.name("voyage"), body.optional_name("suite"), body.optional_name("class")},
                                     ttl.has_value(),
                                     body.flag("wait")};
    if (!requested.target.is_valid()) throw BadRequest("name either a suite or a class");
    if (requested.may_wait && (ttl || requested.target.suite))
      throw BadRequest("wait goes with a class, and without hold_s");
    booking::Command command = booking::Reserve{requested.target, *number};
    if (ttl) command = booking::Hold{requested.target, *number, *ttl};
    if (requested.may_wait) command = booking::Wait{requested.target.voyage, *requested.target.suite_class, *number};
    create(command, {requested}, call.respond);
  }

  void post_party(const Call& call) const {
    const Body body(call.request.body, {"voyage", "bookings", "class", "suites", "hold_s"});
    const booking::Party party{body.name("voyage"), body.numbers("bookings"), body.optional_name("class"),
                               body.names("suites"), body.number("hold_s")};
    if (!party.is_valid())
      throw BadRequest("give 1 to 16 different bookings, and either a class or as many different suites");
    std::vector<RequestedBooking> requested;
    for (const booking::BookingNumber number : party.bookings) {
      const auto suite = party.suite_class ? std::nullopt : std::optional(party.suites[requested.size()]);
      requested.push_back({number, {party.voyage, suite, party.suite_class}, party.ttl_seconds.has_value()});
    }
    create(party, requested, call.respond);
  }

  void confirm(const Call& call) const {
    if (const auto number = booking_number(call.words[0], call.respond))
      alter(booking::Confirm{*number}, *number, call.respond);
  }
  void cancel(const Call& call) const {
    if (const auto number = booking_number(call.words[0], call.respond))
      alter(booking::Cancel{*number}, *number, call.respond);
  }
  void change(const Call& call) const {
    const auto number = booking_number(call.words[0], call.respond);
    if (!number) return;
    const Body body(call.request.body, {"voyage", "class", "suite"});
    const booking::ChangeSuite command{*number, body.optional_name("voyage"), body.optional_name("suite"),
                                       body.optional_name("class")};
    if (!command.is_valid()) throw BadRequest("name either a suite or a class");
    alter(command, *number, call.respond);
  }

  // A receipt shows a whole request. So it comes from a request of its own, which says nothing of other customers.
  void get_receipt(const Call& call) const {
    const auto number = booking_number(call.words[0], call.respond);
    if (!number) return;
    context_.receipt_client.send(
        {booking::encode(show(*number))},
        [name = std::to_string(*number), respond = call.respond](const Client::Answer& answer) {
          const std::optional<booking::Result> result = answer.result();
          if (!result) return respond(without_outcome(answer));
          if (!result->accepted) return respond(not_found_response(*result, answer.slot.value));
          if (answer.receipt.empty())
            return respond(problem(404, "no_signatures",
                                   "a Raft group signs nothing; in a PBFT group, too few replicas signed in time"));
          respond({200,
                   "application/octet-stream",
                   std::string(as_text(answer.receipt)),
                   {{"Content-Disposition", fmt::format("attachment; filename=\"booking-{}.bwr\"", name)}},
                   answer.slot.value});
        });
  }

  void put_class(const Call& call) const {
    const Body body(call.request.body, {"suites", "names"});
    const std::uint64_t count = body.number("suites").value_or(0);
    const booking::Open open{checked_name(call.words[0], "a voyage"), checked_name(call.words[1], "a class"),
                             static_cast<std::uint32_t>(count), body.names("names")};
    if (count > booking::kMaxSuitesPerClass || open.names.size() > booking::kMaxNamesPerOpen ||
        (count == 0) == open.names.empty())
      throw BadRequest("give either suites, from 1 to 10000, or 1 to 48 names");
    submit(*context_.operator_client, {open}, call.respond,
           [this, open, respond = call.respond](const Results& results, std::uint64_t slot) {
             if (results[0].reason != booking::Reason::voyage_exists)
               return respond(admin_response(results[0], 201, slot));
             administer(booking::Extend{open.voyage, open.suite_class, open.suites, open.names}, respond);
           });
  }
  template <class Command>
  void set_suite(const Call& call) const {
    administer(Command{checked_name(call.words[0], "a voyage"), checked_name(call.words[1], "a suite")}, call.respond);
  }
  void close_voyage(const Call& call) const {
    administer(booking::CloseVoyage{checked_name(call.words[0], "a voyage")}, call.respond);
  }

  bool admits(const Call& call, bool needs_operator) const {
    if (context_.token && !has_token(call, *context_.token,
                                     "send the token from the gateway's token file, as Authorization: Bearer TOKEN"))
      return false;
    if (!needs_operator || context_.operator_client != nullptr) return true;
    call.respond(
        problem(403, "not_permitted", "only a gateway that was started with --operator NAME may open and close"));
    return false;
  }

 private:
  using Results = std::vector<booking::Result>;
  using OnResults = std::function<void(const Results&, std::uint64_t slot)>;
  using Bookings = std::vector<std::optional<BookingDetails>>;

  static booking::Command show(booking::BookingNumber number) { return booking::Show{{}, {}, number}; }

  // Calls `then` on the server's thread, if the outcome is known. Otherwise it answers.
  void submit(Client& client, const std::vector<booking::Command>& commands, const HttpServer::Respond& respond,
              OnResults then) const {
    std::vector<Bytes> encoded;
    encoded.reserve(commands.size());
    for (const booking::Command& command : commands) encoded.push_back(booking::encode(command));
    client.send(std::move(encoded),
                [&server = context_.server, respond, later = std::move(then)](const Client::Answer& answer) {
                  Results results;
                  while (auto result = answer.result(results.size())) results.push_back(std::move(*result));
                  if (results.empty() || results.size() != answer.results.size())
                    return respond(without_outcome(answer));
                  server.post([later, known = std::move(results), slot = answer.slot.value] { later(known, slot); });
                });
  }

  // A result names no class. The read replica knows it, unless the suite is newer than its state.
  void with_classes(const Results& results, std::uint64_t slot,
                    const std::function<void(const Bookings&, bool has_classes)>& then) const {
    const auto describe = [&read_replica = context_.read_replica, results] {
      Bookings all;
      read_replica.learner().booking_state().inspect([&](const booking::BookingMachine& machine, std::uint64_t) {
        for (const booking::Result& result : results) all.push_back(BookingDetails::of(result, machine));
      });
      return all;
    };
    const auto has_classes = [](const Bookings& all) {
      return std::ranges::none_of(all, [](const auto& booked) { return booked && booked->suite_class.empty(); });
    };
    if (const Bookings all = describe(); has_classes(all)) return then(all, true);
    context_.read_replica.await(slot, [=](bool) {
      const Bookings all = describe();
      then(all, has_classes(all));
    });
  }

  void create(const booking::Command& command, const std::vector<RequestedBooking>& requested,
              const HttpServer::Respond& respond) const {
    std::vector<booking::Command> commands{command};
    for (const RequestedBooking& one : requested) commands.push_back(show(one.number));
    const bool is_party = std::holds_alternative<booking::Party>(command);
    submit(context_.writer, commands, respond, [=, this](const Results& results, std::uint64_t slot) {
      const booking::Result& first = results[0];
      if (!first.accepted && first.reason != booking::Reason::booking_exists)
        return respond(refusal_response(first, slot));
      with_classes({results.begin() + 1, results.end()}, slot, [=](const Bookings& all, bool has_classes) {
        if (!first.accepted && !has_classes && requested[0].target.suite_class)
          return respond(without_outcome({Client::Status::unknown}));
        if (!first.accepted && !std::ranges::equal(requested, all, &RequestedBooking::is))
          return respond(refusal_response(first, slot));
        Json list = Json::array();
        for (const std::optional<BookingDetails>& booked : all) list.push_back(booked.value().to_json());
        Json json = is_party ? Json::object({{"bookings", list}}) : list.at(0);
        respond(write_response(first.accepted ? 201 : 200, std::move(json), slot));
      });
    });
  }

  void alter(const booking::Command& command, booking::BookingNumber number, const HttpServer::Respond& respond) const {
    submit(context_.writer, {command, show(number)}, respond, [=, this](const Results& results, std::uint64_t slot) {
      if (!results[0].accepted) return respond(refusal_response(results[0], slot));
      const bool is_gone = !results[1].accepted;
      with_classes({results[is_gone ? 0 : 1]}, slot, [=](const Bookings& all, bool) {
        BookingDetails booked = all[0].value();
        if (is_gone) booked = {booked.number, booked.voyage, booked.suite_class, booked.suite, "cancelled"};
        respond(write_response(200, booked.to_json(), slot));
      });
    });
  }

  void administer(const booking::Command& command, const HttpServer::Respond& respond) const {
    submit(*context_.operator_client, {command}, respond,
           [respond](const Results& results, std::uint64_t slot) { respond(admin_response(results[0], 200, slot)); });
  }

  static HttpResponse admin_response(const booking::Result& result, unsigned status, std::uint64_t slot) {
    Json json;
    if (const auto* one = std::get_if<booking::VoyageView>(&result.view)) {
      const booking::SuiteView& suite = one->suites.at(0);
      json = {{"suite", suite.suite},
              {"class", suite.suite_class},
              {"state", name_of(suite.state)},
              {"booking", suite.booking ? Json(*suite.booking) : Json()}};
    } else if (const auto* open = std::get_if<booking::OpenView>(&result.view)) {
      json = {{"voyage", open->voyage}, {"class", open->suite_class}, {"suites", open->suites}};
    } else if (const auto* closed = std::get_if<booking::ClosedView>(&result.view)) {
      json = {{"voyage", closed->voyage}, {"bookings", closed->bookings}};
    } else {
      return refusal_response(result, slot);
    }
    return write_response(status, std::move(json), slot);
  }

  WriteContext context_;
};

}  // namespace

std::vector<Route> write_routes(const WriteContext& context) {
  const auto handler = std::make_shared<const WriteHandler>(context);
  const auto with = [&](void (WriteHandler::*handle)(const Call&) const, bool needs_operator = false) {
    return [=](const Call& call) {
      try {
        if (handler->admits(call, needs_operator)) ((*handler).*handle)(call);
      } catch (const BadRequest& mistake) {
        call.respond(problem(400, "malformed", mistake.what()));
      }
    };
  };
  return {{"PUT", "/v1/bookings/*", with(&WriteHandler::put_booking)},
          {"DELETE", "/v1/bookings/*", with(&WriteHandler::cancel)},
          {"POST", "/v1/bookings/*/confirm", with(&WriteHandler::confirm)},
          {"POST", "/v1/bookings/*/change", with(&WriteHandler::change)},
          {"GET", "/v1/bookings/*/receipt", [handler](const Call& call) { handler->get_receipt(call); }},
          {"POST", "/v1/parties", with(&WriteHandler::post_party)},
          {"PUT", "/v1/voyages/*/classes/*", with(&WriteHandler::put_class, true)},
          {"POST", "/v1/voyages/*/suites/*/close", with(&WriteHandler::set_suite<booking::CloseSuite>, true)},
          {"POST", "/v1/voyages/*/suites/*/reopen", with(&WriteHandler::set_suite<booking::ReopenSuite>, true)},
          {"POST", "/v1/voyages/*/close", with(&WriteHandler::close_voyage, true)}};
}

}  // namespace breakwater::gateway

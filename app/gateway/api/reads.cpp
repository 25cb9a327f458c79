#include "app/gateway/api/reads.hpp"

#include "app/gateway/api/responses.hpp"
#include "app/gateway/http/shared_bodies.hpp"

namespace breakwater::gateway {

namespace {

using Look = std::function<HttpResponse(const booking::BookingMachine&, std::uint64_t slot)>;

void look_when_new(ReadReplica& read_replica, const Call& call, Look look) {
  const std::optional<std::string> given = call.parameter("after");
  const std::optional<std::uint64_t> after = given ? feed::parse_number(*given) : 0;
  if (!after) return call.respond(problem(400, "malformed", "ask with ?after=SLOT"));
  const auto answer = [&read_replica, slot = *after](const Look& at_state) {
    return read_replica.follower().ledger().look([&](const booking::BookingMachine& machine, std::uint64_t now) {
      // A follower that has just begun again has less than the mirror has heard of.
      return now < std::max(slot, read_replica.progress().span.last) ? ReadReplica::too_old() : at_state(machine, now);
    });
  };
  if (read_replica.has(*after)) return call.respond(answer(look));
  read_replica.await(*after, [answer, later = std::move(look), respond = call.respond](bool is_new) {
    respond(is_new ? answer(later) : ReadReplica::too_old());
  });
}

// A list takes long to make, so it is made once for each slot.
class Lists {
 public:
  // An empty name stands for the list of all voyages. `line` is the follower's (app/feed/restore_history.hpp).
  HttpResponse of(const std::string& name, const booking::BookingMachine& machine, std::uint64_t slot,
                  std::uint64_t line) {
    if (std::exchange(made_for_, {slot, line}) != std::pair(slot, line)) made_.clear();
    const auto made = made_.find(name);
    if (made != made_.end() && !made->second->bytes.empty()) return SharedBodies::response(kType, made->second, slot);
    HttpResponse response = name.empty() ? all(machine, slot) : one(name, machine, slot);
    if (response.status != 200) return response;
    return SharedBodies::response(kType, made_[name] = texts_.add(std::move(response.body)), slot);
  }

 private:
  static constexpr const char* kType = "application/json";

  static HttpResponse all(const booking::BookingMachine& machine, std::uint64_t slot) {
    std::string voyages = "[";
    for (const auto& [name, at] : machine.inventory().voyages())
      feed::add_item(voyages, voyage_json(machine.inventory().voyage(at)));
    return json_response(200, feed::JsonObject().raw("voyages", voyages + "]").close(), slot);
  }
  static HttpResponse one(const std::string& name, const booking::BookingMachine& machine, std::uint64_t slot) {
    const booking::Result shown = machine.look({name, {}, {}});
    const auto* const suites = std::get_if<booking::VoyageView>(&shown.view);
    if (suites == nullptr) return absence_response(shown, slot);
    return json_response(200, voyage_json(*machine.inventory().find_voyage(name), suites), slot);
  }

  std::pair<std::uint64_t, std::uint64_t> made_for_;
  std::map<std::string, std::shared_ptr<SharedBodies::Text>> made_;
  SharedBodies texts_;  // also of earlier slots, while callers read them
};

void get_booking(ReadReplica& read_replica, const Call& call) {
  const auto number = booking_number(call.words[0], call.respond);
  if (!number) return;
  look_when_new(read_replica, call, [number](const booking::BookingMachine& machine, std::uint64_t slot) {
    const booking::Result shown = machine.look({{}, {}, number});
    const std::optional<Booked> booked = Booked::of(shown, machine);
    return booked ? json_response(200, booked->json(), slot) : absence_response(shown, slot);
  });
}

}  // namespace

std::vector<Route> read_routes(ReadReplica& read_replica) {
  const auto get_list = [&read_replica, lists = std::make_shared<Lists>()](const Call& call) {
    look_when_new(read_replica, call,
                  [&read_replica, lists, name = call.words.empty() ? "" : call.words[0]](const auto& machine,
                                                                                         std::uint64_t slot) {
                    return lists->of(name, machine, slot, read_replica.progress().span.line);
                  });
  };
  return {{"GET", "/v1/bookings/*", [&read_replica](const Call& call) { get_booking(read_replica, call); }},
          {"GET", "/v1/voyages", get_list},
          {"GET", "/v1/voyages/*", get_list}};
}

}  // namespace breakwater::gateway

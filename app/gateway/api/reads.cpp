#include "app/gateway/api/reads.hpp"

#include "app/gateway/api/responses.hpp"
#include "app/gateway/http/shared_bodies.hpp"

namespace breakwater::gateway {

namespace {

using Query = std::function<HttpResponse(const booking::BookingMachine&, std::uint64_t slot)>;

void query_when_fresh(ReadReplica& read_replica, const Call& call, Query query) {
  const std::optional<std::string> given = call.parameter("after");
  const std::optional<std::uint64_t> after = given ? feed::parse_number(*given) : 0;
  if (!after) return call.respond(problem(400, "malformed", "ask with ?after=SLOT"));
  const auto answer = [&read_replica, slot = *after](const Query& at_state) {
    return read_replica.learner().booking_state().inspect(
        [&](const booking::BookingMachine& machine, std::uint64_t now) {
          // A learner that has just restarted may be behind the progress that it reported earlier.
          return now < std::max(slot, read_replica.progress().span.last) ? ReadReplica::stale_response()
                                                                         : at_state(machine, now);
        });
  };
  if (read_replica.has(*after)) return call.respond(answer(query));
  read_replica.await(*after, [answer, later = std::move(query), respond = call.respond](bool is_fresh) {
    respond(is_fresh ? answer(later) : ReadReplica::stale_response());
  });
}

// A list takes long to make, so it is made once for each slot.
class VoyageListCache {
 public:
  // An empty name stands for the list of all voyages. `line` is the learner's (app/feed/restore_history.hpp).
  HttpResponse of(const std::string& name, const booking::BookingMachine& machine, std::uint64_t slot,
                  std::uint64_t line) {
    if (std::exchange(cached_for_, {slot, line}) != std::pair(slot, line)) cache_.clear();
    const auto cached = cache_.find(name);
    if (cached != cache_.end() && !cached->second->bytes.empty())
      return SharedBodies::response(kType, cached->second, slot);
    HttpResponse response = name.empty() ? all(machine, slot) : one(name, machine, slot);
    if (response.status != 200) return response;
    return SharedBodies::response(kType, cache_[name] = texts_.add(std::move(response.body)), slot);
  }

 private:
  static constexpr const char* kType = "application/json";

  static HttpResponse all(const booking::BookingMachine& machine, std::uint64_t slot) {
    std::string voyages = "[";
    for (const auto& [name, at] : machine.inventory().voyages())
      feed::add_item(voyages, voyage_json(machine.inventory().voyage(at)));
    return read_response(feed::JsonObject().raw("voyages", voyages + "]").close(), slot);
  }
  static HttpResponse one(const std::string& name, const booking::BookingMachine& machine, std::uint64_t slot) {
    const booking::Result shown = machine.show({name, {}, {}});
    const auto* const suites = std::get_if<booking::VoyageView>(&shown.view);
    if (suites == nullptr) return not_found_response(shown, slot);
    return read_response(voyage_json(*machine.inventory().find_voyage(name), suites), slot);
  }

  std::pair<std::uint64_t, std::uint64_t> cached_for_;
  std::map<std::string, std::shared_ptr<SharedBodies::Text>> cache_;
  SharedBodies texts_;  // also of earlier slots, while callers read them
};

void get_booking(ReadReplica& read_replica, const Call& call) {
  const auto number = booking_number(call.words[0], call.respond);
  if (!number) return;
  query_when_fresh(read_replica, call, [number](const booking::BookingMachine& machine, std::uint64_t slot) {
    const booking::Result shown = machine.show({{}, {}, number});
    const std::optional<BookingDetails> booked = BookingDetails::of(shown, machine);
    return booked ? read_response(booked->json(), slot) : not_found_response(shown, slot);
  });
}

}  // namespace

std::vector<Route> read_routes(ReadReplica& read_replica) {
  const auto get_list = [&read_replica, lists = std::make_shared<VoyageListCache>()](const Call& call) {
    query_when_fresh(read_replica, call,
                     [&read_replica, lists, name = call.words.empty() ? "" : call.words[0]](const auto& machine,
                                                                                            std::uint64_t slot) {
                       return lists->of(name, machine, slot, read_replica.progress().span.timeline);
                     });
  };
  return {{"GET", "/v1/bookings/*", [&read_replica](const Call& call) { get_booking(read_replica, call); }},
          {"GET", "/v1/voyages", get_list},
          {"GET", "/v1/voyages/*", get_list}};
}

}  // namespace breakwater::gateway

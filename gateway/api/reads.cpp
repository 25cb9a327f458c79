#include "gateway/api/reads.hpp"

#include "booking/results.hpp"
#include "core/text/whole_number.hpp"
#include "gateway/api/request_fields.hpp"
#include "gateway/api/responses.hpp"
#include "gateway/http/body.hpp"
#include "gateway/http/shared_bodies.hpp"

namespace breakwater::gateway {

namespace {

using Query = std::function<HttpResponse(const booking::BookingMachine&, std::uint64_t slot)>;

void query_when_fresh(ReadReplica& read_replica, const RouteCall& call, Query query) {
  const std::uint64_t after = slot_to_await(call);
  const auto answer = [&read_replica, slot = after](const Query& at_state) {
    return read_replica.learner().booking_state().inspect([&](const booking::BookingMachine& machine,
                                                              std::uint64_t now) {
      // A learner that has just restarted may be behind the progress that it reported earlier.
      return now < std::max(slot, read_replica.progress().span.last) ? read_replica.stale_response()
                                                                     : read_replica.with_age(at_state(machine, now));
    });
  };
  if (read_replica.has(after)) return call.respond(answer(query));
  read_replica.await(after, [&read_replica, answer, later = std::move(query), respond = call.respond](bool is_fresh) {
    respond(is_fresh ? answer(later) : read_replica.stale_response());
  });
}

// Caches the JSON of voyages until the next slot, because a long list is slow to make.
class VoyageListCache {
 public:
  // Returns the JSON of the voyage `name`, or of all voyages if `name` is empty.
  HttpResponse of(const std::string& name, bool names_bookings, const booking::BookingMachine& machine,
                  feed::EventId end) {
    const std::uint64_t slot = end.slot;
    if (std::exchange(cached_for_, end) != end) cache_.clear();
    const auto cached = cache_.find({name, names_bookings});
    if (cached != cache_.end() && !cached->second->bytes.empty())
      return SharedBodies::response(kType, cached->second, slot);
    HttpResponse response = name.empty() ? all(machine, slot) : one(name, names_bookings, machine, slot);
    if (response.status != 200) return response;
    return SharedBodies::response(kType, cache_[{name, names_bookings}] = texts_.add(std::move(response.body)), slot);
  }

 private:
  static constexpr const char* kType = "application/json";

  static HttpResponse all(const booking::BookingMachine& machine, std::uint64_t slot) {
    std::string voyages = "[";
    for (const auto& [name, at] : machine.inventory().voyages())
      feed::add_item(voyages, voyage_json(machine.inventory().voyage(at)));
    return object_response(feed::JsonObject().raw("voyages", voyages + "]").close(), slot);
  }
  static HttpResponse one(const std::string& name, bool names_bookings, const booking::BookingMachine& machine,
                          std::uint64_t slot) {
    const booking::Result shown =
        booking::join_pages({name, {}, {}}, [&](const booking::Show& page) { return machine.show(page); }).value();
    const auto* const suites = std::get_if<booking::VoyageView>(&shown.view);
    if (suites == nullptr) return not_found_response(shown.reason, slot);
    return object_response(voyage_json(*machine.inventory().find_voyage(name), suites, names_bookings), slot);
  }

  feed::EventId cached_for_;  // unlike a slot, it also tells histories apart
  std::map<std::pair<std::string, bool>, std::shared_ptr<SharedBodies::Text>> cache_;  // by the arguments of of()
  SharedBodies texts_;  // keeps earlier slots' texts while callers still read them
};

void get_booking(ReadReplica& read_replica, const RouteCall& call) {
  const booking::Show show{{}, {}, checked_id(call.words[0])};
  query_when_fresh(read_replica, call, [&read_replica, show](const auto& machine, std::uint64_t slot) {
    const booking::Result shown = machine.show(show);
    const std::optional<ClientId> owner = owner_in(shown);
    return booking_response(shown, owner ? read_replica.learner().client_name(*owner).value_or("") : "", slot);
  });
}

}  // namespace

std::uint64_t slot_to_await(const RouteCall& call) {
  const std::optional<std::uint64_t> after = whole_number(call.parameter("after").value_or("0"));
  if (!after) throw BadRequest("ask with ?after=SLOT");
  return *after;
}

std::vector<Route> read_routes(ReadReplica& read_replica) {
  const auto get_list = [&read_replica, lists = std::make_shared<VoyageListCache>()](const RouteCall& call) {
    const std::string name = call.words.empty() ? "" : call.words[0];
    const bool names_bookings = !name.empty() && call.may_see_names;
    query_when_fresh(read_replica, call,
                     [&read_replica, lists, name, names_bookings](const auto& machine, std::uint64_t slot) {
                       return lists->of(name, names_bookings, machine, read_replica.progress().ids.end_of(slot));
                     });
  };
  return {read_route("/v1/bookings/*", {"after"}, std::bind_front(get_booking, std::ref(read_replica))),
          read_route("/v1/voyages", {"after"}, get_list, Access::anyone),
          read_route("/v1/voyages/*", {"after"}, get_list, Access::anyone)};
}

}  // namespace breakwater::gateway

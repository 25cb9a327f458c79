// What must hold whatever the liars do, checked from stores and from what was seen on the network.
#include <fmt/format.h>

#include <algorithm>

#include "tests/support/occupied_suites.hpp"
#include "tests/support/pbft_config.hpp"
#include "tests/system/hazards/fixture.hpp"

namespace breakwater::hazards {

using namespace pbft;

std::vector<Decision> Fixture::archive(std::uint32_t id) {
  std::vector<Decision> slots;
  if (!host(id).is_up()) return slots;
  (void)host(id).store().scan(Table::archive, {}, [&](ByteView, ByteView value) {
    slots.push_back(decode_archived(value).value());
    return true;
  });
  return slots;
}

bool Fixture::has_executed(std::uint32_t id, ClientId client, std::uint64_t number) {
  return std::ranges::any_of(archive(id), [&](const Decision& slot) {
    return slot.batch != nullptr && std::ranges::any_of(slot.batch->requests, [&](const RequestPtr& request) {
             return request->client == client && request->number == RequestNumber(number);
           });
  });
}

Ids Fixture::correct() const {
  Ids ids;
  for (std::uint32_t id = 0; id < replicas_; ++id) {
    if (!options().is_byzantine(id)) ids.insert(id);
  }
  return ids;
}

std::uint64_t Fixture::highest_view() const {
  std::uint64_t view = 0;
  for (const std::uint32_t id : correct()) {
    if (host(id).is_up()) view = std::max(view, host(id).status().view.value);
  }
  return view;
}

Ids Fixture::accused_by(std::uint32_t id) const {
  Ids ids;
  for (const Conviction& conviction : host(id).convictions()) ids.insert(conviction.accused.value);
  return ids;
}

Ids Fixture::accused() const {
  Ids ids;
  for (const std::uint32_t id : correct()) {
    if (host(id).is_up()) ids.merge(accused_by(id));
  }
  return ids;
}

bool Fixture::everybody_accuses(std::uint32_t byzantine_id, const std::string& kind) const {
  return std::ranges::all_of(correct(), [&](std::uint32_t id) {
    return !host(id).is_up() || std::ranges::any_of(host(id).convictions(), [&](const Conviction& conviction) {
      return conviction.accused == ReplicaId(byzantine_id) && conviction.kind == kind;
    });
  });
}

std::uint64_t Fixture::rejected_anywhere(RejectReason reason) {
  std::uint64_t count = 0;
  for (const std::uint32_t id : correct()) count += host(id).is_up() ? host(id).rejected(reason) : 0;
  return count;
}

Bytes Fixture::apply(booking::BookingMachine& machine, const Request& request, AgreedTime now) const {
  const auto commands = decode_commands(request.body);
  return machine.apply(commands.value().at(0), {request.client, group().roster().client(request.client)->role, now})
      .result;
}

// Applies each replica's slots to a separate machine. Across all machines, a suite may belong to only one booking.
std::string Fixture::double_sale() {
  std::map<std::pair<std::string, std::string>, std::set<booking::BookingId>> buyers;
  for (const std::uint32_t id : correct()) {
    booking::BookingMachine machine;
    AgreedTime now(0);
    std::set<std::pair<ClientId, RequestNumber>> applied;  // a replayed request executes once
    for (const Decision& slot : archive(id)) {
      if (slot.batch == nullptr) continue;
      for (const RequestPtr& request : slot.batch->requests) {
        if (!applied.emplace(request->client, request->number).second) continue;
        now = std::max(now, slot.batch->time);
        apply(machine, *request, now);
      }
    }
    for (const auto& taken : occupied_suites(machine)) buyers[{taken.voyage, taken.suite}].insert(taken.booking);
  }
  for (const auto& [suite, bookings] : buyers) {
    if (bookings.size() > 1) return fmt::format("suite {} was sold {} times", suite.second, bookings.size());
  }
  return {};
}

std::string Fixture::forged_execution() {
  for (const std::uint32_t id : correct()) {
    for (const Decision& slot : archive(id)) {
      if (slot.batch == nullptr) continue;
      for (const RequestPtr& request : slot.batch->requests) {
        if (!group().crypto().verifies({request_statement(group().roster().cluster(), *request), request->signature})) {
          return fmt::format("replica {} executed a request that its client never signed", id);
        }
      }
    }
  }
  return {};
}

std::string Fixture::time_running_back() {
  for (const std::uint32_t id : correct()) {
    AgreedTime last(0);
    for (const Decision& slot : archive(id)) {
      if (slot.batch == nullptr) continue;
      if (slot.batch->time < last) return fmt::format("replica {} decided a batch from the past", id);
      last = slot.batch->time;
    }
  }
  return {};
}

Ids Fixture::convicted_by_transcript() const {
  std::vector<SignedStatement> seen;
  std::map<Digest, Bytes> bodies;
  for (const MessagePtr& message : wire_) {
    const auto& m = dynamic_cast<const StatementMessage&>(*message);
    seen.push_back(m.header);
    if (const auto* prepare = dynamic_cast<const Prepare*>(&m)) seen.push_back(prepare->answered());
    if (const auto* view_change = dynamic_cast<const ViewChange*>(&m)) {
      bodies[m.header.statement.digest] = view_change->encoded_body;
    }
  }
  Ids convicted;
  for (const SignedStatement& a : seen) {
    for (const SignedStatement& b : seen) {
      if (a.statement.signer != b.statement.signer) continue;
      const auto body = bodies.find(b.statement.digest);
      const auto evidence = contradiction(a, b, body == bodies.end() ? ByteView() : ByteView(body->second));
      if (evidence && verify(*evidence, group().crypto(), testing::simulated_config(*this, 0)))
        convicted.insert(evidence->accused().value);
    }
  }
  return convicted;
}

}  // namespace breakwater::hazards

// The checks that Fixture adds to the oracles of lab/sim/. They work from first principles, not with the engine's
// own rules.
#include <fmt/format.h>

#include <algorithm>

#include "booking/booking_machine.hpp"
#include "store/layout.hpp"
#include "tests/mutants/fixture.hpp"

namespace breakwater::testing {

std::string Fixture::violation() {
  for (const std::string& problem :
       {cluster.violation(), decisions(), suspicions(), contradictions(), journals(), answers()}) {
    if (!problem.empty()) return problem;
  }
  return {};
}

// Certificate soundness and validity: a slot is decided by ceil((n+f+1)/2) replicas, and holds what clients signed.
std::string Fixture::decisions() {
  const std::size_t f = (replicas_ - 1) / 3;
  const std::size_t quorum = (replicas_ + f + 2) / 2;
  std::string problem;
  for (std::uint32_t id = 0; id < replicas_; ++id) {
    if (!is_correct(id)) continue;
    (void)cluster.host(id).disk().scan(Table::archive, {}, [&](ByteView key, ByteView sealed) {
      const auto slot = decode_archived(unseal_value(Table::archive, key, sealed).value()).value();
      const std::string where = fmt::format("replica {}, slot {}", id, slot.commits.statement.sequence.value);
      std::set<ReplicaId> signers;
      for (const auto& entry : slot.commits.entries) signers.insert(entry.signer);
      for (const auto& entry : slot.commits.entries) {
        if (cluster.group().quorums().has(entry.signer)) continue;
        problem = "certificate soundness: " + where + " counts a replica that is not a member";
      }
      if (signers.size() < quorum) problem = "certificate soundness: " + where + " is decided by too few";
      log_.emplace(slot.commits.statement.sequence, slot.batch);
      if (slot.batch == nullptr) return true;
      for (const RequestPtr& request : slot.batch->requests) {
        if (!cluster.group().crypto().verifies(
                {request_statement(cluster.group().id(), *request), request->signature}) &&
            std::ranges::find(vouched, *request) == vouched.end()) {
          problem = "validity: " + where + " holds a request that its client never signed";
        }
      }
      return problem.empty();
    });
  }
  return problem;
}

// A correct replica accuses only liars.
std::string Fixture::suspicions() {
  for (std::uint32_t id = 0; id < replicas_; ++id) {
    if (!is_correct(id) || !cluster.host(id).is_up()) continue;
    for (const ReplicaId suspect : cluster.host(id).status().suspects) {
      if (is_correct(suspect.value)) {
        return fmt::format("accusation of the innocent: replica {} suspects {}", id, suspect.value);
      }
    }
  }
  return {};
}

// No correct replica signs two statements that contradict each other, whatever it forgot in between.
std::string Fixture::contradictions() const {
  for (std::size_t i = 0; i < sent_.size(); ++i) {
    if (!is_correct(sent_[i]->sender().value)) continue;
    for (std::size_t j = 0; j < i; ++j) {
      if (sent_[i]->sender() != sent_[j]->sender()) continue;
      const auto* leaving = dynamic_cast<const ViewChange*>(sent_[i].get());
      const auto* left = dynamic_cast<const ViewChange*>(sent_[j].get());
      const ByteView body = leaving != nullptr ? leaving->encoded_body
                            : left != nullptr  ? left->encoded_body
                                               : ByteView{};
      if (const auto found = contradiction(sent_[i]->header, sent_[j]->header, body)) {
        return fmt::format("contradictory statements: replica {} signed {}", found->accused().value,
                           name_of(found->kind));
      }
    }
  }
  return {};
}

// Bounded memory: the journal holds only slots of the log window. The window starts at a checkpoint that a quorum
// certified.
std::string Fixture::journals() {
  const std::size_t f = (replicas_ - 1) / 3;
  for (std::uint32_t id = 0; id < replicas_; ++id) {
    if (!is_correct(id)) continue;
    const std::string who = fmt::format("replica {}", id);
    std::uint64_t stable = 0, highest = 0;
    std::string problem;
    (void)cluster.host(id).disk().scan(Table::journal, {}, [&](ByteView key, ByteView sealed) {
      Reader in(*unseal_value(Table::journal, key, sealed));
      if (key[0] == 'S') {
        const Certificate certificate = decode_certificate(in);
        stable = certificate.statement.sequence.value;
        if (certificate.entries.size() < (replicas_ + f + 2) / 2) {
          problem =
              fmt::format("certificate soundness: {} takes checkpoint {} as stable, signed by too few", who, stable);
        }
      }
      if (key[0] == 's') highest = std::max(highest, Reader(key.subspan(1)).ordered_u64());
      return true;
    });
    if (!problem.empty()) return problem;
    if (highest > stable + log_window_) {
      return fmt::format("bounded memory: {} keeps slot {} beyond its log window", who, highest);
    }
  }
  return {};
}

// Requests execute exactly once, and clients learn the truth. Each answer must match a model that applies the decided
// slots in order, and each (client, number) only the first time.
std::string Fixture::answers() const {
  booking::BookingMachine model;
  std::map<std::pair<ClientId, RequestNumber>, std::pair<SequenceNumber, booking::Result>> expected;
  AgreedTime now;
  SequenceNumber next(1);
  for (const auto& [n, batch] : log_) {
    if (n != next) break;  // this slot is archived later than the slots after it
    next = n.next();
    if (batch == nullptr) continue;
    now = std::max(now, batch->time);
    for (const RequestPtr& request : batch->requests) {
      if (expected.contains({request->client, request->number})) continue;
      const ClientRole role = cluster.group().roster().client(request->client)->role;
      const Bytes result = model.apply(decode_commands(request->body)->front(), {request->client, role, now}).result;
      expected[{request->client, request->number}] = {n, *booking::decode_result(result)};
    }
  }
  for (std::size_t i = 0; i < cluster.clients().submissions(); ++i) {
    const sim::Submission& call = cluster.clients().submission(i);
    const auto entry = expected.find({call.client, call.number});
    if (call.sequence.value == 0 || entry == expected.end()) continue;  // not answered, or not archived yet
    if (call.sequence != entry->second.first || call.result != entry->second.second) {
      return fmt::format("exactly once: client {} was told something else than slot {} says", call.client.value,
                         entry->second.first.value);
    }
  }
  return {};
}

}  // namespace breakwater::testing

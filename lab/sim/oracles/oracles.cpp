#include "lab/sim/oracles/oracles.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "audit/models/sales.hpp"
#include "lab/adversary/client_names.hpp"
#include "lab/sim/cluster/rosters.hpp"
#include "replica/replica.hpp"

namespace breakwater::sim {

namespace {

Digest digest_of(const std::vector<Application::Answer>& answers) {
  Writer out;
  for (const Application::Answer& a : answers) {
    out.u32(a.request->client.value).u64(a.request->number.value).u8(static_cast<std::uint8_t>(a.verdict));
    out.raw(a.results.encoded());
  }
  return hash("outcomes", out.bytes());
}

}  // namespace

void Oracles::violated(std::string property, std::string detail) {
  violated_.insert(property);
  if (!violation_) violation_ = Violation{std::move(property), std::move(detail)};
}

SequenceNumber Oracles::executed_by(ReplicaId id) const {
  const auto last = executed_.find(id);
  return last == executed_.end() ? SequenceNumber(0) : last->second;
}

bool Oracles::is_executed(SequenceNumber sequence) const {
  return std::ranges::any_of(executed_, [&](const auto& entry) { return entry.second >= sequence; });
}

void Oracles::started(ReplicaId id, SequenceNumber executed) { executed_[id] = executed; }

void Oracles::installed(ReplicaId id, SequenceNumber sequence) {
  if (sequence <= executed_[id])
    violated("integrity", fmt::format("{} went back to {}", text_of(id), text_of(sequence)));
  executed_[id] = sequence;
}

void Oracles::agree(ReplicaId id, SequenceNumber sequence, const Digest& digest) {
  if (differs_from_first(decided_, sequence, digest)) {
    violated("agreement", fmt::format("{} disagrees with others on the batch of {}", text_of(id), text_of(sequence)));
  }
}

void Oracles::kept(SequenceNumber sequence, const Digest& digest) {
  if (differs_from_first(kept_, sequence, digest)) decided_twice_.insert(sequence);
}

void Oracles::executed(ReplicaId id, const Committed& slot, const std::vector<Application::Answer>& answers) {
  SequenceNumber& last = executed_[id];
  if (slot.sequence != last.next()) {
    violated("integrity", fmt::format("{} executed {} after {}", text_of(id), text_of(slot.sequence), text_of(last)));
  }
  last = slot.sequence;
  note_execution(id, slot, answers);
}

// A replayed slot counts as executed: its write completed although the process died, so clients may get its answers.
void Oracles::replayed(ReplicaId id, const Committed& slot, const std::vector<Application::Answer>& answers) {
  note_execution(id, slot, answers);
}

void Oracles::note_execution(ReplicaId id, const Committed& slot, const std::vector<Application::Answer>& answers) {
  agree(id, slot.sequence, slot.batch == nullptr ? kNullDigest : slot.batch->digest);
  const auto [held, is_first] = results_.try_emplace(slot.sequence, digest_of(answers));
  if (is_first) {
    if (sees_all_) note_first_execution(slot, answers);
  } else if (held->second != digest_of(answers)) {
    violated("agreement",
             fmt::format("{} disagrees with others on the results of {}", text_of(id), text_of(slot.sequence)));
  }
}

// Checks that a client signed each request (validity), and that each request number executes exactly once. Also checks
// that no suite goes to two bookings, no client writes with a lost lease or in a past epoch, no client changes another
// client's booking, and each call has one outcome.
void Oracles::note_first_execution(const Committed& slot, const std::vector<Application::Answer>& answers) {
  if (slot.batch != nullptr && slot.batch->time > now_) now_ = slot.batch->time;
  occupancy_.at_time(now_);
  fencing_.at_time(now_);
  rights_.at_time(now_);
  calls_.at_slot(slot.sequence, now_, service_);
  std::map<ClientId, std::size_t> listed;  // in this slot
  for (std::size_t i = 0; i < answers.size(); ++i) {
    const Application::Answer& a = answers[i];
    const ClientKey key{a.request->client, a.request->number};
    const std::string what = fmt::format("{}'s request {}", adversary::name_of_client(key.first), key.second.value);
    if (!submitted_.contains({key, a.request->digest})) {
      violated("validity", fmt::format("{} in {} was signed by nobody", what, text_of(slot.sequence)));
    }
    if (a.verdict != SessionVerdict::fresh) continue;
    const auto [held, is_new] = once_.try_emplace(key, Executed{{slot.sequence, i}, a.results});
    if (!is_new)
      violated("exactly-once",
               fmt::format("{} executed in {} and again", what, text_of(held->second.position.sequence)));
    for (const audit::CallViolation& wrong : calls_.note(a, role_of(key.first)))
      violated("one-outcome",
               fmt::format("{}: {}, in {}", adversary::name_of_client(key.first), wrong.what, text_of(slot.sequence)));
    const bool is_operators = role_of(key.first) == ClientRole::operator_role;
    audit::for_each_executed(a, [&](const booking::Command& command, const booking::Result& result) {
      const auto* const voyage = std::get_if<booking::VoyageView>(&result.view);
      if (voyage != nullptr && !is_operators) listed[key.first] += voyage->suites.size();
      for (const audit::DoubleSale& twice : occupancy_.note(command, result)) {
        violated("no-double-sale", fmt::format("suite {} in {}", twice.suite.suite, text_of(slot.sequence)));
      }
      if (const auto stale = fencing_.note(command, result)) {
        violated("no-deposed-writer", fmt::format("{}, in {}", *stale, text_of(slot.sequence)));
      }
      if (const auto wrong = rights_.note({key.first, role_of(key.first)}, command, result)) {
        violated("rights", fmt::format("{}, in {}", *wrong, text_of(slot.sequence)));
      }
    });
  }
  for (const auto& [client, suites] : listed) {
    if (suites <= std::size_t{2} * booking::kSuitesPerPage) continue;
    violated("bounded-work", fmt::format("{} had {} suites listed in {}", adversary::name_of_client(client), suites,
                                         text_of(slot.sequence)));
  }
}

void Oracles::ticked(ReplicaId id, const Replica& replica) {
  const EngineStatus status = replica.status();
  if (!replica.is_paused()) {  // a paused replica has not yet stored or announced what it knows
    if (status.view < views_[id])
      violated("views-grow", fmt::format("{} went back to view {}", text_of(id), status.view.value));
    if (status.view > views_[id])
      ++(status.view_change_reason == ViewChangeReason::planned_hand_over ? hand_overs_ : other_view_changes_);
    views_[id] = status.view;
  }
  if (status.quarantined && !status.old_copy)  // an old copy stops at its next tick, and its host judges that
    violated("checkpoint-digests", fmt::format("{} is quarantined: {}", text_of(id), status.waiting_for));
  for (const ResourceUsage& held : replica.status(Detail::full).held) {
    if (held.count <= held.bound) continue;
    violated("bounded-memory", fmt::format("{} holds {} {}", text_of(id), held.count, held.what));
  }
}

void Oracles::submitted(const Request& request) {
  submitted_.insert({{request.client, request.number}, request.digest});
}

void Oracles::has_read(ReplicaId, SequenceNumber sequence, const Request& request, const std::vector<Bytes>& results) {
  reads_[{request.client, request.number}].emplace(sequence, results);
}

// Checks linearizability, with the log as the witness. Each answer must match the log's order. A request that was sent
// after another request was answered must come later in the log.
void Oracles::answered(const Request& request, SequenceNumber sequence, const Results& results,
                       std::size_t asked_after) {
  note_answer(check_answer(request, sequence, results, asked_after));
}

void Oracles::note_answer(const LogPosition& position) {
  latest_answered_.push_back(latest_answered_.empty() ? position : std::max(position, latest_answered_.back()));
}

Oracles::LogPosition Oracles::check_answer(const Request& request, SequenceNumber sequence, const Results& results,
                                           std::size_t asked_after) {
  const std::string what =
      fmt::format("{}'s request {}", adversary::name_of_client(request.client), request.number.value);
  const auto executed = once_.find({request.client, request.number});
  const auto read = reads_.find({request.client, request.number});
  const bool is_read = read != reads_.end() && read->second.contains({sequence, results.list()});
  // A read is ordered after all requests in the slots that it saw.
  LogPosition position{sequence, is_read ? SIZE_MAX : 0};
  if (!is_read && (executed == once_.end() || executed->second.position.sequence != sequence ||
                   executed->second.results != results)) {
    violated("linearizability", what + " got an answer that no correct replica produced");
  } else {
    if (!is_read) position = executed->second.position;
    if (asked_after > 0 && position < latest_answered_[asked_after - 1]) {
      violated("linearizability",
               fmt::format("{} was sent after an answer, but is ordered before it in {}", what, text_of(sequence)));
    }
  }
  return position;
}

}  // namespace breakwater::sim

#include "admin/health/disputes.hpp"

#include <algorithm>
#include <set>

#include "admin/interrupts.hpp"
#include "audit/audited_group.hpp"
#include "audit/fault_margin.hpp"
#include "core/engine/pull.hpp"
#include "replica/reconfig/codec/codec.hpp"
#include "sdk/client/cluster_client.hpp"

namespace breakwater {

namespace {

// Whether some set of `size` replicas contains at least one replica of each pair (a vertex cover).
bool has_cover(const std::set<Disputes::Pair>& pairs, std::uint32_t size) {
  if (pairs.empty() || size == 0) return pairs.empty();
  return std::ranges::any_of(std::set{pairs.begin()->first, pairs.begin()->second}, [&](ReplicaId id) {
    std::set<Disputes::Pair> rest = pairs;
    std::erase_if(rest, [&](const Disputes::Pair& pair) { return pair.first == id || pair.second == id; });
    return has_cover(rest, size - 1);
  });
}

using CertificatesBySlot = std::map<SequenceNumber, std::map<ReplicaId, Certificate>>;  // signatures not checked

CertificatesBySlot fetch_certificates(ClusterClient& client, const audit::Period& period, SequenceNumber after,
                                      SequenceNumber last, std::chrono::milliseconds timeout) {
  CertificatesBySlot certificates;
  std::map<ReplicaId, SequenceNumber> asked;
  const auto ask = [&](ReplicaId id, SequenceNumber from) {
    client.send(id, encode_chain_frame(CatchUpRequest{asked[id] = from, kMaxWindowBytes}));
  };
  for (const ReplicaId id : period.signatures->quorums().ids()) ask(id, after);
  // Returns whether the answer has brought the next slots.
  const auto take = [&](ReplicaId from, const CatchUpResponse& answer) {
    if (!answer.slots) {  // the replica was over its quota
      ask(from, asked[from]);
      return false;
    }
    SequenceNumber slot = asked.extract(from).mapped();
    for (const Bytes& record : *answer.slots) {
      slot = slot.next();
      const std::optional<StoredSlot> decided = period.replay.format.decode_slot(record);
      if (!decided || !decided->commits || decided->commits->statement.sequence != slot) return false;
      certificates[slot].emplace(from, *decided->commits);
    }
    if (!answer.slots->empty() && slot < last) ask(from, slot);
    return !answer.slots->empty();
  };

  const auto deadline = ClientProxy::Clock::now() + timeout;
  while (!asked.empty() && ClientProxy::Clock::now() < deadline && !was_interrupted()) {
    client.links().poll(ClientProxy::Clock::now(), std::chrono::milliseconds(20), [&](ReplicaId from, ByteView frame) {
      using enum ReplicaLinks::Outcome;
      if (!asked.contains(from) || !is_chain_frame(frame)) return no_progress;
      const auto body = decode_chain_frame(frame);
      const auto* const answer = body ? std::get_if<CatchUpResponse>(&*body) : nullptr;
      return answer != nullptr && take(from, *answer) ? progress : no_progress;
    });
  }
  return certificates;
}

// Finds two valid certificates for one slot with different batches. If their views differ, only an audit can convict.
std::optional<ProvenConflict> conflict_in(CertificatesBySlot certificates, const ProofChecker& signatures) {
  std::optional<ProvenConflict> conflict;
  for (auto& [slot, held] : certificates) {
    const auto differs = [&](const auto& c) {
      return c.second.statement.digest != held.begin()->second.statement.digest;
    };
    if (std::ranges::none_of(held, differs)) continue;
    std::erase_if(held, [&](const auto& c) { return !signatures.certifies_decision(c.second); });
    const auto other = std::ranges::find_if(held, differs);
    if (other == held.end()) continue;
    if (!conflict) conflict = ProvenConflict{slot, {}};
    const auto finder = signatures.make_finder({slot});
    finder->add_certificate(held.begin()->second);
    finder->add_certificate(other->second);
    conflict->evidence = finder->contradictions();
    std::erase_if(conflict->evidence, [&](const EvidenceSummary& found) { return !signatures.verify(found.encoded); });
    if (!conflict->evidence.empty()) break;
  }
  return conflict;
}

}  // namespace

Disputes::Disputes(const GroupStatus& group, const Configuration& configuration)
    : tolerated(tolerated_liars(configuration.quorums(), configuration.descriptor().signs)) {
  for (const ReplicaId id : group.convicted(configuration)) accusations.emplace(id, id);
  const auto has_state = [&](const StatusReport& r) {
    return is_about(configuration, r) && r.state_digest != Digest{};
  };
  const auto add = [&](const Pair& pair, SequenceNumber slot) {
    SequenceNumber& first = states.emplace(pair, slot).first->second;
    first = std::min(first, slot);
  };
  for (const auto& [id, report] : group.reports) {
    if (!is_about(configuration, report)) continue;
    for (const ReplicaId other : configuration.quorums().ids()) {
      const Pair pair{std::min(id, other), std::max(id, other)};
      if (report.suspects.contains(other)) accusations.insert(pair);
      if (report.mismatches.contains(other)) add(pair, report.mismatches.at(other));
      const auto theirs = group.reports.find(other);
      if (theirs == group.reports.end() || !has_state(report) || !has_state(theirs->second)) continue;
      if (theirs->second.executed == report.executed && theirs->second.state_digest != report.state_digest)
        add(pair, report.executed);
    }
  }
}

std::uint32_t Disputes::fewest_byzantine(const std::set<ReplicaId>& known) const {
  std::set<Pair> all = accusations;
  for (const auto& [pair, slot] : states) all.insert(pair);
  for (const ReplicaId id : known) all.emplace(id, id);

  std::uint32_t size = 0;
  while (size <= tolerated && !has_cover(all, size)) ++size;
  return size;
}

bool Disputes::show_fork() const {
  std::set<Pair> differing;
  for (const auto& [pair, slot] : states) {
    if (pair.first != pair.second) differing.insert(pair);
  }
  const auto is_between_unconvicted = [&](const Pair& pair) {
    return !accusations.contains({pair.first, pair.first}) && !accusations.contains({pair.second, pair.second});
  };
  return !has_cover(differing, tolerated) ||
         (fewest_byzantine() > tolerated && std::ranges::any_of(differing, is_between_unconvicted));
}

std::set<ReplicaId> Disputes::differing_from(ReplicaId id) const {
  std::set<ReplicaId> others;
  for (const auto& [pair, slot] : states) {
    if ((pair.first == id) != (pair.second == id)) others.insert(pair.first == id ? pair.second : pair.first);
  }
  return others;
}

// Searches near each disputed slot separately, because a Byzantine replica may name a slot far from the fork.
std::optional<ProvenConflict> find_conflict(const ClusterDir& cluster, const Disputes& disputes,
                                            std::chrono::milliseconds timeout) {
  if (disputes.states.empty()) return std::nullopt;
  const std::optional<std::string> name = log_reading_client(cluster);
  const audit::AuditedGroup group(cluster.config.chain(), cluster.config.clients);
  const audit::Period& period = group.latest();
  if (!name || !period.signatures) return std::nullopt;
  ClusterClient client(cluster, *name);
  std::set<SequenceNumber> slots;
  for (const auto& [replicas, slot] : disputes.states) slots.insert(slot);
  for (const SequenceNumber last : slots) {
    const SequenceNumber window_start(last.value -
                                      std::min<std::uint64_t>(last.value, cluster.config.protocol.log_window));
    auto certificates =
        fetch_certificates(client, period, std::max(period.base(), window_start), last, timeout / std::ssize(slots));
    if (auto conflict = conflict_in(std::move(certificates), *period.signatures)) return conflict;
  }
  return std::nullopt;
}

}  // namespace breakwater

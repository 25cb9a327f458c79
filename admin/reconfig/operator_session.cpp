#include "admin/reconfig/operator_session.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "admin/health/group_status.hpp"
#include "admin/reconfig/key_request.hpp"
#include "replica/reconfig/codec/codec.hpp"
#include "replica/reconfig/discovery/discovery.hpp"
#include "sdk/config/key_files.hpp"

namespace breakwater {

namespace {

std::string reason_text(GroupReason reason) {
  switch (reason) {
    case GroupReason::not_permitted: return "only an operator may do that; name one with --as";
    case GroupReason::superseded: return kSupersededMessage;
    case GroupReason::cannot_start: return "that configuration cannot start";
    case GroupReason::key_taken: return "these keys were admitted before; for another admission, make new ones";
    case GroupReason::name_taken: return "a client has or had this name; choose another";
    case GroupReason::unknown_client: return "no client of this name is in use";
    case GroupReason::too_many_clients: return "the group has as many clients or keys as it can hold";
    case GroupReason::too_few_operators: return "fewer operators would be left than operators_needed; add one first";
    default: return std::string(name_of(reason));
  }
}

// Whether `report` answers this question, and not an earlier one: questions are repeated, so on a slow link old answers
// arrive late. A member also offers no keys while it saves a reconfiguration.
bool answers(const GroupReport& report, const GroupQuery& question) {
  const bool is_about_keys = report.next_keys ? report.possession.has_value() == question.challenge.has_value()
                                              : !report.why_not_ready.empty();
  return (!question.with_next_keys || is_about_keys) && (!question.with_clients || !report.clients.empty());
}

}  // namespace

std::string short_name(const Proposal& proposal) { return to_hex(digest_of(proposal).view().first(16)); }

std::optional<PublicKeys> client_keys_in(const Proposal& proposal) {
  if (const auto* add = std::get_if<AddClient>(&proposal)) return add->keys;
  if (const auto* rotate = std::get_if<RotateClient>(&proposal)) return rotate->keys;
  return std::nullopt;
}

std::string describe_with_keys(const Proposal& proposal) {
  const std::optional<PublicKeys> keys = client_keys_in(proposal);
  return describe(proposal) + (keys ? fmt::format(" (fingerprint {})", fingerprint(*keys)) : "");
}

OperatorSession::OperatorSession(ClusterDir cluster, const std::string& client, std::chrono::milliseconds timeout,
                                 std::ostream& progress)
    : cluster_(std::move(cluster)),
      client_(cluster_, client, nullptr, ClusterClient::kOne),
      timeout_(timeout),
      progress_(progress) {
  client_.proxy().on_report = [this](ReplicaId from, const GroupReport& report) {
    if (on_report) on_report(from, report);
  };
}

void OperatorSession::wait(std::chrono::milliseconds time) {
  poll_clients({&client_}, time);
  if (chain().latest().configuration.number != cluster_.config.number) cluster_.config.move_to(chain());
}

OperatorSession::Ordered OperatorSession::request(const GroupCommand& command) {
  std::optional<RequestOutcome> outcome;
  client_.submit({encode(command)}, timeout_, [&](const RequestOutcome& answer) { outcome = answer; });
  while (!outcome) wait(std::chrono::milliseconds(2));
  if (outcome->status == ReplyStatus::key_refused) throw refused("the group no longer accepts the key of " + name());
  const bool has_run = outcome->status == ReplyStatus::executed && outcome->results.size() == 1;
  const std::optional<GroupResult> result = has_run ? decode_group_result(outcome->results[0]) : std::nullopt;
  if (result) return {*result, outcome->sequence};
  throw GroupCommandError(GroupCommandError::Reason::no_quorum,
                          "no quorum answered in time, so the outcome is unknown; see 'breakwater status', "
                          "and run the same command again");
}

void OperatorSession::approve(const Proposal& proposal) {
  if (!approve_unless_ended(proposal)) throw refused(fmt::format("{}: {}", describe(proposal), kSupersededMessage));
}

bool OperatorSession::approve_unless_ended(const Proposal& proposal) {
  const GroupResult result = request(Approve{proposal}).result;
  if (result.reason == GroupReason::none) return true;
  if (result.reason == GroupReason::configuration_ended) return false;
  if (result.reason != GroupReason::approvals_missing)
    throw refused(fmt::format("{}: {}", describe(proposal), reason_text(result.reason)));
  throw GroupCommandError(
      GroupCommandError::Reason::waits_for_operators,
      fmt::format("{}: {} of {} operators have approved; the next one runs: {}", describe_with_keys(proposal),
                  result.approvals, cluster_.config.protocol.operators_needed,
                  command_for(cluster_.dir, fmt::format("group approve {} --as NAME", short_name(proposal)))));
}

void OperatorSession::send(ReplicaId to, const GroupQuery& question) { client_.send(to, encode_chain_frame(question)); }

GroupReports OperatorSession::ask(const GroupQuery& question, std::chrono::milliseconds timeout) {
  constexpr std::chrono::milliseconds kGraceAfterQuorum{1500}, kQueryInterval{500};
  GroupReports reports;
  on_report = [&](ReplicaId from, const GroupReport& report) {
    if (answers(report, question)) reports[from] = report;
  };
  std::set<ReplicaId> awaited;
  std::uint32_t asked_in = 0;
  Clock::time_point deadline = Clock::now() + timeout, next_question;
  for (Clock::time_point now = Clock::now(); now < deadline; now = Clock::now()) {
    const Quorums quorums = cluster_.quorums();
    if (std::exchange(asked_in, cluster_.config.number) != cluster_.config.number) {
      reports.clear();
      awaited.clear();
      next_question = now;
      for (const auto& [id, member] : cluster_.config.replicas) {
        if (!member.is_vacant() && process_of(cluster_, member) != ReplicaProcess::gone) awaited.insert(id);
      }
    }
    std::erase_if(awaited, [&](ReplicaId id) { return reports.contains(id); });
    if (awaited.empty()) break;
    if (reports.size() >= quorums.quorum) deadline = std::min(deadline, now + kGraceAfterQuorum);
    if (now >= next_question) {
      for (const ReplicaId id : awaited) send(id, question);
      next_question = now + kQueryInterval;
    }
    wait(std::chrono::milliseconds(5));
  }
  on_report = nullptr;
  return reports;
}

// Asks repeatedly, because correct members may differ for a moment. Prefers the agreed report with the latest slot.
std::optional<GroupReport> OperatorSession::agreed_report(std::chrono::milliseconds timeout, GroupReports* all) {
  for (const auto deadline = Clock::now() + timeout; Clock::now() < deadline; wait(std::chrono::milliseconds(50))) {
    const GroupReports reports = ask({.with_clients = true}, timeout);
    if (all != nullptr) *all = reports;
    if (reports.size() < cluster_.quorums().weak) break;
    const GroupReport* best = nullptr;
    for (const auto& [id, report] : reports) {
      const auto witnesses = std::ranges::count_if(reports, [&](const auto& other) {
        const GroupReport& r = other.second;
        return r.votes && r.executed >= report.executed && r.pending_changes == report.pending_changes &&
               r.clients == report.clients;
      });
      if (witnesses >= cluster_.quorums().weak && (best == nullptr || report.executed > best->executed)) best = &report;
    }
    if (best == nullptr) continue;
    merge(cluster_.config.clients, best->clients);
    return *best;
  }
  return std::nullopt;
}

GroupReport OperatorSession::expect_agreed_report() {
  if (std::optional<GroupReport> report = agreed_report(timeout_)) return *report;
  throw GroupCommandError(GroupCommandError::Reason::no_quorum,
                          "too few replicas answered; see 'breakwater status'. Nothing was changed");
}

void OperatorSession::save(const Clients& clients) {
  merge(cluster_.config.clients, clients);
  const auto saved = update_cluster_config(cluster_.cluster_file(), chain(), cluster_.config.clients);
  if (!saved) progress_ << "breakwater: " << saved.error().message << "\n";
}

bool answers_anonymous_query(const ClusterDir& cluster, std::chrono::milliseconds timeout) {
  Chain chain = cluster.config.chain();
  Discovery discovery(Discovery::Asks::anybody, cluster.config.limits);
  discovery.start(chain, Discovery::Clock::now());
  std::set<ReplicaId> voting;
  for (const auto deadline = Discovery::Clock::now() + timeout; Discovery::Clock::now() < deadline;) {
    discovery.poll(Discovery::Clock::now(), std::chrono::milliseconds(20),
                   [&](ReplicaId from, const ChainResponse& answer) {
                     if (answer.votes_in != 0) voting.insert(from);
                     return follow_answer(chain, answer);
                   });
    if (chain.latest().configuration.number != cluster.config.number) {
      std::ignore = update_cluster_config(cluster.cluster_file(), chain);  // the next attempt asks the later members
      return true;
    }
    if (voting.size() >= cluster.quorums().quorum) return true;
  }
  return false;
}

std::optional<std::string> explain_no_answer(OperatorSession& session) {
  constexpr std::chrono::seconds kTimeout{2};
  const ClusterDir& cluster = session.cluster();
  if (is_stopped(cluster) || !answers_anonymous_query(cluster, kTimeout) || !session.ask({}, kTimeout).empty())
    return std::nullopt;
  const std::string& name = session.name();
  const std::string fact = "the group runs, but does not answer " + name;
  const bool is_operator = cluster.config.client_named(name)->second.role == ClientRole::operator_role;
  if (is_operator && !KeyFiles(cluster.client_dir(name)).spares().empty()) {
    return fmt::format("{}; if its new keys were approved, finish the rotation: {}", fact,
                       command_for(cluster.dir, fmt::format("client rotate {} --as {}", name, name)));
  }
  return fact + ", which may have been revoked or given new keys; take the latest cluster.toml from an operator";
}

}  // namespace breakwater

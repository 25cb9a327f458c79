#include "app/gateway/dashboard/status_poller.hpp"

#include <iostream>
#include <numeric>

#include "app/admin/health/group_status.hpp"
#include "app/events/event_fields.hpp"
#include "app/gateway/dashboard/audit_runner.hpp"
#include "app/gateway/dashboard/report_reader.hpp"
#include "core/printable.hpp"
#include "sdk/client/routing_policies.hpp"
#include "sdk/config/key_files.hpp"

namespace breakwater::gateway {

namespace {

class Watch {
 public:
  Watch(ClusterDir cluster, EventBuffer& event_buffer) : cluster_(std::move(cluster)), event_buffer_(event_buffer) {}

  void run(const std::stop_token& stop) {
    while (!stop.stop_requested()) {
      try {
        judge_.collect();
        if (event_buffer_.is_watched()) look();
        else rest();
        trouble_.clear();
      } catch (const std::runtime_error& error) {  // UserError, or a file; viewers must not learn the paths
        if (std::exchange(trouble_, error.what()) != error.what()) {
          std::cerr << "breakwater: " + printable(error.what()) + "\n";
          event_buffer_.note("The gateway cannot use its cluster; its log says why.");
        }
        rest();
      }
    }
  }

 private:
  using Clock = ClientProxy::Clock;
  struct Witness {
    ReportReader testimony;
    Clock::time_point heard_at = Clock::now();
    std::optional<StatusReport> report = {};  // absent if it is down
    bool is_down = false;
  };

  void rest() {
    client_.reset();
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }

  // It reads cluster.toml each time, because the keys may have changed.
  void connect() {
    cluster_ = open_again(cluster_);
    // The file may be older than what was told. The liars of an ended configuration must not be asked again.
    if (known_ && known_->named(cluster_.config.chain().latest().name) != nullptr) cluster_.config.move_to(*known_);
    auto name = client_here(cluster_.dir, cluster_.config.clients, ClientRole::reader);
    if (!name) name = client_here(cluster_.dir, cluster_.config.clients, ClientRole::operator_role);
    if (!std::exchange(is_desk_, !name) && is_desk_)
      event_buffer_.note("The gateway has only a desk's key, so it sees no votes and no bookings.");
    client_.emplace(cluster_, name ? *name : asking_client(cluster_));
    stamp_ = stamp_of(cluster_.cluster_file());
    connected_at_ = Clock::now();
  }

  void follow_group() {
    const Chain& chain = client_->chain();
    if (chain.latest().configuration.number != cluster_.config.number) cluster_.config.move_to(chain);
    for (const ChainEntry& chain_entry : chain.entries()) {
      if (!chain_entries_told_.insert(chain_entry.name).second) continue;
      event_buffer_.add(events::group_event(chain_entry, wall_ms()));
      known_ = chain;
    }
    std::erase_if(witnesses_, [&](const auto& entry) { return !cluster_.config.replicas.contains(entry.first); });
    for (const auto& [id, member] : cluster_.config.replicas) witnesses_.try_emplace(id, ReportReader(id));
  }

  void look() {
    if (!client_) {
      for (auto& [id, witness] : witnesses_) witness.heard_at = Clock::now();
      connect();
    }
    follow_group();
    const Clock::time_point end = Clock::now() + StatusPoller::kBetweenLooks;
    std::set<ReplicaId> awaited = ask();
    while (Clock::now() < end) {
      client_->transport().poll(std::chrono::milliseconds(100), [&](ReplicaId from, ByteView frame) {
        if (is_chain_frame(frame)) client_->client().take_about_chain(from, frame);
        else if (awaited.contains(from) && take(from, frame)) awaited.erase(from);
      });
      client_->drive(Clock::now());
      // Each configuration has its own liars. So its reports come after its "group" event, and before the next one.
      if (client_->chain().latest().configuration.number != cluster_.config.number) return tell();
      if (awaited.empty()) tell();
    }
    for (const ReplicaId id : awaited) note_silence(id);
    tell();
    judge();
    // Our key may have been rotated or revoked. A replica that has missed this, or lies, still answers.
    const std::size_t answers = witnesses_.size() - awaited.size();
    const bool is_in_doubt =
        answers == 0 || (answers < cluster_.quorums().quorum && stamp_of(cluster_.cluster_file()) != stamp_);
    if (is_in_doubt && Clock::now() - connected_at_ > 2 * StatusPoller::kSilence) connect();
  }

  std::set<ReplicaId> ask() {
    // This drops the questions that still wait for a replica that is down.
    if (const auto error = client_->transport().renew(servers_of(cluster_.config), cluster_.quorums().weak - 1))
      throw UserError(error->message);
    std::set<ReplicaId> asked;
    const std::optional<ReplicaId> for_suites = max_trusted();
    for (const auto& [id, witness] : witnesses_) {
      client_->transport().send(id,
                                encode_frame(StatusQuery{false, true, witness.testimony.question(id == for_suites)}));
      asked.insert(id);
    }
    return asked;
  }

  // A replica that is up to date, and that the fewest suspect.
  std::optional<ReplicaId> max_trusted() const {
    std::optional<std::tuple<std::size_t, bool, ReplicaId>> best;
    const SequenceNumber reached = status().reached(cluster_.quorums(), &StatusReport::executed);
    for (const auto& [id, witness] : witnesses_) {
      if (!witness.report) continue;
      const auto suspects_it = [&, it = id](const auto& w) {
        return w.second.report && w.second.report->suspects.contains(it);
      };
      const std::tuple<std::size_t, bool, ReplicaId> rank(
          std::ranges::count_if(witnesses_, suspects_it) + (witness.report->byzantine.empty() ? 0 : 1),
          witness.report->executed.plus(AuditRunner::kBusySlotsPerLook) < reached || !witness.report->cut_off.empty(),
          id);
      if (!best || rank < *best) best = rank;
    }
    return best ? std::optional(std::get<ReplicaId>(*best)) : std::nullopt;
  }

  bool take(ReplicaId from, ByteView frame) {
    auto answer = decode_answer_frame(frame);
    auto* const report = answer ? std::get_if<StatusReport>(&*answer) : nullptr;
    if (report == nullptr || report->replica != from) return false;
    Witness& witness = witnesses_.at(from);
    if (!cluster_.config.fault_injection) report->cut_off = report->slowed = {};  // only a liar would name any
    if (report->configuration != cluster_.config.number) report->suspects.clear();
    witness.testimony.take(*report, wall_ms(), untold_);
    report->events.clear();
    witness.report = std::move(*report);
    witness.heard_at = Clock::now();
    witness.is_down = false;
    return true;
  }

  void note_silence(ReplicaId id) {
    const auto found = witnesses_.find(id);
    if (found == witnesses_.end()) return;
    Witness& witness = found->second;
    const bool is_late = Clock::now() - witness.heard_at > StatusPoller::kSilence;
    if (!witness.is_down && !is_late && process_of(cluster_, cluster_.config.replicas.at(id)) != ReplicaProcess::gone)
      return;
    witness.is_down = true;
    witness.report.reset();
    untold_.push_back({"down", wall_ms(), id});
  }

  // In the order in which things happened, as far as the clocks can tell.
  void tell() {
    std::vector<std::size_t> order(untold_.size());
    std::iota(order.begin(), order.end(), 0);
    std::ranges::sort(order, {}, [&](std::size_t i) { return std::pair(untold_[i].ms, i); });
    for (const std::size_t i : order) event_buffer_.add(untold_[i]);
    untold_.clear();
  }

  GroupStatus status() const {
    GroupStatus group;
    for (const auto& [id, witness] : witnesses_) {
      if (witness.report) group.reports.emplace(id, *witness.report);
    }
    return group;
  }

  void judge() {
    const GroupStatus group = status();
    std::set<std::string> strategies;
    for (const auto& [id, report] : group.reports) {
      if (!report.byzantine.empty()) strategies.insert(report.byzantine);
    }
    judge_.look(cluster_, group.reached(cluster_.quorums(), &StatusReport::executed), strategies);
  }

  ClusterDir cluster_;
  EventBuffer& event_buffer_;
  AuditRunner judge_{event_buffer_};
  std::optional<ClusterClient> client_;
  bool is_desk_ = false;
  FileStamp stamp_;  // of cluster.toml
  Clock::time_point connected_at_;
  std::set<Digest> chain_entries_told_;
  std::optional<Chain> known_;  // up to the last of those
  std::map<ReplicaId, Witness> witnesses_;
  std::vector<events::Event> untold_;
  std::string trouble_;  // the last one logged
};

}  // namespace

StatusPoller::StatusPoller(ClusterDir cluster, EventBuffer& event_buffer)
    : thread_([known = std::move(cluster), &event_buffer](const std::stop_token& stop) {
        Watch(known, event_buffer).run(stop);
      }) {}

}  // namespace breakwater::gateway

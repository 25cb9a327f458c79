#include "app/scenario/live_clients.hpp"

#include <fmt/format.h>

#include <utility>

#include "app/admin/stores/store_files.hpp"
#include "booking/command_kind.hpp"
#include "replica/audit/history.hpp"

namespace breakwater::scenario {

namespace {

std::string name_of_client(ClientId id) { return id.value == 0 ? "operator" : fmt::format("desk-{}", id.value); }

// For each slot that some store can replay: the results that it gave to each client.
using LoggedResults = std::map<SequenceNumber, std::set<std::pair<ClientId, Bytes>>>;

void add_logged_results(const ClusterDir& cluster, ReplicaId id, LoggedResults& logged) {
  const auto file = StoreFile::open(cluster, id);
  if (file == nullptr) return;
  audit::Signatures signatures;
  audit::Findings findings;  // the audit reports them
  const auto add = [&](const audit::HistorySlot& slot) {
    if (!slot.answers) return true;
    auto& results = logged[slot.slot.sequence];
    for (const Application::Answer& answer : *slot.answers) {
      for (const Bytes& result : answer.results) results.emplace(answer.request->client, result);
    }
    return true;
  };
  audit::walk_history(file->store(), audit_group(cluster.config, file->store()), signatures, findings, add);
}

}  // namespace

void LiveClients::add_dir(const std::filesystem::path& dir) {
  if (std::ranges::count(dirs_, dir) > 0) return;
  dirs_.push_back(dir);
  for (std::size_t i = 0; i < submissions_.size(); ++i) {
    if (!submissions_[i].is_answered) send(i, dirs_.size() - 1);
  }
}

void LiveClients::submit(ClientId client, const booking::Command& command) {
  submissions_.push_back({client, command, Clock::now()});
  ++unanswered_;
  for (std::size_t dir = 0; dir < dirs_.size(); ++dir) send(submissions_.size() - 1, dir);
}

void LiveClients::send(std::size_t submission, std::size_t dir) {
  const Submission& sent = submissions_[submission];
  const ClientOptions options{dirs_[dir], name_of_client(sent.client), Client::kMaxTimeout, false};
  Client& client = clients_.try_emplace({dir, sent.client}, options).first->second;
  client.send({booking::encode(sent.command)}, Call{fmt::format("scenario-{}", submission)},
              [this, submission, dir](Client::Answer answer) {
                const std::lock_guard lock(mutex_);
                inbox_.push_back({submission, dir, std::move(answer)});
                has_answers_.notify_one();
              });
}

void LiveClients::receive(std::chrono::milliseconds timeout) {
  std::unique_lock lock(mutex_);
  has_answers_.wait_for(lock, timeout, [this] { return !inbox_.empty(); });
  std::vector<Received> answers = std::exchange(inbox_, {});
  lock.unlock();
  for (Received& received : answers) {
    Submission& sent = submissions_[received.submission];
    if (received.answer.status != Client::Status::executed) {
      if (!sent.is_answered) send(received.submission, received.dir);
      continue;
    }
    if (!std::exchange(sent.is_answered, true)) {
      --unanswered_;
      longest_wait_ = std::max(longest_wait_, Clock::now() - sent.since);
    }
    highest_slot_ = std::max(highest_slot_, received.answer.slot);
    if (booking::describe_kind(sent.command).effect != booking::Effect::reads) executed_.push_back(std::move(received));
  }
}

std::chrono::milliseconds LiveClients::take_longest_wait() {
  return std::chrono::ceil<std::chrono::milliseconds>(std::exchange(longest_wait_, {}));
}

std::optional<std::string> LiveClients::answer_without_log(const ClusterDir& cluster) const {
  LoggedResults logged;
  for (const ReplicaId id : cluster.data_dir_ids()) add_logged_results(cluster, id, logged);
  for (const auto& [submission, dir, answer] : executed_) {
    const Submission& sent = submissions_[submission];
    const auto slot = logged.find(answer.slot);
    if (slot == logged.end() || answer.results.empty() || slot->second.contains({sent.client, answer.results.front()}))
      continue;
    return fmt::format("{} accepted an answer to its '{}' for slot {}, and no log has that answer there",
                       name_of_client(sent.client), booking::describe_kind(sent.command).name, answer.slot.value);
  }
  return std::nullopt;
}

}  // namespace breakwater::scenario

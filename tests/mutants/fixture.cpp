#include "tests/mutants/fixture.hpp"

#include <boost/test/unit_test.hpp>
#include <cstdlib>

#include "lab/sim/cluster/rosters.hpp"
#include "lab/trace/step_recorder.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/pbft_config.hpp"

namespace breakwater::testing {

void record_journals(ReplicaId self, const std::vector<std::map<Bytes, Bytes>>& journals) {
  const char* const file = std::getenv("BREAKWATER_STEPS");
  if (file == nullptr) return;
  std::set<ReplicaId> peers{ReplicaId(0), ReplicaId(1), ReplicaId(2), ReplicaId(3)};
  peers.erase(self);
  events::create_steps_file(file, peers);
  std::vector<Record> records;
  for (const auto& journal : journals) {
    for (const auto& [key, value] : journal) records.push_back({Table::journal, key, value});  // votes follow the view
  }
  events::StepRecorder recorder(file, self);
  recorder.on_start({sim::first_configuration({}), {}, SequenceNumber(0)}, 0, SequenceNumber(0));
  recorder.on_write(records, 1);
  recorder.on_durable();
}

Fixture::Fixture(ClusterOptions options)
    : cluster(options), replicas_(options.replicas), log_window_(options.log_window) {
  if (const char* const file = std::getenv("BREAKWATER_STEPS")) events::record_steps(cluster, file);
  cluster.network().filter([this](ReplicaId from, ReplicaId to, const Message& message) {
    note(from, message);
    return !filter_ || filter_(from, to, message);
  });
}

void Fixture::note(ReplicaId from, const Message& message) {
  const auto* m = dynamic_cast<const StatementMessage*>(&message);
  if (m == nullptr || m->sender() != from || !seen_.insert(m->header).second) return;
  if (const auto* v = dynamic_cast<const ViewChange*>(m)) {
    sent_.push_back(std::make_shared<ViewChange>(*v));
  } else if (const auto* p = dynamic_cast<const Prepare*>(m)) {
    sent_.push_back(std::make_shared<Prepare>(*p));
  } else if (const auto* pp = dynamic_cast<const PrePrepare*>(m)) {
    sent_.push_back(std::make_shared<PrePrepare>(*pp));
  } else {
    sent_.push_back(std::make_shared<Commit>(m->header));  // for other kinds, only the statement matters
  }
}

BatchPtr Fixture::batch(std::uint32_t client, std::uint64_t number) {
  const booking::Reserve command{{{"V"}, std::nullopt, "A"}, std::to_string(number)};
  return make_batch(AgreedTime(sim::kEpochUs + cluster.now_ms() * 1000),
                    {cluster.clients().make_signed_request(client, 1, command)});
}

SignedStatement Fixture::sign(StatementKind kind, std::uint32_t byzantine_id, std::uint64_t view,
                              std::uint64_t sequence, const Digest& digest) {
  const Config config = testing::simulated_config(cluster, byzantine_id);
  const Statement s{
      kind,  config.cluster, config.signatory(ReplicaId(byzantine_id)), ViewNumber(view), SequenceNumber(sequence),
      digest};
  return {s, cluster.host(byzantine_id).signer().sign(s)};
}

void Fixture::send_as(std::uint32_t byzantine_id, const std::vector<std::uint32_t>& to, const MessagePtr& message) {
  for (const std::uint32_t id : to) cluster.network().inject(ReplicaId(byzantine_id), ReplicaId(id), message);
}

std::shared_ptr<const ViewChange> Fixture::view_change(std::uint32_t byzantine_id, std::uint64_t view,
                                                       std::uint64_t low, ViewChange::Body body) {
  Bytes encoded = encode_body(body);
  const Digest digest = view_change_body_digest(encoded);
  return std::make_shared<ViewChange>(sign(StatementKind::view_change, byzantine_id, view, low, digest),
                                      std::move(body), std::move(encoded));
}

std::shared_ptr<const NewView> Fixture::new_view(std::uint32_t byzantine_id, std::uint64_t view,
                                                 std::vector<ViewChangePtr> view_changes,
                                                 const std::vector<Digest>& o) {
  NewView::Body body{std::move(view_changes), {}};
  for (std::size_t i = 0; i < o.size(); ++i) {
    body.pre_prepares.push_back(sign(StatementKind::pre_prepare, byzantine_id, view, i + 1, o[i]));
  }
  Bytes encoded = encode_body(body);
  const Digest digest = new_view_body_digest(encoded);
  return std::make_shared<NewView>(sign(StatementKind::new_view, byzantine_id, view, 0, digest), std::move(body),
                                   std::move(encoded));
}

void Fixture::check_safe_and_live(std::uint64_t limit_ms) {
  std::string problem = violation();
  clear_filter();
  const bool is_live = problem.empty() && settles(limit_ms);
  cluster.run_for(1000);  // lets the last decisions reach the archives
  if (problem.empty()) problem = violation();
  if (problem.empty() && !is_live) problem = "liveness: not all clients are answered";
  if (!problem.empty()) BOOST_ERROR("violated: " << problem);
}

}  // namespace breakwater::testing

// A cluster in which a test plays the liars itself, and oracles that share nothing with what a mutant may have changed.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "lab/sim/cluster/cluster.hpp"
#include "pbft/messages.hpp"

namespace breakwater::testing {

using namespace pbft;
using sim::Cluster;
using sim::ClusterOptions;

// With BREAKWATER_STEPS, a Fixture records its steps in that file. This does the same for copies of the journal of
// a single engine in a group of four, oldest first. The test plays its peers, so they all count as liars.
void record_journals(ReplicaId self, const std::vector<std::map<Bytes, Bytes>>& journals);

class Fixture {
 public:
  // A liar with the strategy kScripted sends nothing by itself. The test speaks for it.
  static constexpr const char* kScripted = "silent";
  explicit Fixture(ClusterOptions options);

  Cluster cluster;
  std::vector<Request> vouched;  // their clients sent authenticators, so any signature is acceptable

  // Chooses which messages the network carries. Every sent message is recorded, whether it is carried or not.
  void set_filter(sim::Network::Filter filter) { filter_ = std::move(filter); }
  void clear_filter() { filter_ = nullptr; }

  // --- clients
  std::size_t open_voyage() { return cluster.clients().submit(0, booking::Open{"V", "A", 20, {}}); }
  std::size_t reserve(std::uint32_t client, std::uint64_t number) {
    return cluster.clients().submit(client, booking::Reserve{{{"V"}, std::nullopt, "A"}, std::to_string(number)});
  }
  bool settles(std::uint64_t limit_ms = 60'000) {
    return cluster.run_until([&] { return cluster.all_answered(); }, limit_ms);
  }
  // A batch with one honest request.
  BatchPtr batch(std::uint32_t client, std::uint64_t number);

  // --- what a liar says
  SignedStatement sign(StatementKind kind, std::uint32_t byzantine_id, std::uint64_t view, std::uint64_t sequence,
                       const Digest& digest);
  void send_as(std::uint32_t byzantine_id, const std::vector<std::uint32_t>& to, const MessagePtr& message);
  std::shared_ptr<const ViewChange> view_change(std::uint32_t byzantine_id, std::uint64_t view, std::uint64_t low,
                                                ViewChange::Body body);
  std::shared_ptr<const NewView> new_view(std::uint32_t byzantine_id, std::uint64_t view,
                                          std::vector<ViewChangePtr> view_changes, const std::vector<Digest>& o);
  // The last message of this type that `sender` sent in `view`; null when there was none.
  template <class M>
  std::shared_ptr<const M> last_sent(std::uint32_t sender, std::uint64_t view) const {
    for (auto it = sent_.rbegin(); it != sent_.rend(); ++it) {
      const auto m = std::dynamic_pointer_cast<const M>(*it);
      if (m != nullptr && m->sender() == ReplicaId(sender) && m->view() == ViewNumber(view)) return m;
    }
    return nullptr;
  }

  // --- verdict
  // The first property that the correct replicas or the answers to clients violate. Empty if all properties hold.
  std::string violation();
  // Lets the network carry everything again. Then checks violation(), and that all clients are answered (liveness). A
  // failure becomes an error of the running test: "violated: ...".
  void check_safe_and_live(std::uint64_t limit_ms = 60'000);

 private:
  void note(ReplicaId from, const Message& message);
  std::string contradictions() const;
  std::string journals();
  std::string suspicions();
  std::string decisions();
  std::string answers() const;
  bool is_correct(std::uint32_t id) const { return !cluster.options().is_byzantine(id); }

  std::uint32_t replicas_;
  std::uint64_t log_window_;
  sim::Network::Filter filter_;
  std::vector<std::shared_ptr<const StatementMessage>> sent_;  // own statements of each replica, each once
  std::set<SignedStatement> seen_;
  std::map<SequenceNumber, BatchPtr> log_;  // what correct replicas decided
};

}  // namespace breakwater::testing

// Helpers for the Raft column of the hazards table: groups with a liar, and worlds with one kind of fault.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "lab/raft/oracles.hpp"
#include "lab/scenario/draw/draw.hpp"
#include "lab/scenario/simulate.hpp"
#include "raft/messages.hpp"

namespace breakwater::hazards {

using Strategies = std::map<std::uint32_t, std::string>;

// One group, the oracles that watch its correct replicas, and a test that may speak for the liar. One thread.
class RaftFixture {
 public:
  explicit RaftFixture(Strategies strategies = {}, std::uint32_t replicas = 3, std::uint64_t seed = 1);

  sim::Cluster world;
  sim::RaftOracles oracles;

  // Opens suites S11 and S12 on voyage V.
  void open();
  std::size_t reserve(std::uint32_t client, std::uint64_t booking, const std::string& suite = "S12");
  bool answered(std::uint64_t limit_ms = 30'000);
  bool waits_until_leads(std::uint32_t id);
  std::vector<std::uint32_t> correct() const;
  // Sends a message from the liar to all replicas at once.
  void broadcast_as(std::uint32_t byzantine_id, const MessagePtr& message);

  // What one replica's archive holds, by slot.
  std::vector<raft::ArchivedEntry> archive(std::uint32_t id);
  // The bookings that hold `suite` when each correct replica's log is applied to a separate machine.
  std::set<booking::BookingId> buyers_of(const std::string& suite);

 private:
  std::uint32_t replicas_;
};

// The first of 1,000 seeds whose world of three replicas violates `property`, or 0 if there is none.
std::uint64_t first_seed_that_violates(const std::string& property, const Strategies& strategies,
                                       scenario::Profile profile = scenario::Profile::calm);

// Runs swarm worlds without liars, in which only these kinds of fault begin and end. Fails the test case if a property
// is violated, or if no fault took effect.
void expect_worlds_hold(const std::vector<fault::Fault>& kinds, std::uint32_t replicas, bool bad_network = false);

}  // namespace breakwater::hazards

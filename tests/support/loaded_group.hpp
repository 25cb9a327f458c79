// A busy group, for tests of how a backup monitors its primary.
#pragma once

#include <boost/test/unit_test.hpp>

#include "tests/support/engine_rig.hpp"

namespace breakwater::testing {

// A group under an even load, as one backup sees it: four requests a slot, a slot in ten ticks.
class LoadedGroup {
 public:
  EngineRig rig{1};
  std::uint64_t slots = 0;

  LoadedGroup() {
    for (int i = 0; i < 30; ++i) {
      decide(load(slots + 1));
      rig.tick(10);
    }
    BOOST_REQUIRE(rig.sent_of<ViewChange>().empty());
  }
  BatchPtr load(std::uint64_t which, RequestPtr one_more = nullptr) const {
    std::vector<RequestPtr> requests;
    for (std::uint64_t i = 0; i < 4; ++i) requests.push_back(rig.request(1, which * 10 + i));
    if (one_more) requests.push_back(one_more);
    return make_batch(AgreedTime(EngineRig::kNowUs), requests);
  }
  // Request `number` of each of 24 clients.
  std::vector<RequestPtr> one_of_each(std::uint64_t number) const {
    std::vector<RequestPtr> requests;
    for (std::uint32_t client = 10; client < 34; ++client) requests.push_back(rig.request(client, number));
    return requests;
  }
  // The primary proposes them in the next slot.
  BatchPtr propose_one_of_each(std::uint64_t number) {
    BatchPtr batch = make_batch(AgreedTime(rig.now_us), one_of_each(number));
    rig.step(rig.pre_prepare(0, slots + 1, batch));
    return batch;
  }
  void decide(const BatchPtr& batch, bool fed = false) {
    ++slots;
    if (fed) rig.step(rig.decided(3, 0, slots, batch));
    else rig.decide(0, slots, batch);
    if (slots % rig.config.checkpoint_interval != 0) return;
    for (const std::uint32_t id : {0u, 2u, 3u}) {
      rig.step(rig.checkpoint(id, slots, rig.root_of(SequenceNumber(slots))));
    }
  }
  bool has_started_view_change() const { return !rig.sent_of<ViewChange>().empty(); }
  // Ticks until the backup leaves its primary, at most `limit` times, and returns the count. Calls `step` before each
  // tick.
  template <class Step>
  std::uint64_t ticks_until_view_change(std::uint64_t limit, const Step& step) {
    std::uint64_t ticks = 0;
    for (; !has_started_view_change() && ticks < limit; ++ticks) {
      step(ticks);
      rig.tick();
    }
    return ticks;
  }
};

}  // namespace breakwater::testing

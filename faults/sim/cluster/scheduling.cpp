// How a simulated replica spends the time of its processor.
#include "faults/sim/cluster/cluster.hpp"

namespace breakwater::sim {

void Cluster::attach_processor(Node& node) {
  auto& queue = node.processor->queue();
  queue.on_drop = [&node](RejectReason reason) {
    if (node.replica != nullptr) node.replica->count_rejected(reason);
  };
  node.replica->on_execute = [&node, &queue, observe = node.replica->on_execute](const auto& slot,
                                                                                 const auto& answers) {
    queue.executed(slot.batch, node.protocol->quorums());
    for (const Application::Answer& a : answers) {
      if (a.verdict == SessionVerdict::fresh) queue.executed(*a.request, a.work);
    }
    if (observe) observe(slot, answers);
  };
}

void Cluster::enqueue_input(Node& node, const Principal& principal, std::size_t bytes, std::function<void()> input) {
  if (!node.processor) return input();
  node.processor->accept(principal, bytes, std::move(input), now_ns());
  serve(node);
}

// Serves the waiting input as soon as the processor is free.
void Cluster::serve(Node& node) {
  Processor& processor = *node.processor;
  if (node.replica != nullptr && node.tick_is_due && !processor.is_busy(now_ns())) tick(node);
  processor.run(now_ns(), [&](const Processor::Input& input) { return node.replica == nullptr ? 0 : cost_of(input); });
  if (node.is_serve_scheduled || (!processor.has_input() && !node.tick_is_due)) return;
  node.is_serve_scheduled = true;
  at(std::max(now_ms_ + 1, processor.busy_until_ns() / 1'000'000), [this, &node] {
    node.is_serve_scheduled = false;
    serve(node);
  });
}

void Cluster::tick(Node& node) {
  node.tick_is_due = false;
  const AgreedTime wall_clock(wall_clock_us(node));
  if (observer_ != nullptr && !is_byzantine(node.id.value)) observer_->reads_clock(wall_clock);
  const std::uint64_t cost = cost_of([&] {
    node.replica->verify_deferred(*node.authenticator);
    node.reconfigurator->tick(wall_clock);
    if (options_.may_change) poll_for_chain(node);
    run_effects(node);
  });
  if (node.processor) node.processor->spend(now_ns(), cost);
  if (node.processor && node.replica != nullptr)
    node.processor->queue().is_behind = node.replica->status().fetches_state || node.replica->is_paused();
  if (node.replica != nullptr && !node.protocol->signs_replies() && node.replica->status().old_copy) {
    ++counts_["old-copy-refused"];
    node.lost = node.was_rolled_back;  // otherwise stopping is a violation
    stop(node, "it takes its store for an old copy");
  }
  if (observer_ != nullptr && node.replica != nullptr && !is_byzantine(node.id.value)) {
    observer_->ticked(node.id, *node.replica);
  }
}

}  // namespace breakwater::sim

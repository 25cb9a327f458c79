#include "lab/sim/cluster/caller.hpp"

#include <fmt/format.h>

namespace breakwater::sim {

LateCall draw_late_call(ReplicaId replica, std::uint64_t seed, std::uint64_t now_ms) {
  using namespace booking;
  Random random(seed);
  const BookingId id = fmt::format("late-{}", now_ms);
  const std::uint64_t number = random.between(1, 24);  // of a drawn booking, which usually belongs to this client
  const Target target{{"V"}, std::nullopt, "A"};
  LateCall call{static_cast<std::uint32_t>(1 + number % kDesks), Reserve{target, id}};
  call.key = fmt::format("key-{}", random.below(4));  // few, so that calls and clients sometimes share one
  call.holder = static_cast<LateCall::Holder>(random.below(4));
  call.replica = replica.value;
  call.held_ms = random.below(5000);
  call.retry_ms = random.between(100, 1500);
  if (random.percent(60)) call.timeout_ms = random.between(50, 4000);
  call.fills_table = random.percent(8);
  switch (random.below(5)) {
    case 0:  // a PUT without a key, and then a DELETE
      call.key.clear();
      call.command = Reserve{target, id, {.unless_cancelled = true}};
      call.next = Cancel{id, {}, true};
      break;
    case 1:
      call.command = ChangeSuite{std::to_string(number), {}, fmt::format("A-{}", random.between(1, 7))};
      call.next = Confirm{std::to_string(number)};
      break;
    case 2:
      call.command = Hold{target, id, 2};
      call.next = Prolong{id, 3};
      break;
    default: call.next = Cancel{id};
  }
  return call;
}

Caller::Caller(Context& context, Clients& clients, LateCall call)
    : context_(context),
      clients_(clients),
      call_(std::move(call)),
      start_ms_(context.now_ms()),
      first_commands_(make_attempt()) {
  if (call_.fills_table) fill_table();
  if (call_.holder == LateCall::Holder::byzantine_replica && context_.options.byzantine.empty())
    call_.holder = LateCall::Holder::network;
  if (call_.holder == LateCall::Holder::proxy) return;
  first_ = clients_.submit_anew(call_.client, first_commands_, start_ms_ + call_.held_ms);
}

std::vector<Bytes> Caller::make_attempt() const {
  CallHeader header{.key = call_.key};
  if (call_.timeout_ms > 0) header.deadline = AgreedTime(kEpochUs + 1000 * (context_.now_ms() + call_.timeout_ms));
  return {encode(header), booking::encode(call_.command)};
}

// Fills this client's half of the idempotency table. Under the lowest setting, that holds about 220 such calls.
void Caller::fill_table() {
  for (int request = 0; request < 2; ++request) {
    std::vector<Bytes> commands;
    while (commands.size() < kMaxCommandsPerRequest) {
      commands.push_back(encode(CallHeader{.key = fmt::format("{}-{}-{}", start_ms_, request, commands.size())}));
      commands.push_back(booking::encode(booking::Confirm{"none"}));
    }
    clients_.submit_commands(call_.client, commands);
  }
}

void Caller::act() {
  if (is_done_) return;
  const std::uint64_t elapsed_ms = context_.now_ms() - start_ms_;
  if (!first_request_ && first_) {
    first_request_ = clients_.submission(*first_).request;
    if (first_request_ && call_.holder == LateCall::Holder::paused_replica)
      clients_.send_request(first_request_, ReplicaId(call_.replica));
  }
  if (!is_released_ && elapsed_ms >= call_.held_ms) release();
  if (!second_ && elapsed_ms >= call_.retry_ms) second_ = clients_.submit_commands(call_.client, make_attempt());
  if (!second_ || clients_.submission(*second_).is_open) return;
  if (call_.next) clients_.submit(call_.client, *std::exchange(call_.next, std::nullopt));
  is_done_ = is_released_ && !clients_.submission(*first_).is_open;
  if (is_done_) count_effects();
}

void Caller::release() {
  is_released_ = true;
  if (call_.holder == LateCall::Holder::proxy) first_ = clients_.submit_commands(call_.client, first_commands_);
  for (std::uint32_t id = 0; first_request_ && id < context_.options.hosts(); ++id) {
    if (call_.holder == LateCall::Holder::network ||
        (call_.holder == LateCall::Holder::byzantine_replica && context_.options.is_byzantine(id)))
      clients_.send_request(first_request_, ReplicaId(id));
  }
}

void Caller::count_effects() {
  constexpr const char* kHolders[] = {"proxy", "network", "paused-replica", "liar"};
  const Submission &first = clients_.submission(*first_), &second = clients_.submission(*second_);
  if (!first.status || !second.status) return;
  if (first.status == CallStatus::deadline_passed) ++context_.counts["deadline-passed"];
  if (second.status == CallStatus::table_full) ++context_.counts["call-table-full"];
  if (first.sequence <= second.sequence) return;
  context_.count("late-attempt");
  context_.count(fmt::format("late-attempt-from-{}", kHolders[static_cast<std::size_t>(call_.holder)]));
  if (first.result && first.result->reason == booking::Reason::booking_cancelled)
    context_.count("late-attempt-at-tombstone");
}

}  // namespace breakwater::sim

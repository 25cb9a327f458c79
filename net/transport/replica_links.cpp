#include "net/transport/replica_links.hpp"

#include "core/mutant.hpp"

namespace breakwater {

namespace {
using std::chrono::milliseconds;
using std::chrono::nanoseconds;
constexpr milliseconds kFloodPause = std::chrono::ceil<milliseconds>(nanoseconds(TokenBuckets::kRefillTime));
}  // namespace

std::optional<TransportError> ReplicaLinks::open(ClientTransportConfig config, Bytes ping, Clock::time_point now) {
  close();
  forget_all_but(config.servers);
  ping_ = std::move(ping);
  auto opened = open_transport_(std::move(config));
  if (!opened) return opened.error();

  transport_ = std::move(*opened);
  for (const auto& [id, until] : paused_until_) {
    if (now < until) transport_->replace_link(id, std::chrono::ceil<milliseconds>(until - now));
  }
  return std::nullopt;
}

void ReplicaLinks::close() {
  transport_.reset();
  watch_ = {};
  watched_ = ended_ = reopened_ = {};
}

std::optional<TransportError> ReplicaLinks::renew(Servers servers, Bytes ping) {
  forget_all_but(servers);
  ping_ = std::move(ping);
  return transport_->renew(std::move(servers));
}

// A replica that takes over the id of a Byzantine one must not inherit its debt.
void ReplicaLinks::forget_all_but(const Servers& next) {
  for (const auto& [id, server] : servers_) {
    if (next.contains(id) && next.at(id) == server) continue;
    buckets_.forget(Principal::of(id));
    paused_until_.erase(id);
  }
  servers_ = next;
}

void ReplicaLinks::poll(Clock::time_point now, milliseconds timeout, const Handler& handler) {
  const auto on_frame = [&](ReplicaId from, ByteView frame) { take(from, frame, now, handler); };
  transport_->poll(timeout, std::cref(on_frame));  // a reference spares std::function an allocation
  for (const auto& [sender, bytes] : transport_->take_overhead()) charge(ReplicaId(sender.id), {bytes}, now);
  watch(now);
}

void ReplicaLinks::take(ReplicaId from, ByteView frame, Clock::time_point now, const Handler& handler) {
  watch_.answered(from, now);
  if (mutant(Mutant::client_reads_all)) return static_cast<void>(handler(from, frame));

  WorkMeter meter;
  if (buckets_.is_empty(Principal::of(from), nanoseconds(now.time_since_epoch()).count())) {
    throttled_.set(from.value);
    ++dropped_frames_;
  } else if (handler(from, frame) == Outcome::progress) {
    return;
  }

  // A dropped frame is charged too, because receiving it was work.
  charge(from, InputWork::measured(frame.size(), meter), now);
}

void ReplicaLinks::charge(ReplicaId sender, const InputWork& work, Clock::time_point now) {
  if (!buckets_.drain(Principal::of(sender), work.price(), nanoseconds(now.time_since_epoch()).count())) return;
  paused_until_[sender] = now + kFloodPause;
  ended_.set(sender.value);
  transport_->replace_link(sender, kFloodPause);
}

void ReplicaLinks::watch(Clock::time_point now) {
  watched_ = open_links();
  reopened_ |= ended_ & watched_;
  ended_ &= ~watched_;

  const LinkWatch::Actions actions = watch_.check(watched_, now);
  if (actions.ping.none() && actions.replace.none()) return;
  for (const auto& [id, server] : servers_) {
    if (actions.ping[id.value]) send(id, ping_);
    if (actions.replace[id.value]) transport_->replace_link(id, {});
  }
  ended_ |= actions.replace;
}

void ReplicaLinks::refund(TokenBuckets::Time tokens) {
  for (const auto& [id, server] : servers_) buckets_.refill(Principal::of(id), tokens);
}

}  // namespace breakwater

#include "faults/sim/cluster/search_adversary.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "breakwater/booking.hpp"
#include "crypto/batch.hpp"
#include "faults/sim/cluster/cluster.hpp"
#include "faults/sim/cluster/message_bytes.hpp"

namespace breakwater::sim {

namespace {

using pbft::MessageKind;

constexpr std::size_t kBytesPerTick = 40'000;  // 4 MB a second, to each replica
constexpr std::size_t kMaxPerTick = 400;       // messages to each replica; the liar has to build them
constexpr std::uint32_t kTriesPercent = 20;    // random choices; the rest use the costliest attack
constexpr std::uint32_t kClient = Cluster::kDesks + 2;
constexpr std::size_t kSizes[] = {1, 16, 256};
constexpr std::size_t kCommandKinds = std::variant_size_v<booking::Command>;
constexpr std::size_t kRequestsKept = 256;

template <std::size_t... I>
booking::Command command_of(std::size_t kind, std::index_sequence<I...>) {
  using Make = booking::Command (*)();
  static constexpr Make kMakers[] = {[] { return booking::Command(std::in_place_index<I>); }...};
  return kMakers[kind]();
}

}  // namespace

SearchAdversary::SearchAdversary(Cluster& world, ReplicaId self, std::uint64_t seed)
    : world_(world),
      self_(self),
      random_(seed ^ 0xc057),
      byzantine_signer_(world.config(self.value), world.signer(self.value)) {
  for (const std::size_t size : kSizes) {
    for (std::size_t kind = 1; kind <= pbft::kMessageKinds; ++kind) {
      for (const bool signed_well : {true, false}) arms_.push_back({false, kind, size, signed_well});
    }
    for (std::size_t kind = 0; kind < kCommandKinds; ++kind) arms_.push_back({true, kind, size, true});
  }
}

void SearchAdversary::observe_message(const MessagePtr& message) {
  const auto* m = dynamic_cast<const pbft::PbftMessage*>(message.get());
  if (m == nullptr) return;
  last_seen_[m->kind()] = message;
  if (const auto* s = dynamic_cast<const pbft::StatementMessage*>(m);
      s != nullptr && s->kind() == MessageKind::commit) {
    view_ = std::max(view_, s->view());
    highest_ = std::max(highest_, s->sequence());
  }
  if (const auto* vote = dynamic_cast<const pbft::Prepare*>(m)) gather(*vote);
  if (const auto* proposal = dynamic_cast<const pbft::PrePrepare*>(m); proposal != nullptr && proposal->batch) {
    for (const RequestPtr& request : proposal->batch->requests) {
      if (requests_.size() < kRequestsKept) requests_.push_back(request);
      else requests_[random_.below(kRequestsKept)] = request;
    }
  }
}

// Builds genuine certificates from the votes of others. A replica cannot reject them without reading them.
void SearchAdversary::gather(const pbft::Prepare& vote) {
  pbft::PreparedCertificate& certificate = certificates_[vote.sequence()];
  if (certificate.prepares.entries.empty() || certificate.digest() != vote.digest() ||
      certificate.view() != vote.view()) {
    certificate = {vote.answered(), {without_signer(vote.header.statement), {}}};
  }
  std::vector<Certificate::Entry>& entries = certificate.prepares.entries;
  const bool is_known = std::ranges::any_of(entries, [&](const auto& e) { return e.signer == vote.sender(); });
  if (is_known || entries.size() + 1 >= world_.quorums().quorum) return;
  entries.push_back({vote.sender(), vote.header.signature});
  std::ranges::sort(entries, {}, &Certificate::Entry::signer);
  while (certificates_.size() > 64) certificates_.erase(certificates_.begin());
}

std::size_t SearchAdversary::choose() {
  if (random_.percent(kTriesPercent)) return random_.below(arms_.size());
  return static_cast<std::size_t>(std::ranges::max_element(arms_, {}, &Arm::cost_per_byte) - arms_.begin());
}

void SearchAdversary::act() {
  std::size_t bytes = 0;
  for (std::size_t i = 0; i < kMaxPerTick && bytes < kBytesPerTick; ++i) {
    Arm& arm = arms_[choose()];
    const std::uint64_t before = arm.bytes;
    if (arm.is_command) send_command(arm);
    else send_message(arm);
    bytes += arm.bytes - before;
  }
}

void SearchAdversary::send_message(Arm& arm) {
  const MessagePtr message = make(arm);
  ++arm.sent;
  arm.bytes += message == nullptr ? 1000 : message_bytes(*message);  // a message that it cannot build yet scores low
  if (message == nullptr) return;
  for (std::uint32_t id = 0; id < world_.replicas(); ++id) {
    if (ReplicaId(id) == self_) continue;
    world_.inject(self_, ReplicaId(id), message, random_.between(1, 10),
                  [&arm](std::uint64_t ns) { arm.cost_ns += ns; });
  }
}

void SearchAdversary::send_command(Arm& arm) {
  const RequestPtr request = make_request_of(arm.size, arm.kind);
  ++arm.sent;
  arm.bytes += request->body.size() + 100;
  for (std::uint32_t id = 0; id < world_.replicas(); ++id) {
    world_.send_request(request, ReplicaId(id), ClientId(kClient), [&arm](std::uint64_t ns) { arm.cost_ns += ns; });
  }
}

SignedStatement SearchAdversary::sign(const Arm& arm, StatementKind kind, ViewNumber view, SequenceNumber n,
                                      const Digest& digest) {
  SignedStatement out = byzantine_signer_.sign(kind, view, n, digest);
  if (!arm.signed_well) out.signature = adversary::ByzantineSigner::invalid_signature();
  return out;
}

RequestPtr SearchAdversary::make_request_of(std::size_t commands, std::size_t kind) {
  booking::Command command = command_of(kind, std::make_index_sequence<kCommandKinds>());
  if (auto* show = std::get_if<booking::Show>(&command)) show->voyage = "V";
  return world_.make_signed_request(kClient, next_number_++, std::vector<Bytes>(commands, booking::encode(command)));
}

BatchPtr SearchAdversary::make_batch_of(std::size_t requests) {
  std::vector<RequestPtr> chosen;
  for (std::size_t i = 0; i < std::min(requests, requests_.size()); ++i) chosen.push_back(requests_[i]);
  if (chosen.empty()) return nullptr;
  return make_batch(AgreedTime(Cluster::kEpochUs + world_.now_ms() * 1000), std::move(chosen));
}

MessagePtr SearchAdversary::make_view_change(const Arm& arm) {
  pbft::ViewChange::Body body;
  for (const auto& [n, certificate] : certificates_) {
    if (body.prepared.size() == arm.size) break;
    if (certificate.prepares.entries.size() + 1 == world_.quorums().quorum) body.prepared.push_back(certificate);
  }
  Bytes encoded = encode_body(body);
  const SignedStatement header = sign(arm, StatementKind::view_change, view_.plus(next_view_++), SequenceNumber(0),
                                      pbft::view_change_body_digest(encoded));
  return std::make_shared<pbft::ViewChange>(header, std::move(body), std::move(encoded));
}

MessagePtr SearchAdversary::make_status(const Arm& arm) {
  auto status = std::make_shared<pbft::Status>(self_);
  status->view = random_.percent(50) ? view_ : ViewNumber(0);
  status->view_changing = random_.percent(50);
  status->decided = SequenceNumber(random_.below(highest_.value));
  for (std::size_t i = 0; i < arm.size; ++i) status->wanted_batches.push_back(adversary::random_digest(random_));
  return status;
}

// Builds a message of this kind that the message table allows. Returns null while the liar knows too little for that.
MessagePtr SearchAdversary::make(const Arm& arm) {
  const auto kind = static_cast<MessageKind>(arm.kind);
  const SequenceNumber n = highest_.plus(random_.below(8));
  const Digest digest = adversary::random_digest(random_);
  switch (kind) {
    case MessageKind::pre_prepare: {
      const BatchPtr batch = make_batch_of(arm.size);
      if (batch == nullptr) return nullptr;
      return std::make_shared<pbft::PrePrepare>(sign(arm, StatementKind::pre_prepare, view_, n, batch->digest), batch);
    }
    case MessageKind::prepare: {
      const SignedStatement vote = sign(arm, StatementKind::prepare, view_, n, digest);
      const pbft::Config& config = world_.config(self_.value);
      return std::make_shared<pbft::Prepare>(vote, config.signatory(config.primary_of(view_)),
                                             adversary::ByzantineSigner::invalid_signature());
    }
    case MessageKind::commit: return std::make_shared<pbft::Commit>(sign(arm, StatementKind::commit, view_, n, digest));
    case MessageKind::checkpoint:
      return std::make_shared<pbft::Checkpoint>(
          sign(arm, StatementKind::checkpoint, ViewNumber(0), SequenceNumber(8 * (1 + random_.below(1000))), digest));
    case MessageKind::view_change: return make_view_change(arm);
    case MessageKind::view_change_header:
      return std::make_shared<pbft::ViewChangeHeader>(
          sign(arm, StatementKind::view_change, view_.plus(next_view_++), SequenceNumber(0), digest));
    case MessageKind::stable_checkpoint: {  // only its own vote can be genuine
      const SequenceNumber far(world_.config(self_.value).checkpoint_interval * (n.value + 1));
      const SignedStatement own = sign(arm, StatementKind::checkpoint, ViewNumber(0), far, digest);
      Certificate votes{without_signer(own.statement), {}};
      for (std::uint32_t id = 0; id < world_.quorums().n; ++id) votes.entries.push_back({ReplicaId(id), own.signature});
      return std::make_shared<pbft::StableCheckpoint>(self_, std::move(votes));
    }
    case MessageKind::status: return make_status(arm);
    case MessageKind::relayed_request:
      return std::make_shared<pbft::RelayedRequest>(self_, make_request_of(arm.size, random_.below(kCommandKinds)));
    case MessageKind::batch_body: {
      const BatchPtr batch = make_batch_of(arm.size);
      return batch == nullptr ? nullptr : std::make_shared<pbft::BatchBody>(self_, batch);
    }
    case MessageKind::proof:
      return std::make_shared<pbft::Proof>(self_, sign(arm, StatementKind::commit, view_, n, digest),
                                           sign(arm, StatementKind::commit, view_, n, {}), Bytes{});
    default: {  // for these kinds, it can only repeat the messages of others
      const auto last_seen = last_seen_.find(kind);
      return last_seen == last_seen_.end() ? nullptr : last_seen->second;
    }
  }
}

std::vector<SearchAdversary::Finding> SearchAdversary::findings() const {
  std::vector<Finding> out;
  for (const Arm& arm : arms_) {
    if (arm.cost_ns == 0) continue;
    std::string what = arm.is_command ? fmt::format("command {}", arm.kind)
                                      : fmt::format("message {}{}", arm.kind, arm.signed_well ? "" : ", badly signed");
    out.push_back({fmt::format("{}, size {}", what, arm.size), arm.cost_per_byte(), arm.sent});
  }
  std::ranges::sort(out, std::greater{}, &Finding::ns_per_byte);
  return out;
}

}  // namespace breakwater::sim

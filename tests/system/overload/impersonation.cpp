// Attackers that take a replica's place and use its keys.
#include <set>

#include "bench/workload.hpp"
#include "core/engine/pull.hpp"
#include "node/host/shared_settings.hpp"
#include "pbft/codec/codec.hpp"
#include "tests/system/overload/attacker.hpp"
#include "tests/system/overload/randomized_signature.hpp"

namespace breakwater::overload {

namespace {

// The base of both attackers. It holds the connections of the last replica.
class Impersonator : public Attacker {
 public:
  explicit Impersonator(const ClusterDir& cluster)
      : Attacker(cluster), self_(cluster.config.replicas.rbegin()->second), keys_(keys_of(cluster)) {
    ReplicaTransportConfig config;
    config.keys = {self_.transport_key, keys_.transport};
    config.bind_replicas = tcp_endpoint(self_.host, self_.replica_port);
    config.bind_clients = tcp_endpoint(self_.host, self_.client_port);
    for (const auto& [id, peer] : cluster.config.replicas) {
      if (id == self_.id) continue;
      config.peers[id] = {tcp_endpoint(peer.host, peer.replica_port), peer.transport_key};
      peers_.push_back(id);
    }
    config.limits = with_tiny_buffers(cluster).config.limits;
    config.settings_checksum = checksum_for_peers(cluster.config);
    auto opened = ReplicaTransport::prepare(std::move(config));
    if (!opened) throw UserError(opened.error().message);
    transport_ = std::move(*opened);
    if (const auto error = transport_->listen()) throw UserError(error->message);
    let_peers_in();
  }

 protected:
  void broadcast(const Bytes& frame) {
    for (const ReplicaId peer : peers_) {
      count_request(frame.size());
      transport_->send(peer, frame);
    }
    transport_->flush();
  }
  // Messages are received, and new peers are admitted, only during this call.
  void listen(std::chrono::milliseconds timeout, std::size_t frames, const ReplicaTransport::ReplicaHandler& handler) {
    transport_->poll(timeout, frames, handler, [](const FromClient&, ByteView) {});
  }
  const Member& self() const { return self_; }
  const SecretKeys& keys() const { return keys_; }

 private:
  static SecretKeys keys_of(const ClusterDir& cluster) {
    const auto keys = load_secret_keys(cluster.replica_dir(cluster.config.replicas.rbegin()->first) / "key");
    if (!keys) throw UserError(keys.error().message);
    return *keys;
  }
  void let_peers_in() {
    const auto deadline = ClientProxy::Clock::now() + kPatience;
    std::set<ReplicaId> connected;
    while (connected.size() < peers_.size() && ClientProxy::Clock::now() < deadline) {
      listen(std::chrono::milliseconds(10), 1,
             [&](const FromReplica& from, ByteView) { connected.insert(from.replica); });
    }
    if (connected.size() < peers_.size()) throw UserError("the other replicas did not connect to the attacker");
  }

  const Member self_;
  const SecretKeys keys_;
  std::vector<ReplicaId> peers_;
  std::unique_ptr<ReplicaTransport> transport_;
};

// Sends a status in each tick that makes every peer read and send a full window of archived slots. The slots are large,
// because a desk filled them earlier. The attacker never reads them, so they stay in the peers' memory.
class FarBehind final : public Impersonator {
 public:
  FarBehind(const ClusterDir& cluster, const std::string& desk)
      : Impersonator(cluster), rate_(1000.0 / cluster.config.protocol.tick_ms) {
    pbft::Status status(self().id);  // of view 0
    status.decided = SequenceNumber(fill_slots(cluster, desk).value - 1);
    status.window = kMaxWindowBytes;
    status_ = encode_frame(status);
  }

  void attack_step() override {
    for (std::uint64_t due = rate_.await(); due > 0; --due) broadcast(status_);
  }

 private:
  static constexpr std::uint32_t kCommandBytes = 3000;
  static constexpr std::size_t kCommands = 80;
  static constexpr std::uint32_t kLargeRequests = 64;

  // Each request has the maximum size and changes nothing. Returns the slot of the first request.
  static SequenceNumber fill_slots(const ClusterDir& cluster, const std::string& name) {
    ClusterClient desk(cluster, name);
    desk.proxy().announce();
    const std::vector<Bytes> commands(kCommands, bench::Workload{kCommandBytes}.command(0));
    SequenceNumber first(UINT64_MAX);
    for (std::uint64_t i = 1; i <= kLargeRequests; ++i) {
      desk.proxy().submit(RequestNumber(i), commands, ClientProxy::Clock::now(), kPatience,
                          [&](const RequestOutcome& outcome) {
                            if (outcome.status) first = std::min(first, outcome.sequence);
                          });
      while (desk.proxy().outstanding() > 0) poll_clients({&desk});
    }
    if (first.value == UINT64_MAX) throw UserError("the group did not take the attacker's requests");
    return first;
  }

  Bytes status_;
  FixedRate rate_;
};

// Asks for one view after another. Each view-change holds a valid prepared certificate for every slot that the attacker
// heard of. The attacker's own signature in them differs each time, so a cache of verified signatures does not help.
class StuffedViewChanges final : public Impersonator {
 public:
  explicit StuffedViewChanges(const ClusterDir& cluster)
      : Impersonator(cluster), cluster_(cluster.config.cluster), log_window_(cluster.config.protocol.log_window) {}

  void wait_for_start() override {
    listen(std::chrono::milliseconds(10), 128, [this](const FromReplica&, ByteView frame) { collect(frame); });
  }

  void attack_step() override {
    for (std::uint64_t due = rate_.await(); due > 0; --due) broadcast(encode_frame(*next_view_change()));
  }

 private:
  static constexpr double kPerS = 20;

  struct Slot {
    std::optional<SignedStatement> proposal;
    std::map<ReplicaId, SignedStatement> prepares;
  };

  // Collects only the first slots, because a view-change from the start of the log needs no checkpoint.
  void collect(ByteView frame) {
    const auto message = decode_pbft_frame(frame);
    if (!message) return;
    const auto* received = dynamic_cast<const pbft::StatementMessage*>(message->get());
    if (received == nullptr || received->view() != ViewNumber(0) || received->sequence().value > log_window_) return;
    if (received->kind() == pbft::MessageKind::pre_prepare) slots_[received->sequence()].proposal = received->header;
    if (received->kind() == pbft::MessageKind::prepare)
      slots_[received->sequence()].prepares[received->sender()] = received->header;
  }

  // Builds a certificate from the attacker's own prepare and as many other prepares as needed.
  std::optional<pbft::PreparedCertificate> certificate_of(const Slot& slot) {
    const std::size_t others = Quorums::byzantine(static_cast<std::uint32_t>(replicas().size())).quorum - 2;
    if (!slot.proposal || slot.prepares.size() < others) return std::nullopt;
    Statement own = slot.proposal->statement;
    own.kind = StatementKind::prepare;
    own.signer = signatory();
    pbft::PreparedCertificate certificate{*slot.proposal, {without_signer(own), {}}};
    auto& entries = certificate.prepares.entries;
    for (auto prepare = slot.prepares.begin(); entries.size() < others; ++prepare) {
      entries.push_back({prepare->first, prepare->second.signature});
    }
    entries.push_back({self().id, sign(own)});  // it is the last replica, so the ids ascend
    return certificate;
  }

  pbft::ViewChangePtr next_view_change() {
    pbft::ViewChange::Body body;
    for (const auto& [n, slot] : slots_) {
      if (auto certificate = certificate_of(slot)) body.prepared.push_back(std::move(*certificate));
    }
    view_ = view_.next();
    Bytes encoded = pbft::encode_body(body);
    const Statement header{StatementKind::view_change,
                           cluster_,
                           signatory(),
                           view_,
                           SequenceNumber(0),
                           pbft::view_change_body_digest(encoded)};
    return std::make_shared<pbft::ViewChange>(SignedStatement{header, sign(header)}, std::move(body),
                                              std::move(encoded));
  }

  Signatory signatory() const { return {SignerRole::replica, self().id.value}; }
  Signature sign(const Statement& statement) {
    return randomized_signature(keys().seed, statement.encode(), ++signed_);
  }

  const Digest cluster_;
  const std::uint64_t log_window_;
  std::map<SequenceNumber, Slot> slots_;
  ViewNumber view_;
  std::uint64_t signed_ = 0;
  FixedRate rate_{kPerS};
};

}  // namespace

std::unique_ptr<Attacker> make_far_behind(const ClusterDir& cluster, const DeskNames& desks) {
  return std::make_unique<FarBehind>(cluster, desks.front());
}

std::unique_ptr<Attacker> make_stuffed_view_changes(const ClusterDir& cluster, const DeskNames&) {
  return std::make_unique<StuffedViewChanges>(cluster);
}

}  // namespace breakwater::overload

#include "tests/system/overload/attacker.hpp"

#include <fmt/format.h>

#include <thread>

#include "breakwater/booking.hpp"
#include "crypto/batch.hpp"

namespace breakwater::overload {

namespace {
constexpr const char* kUnusedBooking = "unused";  // the ids of a workload are numbers
}

Attacker::Attacker(const ClusterDir& cluster) {
  for (const auto& [id, replica] : cluster.config.replicas) replicas_.push_back(id);
}

void Attacker::wait_for_start() { std::this_thread::sleep_for(std::chrono::milliseconds(5)); }

void Attacker::send(ClusterClient& desk, ReplicaId to, ByteView frame) {
  bytes_ += frame.size();
  desk.transport().send(to, frame);
}

void Attacker::send_to_all(ClusterClient& desk, ByteView frame) {
  for (const ReplicaId id : replicas_) send(desk, id, frame);
}

void Attacker::flush(ClusterClient& desk) {
  ClientTransport::wait_any({&desk.transport()}, std::chrono::milliseconds(0));
}

std::uint64_t FixedRate::await() {
  constexpr auto kStep = std::chrono::milliseconds(1);
  std::this_thread::sleep_for(kStep);
  const Clock::time_point now = Clock::now();
  const double seconds = last_ ? std::chrono::duration<double>(now - *last_).count() : 0;
  last_ = now;
  due_ += per_s_ * std::min(seconds, 0.1);
  const auto whole = static_cast<std::uint64_t>(due_);
  due_ -= static_cast<double>(whole);
  return whole;
}

ClientIdentity identity_of(const ClusterDir& cluster, const std::string& name) {
  const auto* entry = cluster.config.client_named(name);
  if (entry == nullptr) throw UserError(fmt::format("no client '{}' in {}", name, cluster.cluster_file().string()));
  return {entry->first, cluster.config.cluster};
}

Ed25519Signer signer_of(const ClusterDir& cluster, const std::string& name) {
  const auto keys = load_secret_keys(cluster.client_dir(name) / "key");
  if (!keys) throw UserError(keys.error().message);
  return {SigningKey::from_seed(keys->seed), Signatory{SignerRole::client, identity_of(cluster, name).id.value, {}}};
}

Request signed_request(const ClientIdentity& identity, Signer& signer, RequestNumber number, const Bytes& body) {
  Request request = make_request(identity.id, number, body, {});
  request.signature = signer.sign(request_statement(identity.cluster, request));
  return request;
}

Bytes refused_commands() { return encode_commands({booking::encode(booking::Cancel{kUnusedBooking, {}})}); }

ClusterDir with_tiny_buffers(ClusterDir cluster) {
  cluster.config.limits.high_water_mark = 4;  // messages, in both directions
  return cluster;
}

}  // namespace breakwater::overload

#include "sdk/client/group_client.hpp"

#include <algorithm>

#include "crypto/unsigned.hpp"
#include "sdk/config/cluster_dir.hpp"

namespace breakwater {

namespace {

// The client signs requests if the engine requires it, or if `bench` measures what that costs.
std::unique_ptr<RoutingPolicy> routing_policy_of(const Configuration& configuration, const BenchSettings& bench) {
  auto policy = configuration.descriptor().routing_policy(configuration.quorums());
  policy->signs_requests |= bench.signed_requests;
  return policy;
}

std::unique_ptr<Signer> signer_of(const GroupClient::Parts& parts) {
  const Signatory signatory{SignerRole::client, parts.id.value, parts.key.version};
  // Only the signature is left out, so that `bench` measures nothing else. Authenticators and replies stay as they are.
  if (parts.bench.insecure_unsigned_requests) return std::make_unique<PlaceholderSigner>(signatory);
  return std::make_unique<Ed25519Signer>(SigningKey::from_seed(parts.secret.seed), signatory, *parts.scheme);
}

void throw_if(const std::optional<TransportError>& error) {
  if (error) throw UserError(error->message).passing_if(error->is_transient);
}

}  // namespace

GroupClient::GroupClient(Parts parts, Clock::time_point now)
    : parts_(std::move(parts)),
      followed_(chain().latest().name),
      next_discovery_(now + Discovery::kAfter),
      signer_(signer_of(parts_)),
      links_(parts_.open_transport),
      proxy_({parts_.id, chain().group(), parts_.random(), parts_.key},
             routing_policy_of(chain().latest().configuration, parts_.bench), links_, *signer_),
      session_(proxy_, *parts_.numbers) {
  const ChainEntry& latest = chain().latest();
  throw_if(links_.open({nullptr, parts_.secret.channel(), servers_of(latest.configuration), parts_.limits},
                       chain_question(latest), now));
  parts_.secret = {};  // the signer and the transport have their keys

  proxy_.enable_request_auths(parts_.random);
  proxy_.on_reconfigurations = [this](const ChainResponse& answer) { return on_reconfigurations(answer); };
}

void GroupClient::submit(std::vector<Bytes> commands, Clock::time_point now, Clock::duration timeout,
                         ClientProxy::Done done) {
  must_drive_ = true;
  session_.submit(std::move(commands), now, timeout, std::move(done));
}

// A primary may put a slot's time ahead by the allowed skew, and must not make a call late in that way.
void GroupClient::submit_calls(std::vector<Bytes> commands, Clock::time_point now, Clock::duration timeout,
                               ClientProxy::Done done) {
  must_drive_ = true;
  session_.submit(std::move(commands), now, timeout, std::move(done), max_clock_skew());
}

void GroupClient::receive(Clock::time_point now) {
  must_drive_ = true;
  proxy_.receive(now);
  poll_discovery(now);
}

void GroupClient::drive(Clock::time_point now, bool may_discover) {
  must_drive_ = false;
  driven_at_ = now;
  expect_same_wire_version();
  if (may_discover) discover(now);
  if (chain().latest().name != followed_) follow(now);
  if (const auto driven = session_.drive(now); !driven) throw UserError(driven.error());
  proxy_.drive(now);
}

GroupClient::Clock::time_point GroupClient::wake_time() const {
  constexpr std::chrono::milliseconds kSessionInterval{25};
  if (must_drive_ || chain().latest().name != followed_) return driven_at_;

  Clock::time_point time = std::min({proxy_.due(), search_due(next_load_), discovery_due()});
  if (discovery_) time = std::min(time, discovery_->due());
  const bool is_queued_in_session = session_.outstanding() > proxy_.outstanding();
  if (is_queued_in_session) time = std::min(time, driven_at_ + kSessionInterval);
  return std::max(time, driven_at_);
}

// Throws if members with another wire version leave no quorum. Fewer do not count: liars alone must not stop a client.
void GroupClient::expect_same_wire_version() const {
  const std::set<ReplicaId> others = links_.transport().with_other_wire_version();
  if (others.empty()) return;
  if (others.size() > quorums().n - quorums().quorum) throw UserError(wire_version_error(others));
}

ReplicaLinks::Outcome GroupClient::on_reconfigurations(const ChainResponse& answer) {
  const ReplicaLinks::Outcome outcome = follow_answer(parts_.chain, answer);
  has_learned_from_group_ |= outcome == ReplicaLinks::Outcome::progress;
  return outcome;
}

// When to take a step in the search for a missed reconfiguration. Never while the client reaches a quorum.
GroupClient::Clock::time_point GroupClient::search_due(Clock::time_point planned) const {
  const Quorums latest = quorums();
  const std::size_t reached = links_.open_links().count();
  if (reached >= latest.quorum) return Clock::time_point::max();
  // A correct member announces each reconfiguration. While one is connected, give links to new members time to open.
  const bool hears_correct = latest.weak > 1 && reached >= latest.weak;
  return planned + std::chrono::milliseconds(hears_correct ? 800 : 0);
}

// An anonymous connection gets further than our own only where the keys are the obstacle. To a group that is merely
// slow, it would add as many handshakes again, and so slow it more.
GroupClient::Clock::time_point GroupClient::discovery_due() const {
  return links_.transport().with_other_keys().any() ? search_due(next_discovery_) : Clock::time_point::max();
}

void GroupClient::discover(Clock::time_point now) {
  constexpr std::chrono::seconds kSearchInterval{5};
  if (links_.open_links().count() >= quorums().quorum) return stop_discovery(now);

  // Only another source can reveal a restore, or a group that has moved away from all known hosts.
  if (now >= search_due(next_load_)) {
    if (const auto loaded = parts_.load_chain ? parts_.load_chain() : std::nullopt) learn(*loaded);
    next_load_ = now + kSearchInterval;
  }
  if (now >= discovery_due()) {
    if (!discovery_) discovery_.emplace(Discovery::Asks::anybody, parts_.limits, parts_.open_transport);
    discovery_->start(chain(), now);
    next_discovery_ = now + kSearchInterval;
  }
  poll_discovery(now);
}

void GroupClient::poll_discovery(Clock::time_point now) {
  if (!discovery_) return;
  discovery_->poll(now, {}, [this](ReplicaId, const ChainResponse& answer) { return on_reconfigurations(answer); });
}

void GroupClient::stop_discovery(Clock::time_point now) {
  if (discovery_) discovery_->stop();
  next_discovery_ = next_load_ = now + Discovery::kAfter;
}

void GroupClient::learn(const Chain& checked) {
  if (checked.entries().size() > chain().entries().size() && checked.named(chain().latest().name) != nullptr)
    parts_.chain = checked;
}

void GroupClient::follow(Clock::time_point now) {
  const ChainEntry& latest = chain().latest();
  connect_to(latest);
  followed_ = latest.name;
  stop_discovery(now);

  if (receipt_timeout_) want_receipts(*receipt_timeout_);
  proxy_.follow(routing_policy_of(latest.configuration, parts_.bench), now);
  proxy_.enable_request_auths(parts_.random);
}

void GroupClient::connect_to(const ChainEntry& chain_entry) {
  throw_if(links_.renew(servers_of(chain_entry.configuration), chain_question(chain_entry)));
}

void GroupClient::want_receipts(Clock::duration timeout) {
  receipt_timeout_ = timeout;
  while (verifiers_.size() < chain().entries().size()) {
    const ChainEntry& chain_entry = chain().entries()[verifiers_.size()];
    const ReceiptVerifier& verifier =
        verifiers_.emplace_back(chain_entry.roster(Roster(chain().group())), *parts_.scheme);
    const std::size_t needed =
        chain_entry.configuration.descriptor().signs ? chain_entry.configuration.quorums().weak : 0;
    proxy_.want_receipts(verifier.roster, verifier.checker, timeout, chain_entry.base, needed);
  }
}

}  // namespace breakwater

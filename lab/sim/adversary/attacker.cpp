#include "lab/sim/adversary/attacker.hpp"

#include "crypto/batch.hpp"

namespace breakwater::sim {

std::uint64_t Attacker::replay_old(std::uint64_t how_many) {
  const std::size_t replayed = std::min<std::size_t>(how_many, network_.samples().size());
  for (std::size_t i = 0; i < replayed; ++i) network_.replay(network_.samples()[i], 1 + i % 5);
  return replayed;
}

void Attacker::start_stream(const Stream::Source& source) {
  context_.note(streams_.emplace_back(context_, group_, network_, hosts_, clients_, source).describe());
}

void Attacker::end_streams() {
  have_streams_ended_ = true;
  for (Host& host : hosts_) host.tamper = nullptr;
}

// Sends a hostile request. The two Byzantine clients share no key with a correct one, so they harm only themselves.
void Attacker::act_as_byzantine_client(std::uint64_t how) {
  const auto client = static_cast<std::uint32_t>(kDesks + 1 + byzantine_requests_ % 2);
  const std::uint64_t number = 1 + byzantine_requests_++ / 2;
  const booking::Target target{{"V"}, std::nullopt, "A"};
  const auto reserve = [&](std::uint64_t n, std::uint64_t b) {
    return clients_.make_signed_request(client, n, booking::Reserve{target, std::to_string(b)});
  };
  for (std::uint32_t id = 0; id < context_.options.hosts(); ++id) {
    switch (how % 9) {
      case 0: clients_.send_request(reserve(number, 900'000 + id % 2), ReplicaId(id)); break;
      case 1: clients_.send_request(reserve(UINT64_MAX, 910'000), ReplicaId(id)); break;
      case 2: clients_.send_request(reserve(number + 300, 920'000), ReplicaId(id)); break;
      case 3: {
        Request forged = *reserve(number, 930'000);
        forged.client = ClientId(1);  // another client's id under its own signature
        clients_.send_request(std::make_shared<const Request>(std::move(forged)), ReplicaId(id), ClientId(client));
        break;
      }
      case 4: {  // try to take what belongs to other clients
        const auto take = [&](std::uint64_t k, const booking::Command& command) {
          clients_.send_request(clients_.make_signed_request(client, number + k, command), ReplicaId(id));
        };
        for (std::uint64_t k = 0; k < 20; ++k) take(k, booking::Cancel{std::to_string(1 + (20 * number + k) % 60)});
        take(20, booking::Acquire{"J0", "liar", 3600});
        for (std::uint64_t epoch = 0; epoch < 3; ++epoch) take(21 + epoch, booking::BumpEpoch{epoch});
        break;
      }
      case 6:
      case 7:
      case 8: {  // a bad signature; its request authenticator goes to all replicas, to some, or is for another request
        Request bad = *reserve(number, 960'000 + number);
        bad.signature.bytes[0] ^= 1;
        const bool gets_request_auth = how % 9 == 6 || (how / 9 >> id % 10 & 1) != 0;
        if (gets_request_auth || how % 9 == 8)
          clients_.send_request_auth(gets_request_auth ? bad : *reserve(number, 970'000), ReplicaId(id));
        clients_.send_request(std::make_shared<const Request>(std::move(bad)), ReplicaId(id));
        break;
      }
      default:
        for (std::uint64_t k = 0; k < 20; ++k) clients_.send_request(reserve(number + k, 940'000 + k), ReplicaId(id));
    }
  }
}

// Lets a Byzantine replica forward forged messages of another replica, since any replica may forward signed messages.
std::uint64_t Attacker::impersonate(std::uint64_t how) {
  const LabDescriptor& lab = lab_of(context_.options.engine);
  if (context_.options.byzantine.empty() || lab.forge_messages == nullptr) return 0;
  std::uint64_t forged = 0;
  const ReplicaId byzantine_id(context_.options.byzantine.begin()->first);
  const auto inject_to_all = [&](const MessagePtr& message) {
    for (std::uint32_t id = 0; id < context_.options.hosts(); ++id) {
      if (ReplicaId(id) != byzantine_id) network_.inject(byzantine_id, ReplicaId(id), message);
    }
    ++forged;
  };
  for (const Host& host : hosts_) {
    if (!host.is_up() || host.is_byzantine()) continue;
    if (how % 3 == 2 || host.reconfigurator().member_role() != MemberRole::votes) continue;
    const auto new_batch = [&](std::uint64_t k) {
      const booking::Cancel command{std::to_string(950'000 + k)};
      const auto request = clients_.make_signed_request(kDesks + 1, 500'000 + byzantine_requests_++, command);
      return make_batch(AgreedTime(host.condition().wall_clock_us(host.condition().true_time_us())), {request});
    };
    std::ranges::for_each(lab.forge_messages(how % 3, host.factory(), host.status(), new_batch), inject_to_all);
  }
  if (how % 3 != 2) return forged;
  for (const Network::Sample& sample : network_.samples()) {
    const MessagePtr message = sample.from->host() ? message_in(*sample.from->host(), *sample.frame.bytes) : nullptr;
    if (const MessagePtr relabelled = message ? lab.relabel(*message) : nullptr) inject_to_all(relabelled);
  }
  return forged;
}

// Forges reconfigurations with stolen keys. The thief has every key that a Byzantine host ever had, and breaks into
// every running host that knows that a configuration has ended.
std::uint64_t Attacker::leak_keys() {
  const std::vector<Reconfiguration> reconfigurations = group_.history().reconfigurations();
  for (const Reconfiguration& genuine : reconfigurations) {
    std::vector<SecretKeys> stolen_keys;
    for (const Host& host : hosts_) {
      if (host.is_byzantine()) {
        std::ranges::copy(all_keys_of(host.key_ring()), std::back_inserter(stolen_keys));
      } else if (host.is_up() && host.reconfigurator().chain().named(genuine.name()) != nullptr) {
        std::ranges::copy(host.key_ring().spares(), std::back_inserter(stolen_keys));
        if (host.key_ring().current()) stolen_keys.push_back(*host.key_ring().current());
      }
    }
    const ChainEntry& ended = *group_.history().named(genuine.previous);
    const ChainResponse forged{{forge_reconfiguration(ended, ended.configuration, stolen_keys)}};
    for (Host& host : hosts_) {
      if (host.is_running()) host.ask([&](Reconfigurator& reconfigurator) { reconfigurator.take(forged); });
    }
    clients_.show_to_all(forged);
  }
  return reconfigurations.size();
}

}  // namespace breakwater::sim

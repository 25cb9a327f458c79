#include "lab/sim/cluster/clients.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "crypto/batch.hpp"
#include "lab/sim/cluster/client_process.hpp"
#include "net/codec/hint.hpp"
#include "replica/replica.hpp"

namespace breakwater::sim {

constexpr SessionId kGatewaySession{UINT16_MAX};

Clients::Clients(Context& context, Group& group, Network& network, Hosts& hosts)
    : context_(context), group_(group), network_(network), hosts_(hosts) {}

Clients::~Clients() = default;

// --- keys

Clients::Client& Clients::client_of(ClientId id) {
  const auto known = clients_.find(id);
  return known != clients_.end() ? known->second : clients_[id] = {{}, first_keys_of(id)};
}

ClientCredentials Clients::credentials_of(ClientId id) { return {id, client_of(id).key, client_of(id).secret}; }

PublicKeys Clients::make_keys(std::uint64_t seed) {
  const Bytes name = Writer().u64(seed).take();
  const SecretKeys secret{{hash("simulated client key", name).bytes}, {hash("simulated client channel", name).bytes}};
  return secrets_.try_emplace(secret.public_keys(), secret).first->first;
}

// The delay lets the old key be refused first. Some replicas may not know the new one even then.
void Clients::tick() {
  constexpr std::uint64_t kNewKeyMs = 100;
  if (!context_.options.may_change || context_.now_ms() % kNewKeyMs != 0) return;
  for (const Host& host : hosts_) {
    if (!host.is_up() || host.is_byzantine() || host.is_repairing()) continue;
    for (const auto& [id, entry] : host.replica().group().clients()) {
      if (entry.version > KeyVersion(0) || entry.is_revoked) use_entry(id, entry);
    }
  }
}

void Clients::use_entry(ClientId id, const ClientEntry& entry) {
  Client& client = client_of(id);
  const bool has_new_key = entry.version > client.key.version && secrets_.contains(entry.keys());
  if (!has_new_key && entry.is_revoked <= client.is_revoked) return;

  client.is_revoked |= entry.is_revoked;
  if (has_new_key) {
    client.key = {entry.version, entry.key};
    client.secret = secrets_.at(entry.keys());
    client.raw = nullptr;
  }
  restart(id.value);
}

// --- processes

ClientProcess& Clients::start_process(ClientId id, SessionId session) {
  // Every other desk has an old cluster.toml, and must find the later configurations by itself. A gateway has the
  // present one, because the bound on its calls has no time for that search.
  const Chain& history = group_.history();
  const bool is_outdated = id.value % 2 == 1 && role_of(id) != ClientRole::operator_role && session != kGatewaySession;
  auto made = std::make_unique<ClientProcess>(context_, group_, network_, hosts_, credentials_of(id), session,
                                              is_outdated ? history.up_to(history.entries().front()) : history);
  ClientProcess& process = *made;
  processes_.push_back(std::move(made));

  // The process signs its submissions in their order.
  process.on_request = [this, &process](const RequestPtr& request) {
    const std::vector<ByteView> commands = decode_commands(request->body).value();
    for (const auto& [index, holder] : open_) {
      Submission& submission = submissions_[index];
      if (holder != &process || submission.request != nullptr) continue;
      if (!std::ranges::equal(commands, submission.commands, std::ranges::equal)) continue;
      submission.request = request;
      submission.number = request->number;
      break;
    }
    requests_[{&process, request->number}] = request;
  };
  process.on_reply = [this, &process](const Reply& reply) {
    for (const auto& [index, holder] : open_) {
      Submission& submission = submissions_[index];
      if (holder == &process && submission.request != nullptr && submission.request->digest == reply.request &&
          submission.number == reply.number && reply.status == ReplyStatus::executed)
        submission.replies.insert_or_assign(reply.replica, reply);
    }
  };
  return process;
}

ClientProcess& Clients::process_of(ClientId id, SessionId session) {
  ClientProcess*& process = client_of(id).processes[session];
  if (process == nullptr) process = &start_process(id, session);
  return *process;
}

// A client asks for its request number only while a request waits. So this submits an empty request, which times out
// before any answer can arrive, and is never sent.
void Clients::connect(std::uint32_t client) {
  process_of(ClientId(client), kSharedSession).call([](GroupClient& connecting, Party::Clock::time_point now) {
    connecting.submit({}, now, std::chrono::nanoseconds(1), [](const RequestOutcome&) {});
    connecting.drive(now);
  });
}

void Clients::restart(std::uint32_t client) {
  const ClientId id(client);
  for (const auto& [session, process] : std::exchange(client_of(id).processes, {})) process->stop();
  for (const auto& [index, process] : std::map(open_)) {
    if (submissions_[index].client != id) continue;
    process->stop();
    hand_to(process_of(id, kSharedSession), index);
  }
}

const Chain& Clients::chain_of(std::uint32_t client) {
  return process_of(ClientId(client), kSharedSession).client().chain();
}

std::optional<GroupReport> Clients::ask(std::uint32_t client, std::uint32_t host, const GroupQuery& question) {
  Host& asked = hosts_[host];
  if (!asked.is_running() || asked.reconfigurator().chain().latest().name != chain_of(client).latest().name)
    return std::nullopt;
  std::optional<GroupReport> report;
  const bool survives = asked.ask([&](Reconfigurator& reconfigurator) { report = reconfigurator.answer(question); });
  return survives ? report : std::nullopt;
}

void Clients::show_to_all(const ChainResponse& answer) {
  for (const auto& [id, client] : clients_) {
    for (const auto& [session, process] : client.processes)
      process->call([&](GroupClient& shown, auto) { shown.proxy().on_reconfigurations(answer); });
  }
}

// --- submissions

std::size_t Clients::submit(std::uint32_t client, booking::Command command) {
  const std::size_t index = submit_commands(client, {booking::encode(command)});
  submissions_[index].command = std::move(command);
  return index;
}

std::size_t Clients::submit_to_group(std::uint32_t client, const GroupCommand& command) {
  return submit_commands(client, {encode(command)});
}

std::size_t Clients::submit_commands(std::uint32_t client, const std::vector<Bytes>& commands) {
  const std::size_t index = add_submission(client, commands);
  const auto session = static_cast<std::uint16_t>(client_of(ClientId(client)).submitted++ % context_.options.sessions);
  hand_to(process_of(ClientId(client), SessionId(session)), index);
  return index;
}

std::size_t Clients::submit_anew(std::uint32_t client, const std::vector<Bytes>& commands, std::uint64_t until_ms) {
  constexpr std::size_t kFirstSession = 16;  // above those of `sessions`
  const std::size_t index = add_submission(client, commands);
  ClientProcess& process =
      start_process(ClientId(client), SessionId(static_cast<std::uint16_t>(kFirstSession + index)));
  process.holds_until_ms = until_ms;
  hand_to(process, index);
  return index;
}

void Clients::call_through_gateway(std::uint32_t client, const std::vector<Bytes>& commands, int count,
                                   std::uint64_t timeout_ms) {
  if (client_of(ClientId(client)).is_revoked) return;
  ClientProcess& process = start_process(ClientId(client), kGatewaySession);
  for (int i = 0; i < count; ++i) {
    const std::string key = fmt::format("gateway-{}-{}", context_.now_ms(), i);
    open_calls_[key] = "has no answer";
    const auto done = [this, key](const breakwater::Client::Answer& answer) {
      // A seed may fill the table of idempotency keys on purpose.
      if (answer.status == breakwater::Client::Status::executed || answer.error == ErrorCode::idempotency_table_full)
        open_calls_.erase(key);
      else open_calls_[key] = fmt::format("has ended with {}", name_of(answer.error));
    };
    process.queue_call({commands, {key, std::nullopt}, done}, timeout_ms);
  }
}

std::size_t Clients::add_submission(std::uint32_t client, const std::vector<Bytes>& commands) {
  Submission& submission = submissions_.emplace_back(ClientId(client), commands);
  submission.submitted_ms = context_.now_ms();
  submission.asked_after = answered_;
  return submissions_.size() - 1;
}

void Clients::hand_to(ClientProcess& process, std::size_t index) {
  constexpr std::chrono::hours kTimeout{24};
  Submission& submission = submissions_[index];
  open_[index] = &process;
  if (client_of(submission.client).is_revoked) return close(index);

  submission.request = nullptr;
  submission.replies.clear();
  process.call([&](GroupClient& client, Party::Clock::time_point now) {
    client.submit(submission.commands, now, kTimeout, [this, index, &process](const RequestOutcome& outcome) {
      if (process.is_running()) on_outcome(index, outcome);
    });
  });
}

void Clients::on_outcome(std::size_t index, const RequestOutcome& outcome) {
  const WorkMeter::Exemption exemption;
  Submission& submission = submissions_[index];
  submission.number = outcome.number;
  submission.request = requests_.extract({open_.at(index), outcome.number}).mapped();
  if (outcome.status == ReplyStatus::key_refused) return;  // it waits for use_entry()
  if (outcome.status != ReplyStatus::executed) return close(index);

  const std::vector<ByteView> commands = decode_commands(submission.request->body).value();
  submission.results = Results(outcome.results);
  submission.sequence = outcome.sequence;
  if (const std::vector<CommandOutcome> outcomes = outcomes_of(commands, submission.results); !outcomes.empty()) {
    submission.status = outcomes.back().status;
    submission.result = booking::decode_result(outcomes.back().result);
    submission.group_result = decode_group_result(outcomes.back().result);
  }
  ++answered_;
  if (context_.observer != nullptr)
    context_.observer->answered(*submission.request, outcome.sequence, submission.results, submission.asked_after);
  close(index);
}

// A process from submit_anew() ends with its submission.
void Clients::close(std::size_t index) {
  Submission& submission = submissions_[index];
  submission.is_open = false;
  submission.closed_ms = context_.now_ms();

  ClientProcess* const process = open_.extract(index).mapped();
  const auto& lasting = client_of(submission.client).processes;
  if (std::ranges::none_of(lasting, [&](const auto& entry) { return entry.second == process; })) process->stop();
}

std::string Clients::unanswered() const {
  std::string text;
  for (const auto& [index, process] : open_) {
    const Submission& submission = submissions_[index];
    const std::string state = submission.request == nullptr ? "has no request number yet"
                                                            : fmt::format("has {} replies", submission.replies.size());
    text += fmt::format("  {}: the command of {} ms {}\n", process->name(), submission.submitted_ms, state);
  }
  for (const auto& [key, state] : open_calls_) text += fmt::format("  the call {} {}\n", key, state);
  return text;
}

std::uint64_t Clients::longest_wait_ms() const {
  return open_.empty() ? 0 : context_.now_ms() - submissions_[open_.begin()->first].submitted_ms;
}

// --- frames that no correct client sends

RequestPtr Clients::make_signed_request(std::uint32_t client, std::uint64_t number, const std::vector<Bytes>& commands,
                                        std::uint64_t nonce, ByteView acknowledged) {
  const Bytes body = encode_commands(commands, nonce, client_of(ClientId(client)).key, acknowledged);
  Request request = make_request(ClientId(client), RequestNumber(number), body, {});
  request.signature = group_.crypto().sign(request_statement(group_.id(), request));
  if (context_.observer != nullptr) context_.observer->submitted(request);
  return std::make_shared<const Request>(std::move(request));
}

void Clients::send_frame(ClientId from, ReplicaId to, Frame frame) {
  RawClient*& raw = client_of(from).raw;
  if (raw == nullptr) {
    auto made = std::make_unique<RawClient>(context_, group_, network_, credentials_of(from));
    raw = made.get();
    processes_.push_back(std::move(made));
  }
  raw->send(to, std::move(frame));
}

void Clients::send_request(RequestPtr request, ReplicaId to, ClientId from) {
  send_frame(from, to, make_frame(encode_frame(*request)));
}

void Clients::send_request_auth(const Request& request, ReplicaId to) {
  send_frame(request.client, to, make_frame(encode_frame(DirectAuth{request_auth_of(request)})));
}

}  // namespace breakwater::sim

// The simulator's clients: they sign and send requests, retransmit them, and collect matching replies.
#include "lab/sim/cluster/clients.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "crypto/batch.hpp"
#include "lab/adversary/client_names.hpp"

namespace breakwater::sim {

Clients::Client& Clients::client_of(ClientId id) {
  const auto known = clients_.find(id);
  if (known != clients_.end()) return known->second;
  return clients_.emplace(id, Client{group_.history().up_to(group_.history().entries().front())}).first->second;
}

bool Clients::connects(ClientId client, const ChannelEnd& host) {
  return !context_.options.may_change || (host.is_member && host.latest == client_of(client).chain.latest().name);
}

void Clients::give_next_key(std::uint32_t client, const PublicKey& proposed) {
  Client& proxy = client_of(ClientId(client));
  proxy.newest_key = proxy.key.next();
  proxy.proposed_key = proposed;
}

void Clients::use_key(std::uint32_t client, KeyVersion version) {
  KeyVersion& key = client_of(ClientId(client)).key;
  key = std::max(key, version);
  named_key_of(client);  // caches the public key while a replica that knows it is up
}

// Returns the client's key that the group approved, out of several that operators may have proposed for one version.
// Just after all replicas have restarted, none of them can tell which one that is.
ClientKey Clients::named_key_of(std::uint32_t client) {
  Client& proxy = client_of(ClientId(client));
  if (proxy.key == KeyVersion(0)) return {};
  for (const Host& host : hosts_) {
    const PublicKey* const key = host.roster().key_of({SignerRole::client, client, proxy.key});
    if (key != nullptr) proxy.public_keys.try_emplace(proxy.key, *key);
  }
  const auto known = proxy.public_keys.find(proxy.key);
  return {proxy.key, known == proxy.public_keys.end() ? proxy.proposed_key : known->second};
}

void Clients::ask_for_chain(std::uint32_t client) {
  const ClientId id(client);
  Client& proxy = client_of(id);
  Host& host = hosts_[(client + proxy.questions++) % hosts_.size()];
  if (!host.is_running()) return;
  const ChainResponse answer = host.answer(ChainRequest{proxy.chain.latest().name});
  if (!answer.reconfigurations.empty())
    context_.scheduler.after(context_.options.max_delay_ms, [this, id, answer] { follow(id, answer); });
}

std::optional<GroupReport> Clients::ask(std::uint32_t client, std::uint32_t host, const GroupQuery& question) {
  Host& asked = hosts_[host];
  if (!asked.is_running() || asked.endpoint().channel.latest != chain_of(client).latest().name) return std::nullopt;
  return asked.answer(question);
}

void Clients::on_announcement(const ChannelEnd& from, const std::function<ChainResponse()>& announcement) {
  for (const auto& [id, client] : clients_) {
    if (!connects(id, from) || links_.draw_loss()) continue;
    // A separate statement: this call and the delay both draw random numbers, and argument order varies by compiler.
    const ChainResponse answer = announcement();
    context_.scheduler.after(links_.draw_usual_delay_ms(), [this, to = id, answer] { follow(to, answer); });
  }
}

void Clients::show_to_all(const ChainResponse& answer) {
  for (const auto& [id, client] : clients_) follow(id, answer);
}

// Extends the client's chain of configurations. Replies from an earlier configuration then no longer count.
void Clients::follow(ClientId id, const ChainResponse& answer) {
  Chain& chain = client_of(id).chain;
  const std::size_t before = chain.reconfigurations().size();
  (void)chain.follow(answer.reconfigurations);  // keeps those before the first invalid one
  if (chain.reconfigurations().size() == before) return;
  if (context_.observer != nullptr) context_.observer->client_follows(id, chain);
  for (const auto& [key, submission] : open_submissions_) {
    if (submission->client != id || context_.now_ms() < submission->held_until_ms) continue;
    submission->replies.clear();
    send_to_all(*submission);
  }
}

RequestPtr Clients::make_signed_request(std::uint32_t client, std::uint64_t number, const std::vector<Bytes>& commands,
                                        std::uint64_t nonce, ByteView acknowledged) {
  Request request = make_request(ClientId(client), RequestNumber(number),
                                 encode_commands(commands, nonce, named_key_of(client), acknowledged), {});
  request.signature = group_.crypto().sign(request_statement(group_.id(), request));
  if (context_.observer != nullptr) context_.observer->submitted(request);
  return std::make_shared<const Request>(std::move(request));
}

RequestNumber Clients::take_number(ClientId client) {
  const std::uint64_t position = ++next_number_[client];
  return number_in(SessionId(static_cast<std::uint16_t>(position % context_.options.sessions)), position);
}

std::size_t Clients::submit(std::uint32_t client, booking::Command command) {
  const std::size_t index = submit_commands(client, {booking::encode(command)});
  submissions_[index].command = std::move(command);
  return index;
}

std::size_t Clients::submit_to_group(std::uint32_t client, const GroupCommand& command) {
  return submit_commands(client, {encode(command)});
}

std::size_t Clients::submit_commands(std::uint32_t client, const std::vector<Bytes>& commands) {
  const std::size_t index = hold_back(client, commands, 0);
  const Submission& submission = submissions_[index];
  const ReplicaId primary = believed_primary(submission.client);
  const Configuration& group = client_of(submission.client).chain.latest().configuration;
  for (const auto& [id, member] : group.replicas) {
    const bool is_lost = (index + id.value) % 5 == 0;
    if (group.descriptor().signs && id != primary && !is_lost) send_request_auth(*submission.request, id);
  }
  send_request(submission.request, primary);
  return index;
}

std::size_t Clients::hold_back(std::uint32_t client, const std::vector<Bytes>& commands, std::uint64_t until_ms) {
  Submission& submission = submissions_.emplace_back();
  submission.client = ClientId(client);
  submission.number = take_number(submission.client);
  // With several sessions, acknowledge even short results, so that replicas drop them and faults test that case too.
  const RequestNumber previous(submission.number.value - context_.options.sessions);
  Bytes acknowledged;
  if (context_.options.sessions > 1 && !open_submissions_.contains({submission.client, previous}))
    acknowledged.push_back(static_cast<std::uint8_t>(context_.options.sessions));
  submission.request =
      make_signed_request(client, submission.number.value, commands, submissions_.size(), acknowledged);
  submission.submitted_ms = context_.now_ms();
  submission.last_sent_ms = std::max(context_.now_ms(), until_ms);
  submission.held_until_ms = until_ms;
  submission.asked_after = answered_;
  open_submissions_[{submission.client, submission.number}] = &submission;
  return submissions_.size() - 1;
}

ReplicaId Clients::believed_primary(ClientId client) {
  const ChainEntry& chain_entry = client_of(client).chain.latest();
  const LeaderHint& hint = leader_hints_[chain_entry.name];
  if (chain_entry.configuration.descriptor().elects_leader)
    return hint.leader.value_or(chain_entry.configuration.first);
  const Quorums& quorums = group_.engine_of(chain_entry).quorums;
  std::vector<ViewNumber> claims(quorums.n, ViewNumber(0));
  for (const auto& [replica, view] : hint.views) claims[quorums.index_of(replica)] = view;
  std::ranges::sort(claims, std::greater{});
  return quorums.in_turn(claims[quorums.weak - 1].value);
}

void Clients::send_request_auth(const Request& request, ReplicaId to) {
  const ClientId client = request.client;
  Host& host = hosts_[to.value];
  const auto add = [this, &host, client, key = key_of(client.value), auth = request_auth_of(request)] {
    if (host.is_up() && connects(client, host.endpoint().channel)) host.replica().add_request_auth(client, key, auth);
  };
  context_.scheduler.after(context_.options.min_delay_ms, add);
}

void Clients::send_request(RequestPtr request, ReplicaId to, ClientId from) {
  for (Host& host : hosts_) {
    if (host.id() != to) continue;
    const auto take = [this, request, from, &host] {
      if (connects(from, host.endpoint().channel)) host.take_request(request, from);
    };
    context_.scheduler.after(links_.draw_usual_delay_ms(), [this, take, request, from, &host] {
      if (!host.is_up()) return;
      const adversary::Delivery delivery = host.endpoint().faults.delivery_of_request(from);
      if (context_.hooks.on_request) context_.hooks.on_request(host.index(), *request, delivery);
      context_.scheduler.carry_out(delivery, [take, &host] { host.arrive(take); });
    });
  }
}

void Clients::tick() {
  for (const auto& [key, submission] : open_submissions_) {
    if (context_.now_ms() < submission->last_sent_ms + (submission->broadcast ? 600u : 300u)) continue;
    submission->last_sent_ms = context_.now_ms();
    submission->broadcast = true;
    send_to_all(*submission);
    if (!context_.options.may_change) continue;
    for (std::uint32_t host = 0; host < context_.options.hosts(); host += 2) ask_for_chain(submission->client.value);
  }
}

void Clients::send_to_all(const Submission& submission) {
  for (const auto& [id, member] : client_of(submission.client).chain.latest().configuration.replicas)
    send_request(submission.request, id);
}

void Clients::on_reply(const ChannelEnd& from, const Reply& reply) {
  if (!connects(reply.client, from)) return;
  LeaderHint& hint = leader_hints_[from.latest];
  hint.views[reply.replica] = reply.view;
  const auto it = open_submissions_.find({reply.client, reply.number});
  if (it == open_submissions_.end()) return;
  Submission& submission = *it->second;
  Client& client = client_of(submission.client);
  const ChainEntry& chain_entry = client.chain.latest();
  if (reply.status == ReplyStatus::redirected && reply.leader &&
      *reply.leader != hint.leader.value_or(chain_entry.configuration.first)) {
    hint.leader = reply.leader;
    return send_request(submission.request, *reply.leader);
  }
  // While a request was held back, its client may have sent so many others that the request's number has expired.
  const bool has_expired = reply.status == ReplyStatus::expired && submission.held_until_ms > 0;
  if (!has_expired && reply.status != ReplyStatus::executed && reply.status != ReplyStatus::number_reused &&
      reply.status != ReplyStatus::key_refused)
    return;
  if (reply.request != submission.request->digest) return;
  submission.replies.insert_or_assign(reply.replica, reply);
  std::size_t agreeing = 0;
  for (const auto& [replica, other] : submission.replies) {
    agreeing += other.status == reply.status && other.sequence == reply.sequence && other.results == reply.results;
  }
  const std::size_t needed = group_.engine_of(chain_entry).quorums.replies_needed();
  if (agreeing < needed) return;
  if (has_expired) return close(submission);
  if (reply.status == ReplyStatus::number_reused) return ask_again(submission, take_number(submission.client));
  if (reply.status == ReplyStatus::key_refused) {
    // The refusal shows only that the key after this one has come into force. A still newer one may never be approved.
    use_key(submission.client.value, std::min(client.newest_key, key_version_of(submission.request->body).next()));
    if (key_version_of(submission.request->body) < client.key) return ask_again(submission, submission.number);
    submission.is_refused = true;
    return close(submission);
  }
  const std::vector<ByteView> commands = decode_commands(submission.request->body).value();
  const std::vector<CommandOutcome> outcomes = outcomes_of(commands, reply.results);
  if (outcomes.empty()) return;
  submission.status = outcomes.back().status;
  submission.result = booking::decode_result(outcomes.back().result);
  submission.group_result = decode_group_result(outcomes.back().result);
  submission.results = reply.results;
  submission.sequence = reply.sequence;
  hint.leader = reply.replica;
  ++answered_;
  if (context_.observer != nullptr)
    context_.observer->answered(*submission.request, reply.sequence, reply.results, submission.asked_after);
  close(submission);
}

void Clients::close(Submission& submission) {
  submission.is_open = false;
  submission.closed_ms = context_.now_ms();
  open_submissions_.erase({submission.client, submission.number});
}

// Sends a submission again under `number` and the current key. The old request has not run, and never will.
void Clients::ask_again(Submission& submission, RequestNumber number) {
  open_submissions_.erase({submission.client, submission.number});
  const auto views = decode_commands(submission.request->body);
  std::vector<Bytes> commands;
  for (const ByteView command : *views) commands.emplace_back(command.begin(), command.end());
  submission.number = number;
  submission.request =
      make_signed_request(submission.client.value, number.value, commands, nonce_of(submission.request->body));
  submission.replies.clear();
  open_submissions_[{submission.client, submission.number}] = &submission;
  send_request(submission.request, believed_primary(submission.client));
}

std::string Clients::unanswered() const {
  std::string text;
  for (const auto& [key, submission] : open_submissions_) {
    text += fmt::format("  {}: request {} with key {}, sent at {} ms, has {} replies\n",
                        adversary::name_of_client(submission->client), submission->number.value,
                        key_version_of(submission->request->body).value, submission->submitted_ms,
                        submission->replies.size());
  }
  return text;
}

std::uint64_t Clients::longest_wait_ms() const {
  std::uint64_t longest = 0;
  for (const auto& [key, submission] : open_submissions_)
    longest = std::max(longest, context_.now_ms() - submission->submitted_ms);
  return longest;
}

}  // namespace breakwater::sim

// Draw each random number in a statement of its own, or in a braced list: compilers order arguments differently.
#include "lab/sim/adversary/frame_forger.hpp"

#include <bit>

#include "lab/adversary/mutation.hpp"
#include "net/codec/client.hpp"
#include "net/codec/hint.hpp"
#include "net/codec/transfer.hpp"
#include "node/host/hosted_engine.hpp"
#include "replica/reconfig/codec/codec.hpp"

namespace breakwater::sim {

Bytes FrameForger::forge(std::uint64_t kind, bool is_for_client) {
  switch (kind % 12) {
    case 0: return garbage();
    case 1: return overheard(is_for_client);
    case 2: return overheard(!is_for_client);
    case 3: return damaged(overheard(is_for_client));
    case 4: return damaged(forge(random_.between(5, 11), is_for_client));
    case 5: return is_for_client ? answer() : engine_message();
    case 6:
    case 7: return encode_chain_frame(chain_message());
    case 8: return transfer_message();
    case 9: return hint();
    case 10: return is_for_client ? answer() : question();
    default: return engine_message();
  }
}

// --- values

std::uint64_t FrameForger::near(std::uint64_t number) {
  switch (random_.below(8)) {
    case 0: return 0;
    case 1: return UINT64_MAX;
    case 2: return random_.next();
    case 3: return number + random_.below(100);
    case 4: return number - 1;
    case 5: return number + 1;
    default: return number;
  }
}

std::size_t FrameForger::size_up_to(std::size_t most) {
  const std::size_t limit = std::size_t{2} << random_.below(static_cast<std::uint64_t>(std::bit_width(most)));
  return std::min<std::size_t>(most, random_.between(limit / 2, limit));
}

Bytes FrameForger::bytes(std::size_t size) {
  Writer out;
  while (out.bytes().size() < size) out.u64(random_.next());
  Bytes all = out.take();
  all.resize(size);
  return all;
}

template <class Fixed>
Fixed FrameForger::fixed() {
  return Reader(bytes(Fixed::kSize)).template fixed<Fixed>();
}

const Submission* FrameForger::recent_submission() {
  const std::size_t count = clients_.submissions();
  if (count == 0) return nullptr;
  const Submission& chosen = clients_.submission(count - 1 - random_.below(std::min<std::size_t>(count, 3)));
  return chosen.request != nullptr ? &chosen : nullptr;
}

// --- frames without a form

Bytes FrameForger::garbage() { return bytes(size_up_to(4096)); }

Bytes FrameForger::overheard(bool is_for_client) {
  const std::vector<Network::Sample>& samples = network_.samples();
  for (int tries = 0; tries < 20 && !samples.empty(); ++tries) {
    const Network::Sample& sample = samples[random_.below(samples.size())];
    if ((sample.to->host() == nullptr) == is_for_client) return *sample.frame.bytes;
  }
  return garbage();
}

Bytes FrameForger::damaged(Bytes frame) {
  for (std::uint64_t left = random_.between(1, 4); left > 0; --left) {
    std::uint8_t& byte = frame[random_.below(frame.size())];
    byte = static_cast<std::uint8_t>(near(byte));
  }
  if (random_.percent(10)) frame.resize(random_.between(1, frame.size()));
  return frame;
}

// --- frames of each schema

// Changes any field of a message that was sent. A liar signs the result as its own.
Bytes FrameForger::engine_message() {
  Bytes frame = overheard(false);
  if (liar_ == nullptr) return frame;
  const GroupEngine& engine = liar_->engine();
  const MessagePtr message = decode_message(engine.configuration, frame, self()).value_or(nullptr);
  if (message == nullptr || engine.lab.messages.mutate == nullptr) return frame;

  const EngineFactory* const author = message->sender() == self() ? &liar_->factory() : nullptr;
  return encode_message(engine.descriptor,
                        *adversary::mutated_at_random(engine.lab.messages, message, random_, author));
}

ChainMessage::Body FrameForger::chain_message() {
  const Chain& history = group_.history();
  const std::uint64_t executed = status().executed.value;
  switch (random_.below(9)) {
    case 0: return EndVote{SequenceNumber(near(executed)), fixed<Digest>(), fixed<Signature>()};
    case 1: return ChainRequest{history.entries()[random_.below(history.entries().size())].name};
    case 2:
      return CatchUpRequest{SequenceNumber(near(executed / 2)), static_cast<std::uint32_t>(near(65'536)),
                            random_.percent(50), near(1), random_.percent(50)};
    case 3: {
      CatchUpResponse response{SequenceNumber(near(executed)), random_.percent(50)};
      response.after = SequenceNumber(near(executed / 2));
      response.number = near(1);
      if (random_.percent(50)) response.checkpoint = Snapshot{SequenceNumber(near(executed)), {}, fixed<Digest>()};
      if (random_.percent(50)) {
        const Bytes slot = bytes(64);
        response.slots.emplace(size_up_to(kMaxSlotsPerAnswer), slot);
      }
      return response;
    }
    case 4: return GroupQuery{random_.percent(50), random_.percent(50)};
    case 5: return answer_from(history, history.group());
    default: return ChainResponse{{reconfiguration()}, static_cast<std::uint32_t>(near(2))};
  }
}

// A reconfiguration with the votes of the liar's keys, and perhaps false ones for all other members.
Reconfiguration FrameForger::reconfiguration() {
  const ChainEntry& latest = group_.history().latest();
  const std::vector<SecretKeys> keys = liar_ != nullptr ? all_keys_of(liar_->key_ring()) : std::vector<SecretKeys>();
  Configuration next = latest.configuration;
  const std::size_t members = size_up_to(kMaxReplicas);
  for (ReplicaId id; id.value < members; id = id.next())
    next.replicas.try_emplace(id, member_at(id, keys_of_host(group_.id(), id.value, UINT32_MAX).public_keys()));

  Reconfiguration forged = forge_reconfiguration(latest, std::move(next), keys);
  if (random_.percent(50)) return forged;
  for (const auto& [id, member] : latest.configuration.replicas) forged.votes.try_emplace(id.value, fixed<Signature>());
  return forged;
}

Bytes FrameForger::transfer_message() {
  const std::uint64_t id = near(1);
  const SequenceNumber checkpoint(near(status().stable_checkpoint.value));
  const auto part = static_cast<StatePart>(random_.between(1, 3));
  const std::size_t count = size_up_to(kMaxStateWants);
  if (random_.percent(50)) {
    std::vector<StateRequest::Want> wants;
    for (std::uint32_t index = 1; index <= count; ++index)
      wants.push_back({index, std::vector<std::uint32_t>(part == StatePart::nodes ? 0 : 1)});
    return encode_frame(StateRequest(self(), id, checkpoint, part, std::move(wants)));
  }
  StateAnswer state(self(), id, checkpoint, part, random_.percent(80));
  for (std::uint32_t index = 1; index <= count; ++index) state.given.push_back({index, {fixed<Digest>()}, {}});
  return encode_frame(state);
}

Bytes FrameForger::hint() {
  const Submission* const victim = recent_submission();
  const RequestAuth auth{RequestNumber(near(victim != nullptr ? victim->number.value : 1)), fixed<Digest>()};
  switch (random_.below(3)) {
    case 0: {
      const StateRoot root{SequenceNumber(near(status().executed.value)), fixed<Digest>()};
      return encode_frame(Echo{near(3'600'000'000), random_.percent(50), root, near(1000), near(1)});
    }
    case 1:
      return encode_frame(DirectAuth{auth, fixed<MacKey>(), ReplicaId(static_cast<std::uint32_t>(random_.below(4)))});
    default: {
      const ClientId client = liar_ != nullptr && victim != nullptr ? victim->client : ClientId(kDesks + 1);
      const RelayedAuth relayed{client, ReplicaId(static_cast<std::uint32_t>(random_.below(4))), auth};
      return encode_frame(RelayedAuths(size_up_to(kMaxRequestsPerBatch), relayed));
    }
  }
}

Bytes FrameForger::question() {
  StatusQuery query{random_.percent(50)};
  if (random_.percent(50)) query.events = EventQuery{near(0), random_.percent(50)};
  if (random_.percent(50)) query.session = SessionId(static_cast<std::uint16_t>(near(0)));
  return encode_frame(query);
}

// A reply to a request that a correct client has just sent, or a report of the liar's status.
Bytes FrameForger::answer() {
  const ViewNumber view(near(status().view.value));
  const Submission* const victim = recent_submission();
  if (victim == nullptr || random_.percent(30)) {
    StatusReport report;
    report.replica = self();
    report.view = view;
    report.role = status().role;
    report.last_request = RequestNumber(near(1));
    return encode_frame(report);
  }

  Reply reply{};
  reply.client = victim->client;
  reply.number = victim->number;
  reply.request = victim->request->digest;
  reply.status = static_cast<ReplyStatus>(random_.below(6));
  reply.view = view;
  reply.sequence = SequenceNumber(near(status().executed.value));
  if (!victim->replies.empty() && random_.percent(50)) reply = victim->replies.begin()->second;
  else if (reply.status == ReplyStatus::executed) reply.results = {bytes(size_up_to(1024))};
  reply.replica = self();
  reply.leader = ReplicaId(static_cast<std::uint32_t>(near(0)));
  reply.signature = fixed<Signature>();
  return encode_frame(reply);
}

}  // namespace breakwater::sim

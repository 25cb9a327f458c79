#include "pbft/descriptor.hpp"

#include "pbft/codec/codec.hpp"
#include "pbft/evidence/proofs.hpp"
#include "pbft/factory.hpp"
#include "replica/reconfig/chain.hpp"

namespace breakwater::pbft {

namespace {

static_assert(kLongestLogWindow == kMaxLogWindow);

constexpr EngineSetting kSettings[] = {
    {.name = "view_change_timeout_ms"},
    {.name = "view_change_timeout_cap_ms"},
    {.name = "primary_term_ms",
     .comment_beside = "a primary hands over to the next replica after this much time with work"},
    {.name = "verify_threads", .comment_beside = "worker threads that verify requests; 0: chosen by the cores"},
};

std::optional<std::string> settings_error(const ProtocolSettings& p) {
  if (p.view_change_timeout_cap_ms >= p.view_change_timeout_ms) return std::nullopt;
  return "view_change_timeout_cap_ms must not be below view_change_timeout_ms";
}

// This runs for every frame, so it avoids Configuration::quorums(), which allocates.
BodyLimits body_limits_of(const Configuration& c) {
  return body_limits(Quorums::byzantine(static_cast<std::uint32_t>(c.replicas.size())).quorum, c.protocol.log_window);
}

// A new-view grows with the log window and with the square of the quorum.
std::string new_view_size_error(const Configuration& configuration, std::uint64_t max_bytes) {
  if (body_limits_of(configuration).new_view <= max_bytes) return "";
  return "protocol.log_window is too large for so many replicas: a new-view might not fit limits."
         "replica_message_bytes; lower the first or raise the second";
}

std::unique_ptr<EngineFactory> make_factory(const EngineContext& context) {
  const ProtocolSettings& p = context.chain_entry.configuration.protocol;
  Config config = verification_config(context.group, context.chain_entry);
  config.self = context.self;
  config.secret = context.secret;
  config.archive_retention = p.archive_retention;
  config.pipeline = p.pipeline;
  config.max_clock_skew_us = std::uint64_t{p.max_clock_skew_ms} * 1000;
  config.rollback_detection_ticks = context.trusts_store ? 0 : p.ticks(1200);  // idle peers send a status each second
  config.tick_us = std::uint64_t{1000} * p.tick_ms;
  config.view_change_timeout_ticks = p.ticks(p.view_change_timeout_ms);
  config.view_change_timeout_cap_ticks = p.ticks(p.view_change_timeout_cap_ms);
  config.primary_term_ticks = p.ticks(p.primary_term_ms);
  // Each status goes to all peers. So a large group sends them less often, and no replica gets over 100 in a second.
  config.status_interval_ticks = p.ticks(std::max<std::uint32_t>(100, 10 * config.quorums.n));
  config.idle_status_interval_ticks = p.ticks(1000);
  return std::make_unique<PbftFactory>(std::move(config), context.signer);
}

}  // namespace

Config verification_config(const Digest& group, const ChainEntry& chain_entry) {
  const ProtocolSettings& protocol = chain_entry.configuration.protocol;
  Config config;
  config.quorums = chain_entry.configuration.quorums();
  config.cluster = chain_entry.name;
  config.group = group;
  config.base = chain_entry.base;
  config.convicted = chain_entry.configuration.with_standing(Standing::convicted);
  config.checkpoint_interval = protocol.checkpoint_interval;
  config.log_window = protocol.log_window;
  config.max_batch_requests = protocol.max_batch_requests;
  return config;
}

constinit const EngineDescriptor kDescriptor = {
    .name = "pbft",
    .title = "PBFT",
    .quorums = Quorums::byzantine,
    .min_replicas = 4,
    .size_hint = "3f+1 survive f liars",
    .fault_model_text = "may lie or crash",
    .signs = true,
    .leading_role = ReplicaRole::primary,
    .following_role = ReplicaRole::backup,
    .settings = kSettings,
    .leader_timeout_ms = &ProtocolSettings::view_change_timeout_ms,
    .settings_error = settings_error,
    .message_size_error = new_view_size_error,
    .make_factory = make_factory,
    .encode = [](const Message& message) { return encode_frame(dynamic_cast<const PbftMessage&>(message)); },
    .decode = [](ByteView frame, const Configuration& c) -> std::expected<MessagePtr, RejectReason> {
      return decode_pbft_frame(frame, body_limits_of(c));
    },
    .vote_phases = 2,
    .broadcasts_votes = true,
    .scope_of = message_scope,
    .trace_of = message_trace,
    .proofs = kProofFormat,
};

}  // namespace breakwater::pbft

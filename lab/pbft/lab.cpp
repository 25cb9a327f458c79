// PBFT's LabDescriptor: the table of its Byzantine strategies, and its hooks for the simulator.
#include "lab/adversary/rule_engine.hpp"
#include "lab/pbft/byzantine_signer.hpp"
#include "lab/pbft/oracles.hpp"
#include "pbft/engine.hpp"
#include "pbft/evidence/evidence.hpp"
#include "pbft/evidence/proofs.hpp"

namespace breakwater::pbft {
// steps.cpp defines these.
std::string write_step(const Record& record);
std::string send_step(const Message& message);
}  // namespace breakwater::pbft

namespace breakwater::adversary {

// The other files of this folder define these.
EngineMaker make_censor, make_favourer, make_relayed_only, make_forger, make_bad_view_changer, make_bad_new_viewer,
    make_bad_voter, make_view_change_stuffer, make_far_behind, make_accuser, make_slowest;
std::unique_ptr<Engine> make_pbft_rule_engine(AdversaryParts& parts, Lies lies);
MessageModel pbft_messages();
std::vector<SlowAttack> search_slowness(std::uint32_t replicas, const OnSlowAttack& on_trial);

namespace {

template <MessageKind... kKinds>
std::unique_ptr<Engine> make_equivocator(AdversaryParts& parts) {
  Lies lies = equivocation_in({kKinds...}, parts);
  lies.postpones_for_operator = false;  // the operator's command may be the only one that a user sends
  lies.only_in_races = parts.strategy.name == "collude";
  lies.byzantine.merge(accomplices_of(parts.strategy));
  return make_pbft_rule_engine(parts, std::move(lies));
}

std::unique_ptr<Engine> make_pbft_corrupter(AdversaryParts& parts) {
  return make_corrupter(parts, {{"signature"}, {"digest", "signature"}, {"slot", "signature"}, {"time", "signature"}});
}

// Each view-change is well formed: it begins at the start of the log and has nothing prepared. A flooder asks only for
// views that it would lead. So no view gets two such view-changes, and any number of flooders cannot fork the log.
std::unique_ptr<Engine> make_pbft_flooder(AdversaryParts& parts) {
  const ByzantineSigner signer(parts.factory);
  return make_view_flooder(parts, [signer, quorums = parts.quorums, self = parts.self](ViewNumber view) {
    while (quorums.in_turn(view.value) != self) view = view.next();
    return signer.view_change(view, {}, {});
  });
}

// The simulator's seeds pick a strategy by its position, so another order changes what each seed does.
// clang-format off
constexpr StrategyEntry kPbftStrategies[] = {
    {.name = "equivocate", .summary = "orders two buyers both ways, and accepts each; as a backup, votes twice",
     .make = make_equivocator<MessageKind::pre_prepare, MessageKind::prepare, MessageKind::commit>},
    {.name = "silent", .summary = "sends nothing", .make = make_silent, .sender = make_silent_sender},
    {.name = "slow", .summary = "delays each proposal", .option = "delay_ms=MILLISECONDS",
     .need = Need::to_lead, .delays = MessageKind::pre_prepare, .overstays = true},
    {.name = "censor", .summary = "never proposes one client's requests", .option = "client=desk-N",
     .need = Need::to_lead, .make = make_censor},
    {.name = "leave-out", .summary = "skips every Nth request of each client", .option = "every=NUMBER",
     .need = Need::to_lead, .make = make_censor},
    {.name = "favour", .summary = "serves one client at once, and the others once a second", .option = "client=desk-N",
     .need = Need::to_lead, .make = make_favourer},
    {.name = "relayed-only", .summary = "orders only the requests that a backup relays",
     .need = Need::to_lead, .make = make_relayed_only},
    {.name = "forge", .summary = "edits or invents a client's command",
     .need = Need::to_lead, .make = make_forger},
    {.name = "double-vote", .summary = "votes for two batches in one slot, or for two candidates in one term",
     .make = make_equivocator<MessageKind::prepare, MessageKind::commit>},
    {.name = "bad-checkpoint", .summary = "signs false state roots for some replicas",
     .make = make_equivocator<MessageKind::checkpoint>},
    {.name = "bad-view-change", .summary = "lies about its log in a view change",
     .need = Need::leader_change, .make = make_bad_view_changer},
    {.name = "bad-new-view", .summary = "begins a new view without valid proof, or omits a batch from it",
     .need = Need::leader_change, .make = make_bad_new_viewer},
    {.name = "view-flood", .summary = "asks for views far ahead", .make = make_pbft_flooder},
    {.name = "replay", .summary = "sends old messages again", .make = make_replayer},
    {.name = "lie-to-clients", .summary = "gives clients wrong answers", .sender = make_false_reply_sender},
    {.name = "bad-transfer", .summary = "gives a replica that catches up wrong state, or too few slots",
     .need = Need::returning_peer, .sender = make_bad_donor_sender},
    {.name = "corrupt", .summary = "flips bits in its messages", .make = make_pbft_corrupter},
    {.name = "collude", .summary = "equivocates with the named replicas when two buyers race, and accepts each",
     .option = "with=ID+ID+...", .need = Need::to_lead,
     .make = make_equivocator<MessageKind::pre_prepare, MessageKind::prepare, MessageKind::commit>},
    {.name = "bad-votes", .summary = "floods the other replicas with bad signatures", .option = "kb_per_s=KILOBYTES",
     .make = make_bad_voter},
    {.name = "stuffed-view-changes", .summary = "sends large, valid view-changes", .option = "pause_ms=MILLISECONDS",
     .make = make_view_change_stuffer},
    {.name = "far-behind", .summary = "keeps claiming to have decided nothing", .make = make_far_behind},
    {.name = "accuse", .summary = "hides its votes from the primary, and suspects it",
     .need = Need::to_follow, .make = make_accuser},
    {.name = "false-requests", .summary = "asks for state that does not exist", .option = "pause_ms=MILLISECONDS",
     .make = make_false_requester},
    {.name = "random", .summary = "drops, repeats or changes a third of its messages", .option = "seed=NUMBER",
     .make = make_random, .sender = make_random_sender},
    {.name = "slowest", .summary = "leads as slowly as its backups tolerate; 'sim --slowness' finds its moves",
     .option = "moves=NUMBER", .need = Need::to_lead, .make = make_slowest, .overstays = true},
};
// clang-format on

// Does nothing for another engine, because a test may decorate a fake one.
void skip_resignation(Engine& engine) {
  if (auto* const real = dynamic_cast<pbft::PbftEngine*>(&engine)) real->skip_resignation();
}
void set_overstays(Engine& engine, bool overstays) {
  if (auto* const real = dynamic_cast<pbft::PbftEngine*>(&engine)) real->set_overstays(overstays);
}

pbft::Config group_config(const sim::ClusterOptions& options, const Digest& group, const ChainEntry& chain_entry) {
  pbft::Config config = pbft::verification_config(group, chain_entry);
  if (options.weakened_quorum) {
    config.quorums.quorum = *options.weakened_quorum;
    config.quorums.weak = std::min(config.quorums.weak, *options.weakened_quorum);
  }
  config.max_batch_requests = options.max_batch_requests;
  return config;
}

std::unique_ptr<EngineFactory> make_pbft_factory(const sim::ClusterOptions& options, const EngineContext& context) {
  pbft::Config config = group_config(options, context.group, context.chain_entry);
  config.self = context.self;
  config.secret = context.secret;
  config.checks_all_invariants = options.checks_all_invariants;
  config.archive_retention = options.archive_retention.value_or(config.archive_retention);
  config.view_change_timeout_ticks = options.view_change_timeout_ticks;
  config.view_change_timeout_cap_ticks = options.view_change_timeout_cap_ticks;
  config.max_clock_skew_us = std::uint64_t{options.max_clock_skew_ms} * 1000;
  config.primary_term_ticks = options.primary_term_ticks;
  config.rollback_detection_ticks = options.rollback_detection_ticks;
  return std::make_unique<pbft::PbftFactory>(std::move(config), context.signer);
}

std::unique_ptr<ProofChecker> make_pbft_checker(const sim::ClusterOptions& options, const SignatureChecker& keys,
                                                const Digest& group, const ChainEntry& chain_entry) {
  return pbft::make_proof_checker(keys, group_config(options, group, chain_entry));
}

std::unique_ptr<sim::Oracles> make_pbft_oracles(const sim::Cluster& world, const ChainEntry& chain_entry) {
  return std::make_unique<sim::PbftOracles>(world, chain_entry);
}

void draw_pbft_options(sim::ClusterOptions& o, Random& random) {
  constexpr std::uint64_t kRollbackDetectionTicks = 30;  // as long, relative to the timeouts, as on real nodes
  if (random.percent(75)) o.rollback_detection_ticks = kRollbackDetectionTicks;
  if (random.percent(50)) o.log_window = 2 * o.checkpoint_interval;  // an absent replica soon needs state transfer
}

// Forges the victim's view-change, or two proposals for one slot. A replica that believed both proposals would accuse
// an innocent primary.
std::vector<MessagePtr> forge_messages(std::uint64_t variant, const EngineFactory& victim, const EngineStatus& status,
                                       const std::function<BatchPtr(std::uint64_t)>& new_batch) {
  const pbft::Config& config = pbft_config_of(victim);
  if (variant == 1) {
    const Bytes body = pbft::encode_body(pbft::ViewChange::Body{});
    const Statement s{StatementKind::view_change, config.cluster,    config.signatory(config.self),
                      status.view.next(),         SequenceNumber(0), pbft::view_change_body_digest(body)};
    return {std::make_shared<pbft::ViewChange>(SignedStatement{s, {}}, pbft::ViewChange::Body{}, body)};
  }
  const auto propose = [&](const BatchPtr& batch) {
    const Signatory primary = config.signatory(config.primary_of(status.view));
    const Statement s{StatementKind::pre_prepare, config.cluster, primary, status.view,
                      status.chosen.next(),       batch->digest};
    return std::make_shared<pbft::PrePrepare>(SignedStatement{s, {}}, batch);
  };
  return {propose(new_batch(0)), propose(new_batch(1))};
}

MessagePtr prepare_as_commit(const Message& message) {
  const auto* const prepare = dynamic_cast<const pbft::Prepare*>(&message);
  if (prepare == nullptr) return nullptr;
  SignedStatement claimed = prepare->header;
  claimed.statement.kind = StatementKind::commit;
  return std::make_shared<pbft::Commit>(claimed);
}

// Forges evidence against `accused`: an invalid view-change, signed by the client that has the same number.
Record forge_evidence(const sim::Cluster& world, ReplicaId accused) {
  const Bytes body = pbft::encode_body(pbft::ViewChange::Body{});
  const Signatory client{SignerRole::client, accused.value};
  const SequenceNumber unproved(world.options().checkpoint_interval);
  const Digest digest = pbft::view_change_body_digest(body);
  const Statement asked{StatementKind::view_change, world.group().id(), client, ViewNumber(1), unproved, digest};
  const Signature signature = world.group().crypto().sign(asked);
  const pbft::Evidence evidence{pbft::EvidenceKind::bad_view_change, {asked, signature}, {}, body};
  return {Table::evidence, pbft::evidence_key(evidence), pbft::encode(evidence)};
}

}  // namespace

const LabDescriptor& pbft_lab() {
  static const LabDescriptor lab = {
      .engine = pbft::kDescriptor.name,
      .messages = pbft_messages(),
      .write_step = pbft::write_step,
      .send_step = pbft::send_step,
      .strategies = kPbftStrategies,
      .make_rule_engine = make_pbft_rule_engine,
      .skip_resignation = skip_resignation,
      .set_overstays = set_overstays,
      .encode_slot = pbft::encode_archived,
      .make_factory = make_pbft_factory,
      .make_checker = make_pbft_checker,
      .make_oracles = make_pbft_oracles,
      .group_sizes = {4, 5, 7, 10},
      .survives_lost_stores = true,
      .changes_members = true,
      .draw_options = draw_pbft_options,
      .forge_messages = forge_messages,
      .relabel = prepare_as_commit,
      .forge_evidence = forge_evidence,
      .search_slowness = search_slowness,
  };
  return lab;
}

}  // namespace breakwater::adversary

#include "faults/adversary/strategies.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <utility>

#include "core/text/whole_number.hpp"
#include "faults/adversary/client_names.hpp"
#include "faults/adversary/options.hpp"
#include "faults/adversary/rule_engine.hpp"

namespace breakwater::adversary {

// Each strategy's file defines one of these functions.
using EngineMaker = std::unique_ptr<Engine>(std::unique_ptr<Engine>, const Strategy&, const pbft::Config&, Signer&);
using RaftMaker = std::unique_ptr<Engine>(std::unique_ptr<Engine>, const Strategy&, const raft::Config&);
using SenderMaker = std::unique_ptr<MessageSender>(MessageSender&, const Strategy&);
EngineMaker make_silent, make_forger, make_corrupter, make_replayer, make_censor, make_favourer, make_aloof,
    make_bad_view_changer, make_bad_new_viewer, make_view_flooder, make_bad_voter, make_view_change_stuffer,
    make_far_behind, make_accuser, make_false_requester, make_random;
RaftMaker make_raft_silent, make_raft_slow, make_raft_censor, make_raft_forger, make_raft_bad_candidate,
    make_raft_false_leader, make_raft_term_flooder, make_raft_replayer, make_raft_corrupter, make_raft_false_requester,
    make_raft_random;
SenderMaker make_false_reply_sender, make_silent_sender, make_random_sender, make_bad_donor_sender;

namespace {

constexpr std::string_view kClient = "client";
constexpr std::string_view kWith = "with";  // replicas, as "1" or "1+4": a bit per id

// To add a strategy, add a row here. If no rule can express it, write a file for it and name its function above.
struct Entry {
  std::string_view name, summary;
  std::string_view option = {};                 // what it takes in addition to `from`, as KEY=FORM
  std::array<MessageKind, 4> equivocates = {};  // the strategy is a rule that equivocates on these; the rest is zero
  MessageKind delays = {};                      // the strategy is a rule that delays these
  EngineMaker* pbft = nullptr;
  RaftMaker* raft = nullptr;
  SenderMaker* sender = nullptr;      // for what no engine sends: answers to clients, archived slots, state
  bool campaigns = false;             // in a Raft group, the liar must be the leader
  bool overstays = false;             // see Strategy::overstays
  std::string_view not_in_raft = {};  // why the strategy cannot be used in a Raft group

  std::string_view key() const { return option.substr(0, option.find('=')); }
};
// clang-format off
constexpr Entry kStrategies[] = {
    {.name = "equivocate", .summary = "proposes different batches for one slot; as a backup, sends conflicting votes",
     .equivocates = {MessageKind::pre_prepare, MessageKind::prepare, MessageKind::commit, MessageKind::append_entries},
     .campaigns = true},
    {.name = "silent", .summary = "sends nothing",
     .pbft = make_silent, .raft = make_raft_silent, .sender = make_silent_sender, .campaigns = true},
    {.name = "slow", .summary = "delays each proposal", .option = "delay_ms=MILLISECONDS",
     .delays = MessageKind::pre_prepare, .raft = make_raft_slow, .campaigns = true, .overstays = true},
    {.name = "censor", .summary = "never proposes one client's requests", .option = "client=desk-N",
     .pbft = make_censor, .raft = make_raft_censor, .campaigns = true},
    {.name = "leave-out", .summary = "skips every Nth request of each client", .option = "every=NUMBER",
     .pbft = make_censor, .not_in_raft = "a leader that leaves out one request starves its client, as 'censor' does"},
    {.name = "favour", .summary = "serves one client at once, and the others once a second", .option = "client=desk-N",
     .pbft = make_favourer, .not_in_raft = "nobody would replace its leader, as with 'censor'"},
    {.name = "aloof", .summary = "orders only the requests that a backup relays",
     .pbft = make_aloof, .not_in_raft = "its followers pass no requests on"},
    {.name = "forge", .summary = "edits or invents a client's command",
     .pbft = make_forger, .raft = make_raft_forger, .campaigns = true},
    {.name = "double-vote", .summary = "votes for two batches in one slot, or for two candidates in one term",
     .equivocates = {MessageKind::prepare, MessageKind::commit, MessageKind::request_vote_result}},
    {.name = "bad-checkpoint", .summary = "signs false state roots for some replicas",
     .equivocates = {MessageKind::checkpoint}, .not_in_raft = "its replicas sign no state"},
    {.name = "bad-view-change", .summary = "lies about its log when it leaves a view",
     .pbft = make_bad_view_changer, .raft = make_raft_bad_candidate, .campaigns = true},
    {.name = "bad-new-view", .summary = "begins a view that it has no right to, or omits a batch from it",
     .pbft = make_bad_new_viewer, .raft = make_raft_false_leader},
    {.name = "view-flood", .summary = "asks for views far ahead",
     .pbft = make_view_flooder, .raft = make_raft_term_flooder},
    {.name = "replay", .summary = "sends old messages again",
     .pbft = make_replayer, .raft = make_raft_replayer, .campaigns = true},
    {.name = "lie-to-clients", .summary = "gives clients wrong answers",
     .sender = make_false_reply_sender, .campaigns = true},
    {.name = "bad-transfer", .summary = "serves wrong state, or none, to a replica that catches up",
     .sender = make_bad_donor_sender},
    {.name = "corrupt", .summary = "flips bits in its messages",
     .pbft = make_corrupter, .raft = make_raft_corrupter, .campaigns = true},
    {.name = "collude", .summary = "equivocates together with the named replicas when two requests race",
     .option = "with=ID+ID+...", .equivocates = {MessageKind::pre_prepare, MessageKind::prepare, MessageKind::commit},
     .not_in_raft = "one liar is enough to break Raft, and needs no accomplice"},
    {.name = "bad-votes", .summary = "floods the other replicas with bad signatures", .option = "kb_per_s=KILOBYTES",
     .pbft = make_bad_voter, .not_in_raft = "its replicas sign nothing"},
    {.name = "stuffed-view-changes", .summary = "sends large, valid view-changes", .option = "pause_ms=MILLISECONDS",
     .pbft = make_view_change_stuffer, .not_in_raft = "its candidates prove nothing"},
    {.name = "far-behind", .summary = "keeps claiming to have decided nothing",
     .pbft = make_far_behind, .not_in_raft = "its replicas report their progress only to the leader"},
    {.name = "accuse", .summary = "hides its votes from the primary, and suspects it",
     .pbft = make_accuser, .not_in_raft = "its replicas do not complain about their leader"},
    {.name = "false-requests", .summary = "asks for state that does not exist",
     .pbft = make_false_requester, .raft = make_raft_false_requester},
    {.name = "random", .summary = "drops, repeats or changes a third of its messages", .option = "seed=NUMBER",
     .pbft = make_random, .raft = make_raft_random, .sender = make_random_sender, .campaigns = true},
};
// clang-format on

// The caller guarantees that the strategy is a rule.
Lies lies_of(const Entry& entry, const Strategy& strategy, ReplicaId self) {
  Rule rule{.messages = {entry.equivocates.begin(), entry.equivocates.end()}, .action = Action::equivocate};
  if (strategy.from.value > 0) rule.slot = Range{.first = strategy.from.value};
  Lies lies{.rules = {std::move(rule)}, .byzantine = {self}, .only_in_races = entry.key() == kWith};
  for (std::uint32_t id = 0; id < Quorums::kIdLimit; ++id) {
    if ((strategy.own_option.value_or(0) >> id & 1) != 0) lies.byzantine.emplace(id);
  }
  return lies;
}

const Entry* find(std::string_view name) {
  const auto it = std::ranges::find(kStrategies, name, &Entry::name);
  return it == std::end(kStrategies) ? nullptr : it;
}

bool is_known(const Entry& entry, ProtocolKind group) {
  return group == ProtocolKind::pbft || entry.not_in_raft.empty();
}

// Parses a list of replica ids below 64. The result has one bit per id.
std::optional<std::uint64_t> parse_replicas(std::string_view text) {
  std::uint64_t bits = 0;
  for (bool more = true; more;) {
    const std::size_t plus = text.find('+');
    const std::optional<std::uint64_t> id = whole_number(text.substr(0, plus));
    if (!id || *id >= 64) return std::nullopt;
    bits |= std::uint64_t{1} << *id;
    more = plus != std::string_view::npos;
    if (more) text.remove_prefix(plus + 1);
  }
  return bits;
}

// Reads one "key=value" into `strategy`. Returns false if the strategy does not take this option.
bool take_option(Strategy& strategy, const Entry& entry, std::string_view option) {
  const std::string_view key = option.substr(0, option.find('='));
  const std::string_view value = key.size() < option.size() ? option.substr(key.size() + 1) : "";
  const std::optional<std::uint64_t> number = key == kClient ? parse_client(value)
                                              : key == kWith ? parse_replicas(value)
                                                             : whole_number(value);
  const bool is_own = !entry.option.empty() && key == entry.key();
  if (!number || (key != "from" && !is_own) || !strategy.options.emplace(key, value).second) return false;
  if (is_own) {
    strategy.own_option = number;
  } else {
    strategy.from = SequenceNumber(*number);
  }
  return true;
}

std::string known_options(const Entry& entry) {
  if (entry.option.empty()) return "its option is from=SLOT";
  return fmt::format("its options are from=SLOT and {}", entry.option);
}

}  // namespace

std::vector<std::string_view> strategy_names(ProtocolKind group) {
  std::vector<std::string_view> names;
  for (const Entry& entry : kStrategies) {
    if (is_known(entry, group)) names.push_back(entry.name);
  }
  return names;
}

std::vector<StrategyDescription> strategy_descriptions() {
  std::vector<StrategyDescription> descriptions;
  for (const Entry& entry : kStrategies) {
    descriptions.push_back({entry.name, entry.summary, entry.option, is_known(entry, ProtocolKind::raft)});
  }
  return descriptions;
}

std::expected<Strategy, std::string> parse_strategy(std::string_view text, ProtocolKind group) {
  Strategy strategy;
  strategy.text = text;
  strategy.name = text.substr(0, text.find(':'));
  const Entry* entry = find(strategy.name);
  if (entry == nullptr || !is_known(*entry, group)) {
    std::string line = fmt::format("unknown strategy '{}'", strategy.name);
    if (entry != nullptr) {
      line = fmt::format("strategy '{}' makes no sense in a raft group: {}", strategy.name, entry->not_in_raft);
    }
    return std::unexpected(fmt::format("{}; known are {}", line, fmt::join(strategy_names(group), " ")));
  }
  strategy.overstays = entry->overstays;
  if (strategy.name.size() == text.size()) return strategy;
  std::string_view rest = text.substr(strategy.name.size() + 1);
  for (bool more = true; more;) {
    const std::size_t comma = rest.find(',');
    const std::string_view option = rest.substr(0, comma);
    more = comma != std::string_view::npos;
    if (more) rest.remove_prefix(comma + 1);
    if (!take_option(strategy, *entry, option)) {
      return std::unexpected(
          fmt::format("strategy '{}' does not take '{}'; {}", strategy.name, option, known_options(*entry)));
    }
  }
  return strategy;
}

std::unique_ptr<Engine> decorate(std::unique_ptr<Engine> correct, const Strategy& strategy, const pbft::Config& config,
                                 Signer& signer) {
  const Entry* entry = find(strategy.name);
  if (entry == nullptr) return correct;
  if (entry->pbft != nullptr) return entry->pbft(std::move(correct), strategy, config, signer);
  if (entry->equivocates.front() == MessageKind{}) return correct;
  Lies lies = lies_of(*entry, strategy, config.self);
  lies.postpones_for_operator = false;  // the operator's command may be the only one that a user sends
  return make_rule_engine(std::move(correct), std::move(lies), config, signer);
}

std::unique_ptr<Engine> decorate(std::unique_ptr<Engine> correct, const Strategy& strategy,
                                 const raft::Config& config) {
  const Entry* entry = find(strategy.name);
  if (entry == nullptr || !is_known(*entry, ProtocolKind::raft)) return correct;
  if (entry->campaigns) correct = make_campaigner(std::move(correct), config, strategy.deposes);
  if (entry->raft != nullptr) return entry->raft(std::move(correct), strategy, config);
  if (entry->equivocates.front() == MessageKind{}) return correct;
  Lies lies = lies_of(*entry, strategy, config.self);
  lies.waits = false;  // nobody replaces this leader, so every later request would wait too
  // A vote has no slot that the rule could match.
  if (!entry->campaigns) lies.begins = std::exchange(lies.rules.front().slot, {}).value_or(Range{}).first;
  return make_rule_engine(std::move(correct), std::move(lies), config);
}

std::optional<Rule> delay_rule_of(const Strategy& strategy) {
  const Entry* entry = find(strategy.name);
  if (entry == nullptr || entry->delays == MessageKind{}) return std::nullopt;
  return Rule{.messages = {entry->delays},
              .slot = Range{.first = strategy.from.value},
              .action = Action::delay,
              .ms = delay_ms_of(strategy)};
}

std::unique_ptr<MessageSender> decorate_sender(MessageSender& honest, const Strategy& strategy) {
  const Entry* entry = find(strategy.name);
  return entry == nullptr || entry->sender == nullptr ? nullptr : entry->sender(honest, strategy);
}

}  // namespace breakwater::adversary

#include "faults/adversary/strategies.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>
#include <limits>

namespace breakwater::adversary {

// Each strategy's file defines one of these functions.
using EngineMaker = std::unique_ptr<Engine>(std::unique_ptr<Engine>, const Strategy&, const pbft::Config&, Signer&);
using RaftMaker = std::unique_ptr<Engine>(std::unique_ptr<Engine>, const Strategy&, const raft::Config&);
using SenderMaker = std::unique_ptr<MessageSender>(MessageSender&, const Strategy&);
EngineMaker make_equivocator, make_silent, make_forger, make_double_voter, make_corrupter, make_replayer, make_slow,
    make_censor, make_favourer, make_aloof, make_bad_checkpointer, make_bad_view_changer, make_bad_new_viewer,
    make_view_flooder, make_colluder, make_bad_voter, make_view_change_stuffer, make_far_behind, make_accuser,
    make_false_requester, make_random;
RaftMaker make_raft_equivocator, make_raft_silent, make_raft_slow, make_raft_censor, make_raft_forger,
    make_raft_double_voter, make_raft_bad_candidate, make_raft_false_leader, make_raft_term_flooder, make_raft_replayer,
    make_raft_corrupter, make_raft_false_requester, make_raft_random;
SenderMaker make_false_reply_sender, make_silent_sender, make_random_sender, make_bad_donor_sender;
// Not a lie by itself: gets the replica elected, for lies that only a leader can tell.
RaftMaker make_raft_campaigner;

namespace {

// The option that a strategy takes in addition to `from`.
struct Option {
  std::string_view key;   // empty: there is none
  std::string_view form;  // the form of the value, for error messages
};
constexpr std::string_view kClient = "client";
constexpr std::string_view kWith = "with";  // replicas, as "1" or "1+4": a bit per id

// To add a strategy, write a file for it, name its function above, and add a row here.
struct Entry {
  std::string_view name;
  EngineMaker* pbft;            // null: the PBFT engine is honest
  RaftMaker* raft;              // null: the Raft engine is honest
  SenderMaker* message_sender;  // for what no engine sends (answers to clients, archived slots, state); null: honest
  Option option = {};
  bool campaigns = true;              // in a Raft group, the liar must be the leader
  std::string_view not_in_raft = {};  // why the strategy cannot be used in a Raft group
};
constexpr Entry kStrategies[] = {
    {"equivocate", make_equivocator, make_raft_equivocator, nullptr},
    {"silent", make_silent, make_raft_silent, make_silent_sender},
    {"slow", make_slow, make_raft_slow, nullptr, {"delay_ms", "MILLISECONDS"}},
    {"censor", make_censor, make_raft_censor, nullptr, {kClient, "desk-N"}},
    {"leave-out",
     make_censor,
     nullptr,
     nullptr,
     {"every", "NUMBER"},
     true,
     "a leader that leaves out one request starves its client, as 'censor' does"},
    {"favour",
     make_favourer,
     nullptr,
     nullptr,
     {kClient, "desk-N"},
     true,
     "nobody would replace its leader, as with 'censor'"},
    {"aloof", make_aloof, nullptr, nullptr, {}, true, "its followers pass no requests on"},
    {"forge", make_forger, make_raft_forger, nullptr},
    {"double-vote", make_double_voter, make_raft_double_voter, nullptr, {}, false},
    {"bad-checkpoint", make_bad_checkpointer, nullptr, nullptr, {}, false, "its replicas sign no state"},
    {"bad-view-change", make_bad_view_changer, make_raft_bad_candidate, nullptr},
    {"bad-new-view", make_bad_new_viewer, make_raft_false_leader, nullptr, {}, false},
    {"view-flood", make_view_flooder, make_raft_term_flooder, nullptr, {}, false},
    {"replay", make_replayer, make_raft_replayer, nullptr},
    {"lie-to-clients", nullptr, nullptr, make_false_reply_sender},
    {"bad-transfer", nullptr, nullptr, make_bad_donor_sender, {}, false},
    {"corrupt", make_corrupter, make_raft_corrupter, nullptr},
    {"collude",
     make_colluder,
     nullptr,
     nullptr,
     {kWith, "ID+ID+..."},
     false,
     "one liar is enough to break Raft, and needs no accomplice"},
    {"bad-votes", make_bad_voter, nullptr, nullptr, {"kb_per_s", "KILOBYTES"}, false, "its replicas sign nothing"},
    {"stuffed-view-changes",
     make_view_change_stuffer,
     nullptr,
     nullptr,
     {"pause_ms", "MILLISECONDS"},
     false,
     "its candidates prove nothing"},
    {"far-behind",
     make_far_behind,
     nullptr,
     nullptr,
     {},
     false,
     "its replicas report their progress only to the leader"},
    {"accuse", make_accuser, nullptr, nullptr, {}, false, "its replicas accuse nobody"},
    {"false-requests", make_false_requester, make_raft_false_requester, nullptr, {}, false},
    {"random", make_random, make_raft_random, make_random_sender, {"seed", "NUMBER"}},
};

const Entry* find(std::string_view name) {
  const auto it = std::ranges::find(kStrategies, name, &Entry::name);
  return it == std::end(kStrategies) ? nullptr : it;
}

bool is_known(const Entry& entry, ProtocolKind group) {
  return group == ProtocolKind::pbft || entry.not_in_raft.empty();
}

std::optional<std::uint64_t> parse_number(std::string_view text) {
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (text.empty() || error != std::errc{} || end != text.data() + text.size()) return std::nullopt;
  return number;
}

// Accepts a client's number, or the name that `init` gave it.
std::optional<std::uint64_t> parse_client(std::string_view text) {
  constexpr std::string_view kDesk = "desk-";
  if (text == "operator") return 0;
  if (text.starts_with(kDesk)) text.remove_prefix(kDesk.size());
  const std::optional<std::uint64_t> number = parse_number(text);
  return number && *number <= std::numeric_limits<std::uint32_t>::max() ? number : std::nullopt;
}

// Parses a list of replica ids below 64. The result has one bit per id.
std::optional<std::uint64_t> parse_replicas(std::string_view text) {
  std::uint64_t bits = 0;
  for (bool more = true; more;) {
    const std::size_t plus = text.find('+');
    const std::optional<std::uint64_t> id = parse_number(text.substr(0, plus));
    if (!id || *id >= 64) return std::nullopt;
    bits |= std::uint64_t{1} << *id;
    more = plus != std::string_view::npos;
    if (more) text.remove_prefix(plus + 1);
  }
  return bits;
}

// Reads one "key=value" into `strategy`. Returns false if the strategy does not take this option.
bool take_option(Strategy& strategy, const Option& own, std::string_view option) {
  const std::string_view key = option.substr(0, option.find('='));
  const std::string_view value = key.size() < option.size() ? option.substr(key.size() + 1) : "";
  const std::optional<std::uint64_t> number = key == kClient ? parse_client(value)
                                              : key == kWith ? parse_replicas(value)
                                                             : parse_number(value);
  const bool is_own = !own.key.empty() && key == own.key;
  if (!number || (key != "from" && !is_own) || !strategy.options.emplace(key, value).second) return false;
  if (is_own) {
    strategy.own_option = number;
  } else {
    strategy.from = SequenceNumber(*number);
  }
  return true;
}

std::string known_options(const Option& own) {
  if (own.key.empty()) return "its option is from=SEQUENCE";
  return fmt::format("its options are from=SEQUENCE and {}={}", own.key, own.form);
}

}  // namespace

std::vector<std::string_view> strategy_names(ProtocolKind group) {
  std::vector<std::string_view> names;
  for (const Entry& entry : kStrategies) {
    if (is_known(entry, group)) names.push_back(entry.name);
  }
  return names;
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
  if (strategy.name.size() == text.size()) return strategy;
  std::string_view rest = text.substr(strategy.name.size() + 1);
  for (bool more = true; more;) {
    const std::size_t comma = rest.find(',');
    const std::string_view option = rest.substr(0, comma);
    more = comma != std::string_view::npos;
    if (more) rest.remove_prefix(comma + 1);
    if (!take_option(strategy, entry->option, option)) {
      return std::unexpected(
          fmt::format("strategy '{}' does not take '{}'; {}", strategy.name, option, known_options(entry->option)));
    }
  }
  return strategy;
}

std::unique_ptr<Engine> decorate(std::unique_ptr<Engine> correct, const Strategy& strategy, const pbft::Config& config,
                                 Signer& signer) {
  const Entry* entry = find(strategy.name);
  if (entry == nullptr || entry->pbft == nullptr) return correct;
  return entry->pbft(std::move(correct), strategy, config, signer);
}

std::unique_ptr<Engine> decorate(std::unique_ptr<Engine> correct, const Strategy& strategy,
                                 const raft::Config& config) {
  const Entry* entry = find(strategy.name);
  if (entry == nullptr) return correct;
  if (entry->campaigns) correct = make_raft_campaigner(std::move(correct), strategy, config);
  return entry->raft == nullptr ? std::move(correct) : entry->raft(std::move(correct), strategy, config);
}

std::unique_ptr<MessageSender> decorate_sender(MessageSender& honest, const Strategy& strategy) {
  const Entry* entry = find(strategy.name);
  return entry == nullptr || entry->message_sender == nullptr ? nullptr : entry->message_sender(honest, strategy);
}

}  // namespace breakwater::adversary

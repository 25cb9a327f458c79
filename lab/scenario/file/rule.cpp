// Reads, checks, writes and describes a [[rule]] of a scenario file.
#include <algorithm>

#include "core/text/named_replicas.hpp"
#include "core/text/plural.hpp"
#include "lab/adversary/client_names.hpp"
#include "lab/adversary/mutation.hpp"
#include "lab/scenario/file/parts.hpp"

namespace breakwater::scenario {

namespace {

using adversary::Action, adversary::ClientMessage, adversary::Roles, adversary::MessageType, adversary::Range,
    adversary::Rule;

const std::vector<std::string> kRuleActions = {"drop", "delay", "duplicate", "equivocate", "mutate"};  // as in Action
const std::vector<std::string> kClientMessages = {"request", "reply"};  // as in ClientMessage
const MessageType kClientTypes[] = {
    {.kind = {}, .name = "request", .fields = {adversary::kSignatureField, adversary::kAuthenticatorField}},
    {.kind = {}, .name = "reply", .fields = {adversary::kAcceptedField}}};

std::string range_in_words(std::string_view noun, const Range& range) {
  if (range.first == range.last) return fmt::format("{} {}", noun, range.first);
  if (range.last == Range().last) return fmt::format("{} {} or later", noun, range.first);
  return fmt::format("{}s {} to {}", noun, range.first, range.last);
}

std::string period_in_words(const Range& ms) {
  if (ms.first == ms.last) return fmt::format("at {} ms", ms.first);
  if (ms.last == Range().last) return fmt::format("from {} ms on", ms.first);
  if (ms.first == 0) return fmt::format("in the first {} ms", ms.last);
  return fmt::format("between {} and {} ms", ms.first, ms.last);
}

// Reads a rule's `time_ms`. The run lasts until that period is over, so the period has the same limit as a step's time.
Range read_window(const FileValue& value) {
  const Range ms = read_range(value);
  if (ms.first > kMaxScenarioMs || (ms.last > kMaxScenarioMs && ms.last != Range().last))
    value.fail(fmt::format(R"('{}' is out of range; use times up to {}, or an open end such as "500..")", value.key,
                           kMaxScenarioMs));
  return ms;
}

std::vector<std::string> names_of_messages(const Rule& rule) {
  std::vector<std::string> names(rule.custom_messages.begin(), rule.custom_messages.end());
  for (const MessageKind kind : rule.messages) names.emplace_back(name_of(kind));
  std::erase(names, "");  // custom kinds
  for (const ClientMessage kind : rule.client_messages) names.push_back(kClientMessages[std::to_underlying(kind)]);
  return names;
}

// Reads a rule's `from` or `to`.
void read_parties(const FileValue& value, const Scenario& scenario, std::set<ReplicaId>& ids, Roles& roles) {
  bool has_all_clients = false;
  for (const FileValue& item : value.items()) {
    if (!item.node->is_string() || whole_number(item.text())) {
      const ReplicaId id = item.replica(scenario.options.hosts());
      if (!ids.insert(id).second)
        item.fail(fmt::format("'{}' has replica {} twice; name it once", value.key, id.value));
    } else if (adversary::parse_client(item.text())) {
      roles.only_clients.insert(item.client());
    } else if (item.choice({"primary", "clients", "desk-1", "operator"}, "a replica's id, a role or a client") == 0) {
      roles.primary = true;
    } else {
      has_all_clients = true;
    }
  }

  roles.clients = has_all_clients || !roles.only_clients.empty();
  if (has_all_clients) roles.only_clients.clear();
}

std::string parties_value(const std::set<ReplicaId>& ids, const Roles& roles) {
  std::vector<std::string> items = id_texts(ids);
  if (roles.primary) items.push_back(toml_string("primary"));
  if (roles.clients && roles.only_clients.empty()) items.push_back(toml_string("clients"));
  for (const ClientId client : roles.only_clients) items.push_back(toml_string(adversary::name_of_client(client)));
  return ids.empty() && items.size() == 1 ? items[0] : toml_list(items);
}

std::string parties_in_words(const std::set<ReplicaId>& ids, const Roles& roles, const std::string& primary,
                             const Buyers* buyers) {
  std::vector<std::string> words;
  if (!ids.empty()) words.push_back(named_replicas(ids));
  if (roles.primary) words.push_back(primary);
  if (roles.clients && roles.only_clients.empty()) words.emplace_back("a client");
  for (const ClientId client : roles.only_clients) {
    if (client == ClientId(0)) words.push_back("the " + adversary::name_of_client(client));
    else if (buyers != nullptr && buyers->contains(client)) words.push_back(buyers->at(client));
    else words.push_back(adversary::name_of_client(client));
  }
  return listed(words, "or");
}

// Says which messages a rule fires on: "every commit", or "the first 5 commit messages". `one` names one such message.
std::string share_in_words(const Rule& rule, const std::string& one) {
  const std::string many = rule.has_message() ? one + " messages" : "messages";
  if (rule.percent < 100)
    return fmt::format("{} %{} of the {}", rule.percent,
                       rule.count ? fmt::format(", but at most {},", *rule.count) : "", many);
  if (!rule.count) return "every " + one;
  return rule.count == 1u ? "the first " + one : fmt::format("the first {} {}", *rule.count, many);
}

// Refuses a rule that cannot match because clients send only requests, and get only replies.
void check_clients(const TableReader& table, const Rule& rule) {
  const auto check = [&](const std::set<ReplicaId>& ids, const Roles& roles, ClientMessage kind, const char* mistake) {
    const bool are_alone = ids.empty() && !roles.primary;
    const bool fits = rule.client_messages.contains(kind) && (!are_alone || names_of_messages(rule).size() == 1);
    if (roles.clients && rule.has_message() && !fits) table.fail(mistake);
    return roles.clients && are_alone;
  };
  const bool is_of_clients = rule.from_roles.clients || rule.to_roles.clients || !rule.client_messages.empty();
  const bool mutates_one =
      rule.action == Action::mutate && rule.client_messages.size() == 1 && names_of_messages(rule).size() == 1;
  if (is_of_clients && !rule.is_of_network() && !mutates_one)
    table.fail(R"(a client's message takes no other lie; write action = "mutate", and message = "request" or "reply")");
  if (rule.mutates(ClientMessage::request) && (!rule.from_roles.clients || !rule.from.empty()))
    table.fail(R"(only a client can spoil its request; name it, as in from = "desk-2")");
  const bool is_from_clients = check(rule.from, rule.from_roles, ClientMessage::request,
                                     R"(clients send only requests; write message = "request", or change 'from')");
  const bool is_to_clients = check(rule.to, rule.to_roles, ClientMessage::reply,
                                   R"(clients get only replies; write message = "reply", or change 'to')");
  if (is_from_clients && is_to_clients) table.fail("clients send nothing to each other; remove 'from' or 'to'");
  if (rule.slot && (rule.from_roles.clients || rule.client_messages.contains(ClientMessage::request)))
    table.fail("'request' has no slot, so this rule cannot match it; remove 'slot', or name another message");
}

std::string field_suggestion(const std::string& word, const std::vector<MessageType>& types) {
  std::set<std::string> fields;
  for (const MessageType& type : types) {
    for (const std::string_view field : type.fields) fields.emplace(field);
  }
  return suggestion(word, {fields.begin(), fields.end()});
}

// Any change turns a flag, or spoils a signature, so such a field needs neither `by` nor `value`.
void read_mutation(TableReader& table, Rule& rule, bool is_flag) {
  const auto by = table.find("by"), value = table.find("value");
  table.finish();
  if (!by && !value && is_flag) return void(rule.by = 1);
  if (by && value) value->fail("a mutation has both 'by' and 'value'; remove one");
  if (!by && !value) table.fail("a mutation needs 'by' or 'value'; add a line such as by = 1");
  if (value) rule.value = value->number(0, UINT64_MAX);
  if (by) rule.by = by->signed_number(kMaxTomlInteger);
  if (by && rule.by == 0) by->fail("by = 0 changes nothing; use another number, such as 1 or -1");
}

// Refuses a rule that could never match, or never act on, a kind of message that it names.
void check_message(const FileValue& message, const MessageType& type, const Rule& rule) {
  const auto lacks = [&](std::string_view key) {
    message.fail(fmt::format("'{0}' has no {1}, so this rule cannot match it; remove '{1}', or name another message",
                             type.name, key));
  };
  if (rule.view && !type.has_view) lacks("view");
  if (rule.slot && !type.has_slot) lacks("slot");
  if (rule.action == Action::equivocate && !type.can_equivocate)
    message.fail(fmt::format("a replica cannot equivocate in '{}'; use \"mutate\" or \"drop\"", type.name));
  if (rule.action == Action::mutate && type.fields.empty())
    message.fail(fmt::format("'{}' has no field to mutate; use \"drop\", or name another message", type.name));
}

// Reads a rule's `message`. Returns the message types that it lists, or all types if the key is absent.
std::vector<MessageType> read_messages(const std::optional<FileValue>& value, const Scenario& scenario, Rule& rule) {
  const std::vector<MessageType>& all = lab_of(scenario.options.engine).messages.types;
  if (!value) return all;
  std::vector<std::string> names(all.size());
  std::ranges::transform(all, names.begin(), &MessageType::name);
  names.insert(names.end(), kClientMessages.begin(), kClientMessages.end());
  std::vector<MessageType> types;
  for (const FileValue& item : value->items()) {
    if (all.empty() && std::ranges::count(names, item.text()) == 0) {  // a wrong name shows as a rule that never fires
      rule.custom_messages.insert(item.text());
      continue;
    }
    const std::size_t index = item.choice(names, fmt::format("a message of {}", scenario.options.descriptor().title));
    if (index >= all.size()) {
      rule.client_messages.insert(static_cast<ClientMessage>(index - all.size()));
      types.push_back(kClientTypes[index - all.size()]);
      continue;
    }
    types.push_back(all[index]);
    check_message(item, types.back(), rule);
    rule.messages.insert(types.back().kind);
    if (name_of(types.back().kind).empty()) rule.custom_messages.emplace(types.back().name);
  }
  return types;
}

// Reads the field to mutate. Each message that the rule lists must have it; if the rule lists none, some message must.
std::string read_field(const FileValue& value, const std::vector<MessageType>& types, bool are_named) {
  std::string word = value.text();
  bool is_found = false;
  for (const MessageType& type : types) {
    is_found |= type.has_field(word);
    if (are_named && !type.has_field(word))
      value.fail(fmt::format("'{}' is not a field of '{}'; {}", word, type.name, field_suggestion(word, {type})));
  }
  if (!is_found) value.fail(fmt::format("no message has a field '{}'; {}", word, field_suggestion(word, types)));
  return word;
}

// With `buyers`, it uses the words of the lab's course.
std::string effect_in_words(const Rule& rule, std::string_view engine, const Buyers* buyers) {
  const bool is_plain = buyers != nullptr;
  const std::string one = rule.has_message() ? listed(names_of_messages(rule), "or") : "message";
  const std::string primary(name_of(find_engine(engine)->leading_role));
  std::string which;
  if (rule.slot) which += " for " + range_in_words("slot", *rule.slot);
  if (rule.view) which += " in " + range_in_words(find_engine(engine)->view_word, *rule.view);
  if (rule.is_of_network() && rule.has_from())
    which += " from " + parties_in_words(rule.from, rule.from_roles, "the " + primary, buyers);
  if (rule.has_to()) which += " to " + parties_in_words(rule.to, rule.to_roles, "the " + primary, buyers);
  const std::string what = share_in_words(rule, one) + which;
  std::string byzantine = is_plain ? "each liar" : "each Byzantine replica";
  if (rule.has_from()) byzantine = parties_in_words(rule.from, rule.from_roles, "a Byzantine " + primary, buyers);
  const std::string_view s = rule.from.size() > 1 && !rule.from_roles.primary ? "" : "s";
  switch (rule.action) {
    case Action::drop: return "the network drops " + what;
    case Action::delay: return fmt::format("the network delays {} by {} ms", what, rule.ms);
    case Action::duplicate: return "the network duplicates " + what;
    case Action::equivocate:
      if (rule.percent < 100 || rule.count) return fmt::format("{} equivocate{} in {}", byzantine, s, what);
      return fmt::format("{} send{} a {} {}{}", byzantine, s, is_plain ? "false" : "conflicting", one, which);
    case Action::mutate: break;
  }
  if (rule.mutates(ClientMessage::request)) return fmt::format("{} spoils the {} of {}", byzantine, rule.field, what);
  if (rule.mutates(ClientMessage::reply)) {
    const char* const word = !rule.value ? "the opposite of the truth" : *rule.value != 0 ? "accepted" : "refused";
    return fmt::format("{} say{} {} in {}", byzantine, s, word, what);
  }
  if (rule.field == adversary::kBatchField)
    return fmt::format("{} repeat{} the requests of {} earlier in {}", byzantine, s, plural(-rule.by, "slot"), what);
  if (is_plain && one == "new-view" && rule.field == "digest" && rule.value == 0u)
    return fmt::format("{} put{} an empty batch in {}", byzantine, s, what);
  if (rule.value) return fmt::format("{} set{} '{}' to {} in {}", byzantine, s, rule.field, *rule.value, what);
  return fmt::format("{} change{} '{}' by {:+} in {}", byzantine, s, rule.field, rule.by, what);
}

std::string rule_in_words(const Rule& rule, std::string_view engine, const Buyers* buyers) {
  return (rule.time_ms ? period_in_words(*rule.time_ms) + ", " : "") + effect_in_words(rule, engine, buyers);
}

}  // namespace

Range read_range(const FileValue& value) {
  const std::string fix = R"(write one number, or a range in quotes such as "3..7" or "3..")";
  if (!value.node->is_integer() && !value.node->is_string())
    value.fail(fmt::format("'{}' is neither a number nor a range; {}", value.key, fix));
  const std::string text = value.node->is_string() ? value.text() : std::to_string(value.number(0, kMaxTomlInteger));
  const std::size_t dots = text.find("..");
  const std::string from = text.substr(0, dots), to = dots == std::string::npos ? from : text.substr(dots + 2);
  const auto first = from.empty() ? Range().first : whole_number(from);
  const auto last = to.empty() ? Range().last : whole_number(to);
  if (!first || !last || (from.empty() && to.empty())) value.fail(fmt::format("'{}' is not a range; {}", text, fix));
  if (*first > *last) value.fail(fmt::format("the range '{}' is empty; write \"{}..{}\"", text, *last, *first));
  return {*first, *last};
}

std::string to_toml(const Range& range) {
  if (range.first == range.last) return toml_number(range.first);
  return fmt::format("\"{}..{}\"", range.first, range.last == Range().last ? "" : std::to_string(range.last));
}

Rule read_rule(TableReader table, const Scenario& scenario, Target target) {
  Rule rule;
  const auto from = table.find("from"), to = table.find("to"), message = table.find("message");
  if (from) read_parties(*from, scenario, rule.from, rule.from_roles);
  if (to) read_parties(*to, scenario, rule.to, rule.to_roles);
  if (const auto view = table.find("view")) rule.view = read_range(*view);
  if (const auto slot = table.find("slot")) rule.slot = read_range(*slot);
  if (const auto time = table.find("time_ms")) rule.time_ms = read_window(*time);
  if (const auto percent = table.find("percent")) rule.percent = static_cast<std::uint32_t>(percent->number(1, 100));
  if (const auto count = table.find("count")) rule.count = count->number(1, kMaxTomlInteger);
  if (rule.count && target == Target::running)
    table.fail("the replicas of a running group share no 'count'; use 'time_ms' instead, or leave out --dir");
  const FileValue action = table.require("action", "\"drop\"");
  rule.action = static_cast<Action>(action.choice(kRuleActions, "an action of a rule"));
  const std::string& verb = kRuleActions[static_cast<std::size_t>(rule.action)];
  table.rename(fmt::format("a rule with action \"{}\"", verb));
  if (rule.action == Action::delay) rule.ms = table.require("ms", "500").number(1, kMaxScenarioMs);
  const auto field = rule.action == Action::mutate ? std::optional(table.require("field", "\"view\"")) : std::nullopt;
  if (field) {
    const auto is_named = [&](const MessageType& type) { return type.has_field(field->text()); };
    read_mutation(table, rule, std::ranges::any_of(kClientTypes, is_named));
  }
  table.finish();

  const std::vector<MessageType> types = read_messages(message, scenario, rule);
  check_clients(table, rule);
  if (rule.is_lie() && lab_of(scenario.options.engine).make_rule_engine == nullptr)
    action.fail(fmt::format("a replica of this engine cannot {}; use \"drop\", \"delay\" or \"duplicate\"", verb));
  if (field) rule.field = read_field(*field, types, message.has_value());
  if (rule.field == adversary::kBatchField && (rule.by >= 0 || rule.by < -adversary::kBatchesKept))
    field->fail(fmt::format("'batch' repeats an earlier proposal; write by = -1 to -{}", adversary::kBatchesKept));
  if (rule.field == adversary::kAuthenticatorField && !scenario.options.descriptor().signs)
    field->fail(fmt::format("{}'s clients send no authenticators", scenario.options.descriptor().title));
  if (rule.field == adversary::kSignatureField && !scenario.options.descriptor().signs)
    field->fail(fmt::format("{}'s clients sign nothing", scenario.options.descriptor().title));
  if (!rule.is_lie()) return rule;
  for (const ReplicaId id : rule.from) {
    if (const auto refusal = group_of(scenario).require_byzantine("from", id, verb)) from->fail(refusal->text);
  }
  if (scenario.byzantine.empty())
    action.fail(fmt::format("only a Byzantine replica can {}; add byzantine = [0] at the top of the file", verb));
  return rule;
}

std::string rule_keys(const Rule& rule) {
  std::string text;
  const auto key = [&](std::string_view name, const auto& value) { text += fmt::format("{} = {}\n", name, value); };
  if (rule.has_from()) key("from", parties_value(rule.from, rule.from_roles));
  if (rule.has_to()) key("to", parties_value(rule.to, rule.to_roles));
  std::vector<std::string> messages = names_of_messages(rule);
  std::ranges::transform(messages, messages.begin(), toml_string);
  if (!messages.empty()) key("message", messages.size() == 1 ? messages[0] : toml_list(messages));
  if (rule.view) key("view", to_toml(*rule.view));
  if (rule.slot) key("slot", to_toml(*rule.slot));
  if (rule.time_ms) key("time_ms", to_toml(*rule.time_ms));
  if (rule.percent < 100) key("percent", rule.percent);
  if (rule.count) key("count", *rule.count);
  key("action", toml_string(kRuleActions[static_cast<std::size_t>(rule.action)]));
  if (rule.action == Action::delay) key("ms", rule.ms);
  if (rule.action != Action::mutate) return text;
  key("field", toml_string(rule.field));
  if (rule.value) key("value", toml_number(*rule.value));
  else key("by", rule.by);
  return text;
}

std::string describe(const Rule& rule, std::string_view engine) { return rule_in_words(rule, engine, nullptr); }

std::string describe_plainly(const Rule& rule, std::string_view engine, const Buyers& buyers) {
  return rule_in_words(rule, engine, &buyers);
}

}  // namespace breakwater::scenario

// Reads, writes and describes a `book` step of a scenario file. Its command is written as for `breakwater book`. The
// flags follow from fields() in breakwater/booking.hpp, so a new command needs no change here.
#include <fmt/ranges.h>

#include <algorithm>
#include <map>

#include "booking/command_kind.hpp"
#include "lab/adversary/client_names.hpp"
#include "lab/scenario/file/parts.hpp"
#include "lab/scenario/play.hpp"
#include "lab/sim/cluster/cluster.hpp"

namespace breakwater::scenario {

namespace {

// Calls visit(flag, is_required, member) for each flag of a command. The flag has no dashes in front.
template <class C>
void for_each_flag(C& command, const auto& visit) {
  C::fields(command, [&](const booking::Field& field, auto& member) {
    std::string flag = field.name == std::string_view("voyages") ? "voyage" : field.name;
    std::ranges::replace(flag, '_', '-');
    visit(flag, field.is_required, member);
  });
  if constexpr (requires { command.guard; }) {
    visit("fence", false, command.guard.fence);
    visit("epoch", false, command.guard.epoch);
    visit("unless-cancelled", false, command.guard.unless_cancelled);
  }
}

// Each overload parses a flag's value into `member`, and returns false if the text is not valid for its type.
bool from_word(const std::string& text, std::string& member) {
  member = text;
  return !text.empty();
}
bool from_word(const std::string& text, bool& member) {
  member = text == "true" || text.empty();
  return member || text == "false";
}
template <std::unsigned_integral Number>
bool from_word(const std::string& text, Number& member) {
  member = static_cast<Number>(whole_number(text).value_or(0));
  return whole_number(text) == member;
}
bool from_word(const std::string& text, std::vector<std::string>& member) {
  member.assign(1, "");
  for (const char c : text) {
    if (c == ',') member.emplace_back();
    else member.back() += c;
  }
  return !text.empty();
}
bool from_word(const std::string& text, booking::Fence& member) {
  const std::size_t colon = text.rfind(':');
  member.job = text.substr(0, colon);
  return colon != std::string::npos && from_word(text.substr(colon + 1), member.token);
}
template <class T>
bool from_word(const std::string& text, std::optional<T>& member) {
  return from_word(text, member.emplace());
}

std::string to_word(const std::string& member) { return member; }
std::string to_word(std::uint64_t member) { return std::to_string(member); }
std::string to_word(const std::vector<std::string>& member) { return fmt::format("{}", fmt::join(member, ",")); }
std::string to_word(const booking::Fence& member) { return fmt::format("{}:{}", member.job, member.token); }
template <class T>
std::string to_word(const std::optional<T>& member) {
  return to_word(member.value_or(T{}));
}

// Splits a command into words. Spaces inside quotes do not split, as in a shell.
std::vector<std::string> split_words(const FileValue& value) {
  std::vector<std::string> words(1);
  char quote = 0;
  for (const char c : value.text()) {
    if (quote == 0 && (c == '\'' || c == '"')) quote = c;
    else if (quote != 0 && c == quote) quote = 0;
    else if (quote == 0 && c == ' ') words.emplace_back();
    else words.back() += c;
  }
  if (quote != 0) value.fail("a quote in the command does not end; close it");
  std::erase(words, "");
  return words;
}

std::string command_words(booking::Command command) {
  std::string text(booking::kind_of(command));
  const auto add = [&]<class T>(const std::string& flag, bool is_required, const T& member) {
    if (!is_required && member == T{}) return;
    text += " --" + flag;
    if constexpr (!std::is_same_v<T, bool>)
      text += (to_word(member).starts_with("--") ? "=" : " ") + quoted_word(to_word(member));
  };
  std::visit([&](auto& kind) { for_each_flag(kind, add); }, command);
  return std::holds_alternative<booking::ShowEpoch>(command) ? text + " --epoch" : text;
}

class CommandReader {
 public:
  CommandReader(TableReader& table, std::size_t step_number) : table_(table), command_(table.find("command")) {
    defaults_ = {{"voyage", std::string(kLoadVoyage)}, {"booking", fmt::format("step-{}", step_number)}};
    const std::vector<std::string> words = command_ ? split_words(*command_) : std::vector<std::string>();
    if (!words.empty()) name_ = words[0];
    for (std::size_t i = 1; i < words.size(); ++i) {
      const std::string& word = words[i];
      if (!word.starts_with("--")) fail(fmt::format("'{}' is not a flag; write flags like --suite S12", word));
      const std::size_t equals = word.find('=');
      const bool has_next = i + 1 < words.size() && !words[i + 1].starts_with("--");
      const std::string value = equals != std::string::npos ? word.substr(equals + 1) : has_next ? words[++i] : "";
      if (!flags_.emplace(word.substr(2, equals - 2), value).second)
        fail(fmt::format("the command has {} twice; give it once", word));
    }
  }

  booking::Command read() {
    table_.finish();
    booking::Command command = empty_command();
    std::visit([&](auto& kind) { fill(kind); }, command);
    if (!flags_.empty()) {
      const std::string flag = "--" + flags_.begin()->first;
      fail(
          fmt::format("'{}' has no flag {}; {}", name_, flag, known_.empty() ? "remove it" : suggestion(flag, known_)));
    }
    if (booking::decode_command(booking::encode(command)) != command)
      fail(fmt::format("'{}' is malformed; see 'breakwater book {} --help'", command_words(command), name_));
    return command;
  }

 private:
  [[noreturn]] void fail(const std::string& text) const {
    if (command_) command_->fail(text);
    table_.fail(text);
  }

  booking::Command empty_command() {
    if (name_ == "show" && flags_.erase("epoch") > 0) return booking::ShowEpoch{};
    if (name_ == "show" && has("shard")) return booking::ShowShard{};
    if (name_ == "show" && has("job")) return booking::ShowJob{};
    std::optional<booking::Command> command;
    std::set<std::string> names;
    booking::for_each_kind([&]<class C>(std::type_identity<C>) {
      if (names.emplace(C::kKind.name).second && C::kKind.name == name_) command = C{};
    });
    if (!command)
      fail(fmt::format("'{}' is not a command; {}", name_, suggestion(name_, {names.begin(), names.end()})));
    return *command;
  }

  template <class C>
  void fill(C& command) {
    if constexpr (requires { command.target; }) {
      if (has("suite") && has("class")) fail("the command names a suite and a class; remove one");
      if (!has("suite") && !has("class")) flags_.emplace("class", kLoadClass);
    }
    for_each_flag(command, [&](const std::string& flag, bool is_required, auto& member) {
      const std::optional<std::string> text = take(flag, is_required);
      if (!text || from_word(*text, member)) return;
      if (text->empty()) fail(fmt::format("--{} needs a value; write one after it", flag));
      fail(fmt::format("'{}' does not fit --{}; see 'breakwater book {} --help'", *text, flag, name_));
    });
  }

  bool has(const std::string& flag) const { return flags_.contains(flag); }

  std::optional<std::string> take(const std::string& flag, bool is_required) {
    known_.push_back("--" + flag);
    if (const auto given = flags_.extract(flag)) return given.mapped();
    if (!is_required) return std::nullopt;
    if (!defaults_.contains(flag)) fail(fmt::format("'{0}' needs --{1}; add it to the command", name_, flag));
    return defaults_[flag];
  }

  TableReader& table_;
  std::optional<FileValue> command_;
  std::string name_ = "reserve";
  std::map<std::string, std::string> flags_, defaults_;
  std::vector<std::string> known_;
};

}  // namespace

std::string quoted_word(const std::string& word) {
  if (word.find_first_of(" '\"") == std::string::npos) return word;
  std::string quoted = "'";
  for (const char c : word) quoted += c == '\'' ? R"('"'"')" : std::string(1, c);
  return quoted + "'";
}

ClientId read_client(const FileValue& value) {
  using sim::kDesks;
  const std::string name = value.text();
  for (ClientId id(0); id.value <= kDesks; ++id.value) {
    if (adversary::name_of_client(id) == name) return id;
  }
  value.fail(fmt::format(R"(there is no client '{}'; use "operator", or "desk-1" to "desk-{}")", name, kDesks));
}

Book read_book(TableReader& table, std::size_t step_number) {
  const auto client = table.find("client");
  return {client ? read_client(*client) : ClientId(1), CommandReader(table, step_number).read()};
}

std::string book_keys(const Book& book) {
  return fmt::format("client = {}\ncommand = {}\n", toml_string(adversary::name_of_client(book.client)),
                     toml_string(command_words(book.command)));
}

std::string book_in_words(const Book& book) {
  return fmt::format("{} sends: {}", adversary::name_of_client(book.client), command_words(book.command));
}

}  // namespace breakwater::scenario

#include "admin/booking_flags.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ranges>

#include "booking/command_kind.hpp"
#include "core/text/printable.hpp"
#include "core/text/whole_number.hpp"
#include "sdk/config/user_error.hpp"

namespace breakwater {

namespace {

using Texts = std::vector<std::string>;

// What `show` takes, for all of its four commands.
struct ShowFlags {
  booking::Show show;
  std::string shard, job;
  bool epoch = false;

  static void fields(auto& c, const auto& visit) {
    using booking::detail::optional_field;
    booking::Show::fields(c.show, visit);
    visit(optional_field("shard", "show the shard's owner and epoch"), c.shard);
    visit(optional_field("job", "show the job's token, and who holds its lease"), c.job);
    visit(optional_field("epoch", "show the cluster's epoch"), c.epoch);
  }
};

// Calls `visit` with the kind of each verb, and with an empty object that its flags fill.
void for_each_verb(const auto& visit) {
  booking::for_each_kind([&]<class C>(std::type_identity<C>) {
    using namespace booking;
    if constexpr (std::is_same_v<C, Show>) visit(C::kKind, ShowFlags{});
    else if constexpr (!OneOf<C, ShowShard, ShowJob, ShowEpoch>) visit(C::kKind, C{});
  });
}

// Fields that many commands share have no help of their own, and get it from this table.
std::string help_for(const booking::Field& field) {
  constexpr std::pair<std::string_view, const char*> kUsual[] = {
      {"voyage", "the voyage's name"},
      {"booking", "the booking's id: 1 to 64 of A-Za-z0-9._-"},
      {"class", "the class of the suites"},
      {"suite", "the suite's name"},
      {"job", "the name of a job that only one lease holder may do at a time"},
      {"shard", "the shard's name"},
      {"owner", "the name of the shard's new owner"}};
  for (const auto& [name, help] : kUsual) {
    if (*field.help == 0 && name == field.name) return help;
  }
  if (field.name != std::string_view("voyages")) return field.help;
  return fmt::format("V or V1,V2,...: {}; write a comma in a name as '\\,'", field.help);
}

template <class T>
BookingFlag flag_of(const booking::Field& field) {
  using enum BookingFlag::Takes;
  using std::optional, std::uint32_t, std::uint64_t;
  std::string name = field.name == std::string_view("voyages") ? "voyage" : field.name;
  std::ranges::replace(name, '_', '-');
  const bool is_number = booking::OneOf<T, uint32_t, uint64_t, optional<uint32_t>, optional<uint64_t>>;
  const auto takes = std::is_same_v<T, bool> ? nothing : std::is_same_v<T, Texts> ? list : is_number ? number : text;
  return {"--" + name, help_for(field), takes, field.is_required};
}

// Calls visit(flag, member) for each flag of a command.
template <class C>
void for_each_flag(C& command, const auto& visit) {
  using booking::detail::optional_field;
  const auto visit_field = [&]<class T>(const booking::Field& field, T& member) { visit(flag_of<T>(field), member); };
  C::fields(command, visit_field);
  if constexpr (requires { command.guard; }) {
    visit_field(
        optional_field("fence", "JOB:TOKEN from 'book acquire': refuse the command if that lease is no longer held"),
        command.guard.fence);
    visit_field(
        optional_field("epoch", "refuse the command unless the cluster is in this epoch; see 'book show --epoch'"),
        command.guard.epoch);
    visit_field(optional_field("unless_cancelled"), command.guard.unless_cancelled);
  }
}

// --- from words to fields

UserError flag_error(const BookingFlag& flag, const std::string& text) {
  return UserError(printable(fmt::format("{}: {}", flag.name, text)));
}

// Splits lists of voyages at commas. A backslash before a comma or a backslash makes that character part of the name.
Texts split_voyages(const BookingFlag& flag, const Texts& lists) {
  Texts names;
  for (const std::string& list : lists) {
    if (list.empty() && !flag.is_required) continue;
    names.emplace_back();
    for (std::size_t i = 0; i < list.size(); ++i) {
      if (list[i] == '\\' && (list[i + 1] == ',' || list[i + 1] == '\\')) names.back() += list[++i];
      else if (list[i] == ',') names.emplace_back();
      else names.back() += list[i];
    }
  }
  if (constexpr std::size_t kMax = booking::kMaxVoyagesPerBooking; names.size() > kMax)
    throw flag_error(flag, fmt::format("{} voyages are too many; one booking has at most {}", names.size(), kMax));
  for (const std::string& name : names) {
    if (std::ranges::count(names, name) > 1)
      throw flag_error(flag, fmt::format("'{}' is there twice; name each voyage once", name));
  }
  return names;
}

void read_word(const BookingFlag& flag, const std::string& text, std::string& member) {
  member = text;
  if (text.empty() && !flag.is_required)
    throw flag_error(flag, "its value is empty; give one, or leave the option out");
  if (flag.name.starts_with("--booking") && !booking::is_booking_id(text)) {
    throw flag_error(
        flag, fmt::format("'{}' is not a booking id; use 1 to 64 characters of A-Z, a-z, 0-9, '.', '_' and '-'", text));
  }
  if (flag.name != "--voyage") return;

  // A single voyage is escaped like a list of voyages, so that "V1,V2" is an error, and never one odd name.
  const Texts names = split_voyages(flag, {text});
  if (names.size() > 1)
    throw flag_error(flag, "this command takes one voyage, so run it once for each; write a comma in a name as '\\,'");
  member = names.front();
}

void read_word(const BookingFlag& flag, const std::string& text, bool& member) {
  member = text != "false";
  if (member && !text.empty() && text != "true")
    throw flag_error(flag, fmt::format("it takes no value; remove '{}'", text));
}

template <std::unsigned_integral Number>
void read_word(const BookingFlag& flag, const std::string& text, Number& member) {
  member = static_cast<Number>(whole_number(text).value_or(0));
  if (whole_number(text) == member) return;
  constexpr Number kMax = std::numeric_limits<Number>::max();
  throw flag_error(flag,
                   fmt::format("'{}' is not a whole number from 0 to {}; write it in decimal digits", text, kMax));
}

// The last colon separates the job from its token.
void read_word(const BookingFlag& flag, const std::string& text, booking::Fence& member) {
  const std::size_t colon = text.rfind(':');
  const auto token = colon != std::string::npos && colon > 0 ? whole_number(text.substr(colon + 1)) : std::nullopt;
  if (!token)
    throw flag_error(flag, fmt::format("'{}' is not JOB:TOKEN, such as nightly:7; `acquire` gives the token", text));
  member = {text.substr(0, colon), *token};
}

// A script may pass --suite "$S" --class "$C" with one of them empty, so an empty name counts as absent.
template <class T>
void read_word(const BookingFlag& flag, const std::string& text, std::optional<T>& member) {
  if (!text.empty() || !std::is_same_v<T, std::string>) read_word(flag, text, member.emplace());
}

void read_words(const BookingFlag& flag, const Texts& texts, Texts& member) {
  if (flag.name == "--voyage") return void(member = split_voyages(flag, texts));
  for (const std::string& text : texts) {
    if (text.empty()) throw flag_error(flag, "its list is empty; name something, or leave the option out");
    for (const auto part : std::views::split(text, ',')) {
      if (!part.empty()) read_word(flag, std::string(part.begin(), part.end()), member.emplace_back());
    }
  }
}

template <class T>
void read_words(const BookingFlag& flag, const Texts& texts, T& member) {
  if (texts.size() > 1) throw UserError(flag.name + " is there twice; give it once");
  read_word(flag, texts.front(), member);
}

// Explains flags that exclude each other before the command is sent, because the group would only answer "malformed".
template <class C>
void check_alternatives(const C& c) {
  if constexpr (requires { c.target; }) {
    check_alternatives(c.target);
  } else if constexpr (booking::OneOf<C, booking::Target, booking::ChangeSuite>) {
    if (c.suite.has_value() == c.suite_class.has_value())
      throw UserError("name either a suite (--suite S) or a class (--class C)");
  } else if constexpr (std::is_same_v<C, booking::Party>) {
    if (!c.is_valid()) {
      throw UserError(
          fmt::format("give 1 to {} different --bookings, and either --class C or as many different --suites",
                      booking::kMaxPartySize));
    }
  }
}

booking::Command command_of(const auto& command) {
  check_alternatives(command);
  return command;
}

booking::Command command_of(const ShowFlags& a) {
  const int given =
      a.show.voyage.has_value() + a.show.booking.has_value() + !a.shard.empty() + !a.job.empty() + a.epoch;
  if (given != 1) {
    throw UserError(
        "show one thing: a voyage (--voyage V [--suite S]), --booking B, --shard H, --job J or the --epoch");
  }

  if (a.show.suite && !a.show.voyage) throw UserError("--suite goes with --voyage and nothing else");
  if (a.show.after && (!a.show.voyage || a.show.suite)) throw UserError("--after goes with --voyage and nothing else");
  if (!a.shard.empty()) return booking::ShowShard{a.shard};
  if (!a.job.empty()) return booking::ShowJob{a.job};
  if (a.epoch) return booking::ShowEpoch{};
  return a.show;
}

// --- from fields to words

std::string word_of(const BookingFlag& flag, const std::string& member) {
  std::string word;
  for (const char c : member)
    word += flag.name == "--voyage" && (c == ',' || c == '\\') ? std::string{'\\', c} : std::string{c};
  return word;
}
std::string word_of(const BookingFlag&, std::uint64_t member) { return std::to_string(member); }
std::string word_of(const BookingFlag&, const booking::Fence& member) {
  return fmt::format("{}:{}", member.job, member.token);
}
std::string word_of(const BookingFlag& flag, Texts member) {
  for (std::string& name : member) name = word_of(flag, name);
  return fmt::to_string(fmt::join(member, ","));
}
template <class T>
std::string word_of(const BookingFlag& flag, const std::optional<T>& member) {
  return word_of(flag, member.value_or(T{}));
}

}  // namespace

std::vector<BookingVerb> booking_verbs() {
  std::vector<BookingVerb> verbs;
  for_each_verb([&](const booking::Kind& kind, auto empty) {
    verbs.push_back({std::string(kind.name), std::string(kind.help), {}});
    for_each_flag(empty, [&](BookingFlag flag, auto&) { verbs.back().flags.push_back(std::move(flag)); });
  });
  return verbs;
}

booking::Command parse_booking(std::string_view verb, const FlagValues& values) {
  booking::Command parsed;
  for_each_verb([&](const booking::Kind& kind, auto command) {
    if (kind.name != verb) return;
    for_each_flag(command, [&](const BookingFlag& flag, auto& member) {
      if (const auto given = values.find(flag.name); given != values.end() && !given->second.empty())
        read_words(flag, given->second, member);
    });
    parsed = command_of(command);
  });
  return parsed;
}

BookingWords words_of(booking::Command command) {
  BookingWords words{booking::kind_of(command), {}};
  const auto add = [&]<class T>(const BookingFlag& flag, const T& member) {
    if (!flag.is_required && member == T{}) return;
    words.flags.emplace_back(flag.name, std::is_same_v<T, bool> ? std::nullopt : std::optional(word_of(flag, member)));
  };
  std::visit([&](auto& each) { for_each_flag(each, add); }, command);
  if (std::holds_alternative<booking::ShowEpoch>(command)) words.flags.emplace_back("--epoch", std::nullopt);
  return words;
}

}  // namespace breakwater

// book: sends one booking command to the group. Its subcommands and their options are generated from the commands that
// breakwater/booking.hpp declares.
#include <algorithm>

#include "booking/command_kind.hpp"
#include "booking/new_names.hpp"
#include "cli/booking_request.hpp"
#include "cli/commands/commands.hpp"
#include "core/text/printable.hpp"
#include "core/text/whole_number.hpp"

namespace breakwater::cli {

namespace {

using SendCommand = std::function<CommandResult(const booking::Command&)>;

// Parses --fence, such as "nightly:7": a job and its fencing token. The last colon separates them.
booking::Fence parse_fence(const std::string& text) {
  const std::size_t colon = text.rfind(':');
  if (colon != std::string::npos && colon > 0) {
    if (const auto token = whole_number(text.substr(colon + 1))) return {text.substr(0, colon), *token};
  }
  throw user_error("--fence: '{}' is not JOB:TOKEN, such as nightly:7; `acquire` gives the token", text);
}

// Returns the help for a field. Fields that many commands share have none of their own, and get it from this table.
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
  return field.help;
}

bool is_named(const booking::Field& field, std::string_view name) { return name == field.name; }

template <class C>
void add_fields(Subcommand command, C& c) {
  C::fields(c, [&]<class T>(const booking::Field& field, T& value) {
    std::string flag = std::string("--") + field.name;
    std::ranges::replace(flag, '_', '-');
    if constexpr (std::is_same_v<T, bool>) {
      command.add_flag(flag, value, field.help);
    } else if (is_named(field, "voyages")) {  // split_voyages() reads the commas
      const std::string help = fmt::format("V or V1,V2,...: {}; write a comma in a name as '\\,'", field.help);
      command.add_option("--voyage", value, help).required(field.is_required).one_value_each_time();
    } else {
      const Option option = command.add_option(flag, value, help_for(field)).required(field.is_required);
      // Otherwise CLI11 would take the next word as a name too, and read "[a]" as "a".
      if (std::is_same_v<T, std::vector<std::string>>) option.comma_separated().one_value_each_time();
    }
  });
}

// Splits lists of voyages at commas. A backslash before a comma or a backslash makes that character part of the name.
std::vector<std::string> split_voyages(const std::vector<std::string>& lists) {
  std::vector<std::string> names;
  for (const std::string& list : lists) {
    names.emplace_back();
    for (std::size_t i = 0; i < list.size(); ++i) {
      if (list[i] == '\\' && (list[i + 1] == ',' || list[i + 1] == '\\')) names.back() += list[++i];
      else if (list[i] == ',') names.emplace_back();
      else names.back() += list[i];
    }
  }
  if (names.size() > booking::kMaxVoyagesPerBooking) {
    throw user_error("--voyage: {} voyages are too many; one booking has at most {}", names.size(),
                     booking::kMaxVoyagesPerBooking);
  }
  for (const std::string& name : names) {
    if (std::ranges::count(names, name) > 1)
      throw user_error("--voyage: '{}' is there twice; name each voyage once", printable(name));
  }
  return names;
}

// A single voyage is escaped like a list of voyages, so that "V1,V2" is an error, and never one odd name.
std::string one_voyage(const std::string& text) {
  std::vector<std::string> names = split_voyages({text});
  if (names.size() == 1) return std::move(names[0]);
  throw UserError("--voyage: this command takes one voyage, so run it once for each; write a comma in a name as '\\,'");
}

void check_id(const booking::Field& field, const std::string& id) {
  if (booking::is_booking_id(id)) return;
  throw user_error("--{}: '{}' is not a booking id; use 1 to 64 characters of A-Z, a-z, 0-9, '.', '_' and '-'",
                   field.name, printable(id));
}

// Turns the fields from what was typed into what is sent. A script may pass --suite "$S" --class "$C" with one of them
// empty, so an optional field that is empty counts as absent.
template <class C>
void read_fields(C& c) {
  C::fields(c, []<class T>([[maybe_unused]] const booking::Field& field, [[maybe_unused]] T& value) {
    if constexpr (std::is_same_v<T, std::string>) {
      if (is_named(field, "booking")) check_id(field, value);
      if (is_named(field, "voyage")) value = one_voyage(value);
    } else if constexpr (std::is_same_v<T, std::optional<std::string>>) {
      if (value && value->empty()) value.reset();
      if (value && is_named(field, "booking")) check_id(field, *value);
      if (value && is_named(field, "voyage")) value = one_voyage(*value);
    } else if constexpr (std::is_same_v<T, std::vector<std::string>>) {
      if (is_named(field, "bookings")) {
        for (const std::string& id : value) check_id(field, id);
      } else if (is_named(field, "voyages")) {
        if (!field.is_required) std::erase(value, "");
        value = split_voyages(value);
      }
    }
  });
}

// Explains options that exclude each other before the command is sent, because the group would only answer "malformed".
template <class C>
void check_alternatives(const C& c) {
  if constexpr (requires { c.target; }) {
    check_alternatives(c.target);
  } else if constexpr (booking::OneOf<C, booking::Target, booking::ChangeSuite>) {
    if (c.suite.has_value() == c.suite_class.has_value())
      throw UserError("name either a suite (--suite S) or a class (--class C)");
  } else if constexpr (std::is_same_v<C, booking::Party>) {
    if (!c.is_valid()) {
      throw user_error("give 1 to {} different --bookings, and either --class C or as many different --suites",
                       booking::kMaxPartySize);
    }
  } else if constexpr (booking::OneOf<C, booking::Open, booking::Extend>) {
    if ((c.suites == 0) == c.names.empty()) throw UserError("give either --suites N (at least 1) or --names S1,S2,...");
  }
}

template <class C>
void add_kind(Subcommand parent, const SendCommand& send) {
  const Subcommand command = parent.add_subcommand(std::string(C::kKind.name), std::string(C::kKind.help));
  const auto c = std::make_shared<C>();
  const auto fence = std::make_shared<std::string>();
  add_fields(command, *c);
  constexpr bool kHasGuard = requires { c->guard; };
  if constexpr (kHasGuard) {
    command.add_option("--fence", *fence,
                       "JOB:TOKEN from 'book acquire': refuse the command if that lease is no longer held");
    command.add_option("--epoch", c->guard.epoch,
                       "refuse the command unless the cluster is in this epoch; see 'book show --epoch'");
  }

  command.runs([=] {
    if constexpr (kHasGuard) {
      if (!fence->empty()) c->guard.fence = parse_fence(*fence);
    }
    read_fields(*c);
    check_alternatives(*c);
    if (booking::makes_dot_name(*c)) throw UserError(booking::kDotNameRefusal);
    return send(*c);
  });
}

// The subcommand `show` stands for four commands: Show, ShowShard, ShowJob and ShowEpoch.
struct ShowArguments {
  booking::Show show;
  std::string shard, job;
  bool epoch = false;
};

booking::Command show_of(ShowArguments a) {
  read_fields(a.show);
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

void add_show(Subcommand parent, const SendCommand& send) {
  const Subcommand command = parent.add_subcommand("show", std::string(booking::Show::kKind.help));
  const auto a = std::make_shared<ShowArguments>();
  add_fields(command, a->show);
  command.add_option("--shard", a->shard, "show the shard's owner and epoch");
  command.add_option("--job", a->job, "show the job's token, and who holds its lease");
  command.add_flag("--epoch", a->epoch, "show the cluster's epoch");
  command.runs([a, send] { return send(show_of(*a)); });
}

}  // namespace

void add_book_command(Subcommand app, const GlobalOptions& options) {
  const Subcommand command = app.add_subcommand("book", "send one booking command to the group");
  command.needs_subcommand();
  const auto a = std::make_shared<SendOptions>();
  add_send_options(command, *a);
  const SendCommand send = [&options, a](const booking::Command& c) { return book(options, *a, c); };
  booking::for_each_kind([&]<class C>(std::type_identity<C>) {
    using namespace booking;
    if constexpr (std::is_same_v<C, Show>) add_show(command, send);
    else if constexpr (!OneOf<C, ShowShard, ShowJob, ShowEpoch>) add_kind<C>(command, send);
  });
}

}  // namespace breakwater::cli

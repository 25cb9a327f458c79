// book: sends one booking command to the group. Its subcommands and their options come from admin/booking_flags.hpp.
#include "admin/booking_flags.hpp"
#include "booking/new_names.hpp"
#include "cli/booking_request.hpp"
#include "cli/commands/commands.hpp"

namespace breakwater::cli {

namespace {

struct BookArguments {
  SendOptions send;
  FlagValues values;
  std::map<std::string, bool> switches;  // the flags that take nothing
};

void add_booking_flag(Subcommand command, const BookingFlag& flag, BookArguments& a) {
  using enum BookingFlag::Takes;
  if (flag.takes == nothing) return void(command.add_flag(flag.name, a.switches[flag.name], flag.help));

  std::vector<std::string>& values = a.values[flag.name];
  const Option option = flag.takes == list ? command.add_repeatable(flag.name, values, flag.help)
                                           : command.add_unchecked(flag.name, values, flag.help, flag.takes == number);
  option.required(flag.is_required);
}

// The group would only answer "malformed". A scenario may send such a command, to see just that.
template <class C>
void expect_suites_or_names(const C* c) {
  if (c != nullptr && (c->suites == 0) == c->names.empty())
    throw UserError("give either --suites N (at least 1) or --names S1,S2,...");
}

CommandResult book_verb(const GlobalOptions& options, const std::string& verb, BookArguments a) {
  for (const auto& [name, is_on] : a.switches) {
    if (is_on) a.values[name] = {""};
  }
  const booking::Command command = parse_booking(verb, a.values);
  expect_suites_or_names(std::get_if<booking::Open>(&command));
  expect_suites_or_names(std::get_if<booking::Extend>(&command));
  if (booking::makes_dot_name(command)) throw UserError(booking::kDotNameRefusal);
  return book(options, a.send, command);
}

}  // namespace

void add_book_command(Subcommand app, const GlobalOptions& options) {
  const Subcommand parent = app.add_subcommand("book", "send one booking command to the group");
  parent.needs(kRunningGroup).needs_subcommand();
  const auto a = std::make_shared<BookArguments>();
  add_send_options(parent, a->send);
  for (const BookingVerb& verb : booking_verbs()) {
    const Subcommand command = parent.add_subcommand(verb.name, verb.help);
    for (const BookingFlag& flag : verb.flags) {
      if (!flag.help.empty()) add_booking_flag(command, flag, *a);
    }
    command.runs([&options, a, name = verb.name] { return book_verb(options, name, *a); });
  }
}

}  // namespace breakwater::cli

// Prints the result of a command: as text for people or, with --json, as JSON for scripts.
//
// A command does its work, and then builds one CommandResult from what it has found. It never asks which form the user
// wants. So it does the same work for both forms, and both come from the same values. Most commands return the result,
// and cli/app.cpp prints it. A command that goes on afterwards, such as `gateway`, calls the Printer itself.
#pragma once

#include <fmt/format.h>

#include <functional>
#include <iostream>
#include <nlohmann/json.hpp>

#include "admin/gap.hpp"

namespace breakwater::cli {

using Json = nlohmann::ordered_json;

// Encodes `json` on one line. Replaces invalid UTF-8 instead of throwing. If the line would hold a character that can
// steer a terminal, or that some readers take for a line end, all characters beyond ASCII become escapes.
std::string json_line(const Json& json);

// Text for people. The constructor and add() take the arguments of fmt::format(), and end the line.
struct Lines {
  std::string all;

  Lines() = default;
  template <class... Values>
  explicit Lines(fmt::format_string<Values...> format, Values&&... values) {
    add(format, std::forward<Values>(values)...);
  }
  template <class... Values>
  void add(fmt::format_string<Values...> format, Values&&... values) {
    all.append(fmt::format(format, std::forward<Values>(values)...)) += '\n';
  }
  void append(const Lines& more) { all += more.all; }
};

enum ExitCode : int {
  kDone = 0,
  kRefused = 1,    // the answer is "no": a booking was refused, or a check found a fault
  kUserError = 2,  // the command line, a file or the machine needs a fix
  kUnknown = 3,    // the result is incomplete or unconfirmed, often because no quorum answered in time
};

// What a command prints. The text may add hints, such as the next command; it is empty if stderr has said everything.
struct CommandResult {
  Json json = nullptr;  // null if there is nothing to print
  Lines text = {};
  int exit_code = kDone;  // if the result has no gaps
  std::vector<Gap> gaps = {};
};

// Writes to stdout. No text that passes here can steer the terminal.
class Printer {
 public:
  explicit Printer(bool is_json = false) : is_json_(is_json) {}

  // Prints a command's last result, and returns its exit code. Each gap gets a line on stderr and an entry in the
  // JSON's list `gaps`. A gap that is not accepted turns kDone into kUnknown.
  [[nodiscard]] int finish(CommandResult result) const;
  // Prints a result of a command that goes on. It must have no gaps.
  void print(const CommandResult& result) const;
  // Prints what a command is about to do. JSON has no place for such a note, so --json drops it.
  void note(const Lines& text) const;
  // Like print(), but on a terminal the text replaces that of the last call.
  void redraw(const CommandResult& result) const;

  // Prints one item of a stream whose JSON is encoded already. It makes the text only if needed, and does not flush.
  void print_encoded(std::string_view json, const std::function<Lines()>& text) const;

  // These print a result whose list may not fit into memory. The last field of `head` is that list, still empty.
  void begin_list(const Json& head) const;
  std::string encode_for_list(const CommandResult& item, bool is_first) const;  // any thread
  void print_in_list(std::string_view encoded) const { std::cout << encoded; }
  [[nodiscard]] int end_list(std::vector<Gap> gaps) const;  // returns the exit code, like finish()

  // Returns false if stdout takes no more, for example because its reader has gone.
  bool flush() const { return std::cout.flush().good(); }

 private:
  bool is_json_;
};

// Returns the text as a terminal may get it: printable(), but with its line ends and tabs.
std::string printable_lines(const std::string& text);

// Writes "breakwater: " and the message to stderr, with and without --json.
template <class... Values>
void warn(fmt::format_string<Values...> format, Values&&... values) {
  std::cerr << "breakwater: " + printable_lines(Lines(format, std::forward<Values>(values)...).all);
}

}  // namespace breakwater::cli

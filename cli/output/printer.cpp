// The only code that chooses between the text and the JSON of a result.
#include "cli/output/printer.hpp"

#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <sstream>

#include "core/assert.hpp"
#include "core/text/printable.hpp"

namespace breakwater::cli {

namespace {

// Returns the terminal codes that draw as much of `text` as fits the window. They overwrite the old text instead of
// clearing the screen first, so that nothing flickers.
std::string frame_of(const std::string& text, const winsize& window) {
  const auto begins_character = [](unsigned char byte) { return (byte & 0xC0) != 0x80; };  // in UTF-8
  std::istringstream lines(text);
  std::string frame = "\033[H";
  std::size_t rows = 0;
  for (std::string line; std::getline(lines, line);) {
    const auto width = static_cast<std::size_t>(std::ranges::count_if(line, begins_character));
    rows += 1 + (window.ws_col == 0 ? 0 : width / window.ws_col);
    if (window.ws_row > 0 && rows >= window.ws_row) break;
    frame += line + "\033[K\n";
  }
  return frame + "\033[J";
}

Json gaps_json(const std::vector<Gap>& gaps) {
  const auto text_or_null = [](const std::string& text) { return text.empty() ? Json() : Json(text); };
  Json all = Json::array();
  for (const Gap& gap : gaps) {
    all.push_back({{"kind", gap.kind},
                   {"what", gap.what},
                   {"fix", text_or_null(gap.fix)},
                   {"accepted_by", text_or_null(gap.accepted_by)},
                   {"accepted", gap.is_accepted}});
  }
  return all;
}

}  // namespace

std::string json_line(const Json& json) {
  const auto encoded = [&](bool is_ascii) { return json.dump(-1, ' ', is_ascii, Json::error_handler_t::replace); };
  std::string line = encoded(false);
  if (line.contains("\u2028") || line.contains("\u2029") || printable(line) != line) line = encoded(true);
  return line;
}

std::string printable_lines(const std::string& text) {
  std::string safe = printable(text);
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\n' || text[i] == '\t') safe[i] = text[i];
  }
  return safe;
}

int Printer::finish(CommandResult result) const {
  const std::vector<Gap> gaps = std::exchange(result.gaps, {});
  if (result.json.is_object() && !gaps.empty()) result.json["gaps"] = gaps_json(gaps);
  print(result);

  for (const Gap& gap : gaps) warn("{}", printable(describe(gap)));
  const bool are_all_accepted = std::ranges::all_of(gaps, &Gap::is_accepted);
  return result.exit_code == kDone && !are_all_accepted ? kUnknown : result.exit_code;
}

void Printer::print(const CommandResult& result) const {
  BW_ASSERT(result.gaps.empty());
  if (result.json.is_null()) return;
  std::cout << (is_json_ ? json_line(result.json) + "\n" : printable_lines(result.text.all)) << std::flush;
}

void Printer::note(const Lines& text) const {
  if (!is_json_) std::cout << printable_lines(text.all) << std::flush;
}

void Printer::redraw(const CommandResult& result) const {
  if (is_json_) return print(result);
  winsize window{};
  const bool is_terminal = ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &window) == 0;
  const std::string text = printable_lines(result.text.all);
  std::cout << (is_terminal ? frame_of(text, window) : text + "\n") << std::flush;
}

void Printer::print_encoded(std::string_view json, const std::function<Lines()>& text) const {
  if (is_json_) std::cout << json << "\n";
  else std::cout << printable_lines(text().all);
}

void Printer::begin_list(const Json& head) const {
  const std::string whole = json_line(head);
  if (is_json_) std::cout << whole.substr(0, whole.rfind(']'));
}

std::string Printer::encode_for_list(const CommandResult& item, bool is_first) const {
  return is_json_ ? (is_first ? "" : ",") + json_line(item.json) : printable_lines(item.text.all);
}

int Printer::end_list(std::vector<Gap> gaps) const {
  if (is_json_) std::cout << "]" << (gaps.empty() ? "" : ",\"gaps\":" + json_line(gaps_json(gaps))) << "}\n";
  std::cout << std::flush;
  return finish({.gaps = std::move(gaps)});
}

}  // namespace breakwater::cli

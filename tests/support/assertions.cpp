// The parts of assertions.hpp that are the same for every type, so that they are compiled only once.
#include "tests/support/assertions.hpp"

#include <boost/core/demangle.hpp>
#include <iomanip>
#include <sstream>

namespace breakwater::assertions {
namespace {

// The values and the message of the assertion that is failing. Like Boost.Test, this serves only one thread.
std::ostringstream details;

// A failure stays readable even if it compares megabytes.
std::string abridged(const Printable& value) {
  constexpr std::size_t kMaxCharacters = 4000;
  std::ostringstream out;
  value.print_to(out << std::setprecision(15));
  const std::string text = out.str();
  return text.size() <= kMaxCharacters ? text : text.substr(0, kMaxCharacters) + "...";
}

}  // namespace

void print_type(std::ostream& out, const std::type_info& type) {
  const std::string name = boost::core::demangle(type.name());
  out << name.substr(name.rfind(':', name.find('<')) + 1);
}

void print_list(std::ostream& out, std::initializer_list<Printable> values) {
  const char* separator = "";
  out << '{';
  for (const Printable& value : values) value.print_to(out << std::exchange(separator, ", "));
  out << '}';
}

void print_text(std::ostream& out, std::string_view text) { out << '"' << text << '"'; }
void print_text(std::ostream& out, const char* text) { text ? out << '"' << text << '"' : out << "nothing"; }
void print_hex(std::ostream& out, ByteView bytes) { out << "0x" << to_hex(bytes); }

bool explain(Printable left, const char* relation, Printable right) {
  details << " [" << abridged(left) << ' ' << relation << ' ' << abridged(right) << ']';
  return false;
}

bool explain(Printable error) {
  details << " [error " << abridged(error) << ']';
  return false;
}

std::ostream& message() { return details << ": "; }

std::string take_details() {
  std::string text = details.str();
  details.str("");
  return text;
}

Start start(const char* file, int line) {
  boost::unit_test::unit_test_log.set_checkpoint(file, line);
  return {};
}

void report(bool holds, bool is_required, const char* condition, const char* file, int line) {
  namespace tools = boost::test_tools::tt_detail;
  boost::test_tools::assertion_result result(holds);
  if (const std::string text = take_details(); !holds) result.message() << text;
  tools::report_assertion(result, BOOST_TEST_LAZY_MSG(condition), file, line,
                          is_required ? tools::REQUIRE : tools::CHECK, tools::CHECK_BUILT_ASSERTION, 0);
}

}  // namespace breakwater::assertions

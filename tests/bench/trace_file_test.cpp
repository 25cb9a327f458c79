// Booking traces: what is read, and that each fault is named by file and line.
#include "bench/live/booking_trace.hpp"

#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>
#include <fstream>

#include "sdk/config/user_error.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/scratch.hpp"

namespace breakwater::trace_file_test {
namespace {

namespace fs = std::filesystem;

const std::string kHeader = "date,action,voyage,class,booking\n";
const std::string kGood = "2026-01-02,reserve,V1,Inside,7\n";
const std::string kStays = "booked,arrival,nights,class\n";

// A temporary trace file.
class Trace {
 public:
  explicit Trace(const std::string& text) { std::ofstream(path(), std::ios::binary) << text; }
  fs::path path() const { return dir_.path() / "trace.csv"; }

 private:
  testing::Scratch dir_;
};

// Returns the error without the file's name. The error must contain that name.
std::string fault_of(const std::string& text) {
  const Trace trace(text);
  try {
    read_trace(read_csv(trace.path()));
  } catch (const UserError& error) {
    const std::string what = error.what();
    BOOST_REQUIRE(what.starts_with(trace.path().string()), what);
    return what.substr(trace.path().string().size());
  }
  return "none";
}

BOOST_AUTO_TEST_SUITE(trace_file)

const std::string kEvents = kHeader + "2026-01-02,reserve,V1,Inside,7\n" + ",confirm,V1,Inside,7\n" +
                            "2026-01-03,cancel,V\xc3\xa9,Deck 9,Ab-0.7_z\n";

std::string with_crlf(const std::string& text) {
  std::string out;
  for (const char c : text) out += c == '\n' ? "\r\n" : std::string(1, c);
  return out;
}

// The second is as R writes it: with quotes, and with the numbers of the rows in front.
const std::string kSpellings[] = {
    kEvents,
    "\"\",\"date\",\"action\",\"voyage\",\"class\",\"booking\"\n\"1\",2026-01-02,\"reserve\",\"V1\",\"Inside\",7\n"
    "\"2\",,\"confirm\",\"V1\",\"Inside\",7\n\"3\",2026-01-03,\"cancel\",\"V\xc3\xa9\",\"Deck 9\",\"Ab-0.7_z\"\n",
    "\nbooking; class; voyage; action; date\n7; Inside; V1; reserve; d;\n\n7;Inside;V1;confirm;\n"
    "Ab-0.7_z;Deck 9;V\xc3\xa9;cancel;d",
    with_crlf(kEvents)};

BOOST_DATA_TEST_CASE(a_good_file_is_read_in_order, kSpellings, text) {
  const Trace trace(text);
  const std::vector<TraceEvent> events = read_trace(read_csv(trace.path()));
  BOOST_REQUIRE(events.size() == 3u);
  const booking::Reserve reserve{{{"V1"}, std::nullopt, "Inside"}, "7"};
  BOOST_TEST(events[0].command == booking::Command(reserve));
  BOOST_TEST(events[1].command == booking::Command(booking::Confirm{"7"}));
  BOOST_TEST(events[2].command == booking::Command(booking::Cancel{"Ab-0.7_z"}));
  BOOST_TEST(events[1].voyages.at(0) == "V1");
  BOOST_TEST(events[1].suite_class == "Inside");
  BOOST_TEST(events[2].voyages.at(0) == "V\xc3\xa9");
  BOOST_TEST(events[2].suite_class == "Deck 9");
  BOOST_TEST(events[0].booking == "7");
  BOOST_TEST(events[2].booking == "Ab-0.7_z");
}

BOOST_AUTO_TEST_CASE(a_stay_reserves_one_voyage_for_each_night) {
  const Trace trace(kStays + "2015-04-03,2016-02-28,3,A\n" + "2015-04-03,2016-12-31,128,B\n");
  const std::vector<TraceEvent> events = read_trace(read_csv(trace.path()));
  BOOST_REQUIRE(events.size() == 2u);
  const booking::Reserve first{{{"2016-02-28", "2016-02-29", "2016-03-01"}, std::nullopt, "A"}, "1"};
  BOOST_TEST(events[0].command == booking::Command(first));
  BOOST_TEST(events[1].booking == "2");
  BOOST_TEST(events[1].voyages.size() == 128u);
  BOOST_TEST(events[1].voyages.back() == "2017-05-07");
}

BOOST_AUTO_TEST_CASE(a_header_alone_is_a_trace_of_nothing) {
  const Trace trace(kHeader);
  BOOST_TEST(read_trace(read_csv(trace.path())).empty());
}

BOOST_AUTO_TEST_CASE(a_byte_order_mark_is_passed_over) {
  const Trace trace("\xef\xbb\xbf" + kHeader + kGood);
  BOOST_TEST(read_trace(read_csv(trace.path())).size() == 1u);
}

struct Fault {
  const char* what;
  std::string text;
  const char* named;  // after the file's name
};
std::ostream& operator<<(std::ostream& out, const Fault& fault) { return out << fault.what; }

const Fault kFaults[] = {
    {"empty", "", ":1: the file is empty"},
    {"another header", "date,action,voyage,suite,booking\n" + kGood,
     ":1: the first line must name the columns date,action"},
    {"no header", kGood, ":1: the first line must name"},
    {"four fields", kHeader + kGood + "d,reserve,V1,7\n", ":3: this line has 4 fields, but the first line has 5"},
    {"six fields", kHeader + "\n" + "d,reserve,V1,C,7,8\n", ":3: this line has 6 fields"},
    {"an open quote", kHeader + kGood + "d,reserve,\"V1,C,7\n" + kGood, ":3: a quote opens in this line"},
    {"no id", kHeader + "d,confirm,V1,C,\n", ":2: the booking must be 1 to 64 characters"},
    {"an id with a blank", kHeader + kGood + kGood + "d,reserve,V1,C,7 7\n", ":4: the booking must be"},
    {"an id that is too long", kHeader + "d,reserve,V1,C," + std::string(65, '7') + "\n", ":2: the booking must be"},
    {"a stay of five fields", kStays + kGood, ":2: this line has 5 fields"},
    {"a stay that is too long", kStays + "2016-01-01,2016-02-01,129,A\n",
     ":2: this stay has 129 nights, but the limit is 128; split"},
    {"no night", kStays + "2016-01-01,2016-02-01,0,A\n", ":2: nights must be a whole number from 1 to 128"},
    {"half a night", kStays + "2016-01-01,2016-02-01,1.5,A\n", ":2: nights must be"},
    {"a day that does not exist", kStays + "2016-01-01,2017-02-29,1,A\n", ":2: arrival must be a date"},
    {"a date with slashes", kStays + "2016-01-01,2017/02/01,1,A\n", ":2: arrival must be a date"},
    {"no day of booking", kStays + ",2017-02-01,1,A\n", ":2: booked must be a date"},
    {"a stay without a class", kStays + "2016-01-01,2017-02-01,1,\n", ":2: the class must be a name"},
    {"an unknown action", kHeader + "d,hold,V1,C,7\n", ":2: the action must be reserve, confirm or cancel"},
    {"an action in capitals", kHeader + "d,Reserve,V1,C,7\n", ":2: the action must be"},
    {"no action", kHeader + "d,,V1,C,7\n", ":2: the action must be"},
    {"no voyage", kHeader + "d,reserve,,C,7\n", ":2: voyage and class must be names"},
    {"no class", kHeader + "d,cancel,V1,,7\n", ":2: voyage and class must be names"},
    {"a class that is too long", kHeader + "d,reserve,V1," + std::string(65, 'c') + ",7\n", ":2: voyage and class"},
    {"a voyage that is not UTF-8", kHeader + "d,reserve,V\xff,C,7\n", ":2: voyage and class"},
    {"a line break in quotes", kHeader + "d,reserve,\"V\n1\",C,7\n", ":2: voyage and class"},
    {"cut within the voyage", kHeader + kGood + "d,reserve,V", ":3: "},
    {"cut within the action", kHeader + kGood + kGood + "d,res", ":4: "},
};

BOOST_DATA_TEST_CASE(a_fault_is_named_by_file_and_line, kFaults, fault) {
  BOOST_TEST(fault_of(fault.text).starts_with(fault.named), fault_of(fault.text));
}

BOOST_AUTO_TEST_CASE(quotes_and_backslashes_keep_their_meaning) {
  const CsvFile file = parse_csv(R"("a, ""b""",c\n,5" deck,"")", "t.csv");
  BOOST_TEST(file.records.at(0).cells == (std::vector<std::string>{R"(a, "b")", R"(c\n)", R"(5" deck)", ""}));
}

BOOST_AUTO_TEST_CASE(a_missing_file_is_named) {
  const fs::path nowhere = fs::temp_directory_path() / "breakwater-no-such-trace.csv";
  BOOST_CHECK_EXCEPTION(read_csv(nowhere), UserError, [&](const UserError& error) {
    return std::string(error.what()).starts_with(nowhere.string() + ": cannot be read");
  });
}

// Reading this file fails as a broken disk does. What was read must not be accepted as the whole trace.
BOOST_AUTO_TEST_CASE(a_file_that_cannot_be_read_to_its_end_is_refused) {
  BOOST_CHECK_EXCEPTION(read_csv("/proc/self/mem"), UserError, [](const UserError& error) {
    return std::string(error.what()).starts_with("/proc/self/mem: cannot be read completely");
  });
}

// A directory opens like a file, and reads as empty.
BOOST_AUTO_TEST_CASE(a_directory_is_refused) { BOOST_CHECK_THROW(read_csv(fs::temp_directory_path()), UserError); }

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::trace_file_test

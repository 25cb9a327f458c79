// Booking traces: what is read, and that each fault is named by file and line.
#include "bench/replay/booking_trace.hpp"

#include <fmt/format.h>

#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>

#include "lab/csv/cells.hpp"
#include "sdk/config/user_error.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::trace_file_test {
namespace {

const std::string kHeader = "date,action,voyage,class,booking\n";
const std::string kGood = "2026-01-02,reserve,V1,Inside,7\n";
const std::string kStays = "booked,arrival,nights,class\n";

Trace trace_of(const std::string& text, const std::vector<std::string>& columns = {}) {
  const std::string id_prefix = folded(text).contains("action") ? "" : "s-";
  return {CsvReader::of_text(text, "trace.csv"), {parse_column_headings(columns), id_prefix}};
}

std::vector<TraceEvent> events_of(const std::string& text, const std::vector<std::string>& columns = {}) {
  const Trace trace = trace_of(text, columns);
  std::vector<TraceEvent> events;
  for (std::size_t i = 0; i < trace.size(); ++i) events.push_back(trace.event(i));
  return events;
}

// Returns the error without the file's name.
std::string fault_of(const std::string& text, const std::vector<std::string>& columns = {}) {
  try {
    trace_of(text, columns);
  } catch (const UserError& error) {
    const std::string what = error.what();
    return what.starts_with("trace.csv") ? what.substr(what.find(':')) : what;
  }
  return "none";
}

// Returns the ids in the order of sending. Each has one letter.
std::string order_of(const std::vector<std::pair<std::string, std::string>>& dates_and_ids) {
  std::string text = kHeader, order;
  for (const auto& [date, id] : dates_and_ids) text.append(date).append(",reserve,V,C,").append(id) += '\n';
  for (const TraceEvent& event : events_of(text)) order += event.booking;
  return order;
}

BOOST_AUTO_TEST_SUITE(trace_file)

const std::string kEvents = kHeader + "2026-01-02,reserve,V1,Inside,7\n" + "2026-01-02,confirm,V1,Inside,7\n" +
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
    "\"2\",2026-01-02,\"confirm\",\"V1\",\"Inside\",7\n\"3\",2026-01-03,\"cancel\",\"V\xc3\xa9\",\"Deck "
    "9\",\"Ab-0.7_z\"\n",
    "\nbooking; class; voyage; action; date\n7; Inside; V1; reserve; 2026-01-02;\n\n7;Inside;V1;confirm;2026-01-02\n"
    "Ab-0.7_z;Deck 9;V\xc3\xa9;cancel;2026-01-03",
    "Bookings, of January; all,,,,\n,,,,\n DATE ,Action,Voy age,CLASS,Booking\n1/2/2026 9:00 "
    "AM,Reserve,V1,Inside\u00A0,7\n"
    ",,,,\n1/2/2026 1:00 PM,CONFIRM,V1,Inside,7\n1/13/2026,Cancel,V\u00E9,Deck 9,Ab-0.7_z\nTotal:,3,,,\n",
    "sep=~\rdate~action~voyage~class~booking\r13.1.26~cancel~V\u00E9~Deck 9~Ab-0.7_z\r2.1.26~confirm~V1~Inside~7\r"
    "date~action~voyage~class~booking\r2.1.26~reserve~V1~Inside~7\r",
    "\uFEFF" + kEvents,
    with_crlf(kEvents)};

BOOST_DATA_TEST_CASE(a_good_file_is_read_in_order, kSpellings, text) {
  const std::vector<TraceEvent> events = events_of(text);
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
  const auto events = events_of(kStays + "2015-04-03,2016-02-28,3,A\n" + "2015-04-03,2016-12-31,128,B\n");
  BOOST_REQUIRE(events.size() == 2u);
  const booking::Reserve first{{{"2016-02-28", "2016-02-29", "2016-03-01"}, std::nullopt, "A"}, "s-1"};
  BOOST_TEST(events[0].command == booking::Command(first));
  BOOST_TEST(events[1].booking == "s-2");
  BOOST_TEST(events[1].voyages.size() == 128u);
  BOOST_TEST(events[1].voyages.back() == "2017-05-07");
}

BOOST_AUTO_TEST_CASE(each_form_of_a_stay_gives_the_same_command) {
  const std::pair<std::string, std::vector<std::string>> kForms[] = {
      {kStays + "2030-01-01,2030-03-31,2.0,A", {}},
      {"booked;arrival;nights;class\n01.01.2030 11:02;31.03.2030;2,0;A", {}},
      {"2030-01-31,Hotel Adler,Bookings,Page 1\n" + kStays + "2030-01-01,31-Mar-30,2,A\nTotal Result,,1,", {}},
      {"booked;arrival;nights;class;Status\n2030-01-01;2030-03-31;2;A;Checked in\nGesamtergebnis;;1;", {}},
      {"booked,arrival,nights,class,note\n2030-01-01,2030-03-31,2,A,\"Ada\n1 Main St, Flat 2, Leeds, LS1, UK\"", {}},
      {kStays + "2030-01-01,2030-03-31T23:30:00-05:00,2,A", {}},
      {"booked,arrival,departure,class\n1/1/2030,3/31/2030 3:00 PM,4/2/2030 10:00 AM,A", {}},
      {"booked,arrival,nights,departure,class\n2030-01-01,2030-03-31,2,Hamburg,A", {}},
      {"Check-in,Check out,nights,Room\n31 Mar 2030,2 Apr 2030,2,A",
       {"booked=Check-in", "Arrival=check-in", "departure=Check out", "class=Room"}}};
  const booking::Reserve stay{{{"2030-03-31", "2030-04-01"}, std::nullopt, "A"}, "s-1"};
  for (const auto& [text, columns] : kForms)
    BOOST_TEST(events_of(text, columns).at(0).command == booking::Command(stay), text);
}

BOOST_AUTO_TEST_CASE(a_cancelled_stay_is_found_in_any_column) {
  const auto is_refused = [](const std::string& heading, const std::string& cell) {
    return fault_of(fmt::format("booked,arrival,nights,class,{}\n2030-01-01,2030-02-01,1,A,{}\n", heading, cell)) !=
           "none";
  };
  using Cells = std::vector<std::pair<std::string, std::string>>;
  for (const auto& [heading, cell] : Cells{{"Reservation state", "cancelled by guest"},
                                           {"Cancelled at", "14/01/2030 18:30"},
                                           {"is_canceled", "1"},
                                           {"IsCancelled", "TRUE"},
                                           {"status", "No-Show"},
                                           {"status", "CANCELLED_BY_HOTEL"},
                                           {"Notes", "Guest cancelled"},
                                           {"Outcome", "no show"},
                                           {"Stornodatum", "14.01.2030"},
                                           {"Cancellation", "yes"},
                                           {"cancellation_reason", "illness"},
                                           {"No-show", "x"},
                                           {"Info", "storniert"},
                                           {"Cancellation note", "Cancelled by guest"},
                                           {"status", "3 - OTA cancelled"},
                                           {"status code", "Canc"},
                                           {"cancellation status", "yes"},
                                           {"type", "Cancellation"},
                                           {"Storno am", "14.01.2030"},
                                           {"cancelled before arrival", "yes"},
                                           {"cancellation fee", "cancelled"},
                                           {"is_cancel", "t"},
                                           {"notes", "Guest called and cancelled"},
                                           {"notes", "no show - charged"}})
    BOOST_TEST(is_refused(heading, cell), heading << ": " << cell);
  for (const auto& [heading, cell] : Cells{{"Cancellation policy", "Cancelled stays pay 50 %"},
                                           {"Cancelled at", ""},
                                           {"Cancelled at", "0000-00-00"},
                                           {"is_canceled", "0"},
                                           {"Cancelled", "No"},
                                           {"booking_status", "Not_Canceled"},
                                           {"previous_cancellations", "2"},
                                           {"previous_bookings_not_canceled", "3"},
                                           {"Free cancellation until", "2030-01-20"},
                                           {"Cancellation fee", "50"},
                                           {"No-show risk", "high"},
                                           {"Cancellable", "yes"},
                                           {"Cancellation", "flexible"},
                                           {"Rate", "Free cancellation"},
                                           {"Guest", "Cancellara"},
                                           {"Notes", "no shower"},
                                           {"Notes", "can be cancelled"},
                                           {"status", "cancellable"},
                                           {"status", "confirmed (free cancellation)"},
                                           {"cancel by date", "2030-01-20"},
                                           {"cancel time", "18:00"},
                                           {"flexible cancellation", "yes"},
                                           {"no show guarantee", "credit card"},
                                           {"cancelled", "n.a."},
                                           {"cancellation reason", "not applicable"},
                                           {"Insurance", "Cancellation"}})
    BOOST_TEST(!is_refused(heading, cell), heading << ": " << cell);
}

BOOST_AUTO_TEST_CASE(the_content_names_a_file_and_its_stays) {
  const auto read = [](const std::string& text) { return Trace(CsvReader::of_text(text, "trace.csv"), {}); };
  const std::string header = "booked,arrival,nights,class,guest\n", ada = "2030-01-01,2030-03-31,2,A,Ada\n",
                    ben = "2030-01-02,2030-03-31,1,A,Ben\n";
  const Trace first = read(header + ada + ben), reversed = read(header + ben + ada);
  const Trace saved_again =
      read("Guest;Booked;Arrival;Nights;Class\r\nADA;1.1.2030;31.3.2030;2;A\r\nBEN;2.1.2030;31.3.2030;1;A");
  BOOST_TEST(saved_again.name() == first.name());
  BOOST_TEST(saved_again.id_prefix() == first.id_prefix());
  BOOST_TEST(reversed.name() == first.name());
  const std::string cy = "2030-01-01,2030-03-31,1,A,Cy\n";
  BOOST_TEST(read(header + ada + cy).name() == read(header + cy + ada).name());
  BOOST_TEST(read(header + ada + cy).order() != read(header + cy + ada).order());
  BOOST_TEST(read(header + "2030-01-01,2030-03-31,2,A,Ben\n2030-01-02,2030-03-31,1,A,Ada\n").name() != first.name());
  BOOST_TEST(reversed.id_prefix() != first.id_prefix());
  for (const std::string& other : {header + ada, header + ada + "2030-01-02,2030-03-31,1,A,Ben 2\n"}) {
    BOOST_TEST(read(other).name() != first.name(), other);
    BOOST_TEST(read(other).id_prefix() != first.id_prefix(), other);
  }
}

BOOST_AUTO_TEST_CASE(a_header_alone_is_a_trace_of_nothing) { BOOST_TEST(events_of(kHeader).empty()); }

BOOST_AUTO_TEST_CASE(lines_are_sent_by_date_and_ties_follow_the_file) {
  BOOST_TEST(order_of({{"2030-01-01", "a"}, {"2030-01-01", "b"}, {"2030-01-01", "c"}}) == "abc");
  BOOST_TEST(order_of({{"2030-01-02", "c"}, {"2030-01-01", "b"}, {"2030-01-01", "a"}}) == "abc");
  BOOST_TEST(order_of({{"2030-01-02", "b"}, {"2030-01-03", "d"}, {"2030-01-01", "a"}, {"2030-01-02", "c"}}) == "abcd");
  BOOST_TEST(order_of({{"2030-01-01 10:00", "b"}, {"2030-01-01 9:00", "a"}, {"2030-01-01 1:00 pm", "c"}}) == "abc");
  BOOST_TEST(order_of({{"2029-12-31T23:45Z", "b"}, {"2030-01-01T00:30+01:00", "a"}, {"1893456000", "c"}}) == "abc");
}

BOOST_AUTO_TEST_CASE(a_stay_keeps_its_number_when_the_lines_are_sorted) {
  const auto events = events_of(kStays + "2030-01-02,2030-03-01,1,A\n2030-01-01,2030-03-02,1,A\n");
  BOOST_TEST(events.at(0).booking == "s-2");
  BOOST_TEST(events.at(0).voyages.at(0) == "2030-03-02");
}

BOOST_AUTO_TEST_CASE(ties_in_a_doubtful_order_are_refused_unless_the_dates_ascend) {
  const std::string earlier = "2029-12-31,reserve,V,C,a\n", later = "2030-01-02,reserve,V,C,b\n",
                    reserve = "2030-01-01,reserve,V,C,a\n", confirm = "2030-01-01,confirm,V,C,a\n",
                    cancel = "2030-01-01,cancel,V,C,a\n";
  const std::pair<std::string, std::string> kRefusals[] = {
      {later + reserve + confirm, ":4: in the order of the dates, this line confirms booking a before line 3 reserves"},
      {cancel + reserve, ":2: in the order of the dates, this line cancels booking a before line 3 reserves"},
      {cancel + reserve + earlier,
       ":3: in the order of the dates, this line reserves booking a before line 2 cancels"}};
  for (const auto& [lines, what] : kRefusals) BOOST_TEST(fault_of(kHeader + lines).starts_with(what), lines);

  const std::string ascending = confirm + reserve + later;
  BOOST_TEST(trace_of(kHeader + ascending).doubt_about_order().contains("confirms booking a before line 3"));
  const std::string fails_both_ways = confirm + reserve + "2030-01-01,reserve,V,C,b\n2030-01-01,confirm,V,C,b\n";
  BOOST_TEST(trace_of(kHeader + fails_both_ways).doubt_about_order().contains("confirms booking a before line 3"));
  const std::string kSound[] = {later + confirm + reserve, reserve + cancel + earlier, reserve + reserve + cancel,
                                reserve + cancel + reserve,
                                "2030-01-01 9:00,cancel,V,C,a\n2030-01-01 9:01,reserve,V,C,a\n"};
  for (const std::string& lines : kSound) BOOST_TEST(trace_of(kHeader + lines).doubt_about_order().empty(), lines);
}

BOOST_AUTO_TEST_CASE(names_that_differ_only_in_spelling_are_refused_with_both_lines) {
  const std::pair<std::string, std::string> kTwins[] = {{"Deluxe", "deluxe"},
                                                        {"Sea view", "Seaview"},
                                                        {"Sea view", "Sea\u00A0view"},
                                                        {"\u00C9t\u00E9", "\u00E9t\u00E9"},
                                                        {"C\u00F4te", "Co\u0302te"}};
  for (const auto& [one, other] : kTwins) {
    const std::string both = fmt::format("'{}' differs from '{}' in line 2", other, one);
    const std::string classes =
        fmt::format("{0}2030-01-01,reserve,V,{1},1\n2030-01-01,cancel,V,{2},1", kHeader, one, other);
    const std::string voyages =
        fmt::format("{0}2030-01-01,reserve,{1},C,1\n2030-01-01,cancel,{2},C,1", kHeader, one, other);
    BOOST_TEST(fault_of(classes).starts_with(":3: the class " + both), fault_of(classes));
    BOOST_TEST(fault_of(voyages).starts_with(":3: the voyage " + both), fault_of(voyages));
  }
  BOOST_TEST(trace_of(kHeader + "2030-01-01,reserve,V,Cote,1\n2030-01-01,reserve,V,C\u00F4te,2").classes().size() ==
             2u);
}

BOOST_AUTO_TEST_CASE(a_wrong_column_option_is_refused) {
  BOOST_TEST(fault_of(kStays, {"arrival"}).starts_with("--column arrival: write COLUMN=HEADING"));
  BOOST_TEST(fault_of(kStays, {"guest=Name"}).starts_with("--column guest=Name: no trace has guest"));
  BOOST_TEST(fault_of(kStays, {"nights=N", "action=A"}).contains("no trace has action and nights"));
  BOOST_TEST(fault_of(kStays, {"class=A", "class=B"}).starts_with("--column names class twice"));
  BOOST_TEST(fault_of(kStays, {"arrival=In"}).starts_with(":1: the header lacks the column 'In' (for arrival)"));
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
     ":1: the header lacks the column class, and has 'date', 'action', 'voyage', 'suite' and 'booking'; "},
    {"a header below a title", "Stays\n\nbooked;Check-in;class\n",
     ":3: the header lacks the columns arrival and nights (or departure)"},
    {"a column twice", "booked,arrival,nights,class,Class\n", ":1: 'class' names two columns"},
    {"a header among the lines", kGood + kHeader + kGood,
     ":1: this line looks like a booking, but the header is in line 2"},
    {"no date", kHeader + kGood + ",confirm,V1,Inside,7\n", ":3: date must be a date, but is empty"},
    {"a departure too early", "booked,arrival,departure,class\n2030-01-01,2030-02-01,2030-02-01,A",
     ":2: the departure, 2030-02-01, is not after"},
    {"a departure too late", "booked,arrival,departure,class\n2030-01-01,2030-02-01,2031-02-01,A",
     ":2: this stay has 365 nights"},
    {"no header", kGood, ":1: no line names the columns date,action"},
    {"four fields", kHeader + kGood + "2026-01-02,reserve,V1,7\n", ":3: this line has 4 fields, but the header has 5"},
    {"six fields", kHeader + "\n" + "2026-01-02,reserve,V1,C,7,8\n", ":3: this line has 6 fields"},
    {"an open quote", kHeader + kGood + "2026-01-02,reserve,\"V1,C,7\n" + kGood, ":3: a quote opens in this line"},
    {"ditto marks", "date,action,voyage,class,booking,note\n2030-01-30,reserve,V,A,2,\"\n2030-01-31,reserve,V,A,3,\"",
     ":2: a quote opens in this line, and makes line 3 part of its cell"},
    {"inches", "booked,arrival,nights,class,note\n2030-01-01,2030-02-01,1,A,\"VIP\n2030-01-01,2030-02-01,1,A,TV 55\"\n",
     ":2: a quote opens in this line, and makes line 3 part of its cell"},
    {"a cancelled stay", "booked,arrival,nights,class,Status\n2030-01-01,2030-02-01,1,A,Cancelled\n",
     ":2: the column 'Status' says 'Cancelled'"},
    {"nights against the departure", "booked,arrival,departure,nights,class\n2030-01-01,2030-03-01,2030-03-08,2,C\n",
     ":2: this stay has 2 nights, but there are 7"},
    {"cut within the last cell that counts",
     "booked,arrival,class,nights,guest\n2030-01-01,2030-03-01,C,2,Ada\n2030-01-03,2030-04-01,C,1",
     ":3: the file ends within this line, after 4 of 5 fields"},
    {"a cut departure",
     "booked,arrival,nights,class,departure\n2030-01-01,2030-02-01,1,A,2030-02-02\n2030-01-01,2030-02-01,1,A,2030-0",
     ":3: "},
    {"a cancelled booking that no line cancels",
     "date,action,voyage,class,booking,status\n2030-01-01,reserve,V,C,1,cancelled\n2030-01-01,reserve,V,C,2,cancelled\n"
     "2030-01-02,cancel,V,C,1,cancelled\n",
     ":3: the column 'status' says that this booking was cancelled"},
    {"a year that may be first", kStays + "2030-01-01,30-Mar-01,1,A\n", ":2: '30-Mar-01' is ambiguous: day and year"},
    {"no id", kHeader + "2026-01-02,confirm,V1,C,\n", ":2: the booking must be 1 to 64 characters"},
    {"an id with a blank", kHeader + kGood + kGood + "2026-01-02,reserve,V1,C,7 7\n", ":4: the booking must be"},
    {"an id that is too long", kHeader + "2026-01-02,reserve,V1,C," + std::string(65, '7') + "\n",
     ":2: the booking must be"},
    {"a stay of five fields", kStays + kGood, ":2: this line has 5 fields"},
    {"a stay that is too long", kStays + "2016-01-01,2016-02-01,129,A\n",
     ":2: this stay has 129 nights, but the limit is 128; split"},
    {"no night", kStays + "2016-01-01,2016-02-01,0,A\n", ":2: nights must be a whole number from 1 to 128"},
    {"half a night", kStays + "2016-01-01,2016-02-01,1.5,A\n", ":2: nights must be"},
    {"a day that does not exist", kStays + "2016-01-01,2017-02-29,1,A\n", ":2: arrival must be a date"},
    {"no day of booking", kStays + ",2017-02-01,1,A\n", ":2: booked must be a date"},
    {"a stay without a class", kStays + "2016-01-01,2017-02-01,1,\n", ":2: the class must be a name"},
    {"an unknown action", kHeader + "2026-01-02,hold,V1,C,7\n", ":2: the action must be reserve, confirm or cancel"},
    {"no action", kHeader + "2026-01-02,,V1,C,7\n", ":2: the action must be"},
    {"no voyage", kHeader + "2026-01-02,reserve,,C,7\n", ":2: the voyage must be a name"},
    {"no class", kHeader + "2026-01-02,cancel,V1,,7\n", ":2: the class must be a name"},
    {"a class that is too long", kHeader + "2026-01-02,reserve,V1," + std::string(63, 'c') + ",7\n",
     ":2: the class must be a name of 1 to 62 bytes"},
    {"a voyage that is not UTF-8", kHeader + "2026-01-02,reserve,V\xff,C,7\n",
     ":2: the file is not in the encoding UTF-8"},
    {"a line break in quotes", kHeader + "2026-01-02,reserve,\"V\n1\",C,7\n", ":2: the voyage must be"},
    {"cut within the voyage", kHeader + kGood + "2026-01-02,reserve,V", ":3: "},
    {"cut within the action", kHeader + kGood + kGood + "2026-01-02,res", ":4: "},
};

BOOST_DATA_TEST_CASE(a_fault_is_named_by_file_and_line, kFaults, fault) {
  BOOST_TEST(fault_of(fault.text).starts_with(fault.named), fault_of(fault.text));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::trace_file_test

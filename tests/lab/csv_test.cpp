// The reader of tables, and the dates in its cells. tests/bench/ has the traces and the matrices.
#include <fmt/format.h>

#include <boost/test/unit_test.hpp>
#include <fstream>
#include <random>

#include "lab/csv/csv_reader.hpp"
#include "lab/csv/date_table.hpp"
#include "store/files/decode_text.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/scratch.hpp"

namespace breakwater::csv_test {
namespace {

using Cells = std::vector<std::string>;

std::vector<CsvRecord> records_of(CsvReader file) {
  std::vector<CsvRecord> records{file.find_header([](std::span<const CsvRecord>) -> std::size_t { return 1; })};
  for (CsvRecord record; file.next(record);) records.push_back(record);
  return records;
}

std::string refusal_of(const std::function<void()>& read) {
  try {
    read();
  } catch (const UserError& error) {
    return error.what();
  }
  return "none";
}

std::string refusal_of_file(const std::filesystem::path& file) {
  return refusal_of([&] { records_of(CsvReader(file, SIZE_MAX)); });
}

std::string refusal_of_text(const std::string& text) {
  return refusal_of([&] { records_of(CsvReader::of_text(text, "t")); });
}

// Returns the first cell's moment in UTC, when the others follow in the next lines.
std::string moment_of(const Cells& cells) {
  const CsvReader file = CsvReader::of_text("", "t");
  DateTable dates(file);
  const DateTable::Moment first = dates.add_moment(cells.front(), "date", 1);
  for (std::size_t i = 1; i < cells.size(); ++i) dates.add_moment(cells[i], "date", i + 1);
  const auto moment = dates.settle().at(first.day) + first.time;
  const auto day = std::chrono::floor<std::chrono::days>(moment);
  const std::chrono::hh_mm_ss time(moment - day);
  return fmt::format("{} {}:{}:{}.{}", iso_date(day), time.hours().count(), time.minutes().count(),
                     time.seconds().count(), time.subseconds().count());
}

BOOST_AUTO_TEST_SUITE(csv)

BOOST_AUTO_TEST_CASE(quotes_and_backslashes_keep_their_meaning) {
  const auto records = records_of(CsvReader::of_text(R"("a, ""b""",c\n,5" deck, "d,e" ,"")", "t"));
  BOOST_TEST(records.at(0).cells == (Cells{R"(a, "b")", R"(c\n)", R"(5" deck)", "d,e", ""}));
}

// The file has many blocks, so their ends fall into characters, quotes and line ends.
BOOST_AUTO_TEST_CASE(random_records_are_read_as_they_were_written) {
  const Cells pieces = {"a", "\u00E9", "\U0001F6A2", ",", ";", "\"", "\n", "\r\n", " "};
  const testing::Scratch scratch;
  for (unsigned seed = 0; const char* const line_end : {"\n", "\r\n", "\r"}) {
    std::mt19937 random(++seed);
    std::vector<CsvRecord> written;
    std::string text;
    for (std::size_t line = 1; text.size() < 8 * InputBlocks::kBlockBytes; ++line) {
      CsvRecord& record = written.emplace_back(line, Cells(1 + random() % 3, "<"));
      for (std::string& cell : record.cells) {
        for (std::size_t count = random() % 9; count > 0; --count) cell += pieces[random() % pieces.size()];
        cell += '>';
        line += std::ranges::count(cell, '\n');
        text += '"';
        for (const char c : cell) text.append(c == '"' ? 2 : 1, c);
        text.append("\"").append(&cell == &record.cells.back() ? line_end : ",");
      }
    }
    std::ofstream(scratch.path() / "t.csv", std::ios::binary) << text;

    const auto read = records_of(CsvReader(scratch.path() / "t.csv", SIZE_MAX));
    BOOST_TEST(std::ranges::equal(read, written, {}, &CsvRecord::cells, &CsvRecord::cells));
    BOOST_TEST(std::ranges::equal(read, written, {}, &CsvRecord::line, &CsvRecord::line));

    std::ofstream(scratch.path() / "t.csv", std::ios::binary) << text << "a" << line_end << "Int\xE9rieure";
    BOOST_TEST(refusal_of_file(scratch.path() / "t.csv")
                   .contains(fmt::format(":{}: the file is not in the encoding UTF-8", count_line_ends(text) + 2)));
  }
}

BOOST_AUTO_TEST_CASE(two_stray_quotes_swallow_no_lines) {
  BOOST_TEST(refusal_of_text("a,b\n1,\"x\n2,y\n3,\"z\n").starts_with("t:2: a quote opens in this line"));
}

BOOST_AUTO_TEST_CASE(a_file_that_cannot_be_read_is_named) {
  BOOST_TEST(refusal_of_file("/no/such.csv").starts_with("/no/such.csv: cannot be read"));
  BOOST_TEST(refusal_of_file("/").starts_with("/ is a directory"));
  // Reading this file fails as a broken disk does. What was read must not be accepted as the whole table.
  BOOST_TEST(refusal_of_file("/proc/self/mem").starts_with("/proc/self/mem: cannot be read completely"));
}

BOOST_AUTO_TEST_CASE(each_unambiguous_spelling_of_a_day_is_read) {
  for (const char* text :
       {"2030-03-31", "2030/3/31", "2030.03.31", "20300331", "31.03.2030", "31.3.30", "31/03/2030", "31-03-2030",
        "3/31/2030", "03/31/30", "31-Mar-30", "31MAR2030", "Mar 31, 2030", "2030-Mar-31", "Sunday, March 31st, 2030",
        "So., 31. M\u00E4rz 2030", "31. Mrz 30", "2030年3月31日"})
    BOOST_TEST(moment_of({text}) == "2030-03-31 0:0:0.0", text);
  BOOST_TEST(moment_of({"03/03/2030"}) == "2030-03-03 0:0:0.0");
  BOOST_TEST(moment_of({"12/31/99"}) == "1999-12-31 0:0:0.0");
}

BOOST_AUTO_TEST_CASE(each_unambiguous_spelling_of_a_time_is_read) {
  for (const char* text :
       {"2030-03-31 13:02", "2030-03-31T13:02:00.000Z", "2030-03-31 15:02:00+02", "3/31/30 1:02 PM",
        "2030-04-01T00:32:00+11:30", "2030-03-31 08:02:00 -0500", "31.03.2030, 13:02 Uhr", "20300331T130200Z",
        "20300331130200", "Sun Mar 31 13:02:00 UTC 2030", "Sun, 31 Mar 2030 13:02:00 GMT", "1901192520",
        "1901192520000", "2030-03-31 13:02:00 +0000 UTC",
        "Sun Mar 31 2030 14:02:00 GMT+0100 (Central European Standard Time)", "31/Mar/2030:13:02:00 +0000",
        "31.03.2030 13.02 Uhr", "20300331T1302"})
    BOOST_TEST(moment_of({text}) == "2030-03-31 13:2:0.0", text);
  BOOST_TEST(moment_of({"3/31/2030 12:00:01.25 a.m."}) == "2030-03-31 0:0:1.250000");
  BOOST_TEST(moment_of({"3/31/2030 3 PM"}) == "2030-03-31 15:0:0.0");
  BOOST_TEST(moment_of({"1901192520.25"}) == "2030-03-31 13:2:0.250000");
}

BOOST_AUTO_TEST_CASE(other_dates_of_the_file_tell_day_from_month) {
  BOOST_TEST(moment_of({"03/04/2030", "13/04/2030"}) == "2030-04-03 0:0:0.0");
  BOOST_TEST(moment_of({"03/04/2030", "04/13/2030"}) == "2030-03-04 0:0:0.0");
}

BOOST_AUTO_TEST_CASE(a_date_that_is_ambiguous_or_wrong_is_refused_with_its_cause) {
  const std::pair<Cells, std::string> kRefusals[] = {
      {{"2030-01-01", "03/04/2030"},
       "t:2: '03/04/2030' is ambiguous: day and month could be swapped, so it may be 2030-03-04 or 2030-04-03"},
      {{"03/04/2030", "13.04.2030"}, "t:1: '03/04/2030' is ambiguous"},
      {{"31/01/30"}, "t:1: '31/01/30' is ambiguous: day and year could be swapped"},
      {{"30-Mar-01", "30-Mar-02"}, "t:1: '30-Mar-01' is ambiguous: day and year could be swapped"},
      {{"13/04/2030", "04/13/2030"},
       "t:2: '04/13/2030' and '13/04/2030' in line 1 have day and month in different orders"},
      {{"2030-01-01T10:00Z", "2030-01-01T10:00"}, "t:2: date has a time zone in line 1, but none in line 2"},
      {{"47484"}, "t:1: date must be a date, but is '47484', a number"},
      {{"2030-02-30"}, "t:1: date must be a date"},
      {{"2030-01"}, "t:1: date must be a date"},
      {{"31 Jan"}, "t:1: date must be a date"},
      {{"2030-01-01 25:00"}, "t:1: date must be a date"},
      {{"2030-01-01 10:00 CST"}, "t:1: date must be a date"}};
  for (const auto& [cells, what] : kRefusals) {
    const std::string refusal = refusal_of([&] { moment_of(cells); });
    BOOST_TEST(refusal.starts_with(what), refusal);
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::csv_test

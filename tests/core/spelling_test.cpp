// Suggesting the nearest known word for a misspelt one.
#include "core/text/spelling.hpp"

#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>

#include "tests/support/assertions.hpp"

namespace breakwater::spelling_test {
namespace {

const std::vector<std::string> kCommands = {"start", "stop", "status", "book", "replay", "log", "reserve", "renew"};

struct Case {
  std::string word, meant;  // `meant` is empty if there is no suggestion
};
std::ostream& operator<<(std::ostream& out, const Case& c) { return out << c.word << " -> " << c.meant; }

const Case kCases[] = {
    {"bokk", "book"}, {"boook", "book"}, {"statsu", "status"}, {"strat", "start"}, {"reserv", "reserve"},
    {"lgo", "log"},   {"stat", "start"}, {"frobnicate", ""},   {"x", ""},          {"", ""}};

}  // namespace

BOOST_AUTO_TEST_SUITE(misspelt_words)

BOOST_DATA_TEST_CASE(nearest_word, boost::unit_test::data::make(kCases), c) {
  BOOST_TEST(nearest(c.word, kCommands).value_or("") == c.meant);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::spelling_test

#include "core/text/printable.hpp"

#include "tests/support/assertions.hpp"

namespace breakwater {

BOOST_AUTO_TEST_CASE(printable_text_cannot_steer_a_terminal_or_turn_a_line_around) {
  BOOST_TEST(printable("a\nb\x1b[2J\u009b") == "a?b?[2J??");
  BOOST_TEST(printable("a\u202eb\u202c\u2066c\u2069") == "a???b??????c???");
  BOOST_TEST(printable("Süd \u05d0 \u2013 \u202f\u2070") == "Süd \u05d0 \u2013 \u202f\u2070");
}

}  // namespace breakwater

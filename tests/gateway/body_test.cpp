// A request whose body cannot be parsed learns why.
#include "gateway/http/body.hpp"

#include <boost/test/unit_test.hpp>

namespace breakwater::gateway::body_test {
namespace {

std::string refusal_of(const std::string& text) {
  try {
    return "none: " + Body(text, {"voyage"}).name("voyage").value_or("");
  } catch (const BadRequest& refusal) {
    return refusal.what();
  }
}

BOOST_AUTO_TEST_SUITE(request_body)

BOOST_AUTO_TEST_CASE(a_refusal_has_the_parsers_place_and_reason) {
  const std::pair<std::string, std::string> kAnswers[] = {
      {R"({"voyage":"V",})", "line 1, column 15: syntax error while parsing object key - unexpected '}'"},
      {"{voyage:V}", "line 1, column 2: "},
      {R"({"voyage":1e999})", "number overflow"},
      {"{\"voyage\":\"C\xF4te\"}", "the body is not in the encoding UTF-8"},
      {std::string("{}\0x", 4), "the body is not in the encoding UTF-8"},
      {R"(["V"])", "the body must be a JSON object"},
      {"\uFEFF{\"voyage\":\"V\"}", "none: V"}};
  for (const auto& [body, words] : kAnswers) BOOST_TEST(refusal_of(body).contains(words), refusal_of(body));
}

BOOST_AUTO_TEST_CASE(a_refusal_does_not_repeat_a_long_body) {
  BOOST_TEST(refusal_of("{\"voyage\":\"" + std::string(10'000, 'v')).size() < 300u);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::gateway::body_test

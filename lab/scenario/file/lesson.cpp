// Reads and writes the table [lesson] of a scenario file.
#include "lab/scenario/file/parts.hpp"

namespace breakwater::scenario {

Lesson read_lesson(TableReader table, const Scenario& scenario) {
  const auto paragraph = [&](const char* key) { return as_paragraph(table.require(key, "\"...\"").text()); };
  Lesson lesson{.question = paragraph("question"), .goal = paragraph("goal"), .why = paragraph("why")};
  for (const FileValue& hint : table.require("hints", "[\"...\"]").items())
    lesson.hints.push_back(as_paragraph(hint.text()));
  lesson.rule = paragraph("rule");
  lesson.place = paragraph("place");
  if (const auto given = table.find("given_rules")) lesson.given_rules = given->number(0, scenario.rules.size());
  table.finish();
  return lesson;
}

}  // namespace breakwater::scenario

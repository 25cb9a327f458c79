// Files that people write.
#include <sstream>

#include "bench/replay/booking_trace.hpp"
#include "core/assert.hpp"
#include "lab/scenario/file.hpp"
#include "sdk/config/cluster_config.hpp"
#include "sdk/config/user_error.hpp"
#include "tests/fuzz/targets.hpp"

namespace breakwater::fuzz {

bool cluster_toml(ByteView bytes) {
  const auto config = parse_cluster_config(std::string(as_text(bytes)), "cluster.toml");
  if (!config) {
    BW_ASSERT(!config.error().message.empty() && config.error().message.find('\n') == std::string::npos);
    return false;
  }
  const std::string written = to_toml(*config);
  const auto again = parse_cluster_config(written, "cluster.toml");
  BW_ASSERT(again.has_value() && to_toml(*again) == written);
  return true;
}

bool scenario_toml(ByteView bytes) {
  const auto parsed = scenario::parse(as_text(bytes), "x.toml", scenario::Target::simulator);
  if (!parsed) {
    BW_ASSERT(parsed.error().starts_with("x.toml:") && !parsed.error().contains('\n'));
    return false;
  }
  for (const adversary::Rule& rule : parsed->rules)
    BW_ASSERT(!scenario::describe(rule, parsed->options.engine).empty());
  for (const scenario::Step& step : parsed->steps) BW_ASSERT(!scenario::describe(step.action, *parsed).empty());
  const std::string written = scenario::to_toml(*parsed);
  const auto again = scenario::parse(written, "x.toml", scenario::Target::simulator);
  BW_ASSERT(again ? scenario::to_toml(*again) == written : again.error().contains("split it"));  // quotes add bytes
  return true;
}

bool trace_csv(ByteView bytes) {
  try {
    const Trace trace(CsvReader::of_text(std::string(as_text(bytes)), "trace.csv"), {});
    for (std::size_t i = 0; i < trace.size(); ++i) {
      const TraceEvent event = trace.event(i);
      BW_ASSERT(booking::decode_command(booking::encode(event.command)) == event.command);
    }
    return true;
  } catch (const UserError&) {  // a refusal with an error message
    return false;
  }
}

}  // namespace breakwater::fuzz

// The JSON type of the gateway's responses, outside the hot read path. To build a value, include <nlohmann/json.hpp>.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

namespace breakwater::gateway {

using Json = nlohmann::ordered_json;

// Use this in place of Json::dump(), which throws on text that is not valid UTF-8. Such bytes become U+FFFD.
std::string serialize(const Json& json);

}  // namespace breakwater::gateway

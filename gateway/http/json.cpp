#include "gateway/http/json.hpp"

#include <nlohmann/json.hpp>

namespace breakwater::gateway {

std::string serialize(const Json& json) { return json.dump(-1, ' ', false, Json::error_handler_t::replace); }

}  // namespace breakwater::gateway

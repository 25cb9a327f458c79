// Parses and validates the JSON body of a request to the booking API.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

#include "gateway/http/json.hpp"

namespace breakwater::gateway {

// What is wrong with a request, for its caller. The route's wrapper turns it into a 400.
struct BadRequest : std::runtime_error {
  using std::runtime_error::runtime_error;
};

// These validate a name or a booking's id. Each returns `text` if it is valid, and throws BadRequest otherwise.
std::string checked_name(const std::string& text, const std::string& what);
std::string checked_id(const std::string& text);

// A request's body: one flat JSON object. A member that is null counts as absent. Every function throws BadRequest.
class Body {
 public:
  // A member that is not `known` is refused: a misspelt "hold_s" must not reserve a suite for good. So is a member that
  // appears twice. Empty text counts as an object without members.
  Body(const std::string& text, std::initializer_list<std::string_view> known);

  std::optional<std::string> name(const std::string& key) const;
  // These read the member `key` as a list of 1 to `max_size` different names or booking ids. Empty if it is absent.
  std::vector<std::string> names(const std::string& key, std::size_t max_size) const;
  std::vector<std::string> ids(const std::string& key, std::size_t max_size) const;
  // Reads the member `key` as a whole number from 1 to `max`. As in JSON Schema, 60.0 and 6e1 are whole numbers.
  std::optional<std::uint64_t> number(const std::string& key, std::uint64_t max) const;
  bool flag(const std::string& key) const;

 private:
  const Json* find(const std::string& key) const;
  std::vector<std::string> list(const std::string& key, std::size_t max_size,
                                std::string (*item_of)(const Json&, const std::string& what)) const;

  Json object_;
};

}  // namespace breakwater::gateway

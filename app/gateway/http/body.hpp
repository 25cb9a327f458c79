// The JSON body of a request that writes.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <stdexcept>
#include <string>
#include <variant>
#include <vector>

namespace breakwater::gateway {

// What is wrong with a request, for its caller. The route's wrapper turns it into a 400.
struct BadRequest : std::runtime_error {
  using std::runtime_error::runtime_error;
};

// Returns `text` if it is a valid name. Throws BadRequest.
std::string checked_name(const std::string& text, const std::string& what);

// One flat object. A member that is null counts as absent. Every function throws BadRequest.
class Body {
 public:
  // A member that is not `known` is refused: a misspelt "hold_s" must not reserve a suite for good.
  Body(const std::string& text, std::initializer_list<std::string_view> known);

  std::string name(const std::string& key) const;
  std::optional<std::string> optional_name(const std::string& key) const;
  std::vector<std::string> names(const std::string& key) const;
  std::optional<std::uint64_t> number(const std::string& key) const;
  std::vector<std::uint64_t> numbers(const std::string& key) const;
  bool flag(const std::string& key) const;

 private:
  template <class T>
  std::optional<T> get(const std::string& key, const char* kind) const;

  std::map<std::string, std::variant<std::monostate, bool, std::uint64_t, std::string, std::vector<std::uint64_t>,
                                     std::vector<std::string>>>
      members_;
};

}  // namespace breakwater::gateway

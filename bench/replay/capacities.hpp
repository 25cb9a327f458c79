// How many suites `replay` opens in each class.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>

namespace breakwater {

class Capacities {
 public:
  // Reads the value of --capacity, such as "A=60, D=20, default=6". Throws UserError.
  explicit Capacities(std::string_view text);

  // Throws UserError if a class that was named is not among these.
  void expect_only(const std::deque<std::string>& classes) const;

  // Returns nothing if the user has named neither the class nor a default.
  std::optional<std::uint32_t> given(const std::string& suite_class) const;
  std::uint32_t of(const std::string& suite_class) const { return given(suite_class).value_or(kDefaultSuites); }

 private:
  static constexpr std::uint32_t kDefaultSuites = 10;

  std::map<std::string, std::uint32_t> suites_;
};

}  // namespace breakwater

// Reads the TOML tables of a scenario file, and rejects unknown keys and wrong types. Only the scenario parser uses it.
#pragma once

#include <fmt/format.h>
#include <toml++/toml.h>

#include <limits>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

#include "breakwater/types.hpp"
#include "core/text/whole_number.hpp"

namespace breakwater::scenario {

inline constexpr std::uint64_t kMaxTomlInteger = std::numeric_limits<std::int64_t>::max();
inline constexpr std::uint64_t kMaxScenarioMs = 3'600'000;

// An error at a place in the file. Its text has the form "problem; fix".
struct FileError : std::runtime_error {
  FileError(const toml::source_region& where, const std::string& text)
      : std::runtime_error(text), line(std::max<std::size_t>(1, where.begin.line)) {}
  std::size_t line;
};

// One value of the parsed file, which must outlive this object. Every function throws FileError for a wrong value.
struct FileValue {
  std::string key;
  const toml::node* node;

  [[noreturn]] void fail(const std::string& text) const { throw FileError(node->source(), text); }
  // Reads a number from `low` to `high`. If `high` is above TOML's limit, kMaxTomlInteger, the digits may be in quotes.
  std::uint64_t number(std::uint64_t low, std::uint64_t high) const;
  std::int64_t signed_number(std::int64_t limit) const;  // from -limit to limit
  bool flag() const;
  std::string text() const;
  // The index of the text in `known`. `what` names the kind of word in the error.
  std::size_t choice(const std::vector<std::string>& known, std::string_view what) const;
  // The items of a list, or else the value itself.
  std::vector<FileValue> items(bool may_be_empty = false) const;
  ReplicaId replica(std::uint32_t replicas) const;
};

// A table of the parsed file, which must outlive this object. It remembers which keys were asked for.
class TableReader {
 public:
  // `name` is for errors, such as "[expect]".
  TableReader(const toml::table& table, std::string name) : table_(table), name_(std::move(name)) {}
  explicit TableReader(const FileValue& value);

  std::optional<FileValue> find(const std::string& key);
  // Like find(), but throws if the key is missing. The error shows `example` as a possible value.
  FileValue require(const std::string& key, std::string_view example);
  void rename(std::string name) { name_ = std::move(name); }
  // Throws if the table has a key that nobody has asked for.
  void finish() const;
  [[noreturn]] void fail(const std::string& text) const { throw FileError(table_.source(), text); }

 private:
  const toml::table& table_;
  std::string name_;
  std::vector<std::string> keys_;
};

// Returns "did you mean 'X'?" if one of `known` is close to `word`, otherwise "use one of A, B, C".
std::string suggestion(const std::string& word, const std::vector<std::string>& known);

}  // namespace breakwater::scenario

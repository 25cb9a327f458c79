// Reads the TOML tables of a scenario file, and rejects unknown keys and wrong types. It also writes their values.
#pragma once

#include <fmt/format.h>
#include <toml++/toml.h>

#include <limits>
#include <optional>
#include <set>
#include <stdexcept>
#include <string>
#include <vector>

#include "breakwater/types.hpp"
#include "core/text/whole_number.hpp"

namespace breakwater::fault {

inline constexpr std::uint64_t kMaxTomlInteger = std::numeric_limits<std::int64_t>::max();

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
  // `hosts` is the number of ids.
  ReplicaId replica(std::uint32_t hosts) const;
  std::set<ReplicaId> replicas(std::uint32_t hosts, bool may_be_empty = false) const;
  ClientId client() const;
  std::uint32_t share_ppm() const;  // see parse_share()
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
  // Fails at the line of this key, or at that of the table if it lacks the key.
  [[noreturn]] void fail_at(std::string_view key, const std::string& text) const {
    throw FileError(table_.contains(key) ? table_.get(key)->source() : table_.source(), text);
  }

 private:
  const toml::table& table_;
  std::string name_;
  std::vector<std::string> keys_;
};

// Returns "did you mean 'X'?" if one of `known` is close to `word`, otherwise "use one of A, B, C".
std::string suggestion(const std::string& word, const std::vector<std::string>& known);

// Reads a share such as "0.01" or "1%", in parts per million.
std::optional<std::uint32_t> parse_share(std::string_view text);

std::string toml_string(std::string_view text);
std::string toml_number(std::uint64_t number);

std::vector<std::string> id_texts(const auto& ids) {
  std::vector<std::string> texts;
  texts.reserve(ids.size());
  for (const ReplicaId id : ids) texts.push_back(std::to_string(id.value));
  return texts;
}
std::string toml_list(const std::vector<std::string>& items);

}  // namespace breakwater::fault

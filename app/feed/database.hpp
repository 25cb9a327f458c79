// The small database interface that the journal and the read model use.
#pragma once

#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace breakwater::feed {

// All values travel as text. Every function throws UserError. One thread at a time.
class Database {
 public:
  using Value = std::optional<std::string>;                                  // nothing: NULL
  using OnRow = std::function<bool(std::span<const std::string_view> row)>;  // returns whether to go on

  virtual ~Database() = default;
  // Runs one statement with the parameters $1, $2 ... Each text is prepared once.
  virtual void run(const std::string& sql, const std::vector<Value>& parameters = {},
                   const OnRow& on_row = nullptr) = 0;
};

std::unique_ptr<Database> open_sqlite(const std::filesystem::path& file);
// `address` is a URL or a connection string, as psql takes it.
std::unique_ptr<Database> open_postgresql(const std::string& address);

}  // namespace breakwater::feed

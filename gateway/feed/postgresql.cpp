#if BREAKWATER_HAS_LIBPQ
#include <libpq-fe.h>
#endif

#include <fmt/ranges.h>

#include <algorithm>
#include <array>

#include "gateway/feed/database.hpp"

namespace breakwater::feed {

#if BREAKWATER_HAS_LIBPQ

namespace {

// Connects. `address` may override the options before it. Without the timeouts, noticing a dead server takes hours.
PGconn* connect_to(const std::string& address) {
  const std::pair<const char*, const char*> options[] = {{"connect_timeout", "10"},
                                                         {"keepalives_idle", "10"},
                                                         {"keepalives_interval", "5"},
                                                         {"tcp_user_timeout", "30000"},
                                                         {"target_session_attrs", "read-write"},
                                                         {"fallback_application_name", "breakwater"},
                                                         {"dbname", address.c_str()},
                                                         {"client_encoding", "UTF8"},
                                                         {nullptr, nullptr}};
  std::vector<const char*> keys, values;
  for (const auto& [key, value] : options) {
    keys.push_back(key);
    values.push_back(value);
  }
  return PQconnectdbParams(keys.data(), values.data(), 1);
}

// From appendix A of PostgreSQL's manual: a broken connection, a server that has become read-only, a deadlock, a lack
// of resources or of a lock, and an operator's intervention.
bool is_transient(std::string_view sqlstate) {
  constexpr std::array kPrefixes = {"08", "25006", "25P03", "40", "53", "55P03", "57"};
  return std::ranges::any_of(kPrefixes, [&](const char* prefix) { return sqlstate.starts_with(prefix); });
}

// Returns every `stride`-th value as an array, in the form of PostgreSQL's manual, §8.15.6.
std::string array_of(std::span<const char* const> values, std::size_t stride) {
  std::string array = "{";
  for (std::size_t i = 0; i < values.size(); i += stride) {
    if (i > 0) array += ',';
    if (values[i] == nullptr) {
      array += "NULL";
      continue;
    }
    array += '"';
    for (const char c : std::string_view(values[i])) {
      if (c == '"' || c == '\\') array += '\\';
      array += c;
    }
    array += '"';
  }
  return array += '}';
}

// A connection pool may give each transaction another session. So no prepared statement, setting or lock of this class
// outlasts a transaction.
class Postgresql final : public Database {
 public:
  explicit Postgresql(const std::string& address) : connection_(connect_to(address), PQfinish) {
    if (PQstatus(connection_.get()) != CONNECTION_OK) throw failure(DatabaseError::Kind::cannot_connect);
    PQsetNoticeProcessor(connection_.get(), [](void*, const char*) {}, nullptr);  // libpq would print them raw
  }

  void run(const std::string& sql, const std::vector<Value>& parameters, const OnRow& on_row) override {
    std::vector<const char*> values;
    values.reserve(parameters.size());
    for (const Value& value : parameters) values.push_back(c_string_of(value));
    const Result result = checked(PQexecParams(connection_.get(), sql.c_str(), static_cast<int>(values.size()), nullptr,
                                               values.data(), nullptr, nullptr, 0));
    std::vector<std::string_view> row(PQnfields(result.get()));
    for (int line = 0; on_row && line < PQntuples(result.get()); ++line) {
      for (int i = 0; i < std::ssize(row); ++i) row[i] = PQgetvalue(result.get(), line, i);
      if (!on_row(row)) return;
    }
  }

  // An array for each column keeps the statement short, so the server has little to parse and to plan.
  void run_on_rows(const char* sql, std::size_t columns, std::span<const char* const> values) override {
    if (values.empty()) return;
    std::vector<Value> arrays;
    std::vector<std::string> parameters, names;
    for (std::size_t column = 0; column < columns; ++column) {
      arrays.emplace_back(array_of(values.subspan(column), columns));
      parameters.push_back(fmt::format("${}::text[]", column + 1));
      names.push_back(fmt::format("column{}", column + 1));
    }
    const std::string table = fmt::format("unnest({}) AS v({})", fmt::join(parameters, ", "), fmt::join(names, ", "));
    run(fmt::format(fmt::runtime(sql), table), arrays, nullptr);
  }

  // The server may miss that our connection is gone. The timeout then frees our locks. Each join looks up a few keys,
  // but the planner has no statistics on a table that is being filled, and would read all of it each time.
  void begin_write() override {
    checked(PQexec(connection_.get(),
                   "BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL idle_in_transaction_session_timeout = '30s'; "
                   "SET LOCAL enable_hashjoin = off; SET LOCAL enable_mergejoin = off; SET LOCAL jit = off"));
  }
  bool has_table(const std::string& name) override {
    return has_rows("SELECT 1 FROM pg_tables WHERE tablename = $1 AND schemaname = current_schema()", {name});
  }
  // With room in its page, an updated row needs no new entry in the index.
  std::string options_for_updates() const override { return "WITH (fillfactor = 75)"; }
  // CREATE TABLE fails if another transaction creates the table meanwhile. Any lock number would do.
  void lock_schema() override { run("SELECT pg_advisory_xact_lock(7093842212345671)", {}, nullptr); }

 private:
  using Result = std::unique_ptr<PGresult, decltype(&PQclear)>;

  Result checked(PGresult* given) const {
    Result result(given, PQclear);
    if (PQresultStatus(given) == PGRES_COMMAND_OK || PQresultStatus(given) == PGRES_TUPLES_OK) return result;
    const char* const sqlstate = PQresultErrorField(given, PG_DIAG_SQLSTATE);  // libpq's own errors have none
    const bool may_pass = PQstatus(connection_.get()) != CONNECTION_OK || sqlstate == nullptr || is_transient(sqlstate);
    throw failure(may_pass ? DatabaseError::Kind::transient : DatabaseError::Kind::permanent);
  }
  DatabaseError failure(DatabaseError::Kind kind) const {
    const std::string message = PQerrorMessage(connection_.get());
    return {kind, fmt::format("PostgreSQL: {}", message.substr(0, message.find('\n'))), "fix that, and run this again"};
  }

  std::unique_ptr<PGconn, decltype(&PQfinish)> connection_;
};

}  // namespace

std::unique_ptr<Database> open_postgresql(const std::string& address) {
  PQconninfoOption* const parsed = PQconninfoParse(address.c_str(), nullptr);  // its own error would show the password
  if (parsed == nullptr)
    throw UserError("--to: PostgreSQL cannot read that address; write postgresql://USER@HOST/DATABASE");
  PQconninfoFree(parsed);
  return std::make_unique<Postgresql>(address);
}

#else

std::unique_ptr<Database> open_postgresql(const std::string&) {
  throw UserError("--to: this program was built without PostgreSQL; give sqlite:FILE, or install libpq and rebuild");
}

#endif

}  // namespace breakwater::feed

#if BREAKWATER_HAS_LIBPQ
#include <libpq-fe.h>
#endif

#include <fmt/format.h>

#include <map>

#include "app/feed/database.hpp"
#include "sdk/config/user_error.hpp"

namespace breakwater::feed {

#if BREAKWATER_HAS_LIBPQ

namespace {

class Postgresql final : public Database {
 public:
  explicit Postgresql(const std::string& address) : connection_(PQconnectdb(address.c_str()), PQfinish) {
    if (PQstatus(connection_.get()) != CONNECTION_OK || PQsetClientEncoding(connection_.get(), "UTF8") != 0)
      throw failure();
    PQsetNoticeProcessor(connection_.get(), [](void*, const char*) {}, nullptr);  // such as "exists, skipping"
  }

  void run(const std::string& sql, const std::vector<Value>& parameters, const OnRow& on_row) override {
    std::vector<const char*> values;
    values.reserve(parameters.size());
    for (const Value& value : parameters) values.push_back(value ? value->c_str() : nullptr);
    const Result result = checked(PQexecPrepared(connection_.get(), prepared(sql).c_str(),
                                                 static_cast<int>(values.size()), values.data(), nullptr, nullptr, 0));
    std::vector<std::string_view> row(PQnfields(result.get()));
    for (int line = 0; on_row && line < PQntuples(result.get()); ++line) {
      for (int i = 0; i < std::ssize(row); ++i) row[i] = PQgetvalue(result.get(), line, i);
      if (!on_row(row)) return;
    }
  }

 private:
  using Result = std::unique_ptr<PGresult, decltype(&PQclear)>;

  const std::string& prepared(const std::string& sql) {
    if (const auto known = names_.find(sql); known != names_.end()) return known->second;
    const std::string name = fmt::format("s{}", names_.size());
    checked(PQprepare(connection_.get(), name.c_str(), sql.c_str(), 0, nullptr));
    return names_[sql] = name;
  }
  Result checked(PGresult* given) const {
    Result result(given, PQclear);
    if (PQresultStatus(given) != PGRES_COMMAND_OK && PQresultStatus(given) != PGRES_TUPLES_OK) throw failure();
    return result;
  }
  UserError failure() const {
    const std::string message = PQerrorMessage(connection_.get());
    return UserError(
        fmt::format("PostgreSQL: {}; fix that, and run this again", message.substr(0, message.find('\n'))));
  }

  std::unique_ptr<PGconn, decltype(&PQfinish)> connection_;
  std::map<std::string, std::string> names_;  // of the prepared statements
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

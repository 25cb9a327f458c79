#include "gateway/api/request_fields.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "booking/new_names.hpp"
#include "gateway/http/body.hpp"

namespace breakwater::gateway {

namespace {

// Takes a string of RFC 8941, §3.3.3, or a bare word.
std::optional<std::string> parse_idempotency_key(std::string_view text) {
  const bool is_quoted = text.size() >= 2 && text.front() == '"' && text.back() == '"';
  if (is_quoted) text = text.substr(1, text.size() - 2);
  else if (text.find_first_of(" ,\\") != std::string_view::npos) return std::nullopt;
  std::string key;
  for (; !text.empty(); text.remove_prefix(1)) {
    if (text.starts_with("\\\"") || text.starts_with("\\\\")) text.remove_prefix(1);
    else if (text[0] < ' ' || text[0] > '~' || text[0] == '"' || text[0] == '\\') return std::nullopt;
    key += text[0];
  }
  if (key.empty() || key.size() > Call::kMaxKeyBytes) return std::nullopt;
  return key;
}

// Matches `text` against a pattern in which 9 stands for any digit, and a capital letter matches either case.
bool has_shape(std::string_view text, std::string_view shape) {
  return std::ranges::equal(text, shape, [](char c, char wanted) {
    return wanted == '9' ? c >= '0' && c <= '9' : c == wanted || (wanted >= 'A' && c == wanted - 'A' + 'a');
  });
}

// Takes a date-time of RFC 3339, §5.6. The system clock cannot hold all of its years, so it returns microseconds.
std::optional<std::chrono::sys_time<std::chrono::microseconds>> parse_date_time(std::string_view text) {
  using namespace std::chrono;
  constexpr std::string_view kShape = "9999-99-99T99:99:99";
  if (!has_shape(text.substr(0, kShape.size()), kShape)) return std::nullopt;
  const auto number = [](std::string_view digits, std::size_t at, std::size_t size = 2) {
    return std::stoi(std::string(digits.substr(at, size)));
  };
  const year_month_day date = year(number(text, 0, 4)) / number(text, 5) / number(text, 8);
  const int hour = number(text, 11), minute = number(text, 14), second = number(text, 17);
  if (!date.ok() || hour > 23 || minute > 59 || second > 60) return std::nullopt;
  sys_time<microseconds> time = sys_days(date) + hours(hour) + minutes(minute) + seconds(second);

  text.remove_prefix(kShape.size());
  if (text.starts_with('.')) {
    const std::string_view fraction = text.substr(1, text.find_first_not_of("0123456789", 1) - 1);
    if (fraction.empty()) return std::nullopt;
    time += microseconds(number(std::string(fraction) + "00000", 0, 6));
    text.remove_prefix(1 + fraction.size());
  }
  if (has_shape(text, "Z")) return time;
  if (!has_shape(text, "+99:99") && !has_shape(text, "-99:99")) return std::nullopt;
  if (number(text, 1) > 23 || number(text, 4) > 59) return std::nullopt;
  const minutes offset = hours(number(text, 1)) + minutes(number(text, 4));
  return text[0] == '+' ? time - offset : time + offset;
}

void check_query(std::string_view query, const std::vector<std::string>& parameters) {
  for (std::vector<std::string> unused = parameters; !query.empty();) {
    const std::string_view pair = query.substr(0, query.find('&'));
    if (!pair.contains('=') || std::erase(unused, pair.substr(0, pair.find('='))) == 0) {
      throw BadRequest(parameters.empty() ? "this request takes no query"
                                          : fmt::format("the query may only give a value to {}, and only once",
                                                        fmt::join(parameters, " and ")));
    }
    query.remove_prefix(std::min(pair.size() + 1, query.size()));
  }
}

// Evaluates If-Match and If-None-Match. No response has an ETag or a date, so only "*" matches, and dates do not apply.
HttpServer::Respond with_preconditions(const HttpRequest& request, const HttpServer::Respond& respond) {
  const bool fails = request.header("if-match").value_or("*") != "*";
  if (!fails && request.header("if-none-match") != "*") return respond;
  return [fails, respond](HttpResponse response) {
    if (response.status != 200) return respond(std::move(response));
    if (fails) return respond(problem(412, "precondition_failed", "no answer has an ETag; leave out If-Match"));
    respond({304, response.type, "", response.headers, response.slot});
  };
}

Route refusing_bad_requests(Route route) {
  route.handler = [handler = std::move(route.handler)](const RouteCall& call) {
    try {
      if (std::ranges::any_of(call.words, booking::is_dot_segment))
        throw BadRequest("a path cannot hold '.' or '..'; if something has that name already, use 'breakwater book'");
      handler(call);
    } catch (const BadRequest& mistake) {
      call.respond(problem(400, "malformed", mistake.what()));
    }
  };
  return route;
}

}  // namespace

Call identity_of(const HttpRequest& request) {
  using namespace std::chrono;
  Call identity;
  if (const auto given = request.header("idempotency-key")) {
    std::optional<std::string> key = parse_idempotency_key(*given);
    if (!key) throw BadRequest("give one Idempotency-Key of 1 to 255 ASCII characters, such as a UUID in quotes");
    identity.idempotency_key = std::move(*key);
  }
  if (const auto given = request.header("breakwater-deadline")) {
    const auto time = parse_date_time(*given);
    if (!time) throw BadRequest("give one Breakwater-Deadline as in RFC 3339, such as YYYY-MM-DDT12:00:00Z");
    constexpr sys_time<microseconds> kEarliest = sys_days(1970y / 1 / 2), kLatest = sys_days(2262y / 1 / 1);
    identity.deadline = std::clamp(*time, kEarliest, kLatest);
  }
  return identity;
}

Route write_route(std::string method, std::string pattern, std::function<void(const RouteCall&)> handler) {
  const auto checked = [handler = std::move(handler)](const RouteCall& call) {
    check_query(call.request.query, {});
    if (call.request.header("content-range")) throw BadRequest("a write cannot be partial; leave out Content-Range");
    if (to_lower(call.request.header("content-encoding").value_or("identity")) != "identity")
      return call.respond(problem(415, "malformed", "send the body as it is, without Content-Encoding"));
    for (const auto& [name, value] : call.request.headers) {
      if (name == "if" || name.starts_with("if-")) {
        return call.respond(problem(412, "precondition_failed",
                                    "writes take no precondition such as If-Match, so this one did nothing; "
                                    "to repeat a write safely, send an Idempotency-Key"));
      }
    }
    handler(call);
  };
  return refusing_bad_requests({std::move(method), std::move(pattern), checked});
}

Route read_route(std::string pattern, std::vector<std::string> parameters,
                 std::function<void(const RouteCall&)> handler, Access access) {
  const auto checked = [parameters = std::move(parameters), handler = std::move(handler)](const RouteCall& call) {
    check_query(call.request.query, parameters);
    if (!call.request.body.empty()) throw BadRequest("a read takes no body");
    handler({call.request, call.words, with_preconditions(call.request, call.respond), call.may_see_names});
  };
  return refusing_bad_requests({"GET", std::move(pattern), checked, access});
}

}  // namespace breakwater::gateway

#include "gateway/http/route.hpp"

#include <openssl/crypto.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <ranges>
#include <utility>

namespace breakwater::gateway {

namespace {

// A '%' without two hex digits stands for itself.
std::string percent_decoded(std::string_view text) {
  std::string out;
  for (; !text.empty(); text.remove_prefix(1)) {
    std::uint8_t byte = 0;
    const bool is_escape =
        text[0] == '%' && text.size() > 2 && std::from_chars(&text[1], &text[1] + 2, byte, 16).ptr == &text[1] + 2;
    out += is_escape ? static_cast<char>(byte) : text[0];
    if (is_escape) text.remove_prefix(2);
  }
  return out;
}

HttpResponse no_token_response(const std::string& advice) {
  HttpResponse refusal = problem(401, "no_token", advice);
  refusal.headers["WWW-Authenticate"] = "Bearer";
  return refusal;
}

const char* advice_for(Access access, bool trusts_direct_calls) {
  if (access == Access::dashboard_token)
    return "load the address that the gateway printed when it started, with its #token";
  if (trusts_direct_calls)
    return "a forwarded request needs the token even with --no-auth; send it as Authorization: Bearer TOKEN";
  if (access == Access::either_token)
    return "send the gateway's token or the dashboard's token, as Authorization: Bearer TOKEN";
  return "send the token from the gateway's token file, as Authorization: Bearer TOKEN";
}

}  // namespace

std::optional<std::string> RouteCall::parameter(std::string_view name) const {
  for (std::string_view rest = request.query; !rest.empty();) {
    const std::string_view pair = rest.substr(0, rest.find('&'));
    if (pair.starts_with(name) && pair.substr(name.size()).starts_with('='))
      return percent_decoded(pair.substr(name.size() + 1));
    rest.remove_prefix(std::min(pair.size() + 1, rest.size()));
  }
  return std::nullopt;
}

std::optional<std::vector<std::string>> match(std::string_view pattern, std::string_view path) {
  std::vector<std::string> words;
  for (std::size_t star = 0; (star = pattern.find('*')) != std::string_view::npos; pattern.remove_prefix(star + 1)) {
    if (!path.starts_with(pattern.substr(0, star))) return std::nullopt;
    path.remove_prefix(star);
    const std::string_view word = path.substr(0, path.find('/'));
    if (word.empty()) return std::nullopt;
    words.push_back(percent_decoded(word));
    path.remove_prefix(word.size());
  }
  return path == pattern ? std::optional(std::move(words)) : std::nullopt;
}

// RFC 9110, §12.5.1: a weight of zero refuses the type.
bool accepts(const HttpRequest& request, std::string_view type) {
  std::string list = to_lower(request.header("accept").value_or(""));
  std::erase_if(list, [](char c) { return c == ' ' || c == '\t'; });
  return std::ranges::any_of(std::views::split(list, ','), [&](const auto& part) {
    const std::string_view entry(part.begin(), part.end());
    const std::size_t weight = entry.find(";q=");
    return entry.substr(0, entry.find(';')) == type &&
           (weight == std::string_view::npos || entry.find_first_of("123456789", weight) < entry.find(';', weight + 1));
  });
}

// The time of the comparison tells an attacker nothing about the token but its length.
bool carries_token(const HttpRequest& request, const std::string& token) {
  const auto header = request.headers.find("authorization");
  if (header == request.headers.end()) return false;
  const std::string_view field = header->second;
  const std::size_t space = field.find(' '), start = field.find_first_not_of(' ', space);
  if (start == std::string_view::npos || to_lower(field.substr(0, space)) != "bearer") return false;
  const std::string_view given = field.substr(start);
  return given.size() == token.size() && CRYPTO_memcmp(given.data(), token.data(), token.size()) == 0;
}

bool require_token(const RouteCall& call, const std::string& token, const std::string& advice) {
  if (carries_token(call.request, token)) return true;
  call.respond(no_token_response(advice));
  return false;
}

bool is_forwarded(const HttpRequest& request) {
  static constexpr std::array<std::string_view, 6> kParts = {"forwarded",     "real-ip",     "client-ip",
                                                             "connecting-ip", "x-original-", "x-envoy-"};
  return std::ranges::any_of(request.headers, [](const auto& field) {
    return field.first == "via" || field.first == "cdn-loop" ||
           std::ranges::any_of(kParts, [&](std::string_view part) { return field.first.contains(part); });
  });
}

bool Auth::grants(Access access, const HttpRequest& request) const {
  switch (access) {
    case Access::gateway_token:
      return carries_token(request, gateway_token) || (trusts_direct_calls && !is_forwarded(request));
    case Access::either_token:
      return carries_token(request, gateway_token) || carries_token(request, dashboard_token) ||
             (trusts_direct_calls && !is_forwarded(request));
    case Access::dashboard_token: return carries_token(request, dashboard_token);
    case Access::anyone: return true;
  }
  std::unreachable();
}

static HttpResponse while_granted(HttpResponse stream, const Auth& auth, Access access, const HttpRequest& request) {
  HttpRequest credentials;  // a stream may live long, so it keeps nothing else of its request
  credentials.headers["authorization"] = request.header("authorization").value_or("");
  stream.more = [=, more = std::move(stream.more), of_tokens = Auth{auth.gateway_token, auth.dashboard_token}] {
    if (!of_tokens.grants(access, credentials)) throw StreamAborted();
    return more();
  };
  return stream;
}

void Auth::serve(const Route& route, RouteCall call) const {
  if (!grants(route.access, call.request))
    return call.respond(no_token_response(advice_for(route.access, trusts_direct_calls)));
  call.may_see_names = route.access != Access::anyone || grants(Access::either_token, call.request);
  if (!call.may_see_names || route.method != "GET") return route.handler(call);

  const Access access = route.access == Access::anyone ? Access::either_token : route.access;
  const HttpServer::Respond respond = [*this, access, &request = call.request, send = call.respond](HttpResponse out) {
    out.is_for_token_holder = true;
    const bool needs_token = !trusts_direct_calls || is_forwarded(request);
    send(out.more && needs_token ? while_granted(std::move(out), *this, access, request) : std::move(out));
  };
  route.handler({call.request, std::move(call.words), respond, call.may_see_names});
}

}  // namespace breakwater::gateway

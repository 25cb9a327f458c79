#include "app/gateway/http/call.hpp"

#include <charconv>

#include "crypto/digest.hpp"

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

}  // namespace

std::optional<std::string> Call::parameter(std::string_view name) const {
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

// Digests are compared, so that the time of the comparison tells nothing about the token.
bool has_token(const Call& call, const std::string& token, const std::string& advice) {
  std::string given = call.request.authorization;
  for (std::size_t i = 0; i < given.size() && given[i] != ' '; ++i)
    given[i] = static_cast<char>(given[i] | 0x20);  // small letters
  if (hash("token", as_bytes(given)) == hash("token", as_bytes("bearer " + token))) return true;
  HttpResponse refusal = problem(401, "no_token", advice);
  refusal.headers["WWW-Authenticate"] = "Bearer";
  call.respond(refusal);
  return false;
}

}  // namespace breakwater::gateway

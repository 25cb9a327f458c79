#include "gateway/http/wire.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace breakwater::gateway {

namespace beast = boost::beast;
namespace http = beast::http;

namespace {

std::string_view text_of(const beast::flat_buffer& buffer) {
  return {static_cast<const char*>(buffer.data().data()), buffer.size()};
}

HttpResponse malformed_request(const std::string& detail) { return problem(400, "malformed", detail); }

HttpResponse header_too_long() {
  return problem(431, "oversized",
                 fmt::format("send at most {} header fields of {} bytes in all", HttpServer::kMaxFields,
                             HttpServer::kMaxHeaderBytes));
}

HttpResponse refusal_for(const beast::error_code& failure) {
  if (failure == http::error::header_limit) return header_too_long();
  if (failure == http::error::body_limit)
    return problem(413, "oversized", fmt::format("send a body of at most {} bytes", HttpServer::kMaxBodyBytes));
  return malformed_request("this is not an HTTP request: " + failure.message());
}

// Every line of a header must end in CRLF, and none may begin with white space.
bool has_plain_lines(std::string_view header) {
  for (std::size_t end = header.find('\n'); end != std::string_view::npos; end = header.find('\n', end + 1)) {
    const char next = end + 1 < header.size() ? header[end + 1] : '\0';
    if (end == 0 || header[end - 1] != '\r' || next == ' ' || next == '\t') return false;
  }
  return true;
}

bool names_a_version(std::string_view header) {
  const std::string_view line = header.substr(0, header.find('\r'));
  return std::ranges::count(line, ' ') == 2 && line.substr(line.rfind(' ')).starts_with(" HTTP/");
}

// The characters of a host and a port (RFC 3986, §3.2.2).
bool is_authority(std::string_view text) {
  return std::ranges::all_of(text, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || std::string_view("-._~%!$&'()*+,;=:[]").contains(c);
  });
}

// RFC 9112, §3.2. The host in an absolute target replaces the field Host.
bool take_target(std::string_view target, HttpRequest& request) {
  if (!target.starts_with('/') && (target != "*" || request.method != "OPTIONS")) {
    const std::size_t colon = target.find("://");
    const std::string scheme = to_lower(target.substr(0, colon));
    if (colon == std::string_view::npos || (scheme != "http" && scheme != "https")) return false;
    target.remove_prefix(colon + 3);
    request.host = to_lower(target.substr(0, target.find_first_of("/?")));
    if (request.host.empty() || !is_authority(request.host)) return false;
    target.remove_prefix(request.host.size());
  }
  const std::size_t mark = std::min(target.find('?'), target.size());
  request.path = mark == 0 ? "/" : target.substr(0, mark);
  request.query = target.substr(std::min(mark + 1, target.size()));
  return true;
}

}  // namespace

// The parser gets a header only when it is whole and within our limit.
std::expected<RequestReader::Progress, HttpResponse> RequestReader::read(beast::flat_buffer& input) {
  if (has_header()) return read_body(input);
  while (text_of(input).starts_with("\r\n")) input.consume(2);  // RFC 9112, §2.2
  std::string_view header = text_of(input).substr(0, HttpServer::kMaxHeaderBytes);
  const std::size_t end = header.find("\r\n\r\n");
  if (end != std::string_view::npos) header = header.substr(0, end + 4);
  if (!has_plain_lines(header))
    return std::unexpected(malformed_request("end each line with CRLF, and begin none with white space"));
  if (end == std::string_view::npos) {
    if (header.size() < HttpServer::kMaxHeaderBytes) return Progress::needs_more;
    return std::unexpected(header.contains('\n') ? header_too_long() : problem(414, "oversized", "send a shorter URL"));
  }

  parser_.header_limit(HttpServer::kMaxHeaderBytes);
  parser_.body_limit(HttpServer::kMaxBodyBytes);
  beast::error_code failure;
  const std::size_t parsed = parser_.put(boost::asio::buffer(header), failure);
  if (failure == http::error::bad_version && names_a_version(header))
    return std::unexpected(problem(505, "malformed", "use HTTP/1.1 or HTTP/1.0"));
  std::optional<HttpResponse> refusal = take_fields();
  if (failure) return std::unexpected(refusal_for(failure));
  if (refusal) return std::unexpected(std::move(*refusal));
  if (parsed != header.size()) return std::unexpected(refusal_for(http::error::bad_line_ending));
  input.consume(parsed);
  framing_.keeps_alive = parser_.keep_alive();

  auto progress = read_body(input);
  const bool is_waiting = !request_.is_http_1_0 && to_lower(request_.header("expect").value_or("")) == "100-continue";
  if (is_waiting && progress && *progress == Progress::needs_more) return Progress::needs_continue;
  return progress;
}

// Copies and checks the header fields. This runs before the body is read, so a trailer never counts as a header field.
std::optional<HttpResponse> RequestReader::take_fields() {
  const auto& message = parser_.get();
  framing_ = {.is_head = message.method() == http::verb::head, .is_chunked = message.version() > 10};
  request_.method = framing_.is_head ? "GET" : std::string(message.method_string());
  request_.is_http_1_0 = message.version() == 10;
  std::size_t fields = 0;
  for (const auto& field : message) {
    if (++fields > HttpServer::kMaxFields) return header_too_long();
    const auto [entry, is_first] =
        request_.headers.try_emplace(to_lower({field.name_string().data(), field.name_string().size()}));
    entry->second.append(is_first ? "" : ", ").append(field.value().data(), field.value().size());
  }
  const std::optional<std::string> host = request_.header("host");
  request_.host = to_lower(host.value_or(""));
  const bool has_one_host = host ? is_authority(request_.host) : request_.is_http_1_0;  // two, once joined, fail
  if (!take_target({message.target().data(), message.target().size()}, request_))
    return malformed_request("ask for a path, or for an http or https URL");
  if (!has_one_host) return malformed_request("send one Host, with a host name or an address");

  // Refuse a request of unclear length, because a proxy in front might split it differently (RFC 9112, §6.1 and §6.3).
  const std::optional<std::string> coding = request_.header("transfer-encoding");
  if (message.count(http::field::content_length) + (coding ? 1 : 0) > 1 ||
      (coding && (request_.is_http_1_0 || !to_lower(*coding).ends_with("chunked"))))
    return malformed_request("send either one Content-Length or, with HTTP/1.1, Transfer-Encoding: chunked");
  if (coding && to_lower(*coding) != "chunked")
    return problem(501, "malformed", "use no transfer coding other than chunked");
  return std::nullopt;
}

std::expected<RequestReader::Progress, HttpResponse> RequestReader::read_body(beast::flat_buffer& input) {
  static auto check_extensions = [](std::uint64_t, beast::string_view text, beast::error_code& failure) {
    if (std::ranges::any_of(text, [](unsigned char c) { return c < ' ' && c != '\t'; }))
      failure = http::error::bad_chunk_extension;
  };
  if (!parser_.is_done() && input.size() > 0) {
    parser_.on_chunk_header(check_extensions);
    parser_.eager(true);
    beast::error_code failure;
    input.consume(parser_.put(input.data(), failure));
    if (failure && failure != http::error::need_more) return std::unexpected(refusal_for(failure));
  }
  if (parser_.is_done()) {
    request_.body = std::move(parser_.get().body());
    return Progress::whole;
  }
  // What the parser has left is the start of a chunk's header, or of the trailers.
  if (input.size() >= HttpServer::kMaxHeaderBytes) return std::unexpected(header_too_long());
  return Progress::needs_more;
}

std::string_view title_of(unsigned status) {
  const auto title = http::obsolete_reason(static_cast<http::status>(status));
  return {title.data(), title.size()};
}

// Written by hand: Beast's serializer would need as many lines, and allocates memory for each field.
std::string response_bytes(const HttpResponse& response, const Framing& framing, std::uint64_t slot,
                           const std::string& date) {
  constexpr std::size_t kUsualHeaderBytes = 256;
  std::string out;
  out.reserve(kUsualHeaderBytes + (framing.is_head ? 0 : response.body.size()));
  out.append("HTTP/1.1 ").append(std::to_string(response.status)).append(" ").append(title_of(response.status));
  const auto add = [&](std::string_view name, std::string_view value) {
    out.append("\r\n").append(name).append(": ").append(value);
  };
  if (!response.type.empty()) add("Content-Type", response.type);
  add("Date", date);
  add("Cache-Control", "no-store");
  add("X-Content-Type-Options", "nosniff");
  add("Breakwater-Slot", std::to_string(slot));
  for (const auto& [name, value] : response.headers) add(name, value);
  if (!framing.keeps_alive || !framing.is_chunked) add("Connection", framing.keeps_alive ? "keep-alive" : "close");
  const bool has_body = response.status != 204 && response.status != 304;
  if (has_body && !response.more) add("Content-Length", std::to_string(response.body.size()));
  else if (has_body && framing.is_chunked) add("Transfer-Encoding", "chunked");
  out += "\r\n\r\n";
  if (!has_body || framing.is_head || response.body.empty()) return out;
  return response.more ? std::move(out) + stream_bytes(response.body, framing) : std::move(out) + response.body;
}

// RFC 9112, §7.1.
std::string stream_bytes(std::optional<std::string> text, const Framing& framing) {
  if (!framing.is_chunked) return std::move(text).value_or("");
  return text ? fmt::format("{:x}\r\n{}\r\n", text->size(), *text) : "0\r\n\r\n";
}

}  // namespace breakwater::gateway

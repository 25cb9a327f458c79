// HTTP messages as bytes (RFC 9112), without I/O. Boost.Beast parses the requests; this adds our limits.
#pragma once

// Boost 1.74 needs <utility> before its own headers.
// clang-format off
#include <utility>
// clang-format on

#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <expected>

#include "gateway/http/server.hpp"

namespace breakwater::gateway {

// What a request demands of the form of its response.
struct Framing {
  bool is_head = false, keeps_alive = false;
  bool is_chunked = false;  // a stream goes in chunks, which HTTP/1.0 does not know
};

class RequestReader {
 public:
  enum class Progress { needs_more, needs_continue, whole };  // the caller answers `needs_continue` with status 100

  // Takes the request's bytes from `input`. An error is the refusal to send. The start of the next request is then
  // unknown, so the connection must end.
  std::expected<Progress, HttpResponse> read(boost::beast::flat_buffer& input);

  bool has_header() const { return parser_.got_some(); }
  // After a refusal, these show what was understood.
  HttpRequest& request() { return request_; }
  const Framing& framing() const { return framing_; }

 private:
  std::expected<Progress, HttpResponse> read_body(boost::beast::flat_buffer& input);
  std::optional<HttpResponse> take_fields();

  boost::beast::http::request_parser<boost::beast::http::string_body> parser_;
  HttpRequest request_;
  Framing framing_;
};

std::string_view title_of(unsigned status);
// The header and the body, or the start of a stream. `date` is a value for the field Date.
std::string response_bytes(const HttpResponse& response, const Framing& framing, std::uint64_t slot,
                           const std::string& date);
inline constexpr const char* kContinueBytes = "HTTP/1.1 100 Continue\r\n\r\n";
// Frames the next text of a stream, which must not be empty. Without a text, it frames the end of the stream.
std::string stream_bytes(std::optional<std::string> text, const Framing& framing);

}  // namespace breakwater::gateway

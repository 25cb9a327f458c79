// The gateway's server for HTTP/1.1 and HTTP/1.0. This header hides Boost, which takes a minute to compile.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "gateway/http/capacity.hpp"
#include "gateway/http/json.hpp"
#include "gateway/http/tls.hpp"

namespace breakwater::gateway {

struct HttpRequest {
  std::string method, path, query;
  std::string host;  // in lower case, perhaps with a port; empty if the request names none
  std::string body;
  std::map<std::string, std::string, std::less<>> headers = {};  // by lower-case name
  bool is_http_1_0 = false;

  // The values of repeated fields are joined by ", ".
  std::optional<std::string> header(std::string_view lower_case_name) const {
    const auto found = headers.find(lower_case_name);
    return found == headers.end() ? std::nullopt : std::optional(found->second);
  }
};

struct HttpResponse {
  unsigned status = 200;
  std::string type, body;
  std::map<std::string, std::string> headers = {};
  std::optional<std::uint64_t> slot = {};  // for the header Breakwater-Slot; by default, that of set_slot()
  // If set, the response is a stream. The server calls `more` on its own thread, whenever the caller has taken all
  // earlier text. It returns the next text, an empty one if there is none yet, or nothing at the end. It throws
  // StreamAborted if it cannot reach its end, and the caller then sees a broken response.
  std::function<std::optional<std::string>()> more = {};
  std::string reason = {};  // the `reason` of a problem(), for the metrics
  // True for a stream that never ends, and that its caller can resume. A stopping server ends it between two texts.
  bool is_endless = false;
  // If all streams are taken, one for a caller with a token ends one for a caller without. Any other gets 503.
  bool is_for_token_holder = false;
};
struct StreamAborted : std::exception {};

std::string to_lower(std::string_view ascii);
// Writes one line to the gateway's log, without control characters. Any thread.
void log_to_stderr(const std::string& text);

// An error in the form of RFC 9457. `members` is an object with more members for it.
HttpResponse problem(unsigned status, const std::string& reason, const std::string& detail);
HttpResponse problem(unsigned status, const std::string& reason, const std::string& detail, const Json& members);
// A 503 response. Use it only if nothing was sent to the group.
HttpResponse unavailable(const std::string& reason, const std::string& detail);

// It serves on the thread that calls run(). A connection has one request at a time.
class HttpServer {
 public:
  static constexpr int kKernelBufferBytes = 32 * 1024;  // of each connection and direction; Linux doubles it
  static constexpr std::size_t kMaxUnsentBytes = std::size_t{32} << 20;  // of all responses
  static constexpr std::uint32_t kMaxHeaderBytes = 8 * 1024, kMaxFields = 128, kMaxBodyBytes = 64 * 1024;
  static constexpr std::chrono::seconds kTimeout{10};  // for a whole request, and for taking a response
  // The longest wait between two requests. A request fails if we close its connection just as it is sent, so this is
  // longer than the time for which pools and load balancers keep an idle connection, commonly 60 to 600 seconds.
  static constexpr std::chrono::seconds kIdleTimeout{620};

  // Sends the response. Call it once, from any thread, while the server exists. The request lives until then.
  using Respond = std::function<void(HttpResponse)>;
  using Handler = std::function<void(const HttpRequest&, Respond)>;
  // Sees every answer when its header is written, and the time since the request was whole. If the server refuses a
  // request that it cannot parse, the method and the path may be empty. HEAD appears as GET.
  using Observer = std::function<void(const HttpRequest&, const HttpResponse&, std::chrono::microseconds)>;

  // `listen` is HOST:PORT; port 0 takes a free one. Throws UserError.
  HttpServer(const std::string& listen, const Capacity& capacity);
  ~HttpServer();

  // Serves HTTPS in place of HTTP. Call it before run(). `certificate` must outlive the server's connections.
  void use_tls(const TlsCertificate& certificate);
  const TlsCertificate* certificate() const;  // or null

  std::string address() const;  // ADDRESS:PORT
  bool is_on_loopback() const;
  // Serves, and calls `should_stop` ten times a second. Once that is true, it takes no more connections, answers the
  // requests that are under way, and returns. That takes at most kTimeout + `handler_timeout` + 2 seconds.
  void run(Handler handler, const std::function<bool()>& should_stop, std::chrono::milliseconds handler_timeout);
  // For any thread: runs `work` on the server's thread.
  void post(std::function<void()> work);

  // The rest is for the server's thread. reserve_connection(), inside a handler, protects the request's connection from
  // eviction until the caller has the response, or has left it unread for kTimeout. It returns false if too many are
  // reserved; then refuse the request. Some are kept for writes. Check the token first, or anybody could take them all.
  bool reserve_connection();
  void set_slot(std::uint64_t slot);
  // Asks all streams for more. They are also asked once a second.
  void wake_streams();
  bool is_stopping() const;
  void on_answer(Observer observer);
  std::size_t open_connections() const;  // without the streams
  std::size_t open_streams() const;

 private:
  struct Inner;
  class Connection;
  std::unique_ptr<Inner> inner_;
};

}  // namespace breakwater::gateway

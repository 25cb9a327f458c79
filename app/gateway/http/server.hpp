// An HTTP/1.1 server. Boost.Beast takes a minute to compile, so only server.cpp includes it.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "app/gateway/http/json.hpp"

namespace breakwater::gateway {

struct HttpRequest {
  std::string method, path, query;
  std::string host, origin, authorization, fetch_site;  // the headers; empty if absent
  std::string accept, last_event_id;
  std::string body;
};

struct HttpResponse {
  unsigned status = 200;
  std::string type, body;
  std::map<std::string, std::string> headers = {};
  std::optional<std::uint64_t> slot = {};  // the slot that it reflects; by default, the server's
  // Makes it a stream. The server calls it on its own thread, whenever the caller has taken all earlier text. It
  // returns the next text, which is empty if there is none yet, or nothing at the end.
  // It throws StreamAborted if it cannot reach its end, and the caller then sees a broken answer.
  std::function<std::optional<std::string>()> more = {};
};
struct StreamAborted : std::exception {};

// An error in the form of RFC 9457. `members` is an object with more members for it.
HttpResponse problem(unsigned status, const std::string& reason, const std::string& detail);
HttpResponse problem(unsigned status, const std::string& reason, const std::string& detail, const Json& members);
// 503: nothing was sent to the group.
HttpResponse unavailable(const std::string& reason, const std::string& detail);

// It serves on the thread that calls run(). A connection has one request at a time.
class HttpServer {
 public:
  // When there are more connections, the oldest is closed. They get at most two thirds of the callers' files.
  static constexpr std::size_t kMaxConnections = 1024;
  // Streams do not count there. They get the rest of those files. One more gets 503.
  static constexpr std::size_t kMaxStreams = 16384;
  static constexpr int kKernelBufferBytes = 32 * 1024;  // of each connection and direction; Linux doubles it
  static constexpr std::size_t kMaxUnsentBytes = std::size_t{32} << 20;  // of all responses
  static constexpr std::uint32_t kMaxHeaderBytes = 8 * 1024, kMaxBodyBytes = 16 * 1024;
  static constexpr std::chrono::seconds kTimeout{10};  // for a whole request, and for taking a response

  // Call it once, from any thread, while the server exists.
  using Respond = std::function<void(HttpResponse)>;
  using Handler = std::function<void(const HttpRequest&, Respond)>;

  // `listen` is ADDRESS:PORT; port 0 takes a free one. The callers leave `own_files` to the rest of the process,
  // and at least a quarter of all. Throws UserError.
  explicit HttpServer(const std::string& listen, std::size_t own_files = 0);
  ~HttpServer();

  std::string address() const;  // ADDRESS:PORT
  bool is_on_loopback() const;
  // Calls `should_stop` ten times a second, and returns once it is true.
  void run(Handler handler, const std::function<bool()>& should_stop);
  // For any thread: runs `work` on the server's thread.
  void post(std::function<void()> work);

  // The rest is for the server's thread.
  void set_slot(std::uint64_t slot);
  // Asks all streams for more. They are also asked once a second.
  void wake_streams();

 private:
  struct Inner;
  class Connection;
  std::unique_ptr<Inner> inner_;
};

}  // namespace breakwater::gateway

#include "app/gateway/http/server.hpp"

// Boost 1.74 needs this first.
// clang-format off
#include <utility>
// clang-format on

#include <fmt/format.h>
#include <sys/ioctl.h>
#include <sys/resource.h>

#include <boost/asio/dispatch.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/read_until.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/beast/http.hpp>
#include <charconv>
#include <list>
#include <nlohmann/json.hpp>
#include <optional>

#include "sdk/config/user_error.hpp"

namespace breakwater::gateway {

namespace asio = boost::asio;
namespace http = boost::beast::http;
using Tcp = asio::ip::tcp;
using Failure = boost::system::error_code;

namespace {

constexpr int kKernelBufferOfStream = 8 * 1024;

// The rest of the process needs descriptors too, so callers never get all of them.
std::size_t files_of_callers(std::size_t own_files) {
  rlimit files{};
  const std::size_t all = ::getrlimit(RLIMIT_NOFILE, &files) == 0 ? std::min<rlim_t>(files.rlim_cur, 1 << 20) : 4;
  return all - std::min(all, std::max(own_files, all / 4));
}

std::string_view title_of(unsigned status) {
  const auto title = http::obsolete_reason(static_cast<http::status>(status));
  return {title.data(), title.size()};
}

// Every line of a header must end in CRLF, and none may begin with white space.
bool has_plain_lines(std::string_view header) {
  for (std::size_t end = header.find('\n'); end != std::string_view::npos; end = header.find('\n', end + 1)) {
    const char next = end + 1 < header.size() ? header[end + 1] : '\0';
    if (end == 0 || header[end - 1] != '\r' || next == ' ' || next == '\t') return false;
  }
  return true;
}

}  // namespace

HttpResponse problem(unsigned status, const std::string& reason, const std::string& detail, const Json& members) {
  Json json = {
      {"type", "about:blank"}, {"title", title_of(status)}, {"status", status}, {"reason", reason}, {"detail", detail}};
  json.update(members);
  return {status, "application/problem+json", serialize(json) + "\n"};
}

HttpResponse problem(unsigned status, const std::string& reason, const std::string& detail) {
  return problem(status, reason, detail, Json::object());
}

HttpResponse unavailable(const std::string& reason, const std::string& detail) {
  HttpResponse response = problem(503, reason, detail);
  response.headers["Retry-After"] = "1";
  return response;
}

struct HttpServer::Inner {
  explicit Inner(std::size_t files)
      : max_connections(std::min(kMaxConnections, files * 2 / 3)),
        max_streams(std::min(kMaxStreams, files - max_connections)) {}

  // Connections live in the handlers that `io` holds. So what they refer to comes before it.
  const std::size_t max_connections, max_streams;
  std::uint64_t slot = 0;
  std::size_t unsent_bytes = 0;
  std::list<Connection*> open;     // the oldest first
  std::list<Connection*> waiting;  // for their client, the longest first
  std::list<Connection*> streams;  // the next to be asked first
  std::size_t streams_to_poll = 0;
  Handler handler;
  asio::io_context io{1};
  Tcp::acceptor acceptor{io};
  asio::steady_timer pause{io};

  void accept();
  void poll_streams();
};

// It lives as long as a read, a write or a response is under way.
class HttpServer::Connection : public std::enable_shared_from_this<Connection> {
 public:
  Connection(Inner& server, Tcp::socket socket) : server_(server), socket_(std::move(socket)) {
    open_entry_ = server_.open.insert(server_.open.end(), this);
    Failure ignored;  // the first read fails as well
    static_cast<void>(socket_.non_blocking(true, ignored));
    static_cast<void>(socket_.set_option(Tcp::no_delay(true), ignored));
  }
  ~Connection() { release(); }

  // A header is parsed only when it is whole, and has at most kMaxHeaderBytes.
  void read() {
    wait_for_client();
    asio::async_read_until(
        socket_, asio::dynamic_buffer(in_, kMaxHeaderBytes), "\r\n\r\n",
        [self = shared_from_this()](const Failure& failure, std::size_t size) { self->on_header(failure, size); });
  }
  // Without a reset, the kernel would keep what the caller has not read.
  void close() {
    release();
    Failure ignored;
    if (kernel_holds_output()) static_cast<void>(socket_.set_option(Tcp::socket::linger(true, 0), ignored));
    lingering_.cancel();
    static_cast<void>(socket_.close(ignored));
  }
  std::chrono::steady_clock::time_point until() const { return until_; }

  // Sends what the stream has, unless the caller has not taken the last text yet.
  void pull() {
    if (!more_ || !out_.empty()) return;
    std::optional<std::string> text;
    try {
      text = more_();
    } catch (const StreamAborted&) {
      is_chunked_ = false;  // so the last chunk is missing
    }
    if (text && text->empty()) return;
    if (!text) more_ = nullptr;
    wait_for_client();
    if (!text && !is_chunked_) return send_from(0);
    hold(as_chunk(text.value_or("")));
    send_from(0);
    bound_unsent();
  }

 private:
  bool kernel_holds_output() {
    int bytes = 0;
    return socket_.is_open() && ::ioctl(socket_.native_handle(), TIOCOUTQ, &bytes) == 0 && bytes > 0;
  }
  // The caller sends no more. Its connection counts until it has taken its responses, or until close().
  void linger() {
    if (!kernel_holds_output()) return;
    lingering_.expires_after(std::chrono::milliseconds(100));
    lingering_.async_wait([self = shared_from_this()](const Failure&) { self->linger(); });
  }
  void release() {
    stop_waiting();
    hold({});
    more_ = nullptr;
    if (open_entry_) server_.open.erase(*std::exchange(open_entry_, std::nullopt));
    if (stream_entry_) server_.streams.erase(*std::exchange(stream_entry_, std::nullopt));
  }
  void wait_for_client() {
    stop_waiting();
    until_ = std::chrono::steady_clock::now() + kTimeout;
    waiting_entry_ = server_.waiting.insert(server_.waiting.end(), this);
  }
  void hold(std::string response) {
    out_.swap(response);
    server_.unsent_bytes += out_.size() - response.size();
  }
  // Callers that do not read their responses lose their connections, the oldest first.
  void bound_unsent() {
    while (server_.unsent_bytes > kMaxUnsentBytes) {
      (*std::ranges::find_if(server_.waiting, [](const Connection* c) { return !c->out_.empty(); }))->close();
    }
  }
  void stop_waiting() {
    if (waiting_entry_) server_.waiting.erase(*std::exchange(waiting_entry_, std::nullopt));
  }

  // After a malformed request, the start of the next one is unknown. So the connection ends.
  void on_header(const Failure& unread, std::size_t size) {
    is_head_ = keeps_alive_ = false;
    if (unread == asio::error::not_found) return write(problem(431, "oversized", "the headers are too long"));
    if (unread) return linger();
    http::request_parser<http::string_body> parser;
    parser.header_limit(kMaxHeaderBytes);
    parser.body_limit(kMaxBodyBytes);
    Failure failure;
    const std::size_t parsed = parser.put(asio::buffer(in_.data(), size), failure);
    const bool is_plain = has_plain_lines({in_.data(), size});
    in_.erase(0, size);
    if (failure == http::error::body_limit) return write(problem(413, "oversized", "the body is too long"));
    const http::request<http::string_body>& in = parser.get();
    if (failure || !is_plain || parsed != size || in.count(http::field::content_length) > 1 ||
        in.count(http::field::host) != 1 || in.count(http::field::origin) > 1)
      return write(problem(400, "malformed", "this is not an HTTP request with one Host"));
    if (in.count(http::field::transfer_encoding) > 0) return write(problem(411, "malformed", "send Content-Length"));
    is_head_ = in.method() == http::verb::head;
    keeps_alive_ = in.keep_alive();
    is_chunked_ = in.version() > 10;
    const std::string target(in.target());
    const std::size_t mark = std::min(target.find('?'), target.size());
    HttpRequest request{.method = is_head_ ? "GET" : std::string(in.method_string()),
                        .path = target.substr(0, mark),
                        .query = target.substr(std::min(mark + 1, target.size())),
                        .host = std::string(in[http::field::host]),
                        .origin = std::string(in[http::field::origin]),
                        .authorization = std::string(in[http::field::authorization]),
                        .fetch_site = std::string(in["Sec-Fetch-Site"]),
                        .accept = std::string(in[http::field::accept]),
                        .last_event_id = std::string(in["Last-Event-ID"]),
                        .body = {}};
    const std::size_t body_bytes = parser.content_length().value_or(0);
    if (body_bytes > in_.size() && is_chunked_ && in[http::field::expect] == "100-continue") {
      constexpr std::string_view kContinue = "HTTP/1.1 100 Continue\r\n\r\n";
      if (socket_.write_some(asio::buffer(kContinue), failure) != kContinue.size()) return close();
    }
    if (body_bytes > 0) read_body(std::move(request), body_bytes);
    else if (socket_.is_open()) on_request(request);
  }

  void read_body(HttpRequest head, std::size_t size) {
    asio::async_read(
        socket_, asio::dynamic_buffer(in_), asio::transfer_exactly(size - std::min(size, in_.size())),
        [self = shared_from_this(), request = std::move(head), size](const Failure& failure, std::size_t) mutable {
          if (failure || !self->socket_.is_open()) return self->linger();
          request.body = self->in_.substr(0, size);
          self->in_.erase(0, size);
          self->on_request(request);
        });
  }

  void on_request(const HttpRequest& request) {
    stop_waiting();
    // The last owner must let go on the server's thread.
    const auto owner = std::make_shared<std::shared_ptr<Connection>>(shared_from_this());
    server_.handler(request, [owner, &io = server_.io](HttpResponse response) {
      asio::dispatch(io, [self = std::move(*owner), out = std::move(response)] { self->write(out); });
    });
  }

  void write(const HttpResponse& response) {
    if (!socket_.is_open()) return;
    if (response.headers.contains("Content-Length")) is_chunked_ = false;  // a stream that knows its length
    if (response.more && !is_head_) {
      if (server_.streams.size() >= server_.max_streams)
        return write(unavailable("overloaded", "too many streams are open; try again, or use another gateway"));
      begin_stream(response);
    }
    std::string text = head_of(response);
    if (!is_head_ && !response.body.empty()) text += response.more ? as_chunk(response.body) : response.body;
    wait_for_client();
    hold(std::move(text));
    send_from(0);
    bound_unsent();
  }

  std::string head_of(const HttpResponse& response) const {
    constexpr std::size_t kUsualBytes = 256;
    std::string head;
    head.reserve(kUsualBytes + response.body.size());
    const auto add = [&](std::string_view name, std::string_view value) {
      head.append(name).append(": ").append(value).append("\r\n");
    };
    fmt::format_to(std::back_inserter(head), "HTTP/1.1 {} {}\r\n", response.status, title_of(response.status));
    add("Content-Type", response.type);
    add("Cache-Control", "no-store");
    add("X-Content-Type-Options", "nosniff");
    add("Breakwater-Slot", std::to_string(response.slot.value_or(server_.slot)));
    for (const auto& [name, value] : response.headers) add(name, value);
    if (!keeps_alive_ || !is_chunked_) add("Connection", keeps_alive_ ? "keep-alive" : "close");
    if (!response.more) add("Content-Length", std::to_string(response.body.size()));
    else if (is_chunked_) add("Transfer-Encoding", "chunked");
    return head += "\r\n";
  }

  std::string as_chunk(const std::string& text) const {
    return is_chunked_ ? fmt::format("{:x}\r\n{}\r\n", text.size(), text) : text;
  }

  // The pending wait keeps the connection alive. A caller that has hung up is noticed at the next text.
  void begin_stream(const HttpResponse& response) {
    more_ = response.more;
    keeps_alive_ = false;
    in_ = std::string();
    server_.open.erase(*std::exchange(open_entry_, std::nullopt));
    stream_entry_ = server_.streams.insert(server_.streams.end(), this);
    Failure ignored;
    static_cast<void>(socket_.set_option(Tcp::socket::send_buffer_size(kKernelBufferOfStream), ignored));
    socket_.async_wait(Tcp::socket::wait_error, [self = shared_from_this()](const Failure&) {
      if (self->more_) self->close();
    });
  }

  // No pending operation points into `out_`, so close() can free it at once.
  void send_from(std::size_t sent) {
    Failure failure;
    sent += socket_.write_some(asio::buffer(out_) + sent, failure);
    if (failure && failure != asio::error::would_block) return close();
    if (sent < out_.size()) {
      return socket_.async_wait(Tcp::socket::wait_write, [self = shared_from_this(), sent](const Failure& unready) {
        if (!unready && self->socket_.is_open()) self->send_from(sent);
      });
    }
    hold({});
    if (more_) {
      stop_waiting();
      return asio::post(server_.io, [self = shared_from_this()] { self->pull(); });
    }
    if (keeps_alive_) return read();
    static_cast<void>(socket_.shutdown(Tcp::socket::shutdown_send, failure));
    drain();
  }

  // To close with unread bytes would reset the connection, and the caller might lose the response.
  void drain() {
    in_.resize(kMaxHeaderBytes);
    socket_.async_read_some(asio::buffer(in_), [self = shared_from_this()](const Failure& failure, std::size_t) {
      if (!failure) return self->drain();
      Failure ignored;
      static_cast<void>(self->socket_.cancel(ignored));  // the wait of a stream
      self->linger();
    });
  }

  Inner& server_;
  Tcp::socket socket_;
  asio::steady_timer lingering_{server_.io};
  std::string in_;   // read, and not used yet
  std::string out_;  // a response; not empty only while it waits for its client
  bool is_head_ = false, keeps_alive_ = false;
  bool is_chunked_ = true;  // the caller speaks HTTP/1.1
  std::function<std::optional<std::string>()> more_;
  // Its positions in `open`, `waiting` and `streams`.
  std::optional<std::list<Connection*>::iterator> open_entry_, waiting_entry_, stream_entry_;
  std::chrono::steady_clock::time_point until_;
};

void HttpServer::Inner::accept() {
  acceptor.async_accept([this](const Failure& failure, Tcp::socket socket) {
    const bool is_full = failure || open.size() >= max_connections;  // a failure means that no descriptor is free
    if (is_full && !open.empty()) open.front()->close();
    if (!failure) std::make_shared<Connection>(*this, std::move(socket))->read();
    if (!failure) return accept();
    pause.expires_after(std::chrono::milliseconds(10));
    pause.async_wait([this](const Failure&) { accept(); });
  });
}

// Other callers get their turn in between.
void HttpServer::Inner::poll_streams() {
  constexpr int kAtOnce = 16;
  for (int i = 0; i < kAtOnce && streams_to_poll > 0; ++i, --streams_to_poll) {
    if (streams.empty()) continue;
    streams.splice(streams.end(), streams, streams.begin());
    streams.back()->pull();
  }
  if (streams_to_poll > 0) asio::post(io, [this] { poll_streams(); });
}

void HttpServer::wake_streams() {
  if (std::exchange(inner_->streams_to_poll, inner_->streams.size() + 1) == 0) post([this] { inner_->poll_streams(); });
}

void HttpServer::post(std::function<void()> work) { asio::post(inner_->io, std::move(work)); }

void HttpServer::set_slot(std::uint64_t slot) { inner_->slot = slot; }

HttpServer::HttpServer(const std::string& listen, std::size_t own_files)
    : inner_(std::make_unique<Inner>(files_of_callers(own_files))) {
  const std::size_t colon = std::min(listen.rfind(':'), listen.size());
  std::string host = listen.substr(0, colon);
  std::erase_if(host, [](char c) { return c == '[' || c == ']'; });
  const std::string digits = listen.substr(std::min(colon + 1, listen.size()));
  std::uint16_t port = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), port);
  Failure failure;
  const asio::ip::address address = asio::ip::make_address(host == "localhost" ? "127.0.0.1" : host, failure);
  if (failure || error != std::errc() || end != digits.data() + digits.size())
    throw UserError(fmt::format("--listen {}: give an address and a port, such as 127.0.0.1:8080", listen));
  const Tcp::endpoint endpoint(address, port);
  try {
    inner_->acceptor = Tcp::acceptor(inner_->io, endpoint);  // it may reuse the address
    // Connections inherit these.
    inner_->acceptor.set_option(Tcp::socket::send_buffer_size(kKernelBufferBytes));
    inner_->acceptor.set_option(Tcp::socket::receive_buffer_size(kKernelBufferBytes));
    inner_->acceptor.listen(kMaxConnections / 2);  // those that wait here have such buffers too
  } catch (const boost::system::system_error& refusal) {
    throw UserError(fmt::format("--listen {}: {}; choose another address or port", listen, refusal.code().message()));
  }
}

HttpServer::~HttpServer() = default;

std::string HttpServer::address() const {
  const Tcp::endpoint endpoint = inner_->acceptor.local_endpoint();
  const std::string host = endpoint.address().to_string();
  return endpoint.address().is_v6() ? fmt::format("[{}]:{}", host, endpoint.port())
                                    : fmt::format("{}:{}", host, endpoint.port());
}

bool HttpServer::is_on_loopback() const { return inner_->acceptor.local_endpoint().address().is_loopback(); }

void HttpServer::run(Handler handler, const std::function<bool()>& should_stop) {
  inner_->handler = std::move(handler);
  inner_->accept();
  for (std::uint64_t round = 0; !should_stop(); ++round) {
    if (round % 10 == 0) wake_streams();
    inner_->io.run_for(std::chrono::milliseconds(100));
    std::list<Connection*>& waiting = inner_->waiting;
    while (!waiting.empty() && waiting.front()->until() < std::chrono::steady_clock::now()) waiting.front()->close();
  }
}

}  // namespace breakwater::gateway

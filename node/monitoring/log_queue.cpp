#include "node/monitoring/log_queue.hpp"

#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include <condition_variable>
#include <cstdlib>
#include <deque>
#include <iostream>
#include <mutex>
#include <thread>

#include "core/text/plural.hpp"

namespace breakwater {

namespace {

// The queue is never destroyed, because its thread may be stuck in a write when the process exits.
class LogQueue final : public std::streambuf {
 public:
  LogQueue(std::ostream& stream, int fd) : fd_(fd) {
    std::thread([this] { work(); }).detach();
    stream.flush();
    stream.tie(nullptr);  // std::cerr would flush std::cout first
    stream.rdbuf(this);
  }
  void set_notice(std::function<std::string(std::uint64_t)> notice) {
    const std::lock_guard lock(mutex_);
    notice_ = std::move(notice);
  }
  std::uint64_t dropped() {
    const std::lock_guard lock(mutex_);
    return dropped_;
  }
  void drain() {
    std::unique_lock lock(mutex_);
    changed_.wait_for(lock, std::chrono::seconds(1), [&] { return lines_.empty(); });
  }

 private:
  static constexpr std::size_t kMaxQueuedLines = 4096;

  int_type overflow(int_type c) override {
    const char text = traits_type::to_char_type(c);
    if (c != traits_type::eof()) xsputn(&text, 1);
    return 0;
  }
  std::streamsize xsputn(const char* text, std::streamsize size) override {
    const std::lock_guard lock(mutex_);
    if (!unfinished_.append(text, static_cast<std::size_t>(size)).ends_with('\n')) return size;
    if (lines_.size() < kMaxQueuedLines) lines_.push_back(std::move(unfinished_));
    else ++dropped_;
    unfinished_.clear();
    changed_.notify_all();
    return size;
  }

  void work() {
    std::uint64_t reported = 0;
    for (std::unique_lock lock(mutex_);; changed_.notify_all()) {
      changed_.wait(lock, [&] { return !lines_.empty(); });
      const std::uint64_t lost = dropped_ - reported;
      const std::string text = (lost > 0 ? notice_(lost) : "") + lines_.front();
      lock.unlock();
      const bool is_written = write_all(text);
      lock.lock();
      lines_.pop_front();
      if (is_written) reported += lost;
      else ++dropped_;
    }
  }
  bool write_all(std::string_view text) const {
    while (!text.empty()) {
      const ssize_t written = ::write(fd_, text.data(), text.size());
      pollfd item{fd_, POLLOUT, 0};
      if (written > 0) text.remove_prefix(static_cast<std::size_t>(written));
      else if (written < 0 && (errno == EAGAIN || errno == EINTR)) ::poll(&item, 1, -1);
      else return false;
    }
    return true;
  }

  const int fd_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::string unfinished_;
  std::deque<std::string> lines_;  // the front line stays here until it is written
  std::uint64_t dropped_ = 0;
  std::function<std::string(std::uint64_t)> notice_ = [](std::uint64_t lost) {
    return fmt::format("breakwater: dropped {} that the log could not take\n", plural(lost, "line"));
  };
};

LogQueue *stderr_queue = nullptr, *stdout_queue = nullptr;

}  // namespace

void queue_stderr(std::function<std::string(std::uint64_t)> notice) {
  if (stderr_queue == nullptr) {
    stderr_queue = new LogQueue(std::cerr, STDERR_FILENO);
    std::atexit([] { stderr_queue->drain(); });
  }
  if (notice) stderr_queue->set_notice(std::move(notice));
}

void queue_stdout() {
  stdout_queue = new LogQueue(std::cout, STDOUT_FILENO);
  std::atexit([] { stdout_queue->drain(); });
}

std::uint64_t dropped_log_lines() { return stderr_queue == nullptr ? 0 : stderr_queue->dropped(); }

}  // namespace breakwater

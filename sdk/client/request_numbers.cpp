// Takes a client's request numbers from a counter file, which several processes share through byte-range locks.
#include "sdk/client/request_numbers.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cstring>
#include <thread>
#include <tuple>

#include "core/sessions/sessions.hpp"
#include "store/files/durable_file.hpp"
#include "store/files/file_descriptor.hpp"
#include "store/files/new_files.hpp"

namespace breakwater {

namespace {

// Root may book for a client whose directory belongs to another user, so writes there follow no links (O_NOFOLLOW).

std::unexpected<std::string> counter_error(const std::filesystem::path& file, const std::string& what) {
  return std::unexpected(fmt::format("{}: {}", file.string(), what));
}

std::unexpected<std::string> write_fault(const std::filesystem::path& file, int error) {
  return counter_error(file, fmt::format("cannot be written: {}; free space or fix permissions", std::strerror(error)));
}

// The last number spent; 0 when there is no counter yet.
std::expected<std::uint64_t, std::string> read_counter(const std::filesystem::path& file) {
  const FileDescriptor in(::open(file.c_str(), O_RDONLY | O_CLOEXEC));
  if (in.get() < 0 && errno == ENOENT) return 0;
  char text[32];
  const ssize_t size = in.get() < 0 ? -1 : ::read(in.get(), text, sizeof text);
  if (size < 0) {
    return counter_error(
        file, fmt::format("{}; the user who books as this client must be able to read it", std::strerror(errno)));
  }
  std::uint64_t value = 0;
  const auto [end, error] = std::from_chars(text, text + size, value);
  if (error != std::errc{} || end + 1 != text + size || *end != '\n') {
    return counter_error(file,
                         "the request counter is damaged; remove it, and the group will tell which numbers are used");
  }
  return value;
}

// Overwrites the counter in place if the number of digits is unchanged. They fit in one sector, which a disk writes
// atomically. This costs a third as much as a rename with its two syncs, which would stall a waiting client.
bool overwrite_durably(const std::filesystem::path& file, const std::string& text) {
  const FileDescriptor out(::open(file.c_str(), O_RDWR | O_NOFOLLOW | O_CLOEXEC));
  if (out.get() < 0 || ::lseek(out.get(), 0, SEEK_END) != static_cast<off_t>(text.size())) return false;
  return ::pwrite(out.get(), text.data(), text.size(), 0) == static_cast<ssize_t>(text.size()) &&
         ::fdatasync(out.get()) == 0;
}

// The error is an errno.
std::expected<void, int> write_counter(const std::filesystem::path& file, std::uint64_t value) {
  const std::string text = std::to_string(value) + "\n";
  if (overwrite_durably(file, text)) return {};
  return write_durably(file, as_bytes(text), {.replaces = true});
}

// A lock belongs to the open file and ends with it, however the process ends. Two separate opens of the file exclude
// each other, even within one process.
bool lock_byte(int fd, std::uint64_t byte, short kind) {
  struct flock lock{};
  lock.l_type = kind;
  lock.l_whence = SEEK_SET;
  lock.l_start = static_cast<off_t>(byte);
  lock.l_len = 1;
  return ::fcntl(fd, F_OFD_SETLK, &lock) == 0;
}

// Returns the lowest byte in [first, below) that is locked through another open file.
std::optional<std::uint64_t> lowest_locked(int fd, std::uint64_t first, std::uint64_t below) {
  std::optional<std::uint64_t> lowest;
  while (below > first) {
    struct flock lock{};
    lock.l_type = F_WRLCK;
    lock.l_whence = SEEK_SET;
    lock.l_start = static_cast<off_t>(first);
    lock.l_len = static_cast<off_t>(below - first);
    if (::fcntl(fd, F_OFD_GETLK, &lock) != 0 || lock.l_type == F_UNLCK) break;
    lowest = below = std::max(first, static_cast<std::uint64_t>(lock.l_start));  // the kernel reports any one lock
  }
  return lowest;
}

// The file offset that records when `number` was taken, in seconds since the epoch.
off_t time_offset(std::uint64_t number) { return static_cast<off_t>(number % kSessionWindow * sizeof(std::int64_t)); }
std::int64_t seconds_now() { return std::chrono::system_clock::now().time_since_epoch() / std::chrono::seconds(1); }

}  // namespace

RequestNumbers::RequestNumbers(std::filesystem::path client_directory, std::uint64_t block)
    : directory_(std::move(client_directory)), block_(block) {}

RequestNumbers::~RequestNumbers() {
  if (lock_ >= 0) ::close(lock_);
}

std::expected<std::optional<RequestNumber>, std::string> RequestNumbers::take(RequestNumber spent) {
  const std::filesystem::path lock_file = directory_ / "counter.lock";
  if (lock_ < 0) lock_ = create_file(lock_file, O_RDWR | O_NOFOLLOW).release();
  if (lock_ < 0 || !lock_counter()) {
    if (lock_ >= 0 && (errno == EAGAIN || errno == EACCES)) return std::nullopt;  // the lock's holder may be suspended
    if (errno == ENOSPC || errno == EDQUOT) return write_fault(lock_file, errno);
    return counter_error(
        lock_file, fmt::format("{}; the user who books as this client must be able to write it", std::strerror(errno)));
  }
  auto taken = take_locked(spent.value);
  lock_byte(lock_, 0, F_UNLCK);
  return taken;
}

// Other processes hold the lock for the length of a sync. Poll for it, because a blocking call has no deadline.
bool RequestNumbers::lock_counter() const {
  const auto deadline = std::chrono::steady_clock::now() + kLockTimeout;
  while (!lock_byte(lock_, 0, F_WRLCK)) {
    if ((errno != EAGAIN && errno != EACCES) || std::chrono::steady_clock::now() >= deadline) return false;
    std::this_thread::sleep_for(std::chrono::microseconds(200));
  }
  return true;
}

// Takes a number while holding the lock. For each number n in use, the counter must stay below n + kSessionWindow.
std::expected<std::optional<RequestNumber>, std::string> RequestNumbers::take_locked(std::uint64_t spent) {
  const std::filesystem::path file = directory_ / "counter";
  const std::expected<std::uint64_t, std::string> counter = read_counter(file);
  if (!counter) return std::unexpected(counter.error());
  // Our block is useless if other processes have moved far past it, or if the counter was set back.
  const bool is_usable = next_ <= last_ && next_ > spent && *counter >= last_ && *counter < next_ + kSessionWindow;
  if (!is_usable) {
    const std::uint64_t first = std::max({*counter, last_, spent}) + 1;
    if (first == 0 || first > kMaxPosition + 1 - block_) {
      return counter_error(file, "this client's request numbers are used up; make a new client");
    }
    const std::optional<std::uint64_t> oldest = oldest_in_use(first);
    const std::uint64_t capacity =
        oldest ? *oldest + kSessionWindow - std::min(first, *oldest + kSessionWindow) : block_;
    if (capacity == 0) return std::nullopt;
    const std::uint64_t last = first + std::min(capacity, block_) - 1;
    if (const auto written = write_counter(file, last); !written) return write_fault(file, written.error());
    next_ = first;
    last_ = last;
  }
  if (!lock_byte(lock_, next_, F_WRLCK)) {
    if (errno == EAGAIN || errno == EACCES) return std::nullopt;  // the counter was set back below a number in use
    return counter_error(directory_ / "counter.lock", fmt::format("cannot be locked: {}", std::strerror(errno)));
  }
  const std::int64_t now = seconds_now();
  if (::pwrite(lock_, &now, sizeof now, time_offset(next_)) != sizeof now)
    return write_fault(directory_ / "counter.lock", errno);
  in_use_.insert(next_);
  return RequestNumber(next_++);
}

void RequestNumbers::release(RequestNumber number) {
  in_use_.erase(number.value);
  lock_byte(lock_, number.value, F_UNLCK);
}

std::optional<std::uint64_t> RequestNumbers::oldest_in_use(std::uint64_t below) const {
  const std::uint64_t window = below > kSessionWindow ? below - kSessionWindow : 1;  // lower ones left the window
  std::optional<std::uint64_t> others = lowest_locked(lock_, window, below);
  while (others && is_abandoned(*others)) others = lowest_locked(lock_, *others + 1, below);
  if (in_use_.empty()) return others;
  return std::min(*in_use_.begin(), others.value_or(*in_use_.begin()));
}

bool RequestNumbers::is_abandoned(std::uint64_t number) const {
  std::int64_t taken = 0;
  if (::pread(lock_, &taken, sizeof taken, time_offset(number)) != sizeof taken) return true;
  return seconds_now() - taken >= kLongestUse.count();
}

}  // namespace breakwater

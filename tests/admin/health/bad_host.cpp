// For LD_PRELOAD: a host whose disk needs BW_SYNC_MS for each sync, or whose clock is BW_CLOCK_AHEAD_S ahead.
// If BW_CLOCK_AHEAD_IF is set, the clock is ahead only while that file exists.
// Its name server maps all names to loopback, and never answers once the file BW_NAMES_HANG_IF exists.
#include <dlfcn.h>
#include <netdb.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include <cstdlib>

namespace {

long setting(const char* name) {
  const char* const text = std::getenv(name);
  return text == nullptr ? 0 : std::atol(text);
}

}  // namespace

extern "C" int fdatasync(int fd) {
  static const auto real = reinterpret_cast<int (*)(int)>(::dlsym(RTLD_NEXT, "fdatasync"));
  ::usleep(static_cast<useconds_t>(1000 * setting("BW_SYNC_MS")));
  return real(fd);
}

extern "C" int getaddrinfo(const char* name, const char* service, const addrinfo* hints, addrinfo** found) {
  static const auto real = reinterpret_cast<decltype(&getaddrinfo)>(::dlsym(RTLD_NEXT, "getaddrinfo"));
  const char* const file = std::getenv("BW_NAMES_HANG_IF");
  if (file == nullptr || name == nullptr || name[0] < 'a') return real(name, service, hints, found);
  while (::access(file, F_OK) == 0) ::sleep(1);
  return real("127.0.0.1", service, hints, found);
}

// The allocator calls this while it starts, and dlsym() would call the allocator.
extern "C" int clock_gettime(clockid_t clock, timespec* time) noexcept {
  const auto result = static_cast<int>(::syscall(SYS_clock_gettime, clock, time));
  if (clock != CLOCK_REALTIME) return result;
  const char* const file = std::getenv("BW_CLOCK_AHEAD_IF");
  if (file == nullptr || ::access(file, F_OK) == 0) time->tv_sec += setting("BW_CLOCK_AHEAD_S");
  return result;
}

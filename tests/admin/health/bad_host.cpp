// For LD_PRELOAD: a host whose disk needs BW_SYNC_MS for each sync, or whose clock is BW_CLOCK_AHEAD_S ahead.
// If BW_CLOCK_AHEAD_IF is set, the clock is ahead only while that file exists.
// Its name server maps all names to loopback, and never answers once the file BW_NAMES_HANG_IF exists.
// With BW_USES_COFACTOR, its libsodium checks signatures with the cofactor (RFC 8032, section 5.1.7).
#include <dlfcn.h>
#include <netdb.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include <array>
#include <cstdlib>
#include <vector>

namespace {

long setting(const char* name) {
  const char* const text = std::getenv(name);
  return text == nullptr ? 0 : std::atol(text);
}

// Calls a function of the libsodium that the program has loaded.
template <class... Arguments>
int sodium(const char* name, Arguments... arguments) {
  return reinterpret_cast<int (*)(Arguments...)>(::dlsym(RTLD_NEXT, name))(arguments...);
}

// Whether 8 (S B - k A - R) is the neutral element.
bool holds_with_cofactor(const unsigned char* signature, const unsigned char* message, unsigned long long size,
                         const unsigned char* key) {
  using Point = std::array<unsigned char, 32>;
  std::vector<unsigned char> hashed(signature, signature + 32);
  hashed.insert(hashed.end(), key, key + 32);
  hashed.insert(hashed.end(), message, message + size);
  std::array<unsigned char, 64> digest{};
  Point k{}, times_key{}, rest{};
  sodium("crypto_hash_sha512", digest.data(), hashed.data(), 64 + size);
  sodium("crypto_core_ed25519_scalar_reduce", k.data(), digest.data());

  int failed = sodium("crypto_scalarmult_ed25519_base_noclamp", rest.data(), signature + 32);
  failed |= sodium("crypto_scalarmult_ed25519_noclamp", times_key.data(), k.data(), key);
  failed |= sodium("crypto_core_ed25519_sub", rest.data(), rest.data(), times_key.data());
  failed |= sodium("crypto_core_ed25519_sub", rest.data(), rest.data(), signature);
  for (int i = 0; i < 3; ++i) failed |= sodium("crypto_core_ed25519_add", rest.data(), rest.data(), rest.data());
  return failed == 0 && rest == Point{1};
}

}  // namespace

extern "C" int crypto_sign_verify_detached(const unsigned char* signature, const unsigned char* message,
                                           unsigned long long size, const unsigned char* key) {
  if (setting("BW_USES_COFACTOR") != 0) return holds_with_cofactor(signature, message, size, key) ? 0 : -1;
  return sodium("crypto_sign_verify_detached", signature, message, size, key);
}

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

// Assertions for our own bugs. They are on in release builds too, and they stop the replica.
#pragma once

namespace breakwater {
[[noreturn]] void assertion_failed(const char* expression, const char* file, int line);

#ifdef NDEBUG
inline constexpr bool kIsDebugBuild = false;
#else
inline constexpr bool kIsDebugBuild = true;
#endif
}  // namespace breakwater

// Never assert on bytes that a peer or client sent: the sender could then crash this replica.
#define BW_ASSERT(expression) \
  (static_cast<bool>(expression) ? void(0) : ::breakwater::assertion_failed(#expression, __FILE__, __LINE__))

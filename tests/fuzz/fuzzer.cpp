// libFuzzer's entry. The environment variable BREAKWATER_FUZZ_TARGET names the target.
#include <cstdlib>

#include "core/assert.hpp"
#include "crypto/keys.hpp"
#include "tests/fuzz/targets.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace breakwater;  // NOLINT: a stand-alone program
  static const fuzz::Target* const kTarget = [] {
    BW_ASSERT(!crypto_init());
    const char* const name = std::getenv("BREAKWATER_FUZZ_TARGET");
    return name == nullptr ? nullptr : fuzz::find_target(name);
  }();
  BW_ASSERT(kTarget != nullptr);
  kTarget->run(ByteView(data, size));
  return 0;
}

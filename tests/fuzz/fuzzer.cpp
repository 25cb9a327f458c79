// libFuzzer's entry. The environment variable BREAKWATER_FUZZ_TARGET names the target.
#include <algorithm>
#include <cstdlib>

#include "core/assert.hpp"
#include "crypto/keys.hpp"
#include "tests/fuzz/targets.hpp"

namespace {

using namespace breakwater;  // NOLINT: a stand-alone program

const fuzz::Target& target() {
  static const fuzz::Target* const kTarget = [] {
    BW_ASSERT(!crypto_init());
    const char* const name = std::getenv("BREAKWATER_FUZZ_TARGET");
    return name == nullptr ? nullptr : fuzz::find_target(name);
  }();
  BW_ASSERT(kTarget != nullptr);
  return *kTarget;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  target().run(ByteView(data, size));
  return 0;
}

extern "C" std::size_t LLVMFuzzerMutate(std::uint8_t* data, std::size_t size, std::size_t max_size);

extern "C" std::size_t LLVMFuzzerCustomMutator(std::uint8_t* data, std::size_t size, std::size_t max_size,
                                               unsigned seed) {
  if (!target().takes_moves) return LLVMFuzzerMutate(data, size, max_size);
  const Bytes changed = fuzz::continue_differently(ByteView(data, size), seed);
  return std::copy_n(changed.begin(), std::min(changed.size(), max_size), data) - data;
}

// The identifiers that only our own code uses. The public ones are in breakwater/types.hpp.
#pragma once

#include <cstdint>

#include "breakwater/types.hpp"

namespace breakwater {

using ViewNumber = StrongId<struct ViewNumberTag, std::uint64_t>;
using KeyVersion = StrongId<struct KeyVersionTag, std::uint32_t>;  // of a client's key
using PersistToken = StrongId<struct PersistTokenTag, std::uint64_t>;

}  // namespace breakwater

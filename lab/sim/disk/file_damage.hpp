// The ways in which a disk damages a store's files.
#pragma once

#include <cstdint>

namespace breakwater::sim {

enum class FileDamage : std::uint8_t {
  flip,               // of one bit
  zeros,              // a sector or a block reads so
  ones,               // likewise
  lost_write,         // a block has an earlier content
  misdirected_write,  // also, its content is in another block
  older_data,         // all of data.mdb is an earlier copy
  older_log,          // likewise
};

}  // namespace breakwater::sim

// How many connections and streams the gateway's server can hold with the descriptors of its process.
#pragma once

#include <algorithm>
#include <cstddef>

namespace breakwater::gateway {

struct Capacity {
  // Beyond this many connections, the server closes idle ones, and closes new ones after their response. An eighth more
  // may be open, so that new callers get an answer. Beyond that it closes the oldest, but see reserve_connection().
  static constexpr std::size_t kMaxKeptAlive = 1024, kKeptAlivePerSpare = 8;
  static constexpr std::size_t kMaxConnections = kMaxKeptAlive + kMaxKeptAlive / kKeptAlivePerSpare;
  // Streams do not count as connections.
  static constexpr std::size_t kMaxStreams = 16384;
  // The rest of the process gets a quarter of all descriptors, up to this many, unless it asks for more.
  static constexpr std::size_t kMaxReserve = 1024;

  // Of `all_files` descriptors, it leaves at least `own_files`. Connections get at most two thirds of the others.
  Capacity(std::size_t all_files, std::size_t own_files)
      : files(all_files), needed_files(kMaxConnections + kMaxStreams + std::max(own_files, kMaxReserve)) {
    const std::size_t of_callers = files - std::min(files, std::max(own_files, std::min(files / 4, kMaxReserve)));
    connections = std::min(kMaxConnections, of_callers * 2 / 3);
    kept_alive = connections * kKeptAlivePerSpare / (kKeptAlivePerSpare + 1);
    streams = std::min(kMaxStreams, of_callers - connections);
  }

  std::size_t files, needed_files;  // the process's limit, and the limit that lowers no maximum
  std::size_t connections, kept_alive, streams;
};

}  // namespace breakwater::gateway

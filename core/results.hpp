// The results of one request's commands.
#pragma once

#include <initializer_list>
#include <memory>
#include <optional>
#include <vector>

#include "core/bytes.hpp"

namespace breakwater {

// One result per command, in order, kept in the form that is hashed, stored and sent: a count u32, and each result as a
// blob. They are immutable, and all copies share the bytes. Any thread.
class Results {
 public:
  Results() = default;
  Results(const std::vector<Bytes>& results);
  Results(std::initializer_list<Bytes> results) : Results(std::vector<Bytes>(results)) {}
  // Returns nothing if the bytes are malformed, or hold more than kMaxCommandsPerRequest results.
  static std::optional<Results> decode(ByteView bytes);
  // Copies bytes that this process has encoded, without a check.
  static Results from_encoded(ByteView bytes);

  ByteView encoded() const;
  std::size_t size() const { return Reader(encoded()).u32(); }
  bool empty() const { return encoded_ == nullptr; }
  // Returns each result as a view, which is valid as long as any copy of this object exists.
  std::vector<ByteView> views() const;
  std::vector<Bytes> list() const;
  bool operator==(const Results& other) const { return as_text(encoded()) == as_text(other.encoded()); }

 private:
  std::shared_ptr<const Bytes> encoded_;  // null without results
};

}  // namespace breakwater

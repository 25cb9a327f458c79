#include "core/results.hpp"

#include "core/request.hpp"

namespace breakwater {

Results::Results(const std::vector<Bytes>& results) {
  if (results.empty()) return;
  std::size_t bytes = 4;
  for (const Bytes& result : results) bytes += 4 + result.size();
  Writer out;
  out.reserve(bytes);
  out.u32(static_cast<std::uint32_t>(results.size()));
  for (const Bytes& result : results) out.blob(result);
  encoded_ = std::make_shared<const Bytes>(out.take());
}

std::optional<Results> Results::decode(ByteView bytes) {
  Reader in(bytes);
  const std::uint32_t count = in.count(kMaxCommandsPerRequest, 4);
  for (std::uint32_t i = 0; i < count; ++i) in.blob(bytes.size());
  return in.finished() ? std::optional(from_encoded(bytes)) : std::nullopt;
}

Results Results::from_encoded(ByteView bytes) {
  Results results;
  if (Reader(bytes).u32() > 0) results.encoded_ = std::make_shared<const Bytes>(bytes.begin(), bytes.end());
  return results;
}

ByteView Results::encoded() const {
  static constexpr std::array<std::uint8_t, 4> kNone{};
  return empty() ? ByteView(kNone) : *encoded_;
}

std::vector<ByteView> Results::views() const {
  Reader in(encoded());
  std::vector<ByteView> results(in.u32());
  for (ByteView& result : results) result = in.blob(in.remaining());
  return results;
}

std::vector<Bytes> Results::list() const {
  std::vector<Bytes> results;
  results.reserve(size());
  for (const ByteView result : views()) results.emplace_back(result.begin(), result.end());
  return results;
}

}  // namespace breakwater

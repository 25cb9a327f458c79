#include "replication/request.hpp"

#include "replication/mutant.hpp"

namespace breakwater {

namespace {

bool tells_equal_requests_apart() { return !mutant(Mutant::request_without_nonce); }

constexpr std::uint32_t kHasNonce = 0x8000'0000;  // a flag in the count field
}  // namespace

Bytes encode_commands(const std::vector<Bytes>& commands, std::uint64_t nonce) {
  Writer out;
  const auto count = static_cast<std::uint32_t>(commands.size());
  if (nonce == 0 || !tells_equal_requests_apart()) out.u32(count);
  else out.u32(count | kHasNonce).u64(nonce);
  for (const Bytes& command : commands) out.blob(command);
  return out.take();
}

std::uint64_t nonce_of(ByteView body) {
  Reader in(body);
  return (in.u32() & kHasNonce) == 0 ? 0 : in.u64();
}

std::optional<std::vector<ByteView>> decode_commands(ByteView body) {
  if (body.size() > kMaxRequestBodyBytes) return std::nullopt;
  Reader in(body);
  const std::uint32_t marked = in.u32();
  if ((marked & kHasNonce) != 0 && in.u64() == 0) return std::nullopt;
  const std::uint32_t count = marked & ~kHasNonce;
  if (count > kMaxCommandsPerRequest || count > in.remaining() / 4) return std::nullopt;
  std::vector<ByteView> commands;
  commands.reserve(count);
  for (std::uint32_t i = 0; i < count; ++i) commands.push_back(in.blob(kMaxCommandBytes));
  if (!in.finished() || commands.empty()) return std::nullopt;
  return commands;
}

}  // namespace breakwater

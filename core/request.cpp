#include "core/request.hpp"

#include "core/mutant.hpp"
#include "core/sessions/request_number.hpp"

namespace breakwater {

namespace {

// Flags in the highest bits of a request body's count of commands.
constexpr std::uint32_t kHasNonce = 0x8000'0000, kHasKeyVersion = 0x4000'0000, kAcknowledges = 0x2000'0000;

struct BodyHead {
  std::uint32_t count;
  std::uint64_t nonce = 0;
  ClientKey key = {};
  ByteView acknowledged = {};
};

BodyHead read_head(Reader& in) {
  const std::uint32_t marked = in.u32();
  BodyHead head{marked & ~(kHasNonce | kHasKeyVersion | kAcknowledges)};
  if ((marked & kHasNonce) != 0) head.nonce = in.u64();
  if ((marked & kHasKeyVersion) != 0) head.key = {KeyVersion(in.u32()), in.fixed<PublicKey>()};
  if ((marked & kAcknowledges) != 0) head.acknowledged = in.raw(in.u8());
  if ((marked & kAcknowledges) != 0 && head.acknowledged.empty()) in.fail();
  if (((marked & kHasNonce) != 0 && head.nonce == 0) || ((marked & kHasKeyVersion) != 0 && head.key.version.value == 0))
    in.fail();
  return head;
}

}  // namespace

Bytes encode_commands(const std::vector<Bytes>& commands, std::uint64_t nonce, const ClientKey& key,
                      ByteView acknowledged) {
  const bool has_nonce = nonce != 0 && !mutant(Mutant::request_without_nonce), has_version = key.version.value != 0;
  Writer out;
  out.u32(static_cast<std::uint32_t>(commands.size()) | (has_nonce ? kHasNonce : 0) |
          (has_version ? kHasKeyVersion : 0) | (acknowledged.empty() ? 0 : kAcknowledges));
  if (has_nonce) out.u64(nonce);
  if (has_version) out.u32(key.version.value).fixed(key.key);
  if (!acknowledged.empty()) out.u8(static_cast<std::uint8_t>(acknowledged.size())).raw(acknowledged);
  for (const Bytes& command : commands) out.blob(command);
  return out.take();
}

std::uint64_t nonce_of(ByteView body) {
  Reader in(body);
  return read_head(in).nonce;
}

ClientKey client_key_of(ByteView body) {
  Reader in(body);
  return read_head(in).key;
}

std::size_t count_commands(ByteView body) {
  Reader in(body);
  return read_head(in).count;
}

std::vector<RequestNumber> acknowledged_by(const Request& request) {
  Reader in(request.body);
  std::vector<RequestNumber> numbers;
  for (const std::uint8_t distance : read_head(in).acknowledged) {
    if (distance > 0 && distance < position_of(request.number)) numbers.emplace_back(request.number.value - distance);
  }
  return numbers;
}

bool may_end_configuration(const BatchPtr& batch) {
  if (batch == nullptr || mutant(Mutant::void_slot_delivered)) return false;
  return std::ranges::any_of(batch->requests, [](const RequestPtr& request) {
    Reader in(request->body);
    read_head(in);
    return in.u32() > 0 && in.u8() == kReconfigureCommand;
  });
}

std::optional<std::vector<ByteView>> decode_commands(ByteView body) {
  if (body.size() > kMaxRequestBodyBytes) return std::nullopt;
  Reader in(body);
  const std::uint32_t count = read_head(in).count;
  if (count > kMaxCommandsPerRequest || count > in.remaining() / 4) return std::nullopt;
  std::vector<ByteView> commands;
  commands.reserve(count);
  for (std::uint32_t i = 0; i < count; ++i) commands.push_back(in.blob(kMaxCommandBytes));
  if (!in.finished() || commands.empty()) return std::nullopt;
  return commands;
}

}  // namespace breakwater

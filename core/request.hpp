// A client's request, and the batch of requests that fills one slot, with their size limits.
#pragma once

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "core/bytes.hpp"
#include "core/ids.hpp"

namespace breakwater {

// Limits on one request and one batch. A replica refuses anything larger before its engine sees it.
inline constexpr std::size_t kMaxCommandBytes = 16 * 1024;
inline constexpr std::size_t kMaxCommandsPerRequest = 256;
inline constexpr std::size_t kMaxRequestBodyBytes = 256 * 1024;
inline constexpr std::size_t kMaxRequestsPerBatch = 512;
inline constexpr std::size_t kMaxBatchBytes = 1024 * 1024;

// One signed request with one or more commands. `body` has the canonical layout of encode_commands(). `digest` is the
// digest of `body`; the decoder recomputes it.
// `signature` covers the request's statement (crypto/statement.hpp: `request_statement`).
struct Request {
  ClientId client;
  RequestNumber number;
  Bytes body;
  Signature signature;
  Digest digest;

  bool operator==(const Request&) const = default;
};
using RequestPtr = std::shared_ptr<const Request>;

// The key that signs a request. For version 0, `key` is zero, because the group's first roster has that key. Later keys
// are in the replicated state; a request carries such a key, so that its signature can be checked without that state.
struct ClientKey {
  KeyVersion version = {};
  PublicKey key = {};
};

// These encode and decode the canonical body of a list of commands. Layout: count u32 | each command as a blob. If
// there is a nonce, the highest bit of the count is set, and the nonce (u64, not 0) follows the count. Decoding refuses
// an empty list, an oversized command or list, and left-over bytes. A client may use one number twice by mistake, for
// example after its counter was restored from a copy. The nonce tells the two requests apart: even with equal commands,
// the second gets `number_reused` and is not treated as a repetition. Unless the client's key has version 0, the
// next bit of the count is set, and the version (u32) and the public key follow the nonce. If the request
// acknowledges earlier ones, the third bit is set, and their count (u8) and `acknowledged` follow the key. Each of its
// at most 255 bytes says how far such a request's number is below this one's.
Bytes encode_commands(const std::vector<Bytes>& commands, std::uint64_t nonce = 0, const ClientKey& key = {},
                      ByteView acknowledged = {});
inline constexpr std::size_t kMaxRequestHeadBytes = 4 + 8 + 4 + PublicKey::kSize + 1 + UINT8_MAX;
std::optional<std::vector<ByteView>> decode_commands(ByteView body);
std::uint64_t nonce_of(ByteView body);  // `body` must be valid; returns 0 if it has no nonce
ClientKey client_key_of(ByteView body);
inline KeyVersion key_version_of(ByteView body) { return client_key_of(body).version; }
std::size_t count_commands(ByteView body);
// Returns the numbers of the earlier requests in this session whose results the client no longer needs.
std::vector<RequestNumber> acknowledged_by(const Request& request);

// A request authenticator: a short note with which a client tells a backup, over their authenticated channel, that it
// has sent this request to the primary. crypto/batch.hpp makes it.
struct RequestAuth {
  RequestNumber number;
  Digest fingerprint;  // of the request's digest and signature
};

// Identifies a request within the group.
using RequestKey = std::pair<ClientId, RequestNumber>;

// The content of one slot: the requests in order and the time that the primary proposes for them.
// `encoded` is the canonical layout (crypto/batch.hpp makes and reads it, and defines `digest`). Immutable once
// made, shared by the log, the journal and the executor.
struct Batch {
  AgreedTime time;
  std::vector<RequestPtr> requests;
  Bytes encoded;
  Digest digest;
  std::vector<RequestKey> keys;  // the requests' keys, sorted for quick lookups
};
using BatchPtr = std::shared_ptr<const Batch>;

// The first byte of the command that ends a configuration (replica/reconfig/commands.hpp).
inline constexpr std::uint8_t kReconfigureCommand = 0x84;
// Whether executing this batch might end the configuration. The next slot must then wait until it has executed.
bool may_end_configuration(const BatchPtr& batch);

// The digest that stands for a null request (OSDI '99, section 4.4): a slot that executes nothing.
inline constexpr Digest kNullDigest{};

// The cost of ordering and executing a request, in bytes: the size of its body plus this fixed cost.
inline constexpr std::uint64_t kMinRequestWork = 4096;
inline std::uint64_t work_of(const Request& request) { return kMinRequestWork + request.body.size(); }
// The most work that one client may have waiting for a slot. A replica refuses more; a correct client sends no more.
inline constexpr std::uint64_t kCreditWindow = std::uint64_t{2} << 20;

// Enough of a request to decide whether there is capacity for it, before any work is spent on its body.
struct RequestHead {
  ClientId client;
  RequestNumber number;
  std::uint64_t work;  // the request's work_of()

  RequestHead(ClientId from, RequestNumber n, std::size_t body_bytes)
      : client(from), number(n), work(kMinRequestWork + body_bytes) {}
  RequestHead(const Request& request) : RequestHead(request.client, request.number, request.body.size()) {}
};

}  // namespace breakwater

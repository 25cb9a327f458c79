// Builds and decodes batches, and defines their canonical bytes and digests.
#pragma once

#include "core/request.hpp"
#include "crypto/hash/digest.hpp"

namespace breakwater {

Digest request_body_digest(ByteView body);
Request make_request(ClientId client, RequestNumber number, Bytes body, Signature signature);

RequestAuth request_auth_of(const Request& request);

// Layout: time u64 | count u32 | per request: client u32, number u64, signature 64, body blob. If all signatures are
// zero (the crash fault model signs nothing), they are omitted, and the highest bit of the count is set.
// The digest covers the time and, per request, its client, number, signature and the digest of its body. So each body
// is hashed once, and a batch with a forged request convicts its primary.
BatchPtr make_batch(AgreedTime time, std::vector<RequestPtr> requests);
// Returns null unless the bytes are exactly one canonical, non-empty batch within the limits of core/request.hpp.
BatchPtr decode_batch(ByteView bytes);

}  // namespace breakwater

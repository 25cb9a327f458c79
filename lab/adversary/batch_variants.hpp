// Makes altered copies of a batch, which a Byzantine primary or leader proposes in place of the real one.
#pragma once

#include "crypto/batch.hpp"

namespace breakwater::adversary {

// Whether `batch` would still decode, and have at most `max_requests` requests, if `request` were added.
bool fits_in_batch(const Batch& batch, const Request& request, std::size_t max_requests);

// Returns `batch` with a client command that nobody signed: an invented one if `n` is even and the batch has room
// within `max_requests`, otherwise an edited one.
BatchPtr forged_batch(const Batch& batch, SequenceNumber n, std::size_t max_requests);

}  // namespace breakwater::adversary

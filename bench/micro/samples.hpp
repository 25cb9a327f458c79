// Messages of the normal case, with dummy signatures.
#pragma once

#include "pbft/messages.hpp"

namespace breakwater::bench {

// The batch has `requests` requests, with one reservation each.
std::shared_ptr<const pbft::PrePrepare> pre_prepare_of(std::uint32_t requests);
std::shared_ptr<const pbft::Commit> commit();
RequestPtr reservation(std::uint64_t number);

}  // namespace breakwater::bench

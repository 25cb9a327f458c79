// Writes the events that one stored log proves.
#pragma once

#include <filesystem>

#include "replica/audit/audited_group.hpp"

namespace breakwater::cli {

// Writes the slots in the range, and the evidence. A store keeps only the last round of votes, and only the times
// of the slots. `damage` is what the caller has found. Throws UserError.
void write_log_trace(const std::filesystem::path& file, ReplicaId owner, const Store& store,
                     const audit::AuditedGroup& group, std::pair<std::uint64_t, std::uint64_t> range,
                     std::vector<std::string> damage);

}  // namespace breakwater::cli

// Limits on the memory and disk space that peers can make a PBFT engine use.
#pragma once

#include <cstddef>
#include <cstdint>

namespace breakwater::pbft {

// A message for a view this far ahead is refused. Otherwise f+1 faulty replicas could use up all view numbers at once.
inline constexpr std::uint64_t kMaxViewsAhead = std::uint64_t{1} << 40;
inline constexpr std::size_t kMaxLogWindow = 1024;  // slots; bounds the configured window and the lists in a status
inline constexpr std::size_t kMaxViewChangeBodyBytes = 4 * 1024 * 1024;
// Close to the largest frame (net/codec/frame.hpp), so that any message can be kept as evidence and passed on.
inline constexpr std::size_t kMaxProofBodyBytes = 15 * 1024 * 1024;
// The largest bodies of view-changes and new-views that a correct replica sends, in bytes.
struct BodyLimits {
  std::size_t view_change, new_view;
};
inline constexpr BodyLimits kMaxBodyLimits{kMaxViewChangeBodyBytes, 16 * 1024 * 1024};
// The limits for a group with this quorum, assuming that every slot of its window is prepared.
BodyLimits body_limits(std::size_t quorum, std::uint64_t log_window);
inline constexpr std::size_t kMaxBodiesPerSlot = 8;        // batches kept in the journal only for votes of old views
inline constexpr std::size_t kMaxEvidencePerAccused = 16;  // pieces of evidence kept against one replica
inline constexpr std::size_t kTranscriptsKept = 64;        // new-views on disk, for this many latest view numbers
inline constexpr std::size_t kMaxProposalFraming = 64 * 1024;  // bytes of framing around a batch's requests
// Limits the bytes of proposals that a backup holds above its last delivered slot. The next few slots are exempt.
inline constexpr std::size_t kMaxBytesAhead = 6 * 1024 * 1024;
// How long, beyond a round trip, a replica waits for a proposal that its peers have, before it asks one for it.
inline constexpr std::uint64_t kProposalTicks = 5;
inline constexpr std::uint64_t kIdleTicks = 10;        // after so long without a proposal, a replica counts as idle
inline constexpr std::size_t kMaxCatchUpSlots = 4096;  // decided slots buffered above a gap

}  // namespace breakwater::pbft

// The first step of a repair, which needs no peer: makes a sound store from the remains of a damaged one.
// docs/design/disk.md, "Repair", says why this is safe.
//
// Each kind of record, what it is, and what happens if it is damaged:
//
// - `journal`: promises: votes, the view or term, prepared certificates, Raft's log; the replica refuses, unless it is
//   a batch that the archive has too.
// - the write-ahead log, and LMDB's two meta pages: they say which transaction was the last; it refuses.
// - `meta`: `head`, `identity`, `blank`, `wal`: whose store this is, and what it must hold; it refuses.
// - `meta`: `seat`, `reconfiguration N`, `checkpoint`: where it may vote, whom it trusts, and which state its leaves
//   make; it refuses.
// - `meta`: `voted in …`, `taken over`, `installed states`, `given-up states`, `state mismatches`: what it has not
//   computed itself, or has done before; it refuses.
// - `meta`: `losses`, `repairs`, and any other key but the next: what a repair still lacks, and past repairs; it
//   refuses.
// - `meta`: `first state N`: a restored group's first state, for audits; dropped, with a warning.
// - `leaves`: the state at its checkpoint; fetched, and checked against the root.
// - `roots`: the roots of its checkpoints; the last one is computed again, or taken from its own vote or a weak quorum;
//   earlier ones are dropped.
// - `archive`: decided slots; fetched, and checked against their certificates.
// - `staging`: an unfinished state transfer; dropped, unless leaves are lacking too: then its intact records count as
//   an offer.
// - `evidence`, `transcripts`: proofs of lies; new-views and superseded slots, for audits; dropped, with a warning.
// - any other page of LMDB: the trees, and the free list; it costs at most the records in that page, or below it.
#pragma once

#include "store/damage/remains.hpp"

namespace breakwater {

// Whether each engine of this program keeps its votes for a slot in its journal. If not, the last slots of an archive
// may be promises, and a rebuild must know which they were.
bool journals_keep_slots();

// Fails if a promise may be lost. Otherwise it writes all that verifies to the empty disk `fresh`, with a list of what
// the replica must still fetch (store/damage/losses.hpp), and says in a few words what the damage has cost. If `fresh`
// is null, it only checks the promises. `now` is for the history of repairs.
std::expected<std::string, StoreError> rebuild_store(const Remains& remains, Disk* fresh, AgreedTime now);

}  // namespace breakwater

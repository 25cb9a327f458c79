// The first step of a repair, which needs no peer: makes a sound store from the remains of a damaged one.
// docs/design/disk.md, "Repair", says why this is safe.
//
// Each kind of record, what it is, and what happens if it is damaged:
//
// - `journal`: promises: votes, the view or term, prepared certificates, Raft's log; the replica refuses, unless it is
//   a batch that the archive has too.
// - the write-ahead log, and LMDB's two meta pages: they say which transaction was the last; it refuses, unless a
//   sector of the log has only one wrong bit.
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
// - `archive`: decided slots; fetched, and checked against their certificates. Those after the checkpoint are decided
//   again from the journals.
// - `staging`: an unfinished state transfer; dropped, unless leaves are lacking too: then its intact records count as
//   an offer.
// - `evidence`, `transcripts`: proofs of lies; new-views and superseded slots, for audits; dropped, with a warning.
// - any other page of LMDB: the trees, and the free list; it costs at most the records in that page, or below it.
#pragma once

#include "store/damage/verdict.hpp"

namespace breakwater {

// Whether each engine of this program keeps its votes for a slot in its journal. If not, the last slots of an archive
// may be promises, and a rebuild must know which they were.
bool journals_keep_slots();

// Judges the remains of a store's last transaction; the result is never Sound. Unless it refuses them, it gives `keep`
// each record of the rebuilt store, with its checksum: all that verifies, a list of what the replica must still fetch
// (store/damage/losses.hpp), and at last the head. `now` is for the history of repairs.
using RecordSink = std::function<void(Record)>;
Verdict rebuild_store(const Remains& remains, const RecordSink& keep = {}, AgreedTime now = {});

}  // namespace breakwater

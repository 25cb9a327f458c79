// Bugs that tests must catch, each compiled into the place where its rule lives, by the preset `mutants` only. Source
// files include this, headers do not: else a new mutant means that everything is compiled again.
#pragma once

namespace breakwater {

// Name and what is broken. In the environment a name is spelled with '-' for '_': BW_MUTANT=commit-at-2f.
// The protocol's rules are in docs/protocol.md, how the mutants are run in docs/testing.md.
#define BREAKWATER_MUTANT_LIST(X)                                                    \
  /* quorums */                                                                      \
  X(commit_at_2f, "a slot is decided one commit short of a quorum")                  \
  X(prepared_early, "a slot is prepared one prepare short")                          \
  X(primary_prepare_counted, "the primary's prepare counts beside its pre-prepare")  \
  X(quorum_2f_plus_1, "a quorum is 2f+1 whatever n is")                              \
  X(duplicate_signers, "votes are counted, not voters")                              \
  X(match_ignores_view, "votes of other views count")                                \
  X(match_ignores_digest, "votes for other batches count")                           \
  /* authentication */                                                               \
  X(pre_prepare_unsigned, "a pre-prepare's signature is not checked")                \
  X(view_change_unsigned, "a view-change's signature is not checked")                \
  X(no_domain_tag, "a prepare's signature serves as a commit's")                     \
  X(client_unsigned, "backups do not check client signatures")                       \
  /* view change */                                                                  \
  X(new_view_skips_certificates, "a new-view's view-changes are taken as valid")     \
  X(o_unchecked, "a new-view's O set is taken as it is")                             \
  X(lowest_view_wins, "of two prepared certificates the one of the lower view wins") \
  X(drop_p, "view-changes carry no prepared certificate")                            \
  X(min_s_unproven, "a view-change's low watermark needs no proof")                  \
  X(gaps_not_filled, "a new view leaves gaps instead of null requests")              \
  X(votes_after_asking, "still votes in v after asking for v+1")                     \
  X(no_join, "f+1 view-changes move nobody")                                         \
  X(left_while_silent, "who was silent hears no more who left its view")             \
  X(no_back_off, "the view-change timeout never grows")                              \
  X(bodies_unasked, "the certificates in every view-change are checked")             \
  X(timer_reset_by_any, "any execution resets every request's timer")                \
  X(given_up_is_timed, "a timer runs for what its client has given up")              \
  /* log */                                                                          \
  X(no_high_watermark, "proposals and votes of any sequence number are kept")        \
  X(stable_at_f_plus_1, "f+1 checkpoints make one stable")                           \
  X(out_of_order, "a decided slot does not wait for the one before it")              \
  X(sessions_outside_digest, "checkpoints leave out the client sessions")            \
  /* durability */                                                                   \
  X(archive_unbounded, "decided slots are kept whatever room they take")             \
  X(send_before_sync, "messages leave before their transaction")                     \
  X(forget_view, "a restart loses the view and P")                                   \
  X(forget_votes, "a restart loses what was proposed and prepared, and signs anew")  \
  X(failed_write_condemns, "one failed write of a meta page condemns the store")     \
  X(dead_readers_stay, "the space that a dead reader held is never used again")      \
  /* beginning */                                                                    \
  X(begins_among_strangers, "a replica begins among others that have not joined")    \
  /* transfer */                                                                     \
  X(one_donor_trusted, "fetched state is not checked against the certified root")    \
  X(installs_unverified, "a fetched state is committed before its root is checked")  \
  /* shares */                                                                       \
  X(askers_not_charged, "what a peer asks for costs it nothing")                     \
  X(unread_not_counted, "answers wait for a client however much it leaves unread")   \
  X(connections_unbounded, "a key may have any number of connections")               \
  X(pace_not_kept, "clients are read as fast as they send")                          \
  /* readmission */                                                                  \
  X(any_incarnation, "what any incarnation of a replica signed counts")              \
  X(speaks_at_once, "a readmitted replica speaks before its incarnation counts")     \
  /* proofs */                                                                       \
  X(anybody_convicts, "a client's signature convicts the replica of its number")     \
  X(old_key_evicts, "what a replaced key signs deposes the replica's successor")     \
  X(repeating_convicts, "a new primary answers for what it repeats from others")     \
  X(install_erases, "taking over a state erases the certificates held before")       \
  X(audit_uncertified, "an audit applies slots that nobody decided")                 \
  X(audit_skips_gap, "an audit passes over what is missing from a store")            \
  X(audit_last_owner, "an audit compares who has a suite at the end, not each sale") \
  /* clients */                                                                      \
  X(f_replies, "clients believe f replies")                                          \
  X(re_execute, "an equal request number executes again")                            \
  X(results_spend_numbers, "long results spend the numbers below")                   \
  X(request_without_nonce, "equal commands under one number are one request")        \
  /* shares */                                                                       \
  X(work_is_free, "nobody is charged for the work that it causes")                   \
  X(latecomer_refused, "who comes last is refused, not who holds most")              \
  X(faults_forgiven, "bad signatures are not held against their channel")            \
  X(turns_forgotten, "a request is late though its client had its turns")            \
  X(any_turn_excuses, "a client that is served may have one request left out")       \
  X(others_first, "a primary may serve whom it likes")                               \
  X(withheld_stays_so, "backups do not pass on a proposal that some of them lack")   \
  X(words_kept, "nobody tells a primary what a liar said to all but it")             \
  X(votes_far_ahead, "backups vote on a whole window behind a gap")                  \
  X(blames_from_memory, "who stood still blames the primary for what is long past")  \
  X(slow_ways_unseen, "a primary may be slow in ways that no rule names")            \
  X(leaves_alone, "one backup leaves a view by itself")                              \
  /* booking */                                                                      \
  X(fence_unchecked, "who lost the lease may still write")                           \
  X(token_reset, "a lease that follows another begins at token 1 again")             \
  X(bookings_for_all, "any desk may confirm and cancel any booking")                 \
  X(any_desk_bars, "any desk may take leases and shards, and bump the epoch")        \
  X(holds_uncounted, "a client may hold as many suites as it likes")                 \
  X(work_uncharged, "what a request lists is not counted against its budget")        \
  X(work_per_request, "each request of a slot has a budget of its own")              \
  /* environment */                                                                  \
  X(unordered_apply, "a batch is applied in an order that differs between replicas") \
  X(no_retransmission, "what was dropped is not sent again")                         \
  /* raft */                                                                         \
  X(raft_commits_prior_term, "entries of earlier terms are committed by counting")   \
  X(raft_vote_cleared, "a candidate that steps down within its term votes anew")     \
  X(raft_vote_not_persisted, "a restart loses the vote")                             \
  X(raft_any_clock_leads, "a leader's clock need not agree with those of others")    \
  X(raft_begins_early, "a majority begins a new group without the others")           \
  X(raft_needless_snapshot, "who was not heard yet is taken to have nothing")

enum class Mutant : unsigned char {
  none,
#define BREAKWATER_X(name, what) name,
  BREAKWATER_MUTANT_LIST(BREAKWATER_X)
#undef BREAKWATER_X
};

#ifdef BREAKWATER_MUTANTS
// What BW_MUTANT names, read when the program starts. A name that is not in the list stops the program with exit code
// 2; "list" prints the list and stops it with 0.
extern const Mutant active_mutant;
inline bool mutant(Mutant m) { return active_mutant == m; }
inline bool is_any_mutant_active() { return active_mutant != Mutant::none; }
#else
// A constant, so that nothing of a mutant is left in other builds.
consteval bool mutant(Mutant) { return false; }
consteval bool is_any_mutant_active() { return false; }
#endif

}  // namespace breakwater

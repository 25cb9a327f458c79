// The mutants of all folders: bugs that tests must catch. Only core/mutant.hpp includes this file.
#pragma once

// Each row gives a name, the engine that the bug is in, what shows its harm (lab/scenario/mutants.cpp), and the bug.
// Users spell the name with '-' for '_'. docs/contribute/simulator.md explains how to run the mutants.
#define BREAKWATER_MUTANT_LIST(X)                                                                            \
  /* phases */                                                                                               \
  X(no_prepare, pbft, attack, "a replica sends its commit as soon as it has the proposal")                   \
  X(no_commit, pbft, attack, "a replica executes a slot as soon as it is prepared")                          \
  /* quorums */                                                                                              \
  X(commit_at_2f, pbft, attack, "a slot is decided one commit short of a quorum")                            \
  X(prepared_early, pbft, attack, "a slot is prepared one prepare short")                                    \
  X(primary_prepare_counted, pbft, test, "a primary's prepare counts as a second vote")                      \
  X(quorum_2f_plus_1, pbft, attack, "a quorum is 2f+1 whatever n is")                                        \
  X(duplicate_signers, pbft, attack, "one replica's repeated votes all count")                               \
  X(match_ignores_view, pbft, seeds, "votes of other views count")                                           \
  X(match_ignores_digest, pbft, seeds, "votes for other batches count")                                      \
  /* authentication */                                                                                       \
  X(pre_prepare_unsigned, pbft, test, "a pre-prepare's signature is not checked")                            \
  X(view_change_unsigned, pbft, test, "a view-change's signature is not checked")                            \
  X(no_domain_tag, pbft, test, "a prepare's signature serves as a commit's")                                 \
  X(client_unsigned, pbft, seeds, "backups do not check client signatures")                                  \
  X(any_time, pbft, test, "backups prepare a batch whatever its time")                                       \
  /* deferred verification */                                                                                \
  X(auth_for_any_body, pbft, test, "an authenticator vouches for any request with its number")               \
  X(auth_for_any_key, pbft, test, "an authenticator vouches for the client's other keys")                    \
  X(any_named_key, any, test, "a request executes under a key that is not its client's")                     \
  X(operator_deferred, pbft, test, "the signature of an operator's request is checked late")                 \
  X(check_predictable, pbft, test, "a primary can foresee which signature is checked late")                  \
  X(fresh_in_new_view, pbft, test, "a primary may propose a new batch in a slot of its O set")               \
  X(never_checked_later, pbft, test, "a deferred signature is never checked")                                \
  X(repeated_body_judged, pbft, test, "signatures in a batch of the O set are checked again")                \
  /* view change */                                                                                          \
  X(new_view_skips_certificates, pbft, test, "a new-view's view-changes are taken as valid")                 \
  X(o_unchecked, pbft, attack, "a new-view's O set is taken as it is")                                       \
  X(lowest_view_wins, pbft, test, "of two prepared certificates the one of the lower view wins")             \
  X(drop_p, pbft, attack, "view-changes carry no prepared certificate")                                      \
  X(min_s_unproven, pbft, test, "a view-change's low watermark needs no proof")                              \
  X(gaps_not_filled, pbft, attack, "a new view leaves gaps instead of null requests")                        \
  X(votes_after_asking, pbft, seeds, "still votes in v after asking for v+1")                                \
  X(no_join, pbft, test, "a replica does not join when f+1 others ask for a view")                           \
  X(no_back_off, pbft, test, "the view-change timeout never grows")                                          \
  X(bodies_unasked, pbft, test, "the certificates in every view-change are checked")                         \
  X(timer_reset_by_any, pbft, test, "any execution resets every request's timer")                            \
  /* log */                                                                                                  \
  X(no_high_watermark, pbft, test, "proposals and votes of any sequence number are kept")                    \
  X(stable_at_f_plus_1, pbft, seeds, "f+1 checkpoints make one stable")                                      \
  X(out_of_order, pbft, seeds, "a decided slot does not wait for the one before it")                         \
  X(sessions_outside_digest, any, seeds, "checkpoints leave out the client sessions")                        \
  X(evicted_session_forgotten, any, test, "the numbers of an evicted session are fresh again")               \
  /* durability */                                                                                           \
  X(archive_unbounded, any, test, "decided slots are kept whatever space they take")                         \
  X(send_before_sync, any, seeds, "messages leave before their transaction")                                 \
  X(leads_again, pbft, seeds, "a primary that restarts goes on proposing in its view")                       \
  X(lead_unsaved, pbft, test, "a primary proposes before its view is on disk")                               \
  X(forget_view, pbft, attack, "a restart loses the view and P")                                             \
  X(forget_votes, pbft, test, "a restart loses what was proposed and prepared, and signs again")             \
  X(failed_write_condemns, any, test, "one failed write of a meta page makes the store unusable")            \
  X(lost_vote_repaired, any, seeds, "a repair goes on although the journal has lost a record")               \
  X(not_found_is_absent, any, disk_seeds, "a record that damage hides counts as one that does not exist")    \
  X(old_copy_rebuilt, any, disk_seeds, "an old data.mdb is rebuilt, and only then compared with its log")    \
  X(repair_needs_copy, any, disk_seeds, "a repair waits for room for a copy of the store")                   \
  X(slots_renew_patience, any, test, "each slot that a donor sends makes a repair wait anew")                \
  X(waits_for_own_slot, any, disk_seeds, "a repair waits for a slot that the journals can decide again")     \
  X(garbage_is_a_log, any, disk_seeds, "any two equal sectors of a log name a generation")                   \
  X(damaged_sum_subtracted, any, disk_seeds, "a replaced record's damaged checksum leaves the store's head") \
  X(dead_readers_stay, any, test, "the space that a dead reader held is never used again")                   \
  /* transfer */                                                                                             \
  X(one_donor_trusted, any, test, "fetched state is not checked against the certified root")                 \
  X(installs_unverified, any, test, "a fetched state is committed before its root is checked")               \
  /* shares */                                                                                               \
  X(askers_not_charged, any, test, "a peer may fetch any amount of data")                                    \
  X(unread_not_counted, any, test, "answers wait for a client however much it leaves unread")                \
  X(connections_unbounded, any, test, "a key may have any number of connections")                            \
  X(key_change_unchecked, any, test, "a connection goes on under a key that was not proved")                 \
  /* configurations */                                                                                       \
  X(void_slot_delivered, any, seeds, "slots after the last one of a configuration execute")                  \
  X(begins_uncertified, any, seeds, "one end vote begins the next configuration")                            \
  X(end_vote_unnamed, any, test, "an end vote does not name the next configuration")                         \
  X(old_keys_kept, any, seeds, "a replica without a vote keeps the keys of an ended configuration")          \
  X(sessions_end_too, any, seeds, "a new configuration forgets which requests have executed")                \
  X(journal_reused, any, seeds, "the journal of one configuration is used in the next")                      \
  X(unready_counted, any, test, "f members need neither be ready nor be named as absent")                    \
  X(readiness_lasts, any, test, "readiness never goes stale")                                                \
  X(ready_for_any_rules, any, test, "a member is ready for a version that its program lacks")                \
  X(plans_after_the_end, any, test, "group commands still work in the rest of the last slot")                \
  X(one_operator_enough, any, test, "one operator's approval is always enough")                              \
  X(old_client_key_counts, any, seeds, "a request under a replaced or revoked key executes")                 \
  X(learner_believes, any, seeds, "a learner trusts the slots of a single member")                           \
  X(learner_runs_ahead, any, test, "a learner delivers slots while a reconfiguration may be due")            \
  X(leaves_at_once, any, test, "a member that leaves does not wait for the next to begin")                   \
  X(reads_after_the_end, raft, test, "a leader answers reads after its configuration has ended")             \
  /* proofs */                                                                                               \
  X(anybody_convicts, pbft, seeds, "a client's signature convicts the replica of its number")                \
  X(repeating_convicts, pbft, test, "a new primary is blamed for proposals that it repeats")                 \
  X(install_erases, any, seeds, "taking over a state erases the certificates held before")                   \
  X(audit_uncertified, any, seeds, "an audit applies slots that nobody decided")                             \
  X(audit_skips_gap, any, seeds, "an audit passes over what is missing from a store")                        \
  X(audit_last_owner, any, test, "an audit compares who has a suite at the end, not each sale")              \
  /* clients */                                                                                              \
  X(f_replies, pbft, attack, "clients believe f replies")                                                    \
  X(re_execute, any, attack, "an equal request number executes again")                                       \
  X(results_spend_numbers, any, test, "dropping long results spends the earlier request numbers")            \
  X(request_without_nonce, any, test, "equal commands under one number are one request")                     \
  /* calls */                                                                                                \
  X(call_forgotten, any, seeds, "a call whose key is known executes again")                                  \
  X(refusal_forgotten, any, seeds, "a call that came after its deadline is not remembered")                  \
  X(deadline_ignored, any, seeds, "a call executes after its deadline")                                      \
  X(calls_outside_digest, any, seeds, "checkpoints leave out the outcomes of calls")                         \
  X(full_table_forgets, any, seeds, "a call executes though the table cannot remember it")                   \
  /* liveness */                                                                                             \
  X(work_is_free, any, test, "nobody is charged for the work that it causes")                                \
  X(latecomer_refused, any, test, "a full queue refuses the latest client, not the greediest")               \
  X(bucket_not_drained, any, test, "useless input takes no tokens from its sender")                          \
  X(client_reads_all, any, test, "a client has no budget for what a replica sends it")                       \
  X(relays_unbounded, pbft, test, "a backup relays any amount of requests to the primary")                   \
  X(stalled_link_kept, any, hostile_seeds, "an open connection is kept although its peer never answers")     \
  X(priced_by_hand, any, hostile_seeds, "a frame is charged for one signature, whatever it has caused")      \
  X(proposal_not_forwarded, pbft, test, "backups do not pass on a proposal that some of them lack")          \
  X(votes_not_forwarded, pbft, test, "nobody passes on the messages that the primary lacks")                 \
  X(votes_far_ahead, pbft, test, "backups vote on a whole window behind a gap")                              \
  X(laggard_complains, pbft, test, "a backup that is far behind blames the primary")                         \
  X(timer_not_restarted, pbft, test, "a timer runs on though its client was served")                         \
  X(slowness_ignored, pbft, test, "backups never complain of a slow primary")                                \
  X(complaints_unlimited, pbft, test, "lying clients can end every tenure")                                  \
  X(term_unenforced, pbft, test, "backups let a primary lead beyond its tenure")                             \
  X(nobody_skipped, pbft, test, "dead and convicted replicas get their turns to lead")                       \
  X(leaves_alone, pbft, test, "one backup leaves a view by itself")                                          \
  /* booking */                                                                                              \
  X(fence_unchecked, any, seeds, "a client that lost the lease may still write")                             \
  X(token_reset, any, seeds, "a lease that follows another begins at token 1 again")                         \
  X(bookings_for_all, any, seeds, "any desk may confirm and cancel any booking")                             \
  X(any_desk_bars, any, seeds, "any desk may take leases and shards, and bump the epoch")                    \
  X(holds_uncounted, any, seeds, "a client may hold as many suites as it likes")                             \
  X(tombstone_ignored, any, seeds, "a late attempt brings back a cancelled booking")                         \
  X(first_voyage_only, any, seeds, "a named suite need only be free on the first voyage")                    \
  X(work_uncharged, any, test, "what a request lists is not counted against its budget")                     \
  X(work_per_request, any, test, "each request of a slot has a budget of its own")                           \
  /* environment */                                                                                          \
  X(unordered_apply, any, seeds, "a batch is applied in an order that differs between replicas")             \
  X(no_retransmission, pbft, seeds, "what was dropped is not sent again")                                    \
  /* raft */                                                                                                 \
  X(raft_commits_prior_term, raft, attack, "entries of earlier terms are committed by counting")             \
  X(raft_commits_in_minority, raft, attack, "an entry is committed one replica short of a majority")         \
  X(raft_vote_cleared, raft, test, "a candidate that steps down within its term votes again")                \
  X(raft_vote_not_persisted, raft, test, "a restart loses the vote")                                         \
  X(raft_any_clock_leads, raft, test, "a leader's clock need not agree with those of others")                \
  X(raft_needless_snapshot, raft, test, "a follower that has not answered yet counts as empty")

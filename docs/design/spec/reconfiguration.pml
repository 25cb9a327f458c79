/* One reconfiguration, for Spin (docs/design/reconfig.md, "Configurations").
 *
 * Configuration c has the correct members A, B and D. Its successor has A and the newcomers M and N. One liar is the fourth
 * member of both, so a quorum is all three correct members, or two and the liar.
 *
 * pbft.py proves that c agrees on each slot, so its log is given here: the slots up to END sell suites, slot END also
 * reconfigures, and the slot after it is void. Checked are:
 *
 *   one successor, nothing answered is lost, no void slot executes: the assertions in the steps;
 *   no dead end: whenever the faults stop, the correct replicas finish the change by themselves.
 *
 * To remove a rule, define WITHOUT as its number. The property before its text then fails, and Spin shows how:
 *
 *   spin -DWITHOUT=5 -run reconfiguration.pml; spin -DWITHOUT=5 -t -p reconfiguration.pml
 */

#define CERTIFICATE 1  /* no_dead_end: a member leaves c only with the end certificate */
#define SYNC 2         /* no_dead_end: the slots up to END are on disk before the end vote */
#define NAMING 3       /* one_successor: the end vote names the successor */
#define ERASURE 4      /* one_successor: a member erases its key when it leaves c */
#define STOP 5         /* no_void_slot_executes: nobody executes beyond END, although the next slot has a valid certificate */
#define READINESS 6    /* no_dead_end: every member of the successor is ready, not only n-f of them */
#define STATE 7        /* nothing_answered_is_lost: a member votes in the successor only with the state at END */
#define DISCOVERY 8    /* no_dead_end: a member that waits at END asks for the chain */
#define SERVING 9      /* no_dead_end: a departing member serves its store until n-f members say that they vote */
#define FAULT_BOUND 10 /* one_successor: at most f of c's hosts fall until the end voters have erased their keys */
#ifndef WITHOUT
#define WITHOUT 0
#endif
#define RULE(rule) (WITHOUT != rule)

#define A 0
#define B 1
#define D 2
#define M 3
#define N 4
#ifndef END
#define END 1
#endif
#define WAS_MEMBER(r) (r <= D)
#define WILL_BE_MEMBER(r) (r == A || r >= M)

/* The caller's `P(r)` is 0 or 1. These count the correct replicas for which it is 1. */
#define OLD_WITH(P) (P(A) + P(B) + P(D))
#define NEW_WITH(P) (P(A) + P(M) + P(N))
#define ANY_WITH(P) (P(A) || P(B) || P(D) || P(M) || P(N))

mtype = { in_c, switched, votes, gone }; /* `switched`: the store has the reconfiguration, and an empty journal */

/* On disk. */
mtype phase[5] = in_c;
byte committed[3]; /* the last slot for which it has sent a commit */
byte saved[5];     /* the last slot in its archive */
bool has_key[3] = true;

/* In memory, so a crash loses them. */
byte executed[5];
bool has_certificate[5];

/* History variables, and the environment. */
bool sent_end_vote[3];
byte answered;      /* the last slot whose result a client may believe: one correct replica and the liar are enough */
bool n_runs;        /* the operator may have forgotten to start N */
bool is_forged;     /* the attacker has a certificate for another successor */

#define RUNS(r) (phase[r] != gone && (r != N || n_runs))
#define IS_IN_C(r) (phase[r] == in_c)
#define HAS_MOVED(r) (phase[r] == switched || phase[r] == votes)
#define VOTES(r) (phase[r] == votes)
#define IS_ACCEPTED (n_runs || !RULE(READINESS)) /* otherwise c refuses to reconfigure, and goes on */

/* Only a replica that is still in c sends its messages again, so nobody can count on the others. */
#define EVER_COMMITTED(p) (committed[p] > executed[r])
#define REPEATS_COMMIT(p) (IS_IN_C(p) && committed[p] > executed[r])
#define EVER_VOTED(p) (sent_end_vote[p])
#define REPEATS_VOTE(p) (IS_IN_C(p) && sent_end_vote[p] && executed[p] == END)
#define SERVES_SLOT(p) (RUNS(p) && IS_IN_C(p) == IS_IN_C(r) && saved[p] > executed[r])

#define WANTS_SLOT(r) (RUNS(r) && (IS_IN_C(r) || (phase[r] == switched && WILL_BE_MEMBER(r))) && (executed[r] < END || !RULE(STOP)))
#define WANTS_CERTIFICATE(r) (RUNS(r) && IS_IN_C(r) && !has_certificate[r])
#define WAITS_AT_END(r) (WAS_MEMBER(r) && executed[r] == END)
#define MISSES_QUORUM (OLD_WITH(IS_IN_C) < 2) /* even if the liar keeps its connection */

/* Spin names the property that fails. */
hidden byte one_successor, nothing_answered_is_lost, no_void_slot_executes, no_dead_end;
inline check(property, holds) { property = holds; assert(property) }

inline execute_next(r) {
  executed[r]++;
  check(no_void_slot_executes, executed[r] <= END);
  answered = (executed[r] > answered -> executed[r] : answered)
}

/* Each step is atomic, and a crash may come between any two. */
active [5] proctype replica() {
  byte r = _pid;
end:
  do
  /* Voter::commit */
  :: d_step { WAS_MEMBER(r) && IS_IN_C(r) && committed[r] < (IS_ACCEPTED -> END + 1 : END - 1) -> committed[r]++ }
  /* Decisions::deliver_next, Learner::deliver */
  :: d_step { WANTS_SLOT(r) && ((WAS_MEMBER(r) && IS_IN_C(r) && OLD_WITH(REPEATS_COMMIT) == 3) || ANY_WITH(SERVES_SLOT)) -> execute_next(r) }
  /* Replica::persist; a slot may be answered before it is archived */
  :: d_step { saved[r] < executed[r] -> saved[r] = executed[r] }
  /* Reconfigurator::vote_for_end */
  :: d_step { WAITS_AT_END(r) && IS_IN_C(r) && !sent_end_vote[r] && (saved[r] == END || !RULE(SYNC)) -> sent_end_vote[r] = true }
  /* Reconfigurator::count_end_votes */
  :: d_step { WANTS_CERTIFICATE(r) && WAITS_AT_END(r) && (OLD_WITH(REPEATS_VOTE) == 3 || !RULE(CERTIFICATE)) -> has_certificate[r] = true }
  /* ChainService::tick */
  :: d_step { WANTS_CERTIFICATE(r) && ((WAITS_AT_END(r) && RULE(DISCOVERY)) || MISSES_QUORUM) && ANY_WITH(HAS_MOVED) -> has_certificate[r] = true }
  /* Reconfigurator::begin_transition: one transaction */
  :: d_step { IS_IN_C(r) && has_certificate[r] -> phase[r] = switched; saved[r] = executed[r]; has_certificate[r] = false }
  /* Reconfigurator::retire_keys */
  :: d_step { WAS_MEMBER(r) && phase[r] == switched && has_key[r] && RULE(ERASURE) -> has_key[r] = false }
  /* Reconfigurator::choose */
  :: d_step { WILL_BE_MEMBER(r) && phase[r] == switched && (r != A || !has_key[A] || !RULE(ERASURE)) && (saved[r] == END || !RULE(STATE)) ->
       phase[r] = votes;
       check(nothing_answered_is_lost, saved[r] >= answered) }
  /* Reconfigurator::release; the liar says at once that it votes */
  :: d_step { !WILL_BE_MEMBER(r) && phase[r] == switched && (!has_key[r] || !RULE(ERASURE)) && (NEW_WITH(VOTES) >= 2 || !RULE(SERVING)) ->
       phase[r] = gone }
  od
}

#define IS_PROTECTED(p) (sent_end_vote[p] && (RULE(FAULT_BOUND) && RULE(ERASURE) -> has_key[p] : IS_IN_C(p)))
#define KEEPS_KEY(p) (has_key[p])

inline fault_at(p) {
  r = p;
  if
  /* It crashes and restarts. The time in between is like any other delay. */
  :: executed[r] = saved[r]; has_certificate[r] = false
  /* The liar completes a commit certificate, and shows it to this replica alone. */
  :: WANTS_SLOT(r) && executed[r] <= END && OLD_WITH(EVER_COMMITTED) >= 2 -> execute_next(r)
  /* It does the same with an end certificate. */
  :: WANTS_CERTIFICATE(r) && OLD_WITH(EVER_VOTED) >= 2 -> has_certificate[r] = true
  /* Or with one for a successor of its own. */
  :: WANTS_CERTIFICATE(r) && is_forged -> check(one_successor, false)
  fi;
  r = 0
}

active proctype faults() {
  byte r;
  do
  :: atomic { fault_at(A) }
  :: atomic { fault_at(B) }
  :: atomic { fault_at(D) }
  :: atomic { fault_at(M) }
  :: atomic { fault_at(N) }
  :: n_runs = true
  :: d_step { !RULE(NAMING) && OLD_WITH(EVER_VOTED) >= 2 -> is_forged = true }
  /* Later, the attacker takes over every host of c, and finds the keys that are still there. */
  :: d_step { OLD_WITH(EVER_VOTED) >= 2 && OLD_WITH(IS_PROTECTED) == 0 && OLD_WITH(KEEPS_KEY) >= 2 -> is_forged = true }
  :: break
  od;
  timeout; /* no replica can take another step */
  d_step { check(no_dead_end, !IS_ACCEPTED || (NEW_WITH(VOTES) == 3 && phase[B] == gone && phase[D] == gone)) }
}

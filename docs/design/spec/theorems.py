"""What is proved of pbft.py. Each function is true in every reachable state, for all values of its parameters."""

from pbft import *

# --- The theorems


def agreement(a: Replica, b: Replica, n: Slot):
    """No two correct replicas decide different batches for one slot."""
    return all(first == second for first in decided[a, n] for second in decided[b, n])


def checkpoint_agreement(a: Replica, b: Replica, n: Slot):
    """No two correct replicas take different states for stable at one slot."""
    return all(first == second for first in stable[a, n] for second in stable[b, n])


def no_conflicting_votes(r: Replica, v: View, n: Slot):
    """No correct replica signs two pre-prepares, prepares or commits that differ, in any combination."""
    return all(a == b for a in Digest for b in Digest if has_signed(r, v, n, a) and has_signed(r, v, n, b))


def no_conflicting_bodies(r: Replica, v: View, n: Slot):
    """No correct replica signs two checkpoints, view-changes or new-views that differ."""
    return (
        all(a == b for a in checkpoints[r, n] for b in checkpoints[r, n])
        and all(a == b for a in view_changes[r, v] for b in view_changes[r, v])
        and all(a == b for a in new_views[r, v] for b in new_views[r, v])
    )


def no_hidden_prepared(r: Replica):
    """No correct replica asks for a view without the certificate that its commit has promised."""
    return all(
        later <= v or n <= low_watermark(body) or any(carried >= v for carried, batch in carries[body, n])
        for v, n, d in commits[r]
        for later, body in view_changes[r]
    )


def no_bad_view_change(r: Replica):
    """No correct replica signs an invalid view-change."""
    return all(is_valid_view_change(body, v) for v, body in view_changes[r])


def no_bad_new_view(r: Replica):
    """No correct replica signs a new-view that does not follow from its view-changes."""
    return all(primary(v) == r and is_valid_new_view(m, v) for v, m in new_views[r])


def restore_keeps_decisions(survivors: Signers, r: Replica, n: Slot):
    """A restore from enough survivors chooses each decided batch, whatever other exports it gets.

    A survivor has a prepared certificate for that batch. Nobody, not even a liar, can show one for another batch from
    the same or a higher view. audit/export/survivors.cpp decides who counts.
    """
    return not are_enough(survivors) or all(
        any(has_certificate(s, v, n, d) and is_unrivalled(v, n, d) for s in members[survivors] for v in View)
        for d in decided[r, n]
    )


def are_enough(survivors):
    """Each quorum has a correct survivor. That is so for any n - q + 1 correct members."""
    return all(
        any(members(quorum, s) and not is_byzantine(s) for s in members[survivors])
        for quorum in Signers
        if is_quorum(quorum)
    )


def has_certificate(r, v, n, d):
    return not is_byzantine(r) and any(True for signers in certificates[r, v, n, d])


def is_unrivalled(v, n, d):
    return all(
        other == d
        for later in View
        for other in Digest
        for signers in Signers
        if later >= v and is_quorum(signers) and all_voted(signers, later, n, other)
    )


def has_signed(r, v, n, d):
    return pre_prepares(r, v, n, d) or prepares(r, v, n, d) or commits(r, v, n, d)


# What pbft/validation.cpp accepts. This uses no function of the guards, so a mistake in one of those cannot hide here.


def is_valid_view_change(body, v):
    return (
        v > FIRST_VIEW
        and (
            low_watermark(body) == BASE
            or (
                is_quorum(stable_signers(body))
                and all(
                    is_byzantine(r) or checkpoints(r, low_watermark(body), stable_root(body))
                    for r in members[stable_signers(body)]
                )
            )
        )
        and all(
            low_watermark(body) < n
            and is_in_window(low_watermark(body), n)
            and earlier < v
            and not any(other != earlier or batch != d for other, batch in carries[body, n])
            and is_quorum(prepared_signers(body, n))
            and all(
                is_byzantine(r) or prepares(r, earlier, n, d) or pre_prepares(r, earlier, n, d)
                for r in members[prepared_signers(body, n)]
            )
            for n, earlier, d in carries[body]
        )
    )


def is_carried(m, n, v, d):
    return any(carries(view_change_of(m, r), n, v, d) for r in members[senders(m)])


def is_valid_new_view(m, v):
    return (
        is_quorum(senders(m))
        and all(
            (is_byzantine(r) or view_changes(r, v, view_change_of(m, r)))
            and is_valid_view_change(view_change_of(m, r), v)
            and low_watermark(view_change_of(m, r)) <= min_s(m)
            for r in members[senders(m)]
        )
        and any(low_watermark(view_change_of(m, r)) == min_s(m) for r in members[senders(m)])
        # O has the slots above min-s, up to the last certificate.
        and all(n <= max_s(m) for n in Slot for w in View for d in Digest if is_carried(m, n, w, d))
        and (max_s(m) == min_s(m) or any(is_carried(m, max_s(m), w, d) for w in View for d in Digest))
        and all(any(repeats(m, n, d) for d in Digest) for n in between(min_s(m), max_s(m)))
        and all(min_s(m) < n and n <= max_s(m) and is_chosen(m, n, d) for n, d in repeats[m])
    )


def is_chosen(m, n, d):
    """The batch of the highest view with a certificate, or else the null request."""
    return any(
        is_carried(m, n, v, d) and not any(is_carried(m, n, w, other) for w in View for other in Digest if w > v)
        for v in View
    ) or (d == null_request() and not any(is_carried(m, n, v, other) for v in View for other in Digest))


# --- The lemmas that make the theorems inductive


def decisions_are_certified(r: Replica):
    """A replica decides only a batch that a quorum has committed in one view."""
    return all(
        any(is_quorum(signers) and all_committed(signers, v, n, d) for v in View for signers in Signers)
        for n, d in decided[r]
    )


def stable_checkpoints_are_certified(r: Replica):
    """A replica takes a state for stable only if a quorum has signed its root."""
    return all(
        any(is_quorum(signers) and all_checkpointed(signers, n, root) for signers in Signers) for n, root in stable[r]
    )


def commits_are_accepted(r: Replica):
    """A replica commits only a batch that it has accepted in that view and slot."""
    return all(prepares(r, v, n, d) for v, n, d in commits[r])


def certificates_hold(r: Replica):
    """The signers of each prepared certificate that a replica keeps are a quorum, and all of them have voted for its
    batch.
    """
    return all(is_quorum(signers) and all_voted(signers, v, n, d) for v, n, d, signers in certificates[r])


def commits_are_prepared(r: Replica):
    """A replica commits only a batch for which a quorum has voted in that view and slot."""
    return all(any(is_quorum(signers) and all_voted(signers, v, n, d) for signers in Signers) for v, n, d in commits[r])


def prepares_are_proposed(r: Replica):
    """If the primary is correct, a replica prepares only what that primary has proposed."""
    return all(is_byzantine(primary(v)) or pre_prepares(primary(v), v, n, d) for v, n, d in prepares[r])


def proposals_are_remembered(r: Replica):
    """A primary knows each of its fresh proposals, or it will never propose in that view again."""
    return all(
        primary(v) == r
        and not is_byzantine(r)
        and (
            any(repeats(m, n, d) for m in new_views[r, v])
            or (
                leads(r, v)
                and (proposed(r, v, n) or resigned(r, v))
                and (v == FIRST_VIEW or any(n > max_s(m) for m in new_views[r, v]))
            )
        )
        for v, n, d in pre_prepares[r]
    )


def view_change_leaves_earlier_views(r: Replica):
    """A replica that has asked for a view has left all earlier views."""
    return all(has_left(r, earlier) for v, body in view_changes[r] for earlier in below(v))


def nobody_asks_for_the_first_view(r: Replica):
    """Every view-change of a correct replica names a view after the first."""
    return all(v > FIRST_VIEW for v, body in view_changes[r])


def new_views_are_entered(r: Replica):
    """A primary signs only a new-view with which it has entered that view itself."""
    return all(entered(r, v, m) for v, m in new_views[r])


def entered_views_are_valid(r: Replica):
    """A replica enters a view only with a new-view that follows from a quorum of valid view-changes."""
    return all(is_valid_new_view(m, v) for v, m in entered[r])


def repeats_are_unique(r: Replica):
    """An accepted new-view is for a view after the first.

    It repeats at most one batch in each slot, and none above max-s.
    """
    return all(
        v > FIRST_VIEW and all(a == b and n <= max_s(m) for n, a in repeats[m] for b in repeats[m, n])
        for v, m in entered[r]
    )


def senders_have_left(r: Replica, s: Replica):
    """The view-changes in an accepted new-view come from a quorum, whose correct members have left all earlier
    views.
    """
    return all(
        is_quorum(senders(m))
        and all(has_left(s, earlier) for earlier in below(v) if members(senders(m), s) and not is_byzantine(s))
        for v, m in entered[r]
    )


def new_views_follow_commits(r: Replica, s: Replica, n: Slot, d: Digest):
    """If a correct sender has committed in the slot, the new-view allows only that batch, or one that got a vote after
    it.
    """
    return all(
        other == d
        or any(
            later > earlier and (prepares(t, later, n, d) or pre_prepares(t, later, n, d))
            for t in Replica
            for later in View
        )
        for v, m in entered[r]
        if members(senders(m), s) and not is_byzantine(s) and (repeats(m, n, d) or n > max_s(m))
        for earlier in below(v)
        for other in commits[s, earlier, n]
    )


def is_safe_at(v, n, d):
    """No earlier view has decided another batch, or ever will: each quorum has a correct replica that left without that
    commit.
    """
    return all(
        any(
            not is_byzantine(r) and not commits(r, earlier, n, other) and has_left(r, earlier) for r in members[signers]
        )
        for earlier in View
        for other in Digest
        for signers in Signers
        if earlier < v and other != d and is_quorum(signers)
    )


def new_views_allow_only_safe_batches(r: Replica, n: Slot, d: Digest):
    """If an accepted new-view allows a batch in a slot, no earlier view can ever decide another batch there."""
    return all(is_safe_at(v, n, d) for v, m in entered[r] if repeats(m, n, d) or n > max_s(m))


def votes_are_safe(r: Replica):
    """A replica proposes or prepares a batch only if no earlier view can ever decide another batch in that slot."""
    return all(
        is_safe_at(v, n, d)
        for v in View
        for n in Slot
        for d in Digest
        if prepares(r, v, n, d) or pre_prepares(r, v, n, d)
    )


def commits_have_certificates(r: Replica):
    """A replica saves the prepared certificate with each commit."""
    return all(has_certificate(r, v, n, d) for v, n, d in commits[r])


def committed_batches_are_unrivalled(quorum: Signers, v: View, n: Slot, d: Digest):
    """Once a quorum has committed a batch, no other one is prepared in that slot, in that view or a later one."""
    return not (is_quorum(quorum) and all_committed(quorum, v, n, d)) or is_unrivalled(v, n, d)


THEOREMS = [
    agreement,
    checkpoint_agreement,
    no_conflicting_votes,
    no_conflicting_bodies,
    no_hidden_prepared,
    no_bad_view_change,
    no_bad_new_view,
    restore_keeps_decisions,
]

# The induction proves all of these together. To show that an action keeps one true, z3 gets that one and those on its
# right. It assumes them before the action, or after it if they stand higher in this table.
INVARIANTS = {
    agreement: [
        decisions_are_certified,
        commits_are_prepared,
        commits_are_accepted,
        votes_are_safe,
        no_conflicting_votes,
    ],
    checkpoint_agreement: [stable_checkpoints_are_certified, no_conflicting_bodies],
    no_conflicting_votes: [
        commits_are_accepted,
        prepares_are_proposed,
        proposals_are_remembered,
        no_conflicting_bodies,
        new_views_are_entered,
        repeats_are_unique,
    ],
    no_conflicting_bodies: [],
    no_hidden_prepared: [view_change_leaves_earlier_views],
    no_bad_view_change: [certificates_hold],
    no_bad_new_view: [entered_views_are_valid],
    decisions_are_certified: [],
    stable_checkpoints_are_certified: [],
    commits_are_accepted: [],
    certificates_hold: [],
    commits_are_prepared: [],
    prepares_are_proposed: [],
    proposals_are_remembered: [],
    view_change_leaves_earlier_views: [],
    nobody_asks_for_the_first_view: [],
    new_views_are_entered: [],
    entered_views_are_valid: [no_bad_view_change],
    repeats_are_unique: [no_conflicting_votes, nobody_asks_for_the_first_view],
    senders_have_left: [view_change_leaves_earlier_views],
    new_views_follow_commits: [senders_have_left, no_hidden_prepared, commits_are_prepared, no_conflicting_votes],
    new_views_allow_only_safe_batches: [senders_have_left, new_views_follow_commits, votes_are_safe],
    votes_are_safe: [new_views_are_entered, new_views_allow_only_safe_batches],
    commits_have_certificates: [],
    committed_batches_are_unrivalled: [votes_are_safe, no_conflicting_votes],
    restore_keeps_decisions: [decisions_are_certified, commits_have_certificates, committed_batches_are_unrivalled],
}

# z3 gets lost among guards that an invariant does not need, and a proof with fewer guards holds all the more. So it
# gets the guards that this action has for this theorem only with the invariants on the right.
GUARDS_ONLY_FOR = {(enter_view, no_bad_new_view): [entered_views_are_valid]}

# --- Runs that must exist. Without them, the theorems might hold only because nothing can happen.


def a_decision(r: Replica, n: Slot, d: Digest):
    """A correct primary gets a batch decided."""
    return (
        decided(r, n, d)
        and pre_prepares(primary(FIRST_VIEW), FIRST_VIEW, n, d)
        and not any(True for a in Replica for v, body in view_changes[a])
    )


def a_repeated_decision(r: Replica, v: View, n: Slot, d: Digest):
    """A primary proposes and restarts. The next view repeats its batch, and commits it."""
    return (
        pre_prepares(primary(FIRST_VIEW), FIRST_VIEW, n, d)
        and resigned(primary(FIRST_VIEW), FIRST_VIEW)
        and d != null_request()
        and any(repeats(m, n, d) for m in new_views[primary(v), v])
        and commits(r, v, n, d)
        and decided(r, n, d)
    )


def a_decision_that_one_survivor_lacks(r: Replica, s: Replica, n: Slot, d: Digest):
    """So a restore needs more than n - q survivors, and a liar, who can hide its certificate, does not count."""
    return decided(r, n, d) and not is_byzantine(s) and not any(has_certificate(s, v, n, d) for v in View)


WITNESSES = [a_decision, a_repeated_decision, a_decision_that_one_survivor_lacks]


def two_decisions(a: Replica, b: Replica, n: Slot):
    """Two buyers get one suite. A group in which two quorums share only liars can reach this."""
    return (
        n > BASE
        and a != b
        and any(
            first != second
            and first != null_request()
            and second != null_request()
            and decided(a, n, first)
            and decided(b, n, second)
            for first in commits[a, FIRST_VIEW, n]
            for second in commits[b, FIRST_VIEW, n]
        )
    )

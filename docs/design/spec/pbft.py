"""One configuration of Breakwater's PBFT (Castro and Liskov, OSDI '99, sections 4.2 to 4.4), as far as safety needs it.

Any correct replica may take any action whose guards hold, at any time. Timers, batching and retransmission only
choose among these actions, so they do not appear. A guard is here only if a theorem of theorems.py fails without it.
That is `agreement`, unless the guard names another.

Two choices keep the model small. A message that was ever signed stays available to all, so the network needs no state:
it may lose, repeat, reorder and forward anything. And a Byzantine replica has signed every message that exists, so it
needs no actions. It cannot sign for a correct replica, and no two things have the same digest.
"""

from language import Function, Relation, Sort, State, action, below, between, require

Replica = Sort("Replica")
Signers = Sort("Signers")  # a set of replicas
View = Sort("View", least="FIRST_VIEW")
Slot = Sort("Slot", least="BASE")  # a sequence number; the configuration begins after BASE
Digest = Sort("Digest")  # of a batch, or of a state
ViewChange = Sort("ViewChange")  # the body of such a message
NewView = Sort("NewView")
FIRST_VIEW = BASE = 0

# --- The group

is_byzantine = Relation(Replica)
members = Relation(Signers, Replica)
is_quorum = Relation(Signers)
primary = Function(View, Replica)
null_request = Function(Digest)
is_in_window = Relation(Slot, Slot)  # (h, n): n is at most h + L, for a log window of any length L


def quorums_intersect(a: Signers, b: Signers):
    """The only assumption: two quorums share a correct replica."""
    return not (is_quorum(a) and is_quorum(b)) or any(members(b, r) and not is_byzantine(r) for r in members[a])


# --- What the bodies of messages say. A liar may make up any body.

low_watermark = Function(ViewChange, Slot)  # h
stable_root = Function(ViewChange, Digest)  # and the set C, which proves h
stable_signers = Function(ViewChange, Signers)
carries = Relation(ViewChange, Slot, View, Digest)  # the set P of prepared certificates
prepared_signers = Function(ViewChange, Slot, Signers)

senders = Function(NewView, Signers)  # the set V
view_change_of = Function(NewView, Replica, ViewChange)
min_s = Function(NewView, Slot)
max_s = Function(NewView, Slot)
repeats = Relation(NewView, Slot, Digest)  # the set O of pre-prepares

# --- What correct replicas have signed

# All but a fresh pre-prepare is on disk before it is sent, so no restart forgets it.

pre_prepares = State(Replica, View, Slot, Digest)
prepares = State(Replica, View, Slot, Digest)
commits = State(Replica, View, Slot, Digest)
checkpoints = State(Replica, Slot, Digest)
view_changes = State(Replica, View, ViewChange)
new_views = State(Replica, View, NewView)

# --- What else is on a replica's disk

certificates = State(Replica, View, Slot, Digest, Signers)  # prepared certificates
has_left = State(Replica, View)
entered = State(Replica, View, NewView)
leads = State(Replica, View)
decided = State(Replica, Slot, Digest)
stable = State(Replica, Slot, Digest)

# --- What is only in its memory

proposed = State(Replica, View, Slot)
resigned = State(Replica, View)  # a restart derives this from `leads`


def all_voted(signers, v, n, d):
    """With a quorum, this is a prepared certificate. The primary's pre-prepare stands for its prepare."""
    return all(is_byzantine(r) or prepares(r, v, n, d) or pre_prepares(r, v, n, d) for r in members[signers])


def all_committed(signers, v, n, d):
    return all(is_byzantine(r) or commits(r, v, n, d) for r in members[signers])


def all_checkpointed(signers, n, root):
    return all(is_byzantine(r) or checkpoints(r, n, root) for r in members[signers])


# --- The normal case (section 4.2)


@action("Voter::record_view")
def record_view(r: Replica, v: View):
    """The store says that this replica is in view v. That matters only if it leads v."""
    leads.add(r, v)


@action("Voter::propose")
def propose(r: Replica, v: View, n: Slot, d: Digest):
    """Unlike in the paper, the proposal leaves before it is on disk."""
    require("it is the primary", primary(v) == r, "no_conflicting_votes")
    require("its store says that it leads", leads(r, v), "no_conflicting_votes")
    require("it has not restarted since", not resigned(r, v), "no_conflicting_votes")
    require("it has not proposed for this slot", not proposed(r, v, n), "no_conflicting_votes")
    require(
        "the slot is above its new-view",
        v == FIRST_VIEW or any(n > max_s(m) for m in new_views[r, v]),
        "no_conflicting_votes",
    )
    proposed.add(r, v, n)
    pre_prepares.add(r, v, n, d)


@action("Voter::restart")
def restart(r: Replica):
    """It no longer knows what it has proposed."""
    proposed.forget(r)
    for v in leads[r]:
        resigned.add(r, v)


@action("Voter::prepare")
def prepare(r: Replica, v: View, n: Slot, d: Digest):
    """It accepts a pre-prepare. The model counts that as a prepare, also where the code sends none."""
    require(
        "the primary has signed it",
        is_byzantine(primary(v)) or pre_prepares(primary(v), v, n, d),
        "no_conflicting_votes",
    )
    require("it has accepted no other batch", all(other == d for other in prepares[r, v, n]))
    require(
        "its new-view allows the batch", v == FIRST_VIEW or any(repeats(m, n, d) or n > max_s(m) for m in entered[r, v])
    )
    prepares.add(r, v, n, d)


@action("Voter::commit")
def commit(r: Replica, v: View, n: Slot, d: Digest, signers: Signers):
    """prepared(m, v, n) has become true."""
    require("it has accepted the batch", prepares(r, v, n, d), "no_conflicting_votes")
    require("the voters are a quorum", is_quorum(signers), "no_bad_view_change")
    require("all of them voted for it", all_voted(signers, v, n, d), "no_bad_view_change")
    require("it has not left the view", not has_left(r, v))
    certificates.add(r, v, n, d, signers)
    commits.add(r, v, n, d)


@action("NormalCase::decide")
def decide(r: Replica, v: View, n: Slot, d: Digest, signers: Signers):
    """Unlike in the paper, a commit certificate of any view is enough. A learner decides in the same way."""
    require("the voters are a quorum", is_quorum(signers))
    require("all of them committed it", all_committed(signers, v, n, d))
    decided.add(r, n, d)


# --- Checkpoints (section 4.3). The model does not execute, so it does not say which root is right.


@action("Voter::checkpoint")
def checkpoint(r: Replica, n: Slot, root: Digest):
    require("it has signed no other root", all(other == root for other in checkpoints[r, n]), "no_conflicting_bodies")
    checkpoints.add(r, n, root)


@action("Checkpoints::make_stable")
def make_stable(r: Replica, n: Slot, root: Digest, signers: Signers):
    require("the voters are a quorum", is_quorum(signers), "checkpoint_agreement")
    require("all of them signed that root", all_checkpointed(signers, n, root), "checkpoint_agreement")
    stable.add(r, n, root)


# --- The view change (section 4.4)


def proves_low_watermark(body):
    return low_watermark(body) == BASE or (
        is_quorum(stable_signers(body))
        and all_checkpointed(stable_signers(body), low_watermark(body), stable_root(body))
    )


def proves_certificates(body):
    return all(
        is_quorum(prepared_signers(body, n)) and all_voted(prepared_signers(body, n), v, n, d)
        for n, v, d in carries[body]
    )


def is_well_formed(body, v):
    """P has at most one certificate for each slot. It is from an earlier view, and lies between the watermarks."""
    return all(
        earlier < v
        and n > low_watermark(body)
        and is_in_window(low_watermark(body), n)
        and all(other == earlier and batch == d for other, batch in carries[body, n])
        for n, earlier, d in carries[body]
    )


def hides(body, v, n):
    """After a commit at (v, n), every later view-change must carry a certificate for n from view v or later,
    unless n <= h.
    """
    return n > low_watermark(body) and not any(carried >= v for carried, d in carries[body, n])


@action("Voter::ask_for_view")
def ask_for_view(r: Replica, v: View, body: ViewChange):
    require("the view is not the first", v > FIRST_VIEW, "no_bad_view_change")
    require(
        "it has signed no other view-change",
        all(other == body for other in view_changes[r, v]),
        "no_conflicting_bodies",
    )
    require("its low watermark is stable", proves_low_watermark(body), "no_bad_view_change")
    require(
        "it carries only its own certificates",
        all(certificates(r, earlier, n, d, prepared_signers(body, n)) for n, earlier, d in carries[body]),
        "no_bad_view_change",
    )
    require("it is well formed", is_well_formed(body, v), "no_bad_view_change")
    require("it hides no commit", not any(earlier < v and hides(body, earlier, n) for earlier, n, d in commits[r]))
    view_changes.add(r, v, body)
    for earlier in below(v):
        has_left.add(r, earlier)


def all_asked(m, v):
    return all(is_byzantine(r) or view_changes(r, v, view_change_of(m, r)) for r in members[senders(m)])


def all_watermarks_hold(m):
    return all(proves_low_watermark(view_change_of(m, r)) for r in members[senders(m)])


def all_certificates_hold(m):
    return all(proves_certificates(view_change_of(m, r)) for r in members[senders(m)])


def all_are_well_formed(m, v):
    return all(is_well_formed(view_change_of(m, r), v) for r in members[senders(m)])


def begins_at_a_checkpoint(m):
    return any(low_watermark(view_change_of(m, r)) == min_s(m) for r in members[senders(m)])


def ends_at_a_certificate(m):
    return max_s(m) == min_s(m) or any(
        True for r in members[senders(m)] for v, d in carries[view_change_of(m, r), max_s(m)]
    )


def begins_above_checkpoints(m):
    return (
        all(low_watermark(view_change_of(m, r)) <= min_s(m) for r in members[senders(m)])
        and min_s(m) <= max_s(m)
        and all(min_s(m) < n and n <= max_s(m) for n, d in repeats[m])
    )


def covers_certificates(m):
    return all(n <= max_s(m) for r in members[senders(m)] for n, v, d in carries[view_change_of(m, r)])


def has_no_gap(m):
    return all(any(True for d in repeats[m, n]) for n in between(min_s(m), max_s(m)))


def is_highest(m, n, v):
    return all(other <= v for r in members[senders(m)] for other, d in carries[view_change_of(m, r), n])


def repeats_highest(m):
    return all(
        any(
            carried == d and is_highest(m, n, v)
            for r in members[senders(m)]
            for v, carried in carries[view_change_of(m, r), n]
        )
        or (
            d == null_request()
            and not any(True for r in members[senders(m)] for v, carried in carries[view_change_of(m, r), n])
        )
        for n, d in repeats[m]
    )


@action("Voter::enter_view")
def enter_view(r: Replica, v: View, m: NewView):
    """It checks a new-view, its own or the primary's. A lying primary may give each backup another one."""
    require("V has a quorum", is_quorum(senders(m)))
    require("all of V asked for this view", all_asked(m, v))
    require("the certificates in V hold", all_certificates_hold(m))
    require("the low watermarks in V are stable", all_watermarks_hold(m), "no_bad_new_view")
    require("the view-changes in V are well formed", all_are_well_formed(m, v), "no_bad_new_view")
    require("min-s is a low watermark in V", begins_at_a_checkpoint(m), "no_bad_new_view")
    require("max-s is min-s or has a certificate in V", ends_at_a_certificate(m), "no_bad_new_view")
    require("O lies above every checkpoint in V", begins_above_checkpoints(m))
    require("O reaches every certificate in V", covers_certificates(m))
    require("O has no gap", has_no_gap(m), "no_bad_new_view")
    require("O repeats the certificate of the highest view", repeats_highest(m))
    entered.add(r, v, m)


@action("Voter::send_new_view")
def send_new_view(r: Replica, v: View, m: NewView):
    require("it is the primary", primary(v) == r, "no_conflicting_votes")
    require("it has checked the new-view", entered(r, v, m), "no_bad_new_view")
    require("it has signed no other new-view", all(other == m for other in new_views[r, v]), "no_conflicting_bodies")
    new_views.add(r, v, m)
    for n, d in repeats[m]:
        pre_prepares.add(r, v, n, d)

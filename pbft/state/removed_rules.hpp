// Switches for the lab's mutants that remove a rule of PBFT (docs/use/scenarios.md, "Remove a rule"). The code that
// makes a certificate and the code that checks it must ask the same function. Without a mutant, each returns true.
#pragma once

namespace breakwater::pbft {

// If false, nobody sends a prepare. The pre-prepare alone makes a slot prepared, and is its certificate.
bool has_prepare_phase();
// If false, nobody sends a commit. A slot is decided when it is prepared, and its prepares are the proof of that.
bool has_commit_phase();
// If false, a certificate may name a signer several times.
bool counts_each_voter_once();
// If false, a view-change has no prepared certificates, so a commit does not promise to show one.
bool view_change_carries_p();
// If false, a correct replica may contradict itself after a restart, so two of its statements prove no lie.
bool remembers_view();

// If true, a replica refuses a later view's proposal of another batch for a decided slot; PBFT's rules make that
// impossible. The paper has no such check, and it would hide the harm of a removed rule, so it is then off.
bool later_views_keep_decisions();

}  // namespace breakwater::pbft

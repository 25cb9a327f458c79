// The last slots, each with its votes.
import { byId, colourOf, counted, html, number, primaryOf, show } from "dashboard/dom.js";

const SHOWN = 7;

// The event whose key most replicas have reported, if at least `min` have.
function mostReported(events, keyOf, min = 1) {
  const count = (event) => new Set(events.filter((other) => keyOf(other) === keyOf(event)).map((other) => other.replica)).size;
  return events.filter((event) => count(event) >= min).sort((a, b) => count(b) - count(a))[0];
}

// A liar can invent slots. So only one slot is shown on the leader's word alone.
function slotsToShow(model) {
  const told = new Map(), reached = model.believed("executed"), { leader, witnesses } = model;
  for (const reporter of model.reporters.values()) {
    for (const [slot, slotRecord] of reporter.slots) told.set(slot, [...(told.get(slot) ?? []), { id: reporter.id, ...slotRecord }]);
  }
  const slots = [...told].sort(([a], [b]) => a - b);
  const next = slots.find(([slot, reporters]) => slot > reached && reporters.length < witnesses && reporters.some((t) => t.id === leader && t.proposed));
  return slots.filter((entry) => entry[1].length >= witnesses || entry === next).slice(-SHOWN);
}

// Votes for the same thing fill the column from below. A vote for something else does not count.
function column(model, name, votes, digest, group, turn) {
  const voters = (matches) => [...new Set(votes.filter((vote) => (!vote.digest || vote.digest === digest) === matches).map((vote) => vote.replica))];
  const cast = voters(true), others = voters(false).filter((id) => !cast.includes(id));
  const cell = (_, at) => {
    const style = `--turn: ${turn + at}; `, other = others[group.members.length - 1 - at];
    if (at < cast.length) return html("li", { class: "vote cast", style: style + colourOf(cast[at], model.isLiar(cast[at])) }, cast[at]);
    return other === undefined ? html("li", { class: "vote" }) : html("li", { class: "vote other", style }, `≠ ${other}`);
  };
  const label = `${name}: ${counted(cast.length, "vote")}` + (others.length > 0 ? `, and ${others.length} for something else` : "");
  return html("div", { class: "phase", role: "img", "aria-label": label }, html("ol", {}, group.members.map(cell)), html("p", {}, name));
}

// A new view repeats votes on slots that are decided already. So this shows the view with the most voters.
function viewToShow(votes) {
  const voters = (view, fits) => new Set(votes.filter((vote) => vote.view === view && fits(vote)).map((vote) => vote.replica)).size;
  const weight = (view) => 100 * voters(view, (vote) => vote.phase === "commit") + voters(view, () => true);
  return [...new Set(votes.map((vote) => vote.view))].sort((a, b) => weight(b) - weight(a) || b - a)[0];
}

function drawSlot(model, [slot, reporters]) {
  const group = [...model.groups.values()].findLast((g) => g.base < slot) ?? model.group, n = group.members.length;
  const all = reporters.filter(({ id }) => group.members.includes(id)).flatMap((reporter) => reporter.votes).sort((a, b) => a.n - b.n);
  const view = viewToShow(all), votes = all.filter((vote) => vote.view === view), { witnesses } = model;
  const executed = mostReported(reporters.map((reporter) => reporter.executed).filter(Boolean), (e) => e.digest + e.what.join(), witnesses);
  const digest = executed?.digest ?? mostReported(votes.filter((vote) => vote.digest), (vote) => vote.digest)?.digest;
  const primary = primaryOf(group, view);
  const content = executed ?? votes.find((v) => v.type === "proposed" && v.digest === digest && (group.engine === "raft" || v.replica === primary));
  const isDecided = slot <= model.believed("executed") || reporters.filter((reporter) => reporter.isDecided).length >= witnesses;
  const phases = group.engine === "raft" ? ["store"] : ["prepare", "commit"];
  const inPhase = (name) => votes.filter((vote) => vote.phase === name || (vote.phase === "proposal" && name !== "commit"));
  const what = content?.commands === 0 ? "nothing" : content?.what[0]?.slice(0, 90);
  return html("li", { class: "slot", style: `--quorum: ${group.quorum}; --cell: ${Math.max(22, Math.round(120 / n))}px; --turn: ${phases.length * n}` },
    html("h3", {}, `Slot ${number(slot)}`),
    html("p", { class: isDecided ? "state good" : "state" }, isDecided ? "✓ decided" : "voting",
      isDecided && new Set(inPhase(phases.at(-1)).map((vote) => vote.replica)).size < group.quorum && html("small", {}, " (votes unseen)")),
    html("div", { class: "phases" }, phases.map((name, at) => column(model, name, inPhase(name), digest, group, at * n))),
    html("p", { class: "what" }, what, content?.commands > 1 && html("small", {}, `and ${number(content.commands - 1)} more`)));
}

export function drawSlots(model) {
  const slots = slotsToShow(model), { quorum, members } = model.group;
  show(byId("slots-hint"), model.isSigned
    ? "the primary proposes; all vote twice: “I saw this” (prepare), then “enough of us saw it” (commit)"
    : "the leader proposes, and the others store whatever it says");
  byId("no-slots").hidden = slots.length > 0;
  show(byId("slots"), slots.map((slot) => drawSlot(model, slot)));
  show(byId("slots-legend"), slots.length > 0 &&
    [html("i"), html("b", {}, `${quorum} of ${members.length} are enough.`), " Each box is one replica's vote."]);
}

// The evidence of a lie, and what the same lie does to the other kind of group.
import { byId, clock, counted, html, number, replicas, show } from "dashboard/dom.js";

const WHY = {
  hidden_prepared: "It voted to commit a slot, and then hid that vote when the leader changed.",
  forged_request: "It proposed a request that its client never signed.",
  bad_view_change: "It asked for a new leader with false proofs.",
  bad_new_view: "It began to lead with a list of slots that does not follow from the votes.",
};
const CHECKED = {
  valid: (who) => `✓ Signed by ${who}. Your browser just checked it. `,
  "no key": (who) => `Signed by ${who}. This recording has no real keys, so your browser cannot check it. `,
  "no Ed25519": (who) => `Said to be signed by ${who}. Your browser cannot check that here: it needs Ed25519, and localhost or HTTPS. `,
};

// A signature covers only the digest. Its content comes from the reports of the replicas that received it.
function heardOf(model, lie, statement) {
  const isIt = (heard) => heard.digest === statement.digest.slice(0, 12);
  const hearers = [...model.reporters.values()].filter((reporter) => reporter.id !== lie.accused && reporter.heard.some(isIt));
  const contents = hearers.map((reporter) => reporter.heard.find(isIt)), agree = new Set(contents.map((c) => c.what.join())).size === 1;
  return { ids: hearers.map((reporter) => reporter.id), content: agree ? contents[0] : undefined };
}

// The words for each of two proposals, chosen so that they show a difference.
function differenceOf(contents) {
  const [a, b] = contents;
  if (!a || !b) return contents.map((c) => c && { said: c.what[0], detail: c.commands > 1 ? `and ${number(c.commands - 1)} more` : "" });
  const at = [0, 1, 2, 3].find((place) => a.what[place] !== b.what[place]);
  return contents.map((c) => {
    const isSwapped = c.commands === 2 && a.what[0] === b.what[1] && a.what[1] === b.what[0];
    if (at !== undefined && isSwapped) return { said: `${c.what[0]} first`, detail: `second: ${c.what[1]}` };
    if (at !== undefined) return { said: c.what[at] ?? "Nothing", detail: `command ${at + 1} of ${c.commands}` };
    if (a.commands !== b.commands) return { said: counted(c.commands, "command"), detail: `the first: ${c.what[0]}` };
    if (a.stamp_us === b.stamp_us) return { said: c.what[0], detail: "and other commands, which differ" };
    return { said: `The time is ${clock(Number(c.stamp_us.slice(0, -3)))}.${c.stamp_us.slice(-6)}`, detail: `for: ${c.what[0]}` };
  });
}

function statementCard(statement, ids, words) {
  const place = statement.kind.includes("view") ? `view ${statement.view}` : `slot ${statement.slot}`;
  return html("div", { class: "card" },
    html("p", {}, `Its ${statement.kind} for ${place}`, ids.length > 0 && `, told to ${replicas(ids)}`),
    html("p", { class: "said" }, words?.said?.slice(0, 160) ?? `Digest ${statement.digest.slice(0, 8)}`),
    html("p", { class: "detail" }, words?.detail && words.detail.slice(0, 160) + " · ", "digest ", html("code", {}, statement.digest.slice(0, 12))),
    html("p", { class: statement.checked === "valid" ? "signature good" : "signature" },
      CHECKED[statement.checked](`replica ${statement.signer}`), html("code", {}, statement.signature.slice(0, 8) + "…")));
}

function drawLie(model, lie) {
  const { statements } = lie.event.proof, heard = statements.map((statement) => heardOf(model, lie, statement));
  const words = differenceOf(heard.map(({ content }) => content));
  const cards = statements.map((statement, at) => statementCard(statement, heard[at].ids, words[at]));
  const { areInConflict, isProof } = lie.event.proof, finders = replicas(lie.matchingReports.map((report) => report.replica));
  const why = areInConflict
    ? "An honest replica never signs both" + (isProof ? `, and nobody else has the key of replica ${lie.accused}. So this is proof.` : ".")
    : `${WHY[lie.event.kind]} That is the word of ${finders}: your browser cannot check it. “breakwater audit” writes the whole proof.`;
  const between = areInConflict ? html("div", { class: "unequal", role: "img", "aria-label": "contradicts" }, "≠") : html("div");
  const ended = lie.group !== model.group ? ` That was in configuration ${lie.group.configuration}; its keys may have been stolen since.` : "";
  return [
    html("div", { class: cards[1] ? "lie" : "lie alone" }, cards[0],
      cards[1] && [between, cards[1]]),
    html("p", { class: "why" }, why + ended),
  ];
}

function counter(id, title, count, words) {
  return html("div", { class: "card", id }, html("p", {}, ...title),
    html("p", { class: count === null ? "big" : count > 0 ? "big bad" : "big good" }, count === null ? "–" : number(count)), html("p", {}, words));
}

function drawContrast(model) {
  const { audit, contrast, isSigned } = model;
  if (!contrast && !(audit?.sold_twice > 0)) return [];
  const kind = (signs) => (signs ? "PBFT: made for liars" : "Raft: made for crashes only");
  const sold = (count, signs) => `${count === 1 ? "suite" : "suites"} sold twice${count > 0 && !signs ? ", and nobody can prove who lied" : ""}`;
  const own = audit && (audit.verdict === "safe" || audit.sold_twice > 0) ? audit.sold_twice : null;
  const other = contrast?.state === "done" ? contrast[isSigned ? "raft" : "pbft"] : null;
  return [
    counter("sold-here", [html("b", {}, "This group"), ` (${kind(isSigned)})`], own,
      own === null ? "the audit has no count yet" : `${sold(own, isSigned)}, says the audit`),
    contrast && counter("sold-beside", [`The same lie (${contrast.strategy}) in `, html("b", {}, "a second, real group"), ` (${kind(!isSigned)})`],
      other, other !== null ? sold(other, !isSigned) : contrast.state === "running" ? "its desks are booking now …" : contrast.detail),
  ];
}

export function drawEvidence(model) {
  const [first] = model.convictions, lies = model.convictions.filter((lie) => lie.group === first.group);
  show(byId("lie-hint"), first && `what ${replicas(lies.map((lie) => lie.accused))} signed`);
  const reported = model.reportedLiars.length > 0 && "The replicas report a lie, but the gateway has not got the proof. Start it with a reader's key.";
  const unknown = model.isForked && "More replicas are faulty than this group survives, but this page has seen no signed proof. “breakwater audit” looks for it.";
  const nobody = model.isSigned ? reported || unknown || `Nobody has been caught in a lie${model.groups.size > 1 ? " in this configuration" : ""}.` : "Under Raft nothing is signed, so nobody can be caught in a lie.";
  show(byId("evidence"), first ? lies.flatMap((lie) => drawLie(model, lie)) : html("p", { class: "why" }, nobody));
  show(byId("contrast"), drawContrast(model));
}

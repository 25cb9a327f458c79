// The table of the votes that each replica holds at one moment of a diagram.
import { isFalse } from "dashboard/diagram_rows.js";
import { html, listed } from "dashboard/dom.js";
import { engineOf } from "dashboard/engines.js";

// The lines of the table: a name, and the kind of message that it counts.
const LINES = {
  ofAllToAll: [
    ["proposal", "pre-prepare"],
    ["prepares", "prepare"],
    ["commits", "commit"],
    ["view-changes", "view-change"],
  ],
  ofLeader: [
    ["entry", "append-entries"],
    ["acknowledged", "append-entries-result"],
    ["votes", "request-vote-result"],
  ],
};

// The messages that a replica has accepted in these rows, and its own true ones.
function heldBy(replica, rows) {
  const holds = ({ from, lie, copies }) =>
    (from === replica && !isFalse(lie)) ||
    copies.some(({ to, status }) => to === replica && ["arrived", "unneeded"].includes(status));
  return rows
    .filter((row) => row.type === "arrow" && holds(row))
    .map(({ message }) => message)
    .filter(({ kind, detail }) => !kind.endsWith("-result") || ["stored", "granted"].includes(detail));
}

// Only the messages of the latest view count.
function latest(messages) {
  const view = Math.max(...messages.map((message) => message.view));
  return messages.filter((message) => message.view === view);
}

function cellOf(messages, badgeOf) {
  return [...Map.groupBy(messages, ({ digest }) => digest)].map(([digest, votes]) => {
    const authors = [...new Set(votes.map(({ author }) => author))].sort((a, b) => a - b);
    return html("span", {}, badgeOf(digest), `from ${authors.join(", ")}`);
  });
}

// `drawing` is from drawInParts(), and `moment` is the index of the last row that has happened.
export function votesTable(drawing, moment) {
  const { group, log, topic } = drawing,
    { broadcastsVotes, viewWord } = engineOf(group),
    rows = drawing.rows.slice(0, moment + 1);
  const slotOf = (row) => row.message?.slot ?? row.marks?.[0].slot;
  const slot = rows.map(slotOf).findLast(Number.isInteger) || topic.slot; // a view change has slot 0
  const badgeOf = (digest) =>
    drawing.letter(digest) && html("b", { class: drawing.colour(digest) }, drawing.letter(digest));

  const columns = group.members.map((replica) => {
    const held = heldBy(replica, rows),
      votes = latest(held.filter((one) => one.slot === slot && slot > 0 && one.kind !== "reply"));
    const decision = rows
      .flatMap((row) => row.marks ?? [])
      .find((mark) => mark.replica === replica && mark.kind === "committed" && mark.slot === slot);
    const state = [
      rows.length > 0 && log.isDown(replica, rows.at(-1).t) && "down",
      votes.length > 0 && `${viewWord} ${votes[0].view}`,
    ].filter(Boolean);
    return { replica, state, decision, messages: [...votes, ...latest(held.filter((one) => one.slot === 0))] };
  });
  const line = (name, cell) =>
    html(
      "tr",
      {},
      html("th", { scope: "row" }, name),
      columns.map((column) => html("td", {}, cell(column))),
    );

  return html(
    "table",
    {},
    html(
      "tr",
      {},
      html("th", { scope: "col" }, slot > 0 ? `Slot ${slot}` : ""),
      columns.map(({ replica, state }) =>
        html("th", { scope: "col" }, `Replica ${replica} `, html("small", {}, listed(state))),
      ),
    ),
    (broadcastsVotes ? LINES.ofAllToAll : LINES.ofLeader).map(([name, kind]) =>
      line(name, ({ messages }) =>
        cellOf(
          messages.filter((message) => message.kind === kind),
          badgeOf,
        ),
      ),
    ),
    line("executed", ({ decision }) => decision && (badgeOf(decision.digest) || "yes")),
  );
}

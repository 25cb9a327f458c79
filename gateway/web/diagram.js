// Draws the message diagram of a slot or view change as one SVG, which has its own styles and legend.

import { carriedDigest, isClient, isFalse, isNull, PREPARATIONS } from "dashboard/account_events.js";
import { forkOf } from "dashboard/account_fork.js";
import { nameOfChange } from "dashboard/account_topics.js";
import { diagramOf } from "dashboard/diagram_rows.js";
import { capital, counted, listed, number, replicas, sentence, shortened, svg, uncapital } from "dashboard/dom.js";
import { engineOf } from "dashboard/engines.js";
import { refusalInWords, VIEW_CHANGE_REASONS } from "dashboard/message_log.js";
import { BATCH_COLOURS } from "dashboard/traffic.js";

const MAX_ROWS = 400,
  MAX_CLIENTS = 4,
  MIN_LANE = 56, // six of them fit on a phone
  MIN_LANE_BESIDE_GUTTER = 70,
  MIN_LANE_BESIDE_NOTES = 90,
  MAX_LANE = 190,
  PAD = 12,
  NOTES_WIDTH = 290,
  MIN_TEXT_WIDTH = 280,
  MIN_FONT_SIZE = 9,
  PAUSE_MS = 100,
  MAX_NAME = 14;
const STYLE = `
.diagram { --paper: #fff; --ink: #1d2733; --soft: #566473; --line: #c9d0d6; --bad: #b92c35;
  --good: #1b7049; --c: var(--ink);
  --b0: #1f62b8; --b1: #b35a00; --b2: #16736d; --b3: #7449b0;
  --b4: #a33f75; --b5: #4d6b1c; --b6: #6b4a2b; font: 12px system-ui, sans-serif; }
@media (prefers-color-scheme: dark) {
  .diagram:not(.saved) { --paper: #18212b; --ink: #e8edf2; --soft: #9cabba; --line: #435263;
    --bad: #ff858a; --good: #5bd19b;
    --b0: #7fb0f5; --b1: #f2b25c; --b2: #58cfc6; --b3: #c0a2f2;
    --b4: #f09bc6; --b5: #aed074; --b6: #d9c3a8; }
}
.diagram .b0 { --c: var(--b0); }
.diagram .b1 { --c: var(--b1); }
.diagram .b2 { --c: var(--b2); }
.diagram .b3 { --c: var(--b3); }
.diagram .b4 { --c: var(--b4); }
.diagram .b5 { --c: var(--b5); }
.diagram .b6 { --c: var(--b6); }
.diagram .soft { --c: var(--soft); }
.diagram .wrong { --c: var(--bad); }
.diagram .yes { --c: var(--good); }
.diagram .plain { --c: var(--ink); }
.diagram text { fill: var(--c); stroke: var(--paper); stroke-width: 5px; stroke-linejoin: round; paint-order: stroke; }
.diagram .strong { font-weight: 700; }
.diagram .middle { text-anchor: middle; }
.diagram .end { text-anchor: end; }
.diagram path { fill: none; stroke: var(--c); stroke-width: 1.5px; }
.diagram .proposal { stroke-width: 3.5px; }
.diagram .last-vote { stroke-width: 2.3px; }
.diagram .vote { stroke-width: 1.1px; }
.diagram .change { stroke-dasharray: 7 3; }
.diagram .other { stroke-dasharray: 2 3; }
.diagram .cross { stroke: var(--bad); stroke-width: 2.5px; }
.diagram .lifeline { stroke: var(--line); stroke-width: 2px; }
.diagram .rule { stroke: var(--line); stroke-width: 1px; }
.diagram .solid { fill: var(--c); stroke: var(--c); }
.diagram .hollow { fill: var(--paper); stroke: var(--c); stroke-width: 1.5px; }
.diagram .paper { fill: var(--paper); }
.diagram .tint { fill: var(--c); fill-opacity: .13; }
.diagram .inverse { fill: var(--paper); stroke: none; }
.diagram .bare { stroke: none; }`;

const STROKES = {
  "pre-prepare": "proposal",
  "append-entries": "proposal",
  prepare: "vote",
  commit: "last-vote",
  "append-entries-result": "vote",
};

const ruler = document.createElement("canvas").getContext("2d");
// Measures a text, with a margin, because a saved file may be shown in a wider font.
function widthOf(text, size = 12, isStrong = false) {
  ruler.font = `${isStrong ? 700 : 400} ${size}px system-ui, sans-serif`;
  return 1.04 * ruler.measureText(text).width;
}
// Shortens a text, and replaces control characters: a Byzantine replica may have written it, and XML forbids them.
const clean = (text) => shortened(String(text), 400).replace(/[\p{Cc}\p{Cf}\p{Cs}\p{Cn}]/gu, "\ufffd");
const text = (x, y, words, looks = "", size = 12) =>
  svg("text", { x, y, class: looks, ...(size !== 12 && { "font-size": size }) }, clean(words));
const box = (x, y, width, height, looks, rx = 6) => svg("rect", { x, y, width, height, rx, class: looks });
const elapsed = (ms) => (ms < 1000 ? `${ms} ms` : `${(ms / 1000).toFixed(ms < 10000 ? 2 : 1)} s`);

function wrap(words, width, size, isStrong) {
  const lines = [],
    pieces = new RegExp(`\\S{1,${Math.max(8, Math.floor(width / size))}}\\s*`, "gu");
  for (const piece of clean(words).match(pieces) ?? []) {
    if (lines.length > 0 && widthOf((lines.at(-1) + piece).trim(), size, isStrong) <= width)
      lines.push(lines.pop() + piece);
    else lines.push(piece);
  }
  return lines;
}

// The largest font, up to `size`, in which the words fit into `width`.
const sizeFor = (words, width, size, isStrong) =>
  Math.min(size, Math.floor((size * width) / widthOf(words, size, isStrong)));

// Names such as "buyer-11" and "buyer-12" differ at their ends, so a long one loses its beginning.
function endOfName(name, width) {
  const letters = [...name],
    endOf = (count) => (count < letters.length ? `…${letters.slice(-count).join("")}` : name);
  let count = MAX_NAME;
  while (count > 2 && sizeFor(endOf(count), width, 12, true) < MIN_FONT_SIZE) --count;
  return endOf(count);
}

// Fits a label into `width`, first by a smaller font, and then by more lines. Returns each line with its font's size.
function fitted(words, width, size, isStrong) {
  const lines = [];
  for (const word of words.match(/\S+\s*/g) ?? []) {
    const fits = lines.length > 0 && sizeFor((lines.at(-1) + word).trim(), width, size, isStrong) >= MIN_FONT_SIZE;
    lines.push(fits ? lines.pop() + word : word);
  }
  return lines.map((line) => ({ line, size: sizeFor(line.trim(), width, size, isStrong), isStrong }));
}

const arrowhead = (x, y, way, looks) =>
  svg("polygon", { points: `${x},${y} ${x - 10 * way},${y - 4.5} ${x - 10 * way},${y + 4.5}`, class: looks });
// The end of an arrow, for each status. `way` is 1 if it points to the right.
const ENDS = {
  arrived: (x, y, way) => arrowhead(x, y, way, "solid"),
  unneeded: (x, y, way) => arrowhead(x, y, way, "hollow"),
  refused: (x, y, way) => [arrowhead(x - 4 * way, y, way, "solid"), box(x - 2.5, y - 9, 5, 18, "solid wrong", 1)],
  lost: (x, y, way) => svg("path", { d: `M${x - 18 * way - 5} ${y - 5}l10 10m0 -10l-10 10`, class: "cross" }),
  unseen: (x, y, way) => text(x - 12 * way, y + 4, "?", "strong middle"),
};

// Draws one diagram from the top down. `y` is where the next element begins.
class Drawing {
  constructor(topic, diagram, context, width) {
    const clients = diagram.clients.slice(0, MAX_CLIENTS),
      half = Math.ceil(clients.length / 2);
    const ids = [...clients.slice(0, half), ...context.group.members, ...clients.slice(half)],
      rows = diagram.rows.slice(0, MAX_ROWS);
    Object.assign(this, { ...diagram, ...context, topic, rows });
    const widest = Math.max(widthOf("majority", 10), ...rows.map((row) => widthOf(this.timeOf(row), 11))),
      gutter = 8 + Math.ceil(widest); // for the times, and the names of the quorums
    const isWide = width >= 2 * PAD + gutter + NOTES_WIDTH + MIN_LANE_BESIDE_NOTES * ids.length,
      hasGutter = width >= gutter + MIN_LANE_BESIDE_GUTTER * ids.length + 2,
      left = isWide ? PAD + gutter : hasGutter ? gutter : 4;
    const lane = Math.min(
      MAX_LANE,
      Math.max(MIN_LANE, Math.floor((width - left - (isWide ? NOTES_WIDTH + PAD : 2)) / ids.length)),
    );
    const right = left + lane * ids.length,
      engine = engineOf(context.group);
    Object.assign(this, {
      decisionWord: context.run?.mutant?.name === "no-commit" ? "decided" : "committed",
      undrawnRows: diagram.rows.length - MAX_ROWS,
      ids,
      isWide,
      hasGutter,
      left,
      lane,
      right,
      engine,
      width: Math.max(width, right + 2),
      margin: Math.max(width, MIN_TEXT_WIDTH) - PAD, // where sentences end, so that only the lanes need scrolling
      y: PAD,
      parts: [],
    });
  }
  x(id) {
    return this.left + (this.ids.indexOf(id) + 0.5) * this.lane;
  }
  colour(digest) {
    return this.batches.has(digest) ? `b${this.batches.get(digest).at % BATCH_COLOURS}` : "plain";
  }
  letter(digest) {
    return this.batches.get(digest)?.letter ?? "";
  }
  nameOf(id) {
    return this.log.nameOf(id, this.topic);
  }
  // The word for a rule of the scenario file. The lab says "move".
  get ruleName() {
    return this.ruleWord ?? "rule";
  }
  labelOf({ message }) {
    const { kind, digest, detail, slot, view } = message,
      isVote = Object.hasOwn(STROKES, kind);
    return [
      `${kind.slice(0, 30)} ${this.letter(digest)}`.trim(),
      /^[a-z -]{1,20}$/.test(detail) && `: ${detail}`,
      this.slots.length > 1 && (isVote || kind === "decided-slot") && `, slot ${slot}`,
      this.views.length > 1 && (isVote || kind === "new-view") && `, ${this.engine.viewWord} ${view}`,
    ]
      .filter(Boolean)
      .join("");
  }
  // An arrow's tooltip.
  describe(row) {
    const ids = row.copies.map(({ to }) => to),
      receivers = isClient(ids[0]) ? this.nameOf(ids[0]) : replicas(ids);
    const fate = { refused: `Reason: ${row.why}. `, lost: "Lost. " }[row.status] ?? "";
    return `${capital(this.nameOf(row.from))} to ${receivers}: ${this.labelOf(row)}. ${fate}`;
  }
  add(...parts) {
    this.parts.push(...parts.flat(2));
  }
  // Returns the lines, and moves `y` below them.
  lines(words, looks = "", x = PAD, size = 12) {
    return wrap(words, this.margin - x, size, looks.includes("strong")).map((line) => {
      this.y += size + 4;
      return text(x, this.y - 4, line, `sentence ${looks}`, size);
    });
  }

  heading() {
    const { slot, view } = this.topic,
      { members, quorum } = this.group;
    const views =
      this.views.length > 0 && slot > 0
        ? `, ${this.engine.viewWord}${this.views.length > 1 ? "s" : ""} ${listed(this.views.slice(0, 8))}`
        : "";
    const slots = `Slot${this.slots.length > 1 ? "s" : ""} ${listed(this.slots.map(number))}`;
    this.title = slot > 0 ? slots + views : this.topic.parts ? "Nothing is proposed" : this.changeTitle(view);
    this.add(this.lines(this.title, "strong", PAD, 17));
    const setting = `${this.engine.title} with ${members.length} replicas. A ${this.engine.quorumWord} is ${quorum}.`;
    const mutant = this.run?.mutant ? ` Here ${this.run.mutant.summary}.` : "";
    this.add(this.lines(`${setting}${mutant} Time runs down.`, "soft"));
    const captions = new Map(); // for each caption, the letter of the first batch with it
    for (const batch of [...this.batches.values()].slice(0, 8)) {
      const { digest, letter, asked, executed, executors, decidedBy, falseVoters } = batch;
      const told = ({ what, commands }, joint) =>
        what.map(uncapital).join(joint) +
        (commands > what.length ? `. The batch has ${counted(commands - what.length, "more command")}` : "");
      const content = isNull(digest)
        ? "An empty slot"
        : asked
          ? capital(told(asked, ", then "))
          : falseVoters.length > 0
            ? `${capital(replicas(falseVoters))} voted for digest ${digest}, which nobody proposed`
            : `Batch ${digest}`;
      const twin = captions.get(content);
      if (!twin) captions.set(content, letter);
      const caption = twin
        ? `${content}. It is not batch ${twin}: it has another time, or other requests (${digest})`
        : content;
      // A batch that only repeats earlier requests has no outcomes, and its event lists the commands.
      const hasOutcomes = executed?.what.length > 0 && String(executed.what) !== String(asked?.what);
      const outcome = hasOutcomes ? `: ${told(executed, "; ")}` : "";
      const fate =
        executors.length > 0
          ? `${capital(replicas(executors))} executed it${outcome}.`
          : decidedBy.length > 0
            ? `${capital(replicas(decidedBy))} decided it.`
            : "No replica reports that it executed this.";
      this.y += 8;
      this.add(
        svg(
          "g",
          { class: this.colour(digest) },
          box(PAD, this.y, 22, 18, "solid", 5),
          text(PAD + 11, this.y + 13, letter, "strong middle inverse"),
          this.lines(`${caption}.`, "strong", PAD + 30, 13),
          this.lines(fate, "soft", PAD + 30),
        ),
      );
    }
    this.y += 14;
  }
  changeTitle(view) {
    return `The ${nameOfChange(this.group, view)}`;
  }

  lanes() {
    for (const id of this.ids) {
      const isByzantine = (this.liarsIn?.(this.topic) ?? this.byzantine).includes(id) || this.falseSenders.includes(id),
        x = this.x(id);
      const name = this.nameOf(id),
        title = isClient(id) ? endOfName(name, this.lane - 4) : capital(name);
      const role = [
        isByzantine && "Byzantine",
        this.log.isDown(id, this.rows.find(({ type }) => type === "arrow")?.t)
          ? "down"
          : this.proposers[0] === id && this.engine.leaderWord,
        isClient(id) && (name === id ? "a client" : `at ${id}`),
      ].filter(Boolean);
      this.add(
        svg(
          "g",
          { class: isByzantine ? "wrong" : isClient(id) ? "yes client" : "plain" },
          box(x - this.lane / 2 + 2, this.y, this.lane - 4, this.lane < 140 ? 48 : 36, "tint"),
          text(x, this.y + 15, title, "strong middle bare", sizeFor(title, this.lane - 4, 12, true)),
          (this.lane < 140 ? role : [role.join(" ")]).map((word, at) =>
            text(x, this.y + 29 + 13 * at, word, "middle bare", sizeFor(word, this.lane - 2, 11)),
          ),
        ),
      );
    }
    this.y += this.lane < 140 ? 48 : 36;
  }

  // Both quorums, one above the other, under the names of the replicas.
  quorums(fork) {
    const sides = fork.sides.sort((a, b) => this.letter(a.digest).localeCompare(this.letter(b.digest))).slice(0, 4),
      // A lying leader also counts the followers that stored its other batch.
      areQuorums = sides.every(({ quorum }) => quorum.length >= this.group.quorum),
      word = areQuorums ? this.engine.quorumWord : "side";
    const shared = this.ids.filter((id) => sides.filter((side) => side.quorum.includes(id)).length > 1);
    const culprits = !this.engine.signs
      ? shared.filter((id) => this.byzantine.includes(id) || this.falseSenders.includes(id))
      : (fork.conflict?.guilty ?? this.guilty);
    const top = this.y,
      below = this.parts.length;
    this.y += 8;
    for (const { digest, quorum } of sides) {
      const xs = quorum.filter((id) => this.ids.includes(id)).map((id) => this.x(id)),
        half = Math.min(this.lane / 2 - 3, 50),
        name = `for ${this.letter(digest)}`;
      const caption = this.hasGutter
        ? [text(this.left - 4, this.y + 10, word, "end", 10), text(this.left - 4, this.y + 22, name, "strong end", 11)]
        : this.lines(`${word} ${name}`, "strong bare", this.left, 11);
      this.add(
        svg(
          "g",
          { class: `quorum ${this.colour(digest)}` },
          svg("title", {}, `The ${word} for ${this.letter(digest)}: ${listed(quorum)}`),
          caption,
          xs.length > 1 && svg("path", { d: `M${xs[0]} ${this.y + 12}H${xs.at(-1)}`, class: "proposal" }),
          xs.flatMap((x) => [
            box(x - half, this.y, 2 * half, 24, "solid"),
            text(
              x,
              this.y + 16,
              `${this.engine.broadcastsVotes ? "voted" : "stored"} ${this.letter(digest)}`,
              "strong middle inverse",
              11,
            ),
          ]),
        ),
      );
      this.y += 30;
    }
    for (const id of shared) {
      const looks = culprits.includes(id) ? "wrong" : "soft";
      this.parts.splice(
        below,
        0,
        box(this.x(id) - this.lane / 2 + 2, top + 3, this.lane - 4, this.y - top + 15, `tint ${looks}`),
      );
      this.add(
        text(
          this.x(id),
          this.y + 11,
          culprits.includes(id) ? (this.engine.signs ? "culprit" : "the liar") : "in both",
          `strong middle bare ${looks}`,
        ),
      );
    }
    const decided = sides.map((side) => `${replicas(side.deciders)} decided ${this.letter(side.digest)}`);
    const overlap = shared.length > 0 ? ` The ${word.replace(/y$/, "ie")}s overlap in ${replicas(shared)}.` : "";
    const { faults } = this.group,
      limit = culprits.length > faults && faults > 0 ? ` This group survives only ${counted(faults, "liar")}.` : "";
    const blame =
      culprits.length === 0
        ? ""
        : !this.engine.signs
          ? ` ${this.engine.title} trusts every replica and signs nothing, so no audit can prove who lied.`
          : ` Signatures convict ${replicas(culprits)}.${limit}`;
    const where = this.slots.length > 1 ? `slot ${fork.slot}` : "this slot";
    const end = this.y + 22,
      x = this.isWide ? this.right + 10 : PAD;
    this.y = this.isWide ? top : end;
    this.add(
      svg(
        "g",
        { class: "broken" },
        this.lines(`Agreement broke in ${where}.`, "strong wrong", x, 13),
        this.lines(`${capital(decided.join(", but "))}.${overlap}${blame}`, "", x),
      ),
    );
    this.y = Math.max(this.y, end) + 6;
  }

  notesOf({ message, lie, lieRule, rule, effect, status, why, late, isRepeated, isUnconfirmed, from, reason }) {
    const carried = carriedDigest(message, this.topic.slot),
      { slots, kind } = message;
    const range = slots.length === 1 ? `slot ${slots[0]}` : `slots up to ${slots.at(-1)}`;
    const what =
      carried === undefined
        ? slots.length > 0 && range
        : carried
          ? this.letter(carried) || (isNull(carried) ? "an empty slot" : "another batch")
          : "";
    const liedBy = lieRule ? `${this.ruleName} ${lieRule}` : lie,
      fault = `${effect} by ${this.ruleName} ${rule}`;
    const notes = [
      lie &&
        (isFalse(lie)
          ? [kind === "reply" ? "A lie: its own log says otherwise." : `A lie, by ${liedBy}.`, "wrong strong"]
          : [PREPARATIONS.get(lie), "wrong"]),
      status === "lost" && [`Lost: ${effect === "dropped" ? fault : why}.`, "wrong"],
      status === "refused" && [`Refused: ${refusalInWords(why)}.`, "wrong"],
      status === "unseen" && ["Not seen to arrive.", "soft"],
      rule > 0 && effect !== "dropped" && [`${capital(fault)}.`, "wrong"],
      late > 0 && [`Sent ${elapsed(late)} earlier.`, "soft"],
      isRepeated && ["Sent again.", "soft"],
      isUnconfirmed && ["Only the receiver reports it.", "soft"],
      message.author !== from && [`Passed on for replica ${message.author}.`, "soft"],
    ];
    const isFirst = !this.explained.has(`${from} ${kind} ${message.view} ${lie}`);
    this.explained.add(`${from} ${kind} ${message.view} ${lie}`);
    if (isFirst && VIEW_CHANGE_REASONS.has(reason)) notes.push([VIEW_CHANGE_REASONS.get(reason), "soft"]);
    if (isFirst && message.author === from && (what || carried === "")) {
      const nothing = `nothing for slot ${this.topic.slot}`,
        where = this.slots.length > 1 ? ` for slot ${this.topic.slot}` : "";
      notes.push([
        kind === "new-view"
          ? `It proposes ${what ? `${what}${lie || isNull(carried) ? "" : " again"}${where}` : nothing}.`
          : `It reports ${what ? `${what} as prepared${where}` : nothing}.`,
        "soft",
      ]);
    }
    return notes.filter(Boolean);
  }
  arrow(row) {
    const { message, from } = row,
      copies = row.copies.filter(({ to }) => this.ids.includes(to) && to !== from);
    if (copies.length === 0 || !this.ids.includes(from)) return;
    const y = this.y + 23,
      start = this.x(from),
      digest = carriedDigest(message, this.topic.slot) || message.digest;
    const stroke = Object.hasOwn(STROKES, message.kind)
      ? STROKES[message.kind]
      : message.slot === 0
        ? "change"
        : "other";
    const shapes = copies.map(({ to, status }) => {
      const end = this.x(to),
        way = Math.sign(end - start),
        gap = status === "lost" || status === "unseen" ? 18 : 9;
      return { end, tip: end - gap * way, head: ENDS[status](end, y, way) };
    });
    const tips = [start, ...shapes.map(({ tip }) => tip)],
      toRight = shapes.some(({ end }) => end > start);
    const label = this.labelOf(row),
      labelWidth = widthOf(label, 12, true);
    const labelX = Math.max(
      this.left,
      Math.min(toRight ? start + 13 : start - 13 - labelWidth / 1.04, this.right - labelWidth),
    );
    this.y += this.isWide ? 15 : 32;
    const notes = this.notesOf(row).flatMap(([words, looks]) =>
      this.lines(words, looks, this.isWide ? this.right + 10 : this.left),
    );
    this.y = Math.max(this.y + (notes.length > 0 && !this.isWide ? 8 : 0), y + 10);
    this.add(
      svg(
        "g",
        { class: `arrow ${row.status} ${message.detail === "accepted" ? "yes" : this.colour(digest)}` },
        svg("title", {}, clean(this.describe(row))),
        text(labelX, y - 11, label, "strong"),
        svg("path", { d: `M${Math.min(...tips)} ${y}H${Math.max(...tips)}`, class: stroke }),
        shapes.flatMap(({ head }) => head),
        svg("circle", { cx: start, cy: y, r: 8, class: isFalse(row.lie) ? "solid wrong" : "solid" }),
        text(start, y + 4, isClient(from) ? "" : from, "strong middle inverse", 11),
        notes,
      ),
    );
  }
  // Returns the two lines of text in a mark on a replica's lifeline.
  wordsOf({ type, kind, replica, digest, voters, accused, answer, outcome, reason }) {
    if (type === "convicted") return ["has proof", `against ${accused}`];
    if (type === "answered") return outcome === "answered" ? [answer, ""] : [outcome, reason.replaceAll("_", " ")];

    const names = {
      prepared: "prepared",
      committed: this.decisionWord,
      "view-change": "new primary",
      election: "elected",
    };
    const name = `${Object.hasOwn(names, kind) ? names[kind] : "?"} ${this.letter(digest)}`.trim();
    if (voters.length > 0) return [name, `by ${voters.join(voters.length > 4 ? " " : ", ")}`];
    const isFollower = !this.engine.broadcastsVotes && !this.proposers.includes(replica);
    return [name, isFollower ? `told by ${this.engine.leaderWord}` : ""];
  }
  markRow({ marks }) {
    let highest = 30;
    for (const mark of marks.filter(({ replica }) => this.ids.includes(replica))) {
      const { type, kind, replica, digest, outcome } = mark,
        [name, by = ""] = this.wordsOf(mark);
      const isProof = type === "convicted",
        isFinal = !isProof && kind !== "prepared",
        ink = `middle ${isFinal ? "inverse" : "bare"}`;
      const x = this.x(replica),
        width = Math.min(this.lane - 2, 104);
      const lines = [
          ...fitted(`${name} `, width - (this.hasGutter ? 4 : 0), 12, true),
          ...fitted(by, width - 2, 11, false),
        ],
        height = 6 + 12 * Math.max(2, lines.length),
        top = this.y + (lines.length > 1 ? 17 : 23);
      highest = Math.max(highest, height);
      this.add(
        svg(
          "g",
          { class: `mark ${isProof ? "wrong" : outcome === "accepted" ? "yes" : this.colour(digest)}` },
          svg("title", {}, clean(`${capital(this.nameOf(replica))}: `)),
          box(x - width / 2, this.y + 4, width, height, isFinal ? "solid" : "hollow"),
          lines.map(({ line, size, isStrong }, at) =>
            text(x, top + 12 * at, line, isStrong ? `strong ${ink}` : ink, size),
          ),
        ),
      );
    }
    this.y += highest + 7;
  }
  divider(words, looks) {
    this.y += 8;
    const top = this.y,
      lines = this.lines(words, `${looks} bare`, this.left + 6);
    this.y += 4;
    this.add(
      box(this.left, top - 2, this.width - PAD - this.left, this.y - top + 2, "paper", 4),
      box(this.left, top - 2, this.width - PAD - this.left, this.y - top + 2, "tint soft", 4),
      lines,
    );
    this.y += 2;
  }

  // A row's time: from the scenario's start in a whole run, as in its file; otherwise from the first row.
  timeOf({ t }) {
    return this.topic.parts ? `${number(t - this.run.began)} ms` : elapsed(t - this.rows[0].t);
  }
  body() {
    const below = this.parts.length,
      lifelines = this.ids.map(() => "");
    let before = null;
    this.explained = new Set();
    for (const [index, row] of this.rows.entries()) {
      const top = this.y;
      if (before !== null && row.t - before >= PAUSE_MS) {
        this.y += 24;
        const pause = `· · · ${elapsed(row.t - before)} later · · ·`;
        this.add(text((this.left + Math.min(this.right, this.margin)) / 2, this.y - 6, pause, "soft middle"));
      }
      const isDifference = this.differences?.get(this.topic.key) === index;
      if (isDifference) this.divider("The two runs first differ here.", "strong wrong difference");
      const rowTop = this.y;

      const time = this.timeOf(row),
        isTimed = row.type === "arrow" || row.type === "marks";
      if (isTimed && time !== this.lastTime) {
        this.lastTime = time;
        this.add(
          this.hasGutter
            ? text(this.left - 4, this.y + 26, time, "soft end", 11)
            : this.lines(time, "soft", this.left, 11),
        );
      }
      if (row.endsRules) this.divider(`The ${this.ruleName}s end, and liveness is checked.`, "plain");
      else if (row.type === "note") this.divider(sentence(row.text), "plain");
      else if (row.type !== "change") row.type === "arrow" ? this.arrow(row) : this.markRow(row);
      else if (row.view !== this.topic.view || this.topic.slot > 0) this.divider(this.changeTitle(row.view), "strong");
      if (isDifference) this.add(box(this.left, rowTop, this.width - PAD - this.left, this.y - rowTop, "tint wrong"));

      for (const [at, id] of this.ids.entries()) {
        if (!this.log.isDown(id, row.t)) lifelines[at] += `M${this.x(id)} ${top}V${this.y}`;
      }
      before = row.t;
    }
    this.parts.splice(below, 0, ...lifelines.map((d) => svg("path", { d, class: "lifeline" })));
    if (this.undrawnRows > 0) this.divider(`${number(this.undrawnRows)} more rows are not drawn.`, "plain");
  }

  legend() {
    const arrow =
      (status, stroke = "") =>
      (x, y) => [
        svg("path", { d: `M${x} ${y}h${status === "lost" || status === "unseen" ? 12 : 21}`, class: stroke }),
        ENDS[status](x + 30, y, 1),
      ];
    const arrows = this.rows.filter((row) => row.type === "arrow"),
      has = (status) => arrows.some((row) => row.copies.some((copy) => copy.status === status));
    const marks = this.rows.flatMap((row) => row.marks ?? []),
      hasMark = (...kinds) => marks.some((mark) => kinds.includes(mark.kind));
    const entries = [
      [has("arrived"), arrow("arrived"), "arrived; the circle is the sender"],
      [has("unneeded"), arrow("unneeded"), "arrived, but was not needed any more"],
      [has("refused"), arrow("refused"), "refused; drawn when it arrived"],
      [has("lost"), arrow("lost"), "lost on its way"],
      [has("unseen"), arrow("unseen"), "sent, but no arrival was recorded"],
      [
        arrows.some((row) => isFalse(row.lie)),
        (x, y) => svg("circle", { cx: x + 15, cy: y, r: 7, class: "solid wrong" }),
        "the sender lies",
      ],
      [hasMark("prepared"), (x, y) => box(x, y - 7, 30, 14, "hollow", 4), "prepared: a quorum has seen this batch"],
      [
        hasMark("committed"),
        (x, y) => box(x, y - 7, 30, 14, "solid", 4),
        `${this.decisionWord}: the replica executes the batch`,
      ],
      [
        marks.some(({ type }) => type === "answered"),
        (x, y) => box(x, y - 7, 30, 14, "solid yes", 4),
        "at a client: the answer that it believes",
      ],
      [
        hasMark("view-change", "election"),
        (x, y) => box(x, y - 7, 30, 14, "solid", 4),
        hasMark("election")
          ? `elected: a ${this.engine.quorumWord} has voted for it`
          : "new primary: it has a quorum of view-changes",
      ],
      [
        this.ids.some((id) => this.rows.some((row) => this.log.isDown(id, row.t))),
        () => [],
        "No lifeline: the replica is down.",
      ],
    ].filter(([isUsed]) => isUsed);
    this.y += 12;
    this.add(svg("path", { d: `M${PAD} ${this.y}H${this.width - PAD}`, class: "rule" }));
    const column = 56 + Math.max(0, ...entries.map(([, , words]) => widthOf(words))),
      columns = Math.max(1, Math.floor((this.margin - PAD) / column));
    let top = this.y;
    entries.forEach(([, symbol, words], at) => {
      if (at % columns === 0) top = this.y + 5;
      this.y = top;
      const x = PAD + (at % columns) * column;
      this.add(svg("g", { class: "soft" }, ...[symbol(x, top + 8)].flat(2), this.lines(words, "", x + 40)));
    });
    this.y += 8;
    const undrawn = [
      (this.clients.length === 0 && "clients") || (this.clients.length > MAX_CLIENTS && "further clients"),
      "heartbeats",
      this.hidden > 0 && `${counted(this.hidden, "late or repeated message")} that changed nothing`,
    ];
    this.add(this.lines(`Not drawn: ${listed(undrawn.filter(Boolean))}.`, "soft"));
    this.y += PAD;
  }

  finish() {
    const size = { width: this.width, height: this.y };
    return svg(
      "svg",
      {
        class: "diagram",
        ...size,
        viewBox: `0 0 ${size.width} ${size.height}`,
        role: "group",
        "aria-label": `Message diagram: ${this.title}`,
      },
      svg("style", {}, STYLE),
      box(0, 0, size.width, size.height, "paper", 0),
      this.parts,
    );
  }
}

// `context` has the `log`, the `group`, the `byzantine` replicas, and the audit's `conflicts`. If `isBroken`, the
// diagram shows both quorums, and marks the `guilty`. runs.js adds more for a scenario, and the lab its `ruleWord`. The
// dashboard adds `liarsIn(topic)`, which leaves out replicas that had not yet lied. The result is at least `width`
// pixels wide.
export function drawDiagram(topic, context, width) {
  const diagram = diagramOf(context.log, topic, context.group),
    fork = context.isBroken && forkOf(diagram.messages, diagram.slots, context),
    drawing = new Drawing(topic, diagram, context, width);
  drawing.heading();
  drawing.lanes();
  if (fork) drawing.quorums(fork);
  drawing.body();
  drawing.legend();
  return drawing.finish();
}

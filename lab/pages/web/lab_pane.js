// Draws one run of the lab at one moment: the replicas and buyers, their messages, and the account of the run.
import { subjectsOf } from "dashboard/account.js";
import { isClient, isFalse, isNull, sortedIds } from "dashboard/account_events.js";
import { button, capital, html, listed, replicas, sentence, shortened, show, svg } from "dashboard/dom.js";
import { refusalInWords } from "dashboard/message_log.js";
import { headlineOf } from "dashboard/runs.js";
import { batchStyle, classOfNetwork, messageDot, PHASES, positionsOf } from "dashboard/traffic.js";

const MAX_CLIENTS = 2,
  MAX_SLOTS_IN_BOX = 2,
  RING_TOP = 27, // in percent; the clients stand above the replicas
  REPLY_TOP = 13,
  REPLY_PITCH = 8,
  REPLY_ROW = 35,
  RESTS = [0.66, 0.56, 0.46], // where the messages of one link stand still; further ones are not drawn
  RESTS_OF_CLIENTS = [0.52, 0.4];
const OF_CLIENTS = new Map([
  ["request", ["ask", "for the suite"]],
  ["reply", ["answer", "the buyers"]],
]);

const badge = (batch) => html("i", { class: "batch", style: batchStyle(batch) }, batch?.letter ?? "–");

function placesOf({ group, clients }) {
  const ring = [...positionsOf(group)].map(([id, [x, y]]) => [id, [x, RING_TOP + y * (1 - RING_TOP / 100)]]);
  return new Map([...ring, ...clients.slice(0, MAX_CLIENTS).map((id, at) => [id, [31 + 38 * at, 0]])]);
}

// The replies to one buyer stand in a row below that buyer, in the order of their senders.
function placeOfReply(reply, copies, places) {
  const row = copies.filter(({ to }) => to === reply.to).sort((a, b) => a.from - b.from),
    pitch = Math.min(REPLY_PITCH, REPLY_ROW / row.length);
  return [places.get(reply.to)[0] + pitch * (row.indexOf(reply) - (row.length - 1) / 2), REPLY_TOP];
}

// How far a replica is with a slot, or nothing if it has no proposal for it.
function progressOf(replay, replica, slot, horizon) {
  const progress = replay.progressOf(replica, slot, horizon);
  if (!progress) return null;
  const { digest, isDecided, tally } = progress,
    words = isDecided ? "decided" : tally ? `${tally.voters.length}/${tally.needed} ${tally.kind}s` : "stored";
  return html(
    "p",
    { class: isDecided ? "decided" : "" },
    replay.slots.length > 1 && `#${slot} `,
    badge(replay.batches.get(digest)),
    ` ${words}`,
  );
}

function replicaContent(replay, id, t, quorums) {
  const isDown = replay.isDown(id, t),
    leads = replay.leaderAt(t) === id && !isDown;
  const roles = [
    leads && replay.engine.leaderWord,
    replay.isLiar(id) && "liar",
    isDown ? "crashed" : replay.isCutOff(id, t) && "cut off",
  ];
  const own = quorums.filter(({ ids }) => ids.includes(id)),
    slots = replay.slots.map((slot) => progressOf(replay, id, slot, replay.horizonOf(t))).filter(Boolean);
  return {
    looks: [leads && "leads", replay.isLiar(id) && "byzantine", isDown && "down", own.length > 1 && "in-both"],
    lines: [
      html("b", {}, html("span", {}, "Replica "), id),
      html("p", { class: "role" }, roles.filter(Boolean).join(", ")),
      ...(replay.run.verdict.safe ? slots.slice(-MAX_SLOTS_IN_BOX) : slots.slice(0, MAX_SLOTS_IN_BOX)),
      html(
        "span",
        { class: "tags" },
        own.length > 1 && html("small", {}, "in both"),
        own.map(({ label, batch }) =>
          html("small", { style: batchStyle(batch) }, own.length === 1 && `${label} `, batch?.letter),
        ),
      ),
    ],
  };
}

function buyerBox(replay, id, t, [x, y]) {
  // A desk with several buyers shows the one who has asked last.
  const commands = replay.log.commandsOf(id, replay.topic),
    latest = commands.length > 1 && commands.findLast(({ from_ms: ms }) => replay.run.began + ms <= t + 1),
    heard = replay.answerOf(id, replay.horizonOf(t));
  const answer = latest && heard?.booking !== latest.booking ? undefined : heard?.outcome;
  return html(
    "div",
    { class: `replica buyer ${answer === "accepted" ? "accepted" : ""}`, style: `--x: ${x}; --y: ${y}` },
    html("b", {}, shortened(replay.nameOf(id), 12)),
    html("p", {}, latest?.booking && `${shortened(latest.booking, 12)}: `, answer ?? "no answer"),
  );
}

function linksOf(replay, t, places, quorums) {
  const { members } = replay.group;
  const lines = members.flatMap((a, at) =>
    members.slice(at + 1).map((b) => {
      const [x1, y1, x2, y2] = [a, b].flatMap((id) => places.get(id));
      const isCut = replay.isCut(a, b, t) || replay.isDown(a, t) || replay.isDown(b, t);
      return svg("line", { x1, y1, x2, y2, class: isCut ? "cut" : "" });
    }),
  );
  const areas = quorums.map(({ ids, batch }) =>
    svg("polygon", { class: "quorum", style: batchStyle(batch), points: ids.map((id) => places.get(id)).join(" ") }),
  );
  return [...areas, ...lines];
}

// One line, for a menu, a tooltip or a screen reader.
export function describe(replay, { from, to, message, batch, lie, status, why }) {
  const label = [
    isFalse(lie) && "false",
    message.kind,
    batch?.letter,
    message.kind === "reply" && `“${message.detail}”`,
  ];
  const fate = status === "lost" ? ", lost" : status === "refused" ? `, refused: ${refusalInWords(why)}` : "";
  return `${capital(label.filter(Boolean).join(" "))} from ${replay.nameOf(from)} to ${replay.nameOf(to)}${fate}`;
}

function captionOf(replay, frame) {
  if (!frame) return "Nothing happens in this run at this moment.";
  const phases = [...Map.groupBy(frame.copies, ({ message }) => message.kind)].flatMap(([kind, copies]) => {
    const [verb, rest] = PHASES.get(kind) ?? OF_CLIENTS.get(kind) ?? ["send", "this message"],
      senders = sortedIds(copies.map(({ from }) => from));
    const who = isClient(senders[0]) ? listed(senders.map((id) => replay.nameOf(id))) : replicas(senders);
    return [html("b", {}, `${capital(kind)}: `), `${capital(who)} ${verb}${senders.length > 1 ? "" : "s"} ${rest}. `];
  });
  const words = [...frame.steps.map(({ text }) => `${sentence(text)} `), ...phases];
  if (words.length > 0) return words;
  return frame.label === "decision"
    ? "A replica decides. What tells it so, such as a heartbeat, is not drawn."
    : "The messages begin after this moment.";
}

const labelOf = ({ copies, steps, label }) =>
  [...new Set([...steps.map((step) => step.label), ...copies.map(({ message }) => message.kind)])].join(" + ") || label;

function legendOf({ drawnBatches }) {
  const contentOf = (batch) => {
    const subjects = subjectsOf(batch);
    return isNull(batch.digest) ? "empty" : subjects.join(", then ") || "nobody reports what it holds";
  };
  const contents = drawnBatches.map((batch) => [batch, shortened(contentOf(batch), 40)]);
  const isRepeated = (content, at) => contents.findIndex(([, other]) => other === content) < at;
  return contents.map(([batch, content], at) =>
    html("span", {}, badge(batch), ` ${content}${isRepeated(content, at) ? " (proposed anew)" : ""}`),
  );
}

// Keeps `child` in the middle of its scrolling parent, and leaves the page where it is.
function centre(child) {
  const parent = child?.offsetParent;
  parent?.scrollTo({
    left: child.offsetLeft - (parent.clientWidth - child.offsetWidth) / 2,
    top: child.offsetTop - Math.max(0, parent.clientHeight - child.offsetHeight) / 2,
  });
}

// `run` has a `replay`, its `facts`, a `title`, and perhaps the fact at which the protocol stops the attack, `refusal`.
// `goTo` takes a time. Only the user's own run has `menus`: ofMessage(opener, copy, frame) and ofReplica(opener, id).
export class Pane {
  constructor({ replay, facts, title, refusal }, goTo, menus) {
    Object.assign(this, { replay, facts, menus, places: placesOf(replay) });
    this.phases = replay.frames.map((frame) => button(labelOf(frame), { tabindex: -1 }, () => goTo(frame.t)));
    const linkTo = (fact, looks, ...words) => button([...words, fact.text], { class: looks }, () => goTo(fact.t));
    this.sentences = facts.map((fact) => html("li", { "data-clock": fact.clock }, linkTo(fact, fact.kind)));
    this.boxes = new Map(replay.group.members.map((id) => [id, this.replicaBox(id)]));
    this.links = svg("svg", {
      class: "links",
      viewBox: "0 0 100 100",
      preserveAspectRatio: "none",
      "aria-hidden": true,
    });
    [this.buyers, this.traffic, this.caption] = [html("div"), html("div"), html("p", { class: "caption" })];

    const parts = [this.links, html("div", {}, [...this.boxes.values()]), this.buyers, this.traffic];
    this.element = html(
      "section",
      { class: "card pane", id: menus ? "own" : "control", "aria-label": title, "data-topic": replay.topic.key },
      html("header", {}, html("h2", {}, title), html("p", {}, headlineOf(replay.run))),
      html("div", { class: "phases", role: "group", "aria-label": "The phases" }, this.phases),
      html("div", { class: classOfNetwork(replay.group.members) }, parts),
      html("p", { class: "legend" }, legendOf(replay)),
      this.caption,
      refusal &&
        linkTo(refusal, "stops", html("b", {}, `At ${refusal.clock}, ${replay.engine.title} stops the attack. `)),
      html("ol", { class: "account", "aria-label": "What happens" }, this.sentences),
    );
  }

  replicaBox(id) {
    const [x, y] = this.places.get(id),
      box = html(this.menus ? "button" : "div", { "data-replica": id, style: `--x: ${x}; --y: ${y}` });
    if (this.menus) box.addEventListener("click", () => this.menus.ofReplica(box, id));
    return box;
  }

  dotsOf(frame) {
    const { places, menus, replay } = this,
      drawn = frame.copies.filter(({ from, to }) => places.has(from) && places.has(to));
    return [...Map.groupBy(drawn, ({ from, to }) => `${from} ${to}`).values()].flatMap((copies) => {
      const rests = isClient(copies[0].from) || isClient(copies[0].to) ? RESTS_OF_CLIENTS : RESTS;
      return copies.slice(0, rests.length).map((copy, at) => {
        const place = isClient(copy.to) ? placeOfReply(copy, drawn, places) : undefined,
          dot = messageDot(copy, places, { tag: menus ? "button" : "i", rest: rests[at], place }),
          { from, to, message, status } = copy;
        if (!dot.textContent) dot.textContent = { accepted: "yes", refused: "no" }[message.detail] ?? "•";
        dot.classList.toggle("refused", status === "refused");
        Object.assign(dot.dataset, { kind: message.kind, from, to });
        dot.title = describe(replay, copy);
        if (menus) dot.ariaLabel = dot.title;
        if (menus) dot.addEventListener("click", () => menus.ofMessage(dot, copy, frame));
        return dot;
      });
    });
  }

  // `motion` is "moving" if the messages go all their way, "arriving" if they stop on it, or "".
  draw(t, motion) {
    const { replay, facts, places } = this,
      index = replay.frames.findLastIndex((frame) => frame.t <= t);
    const frame = replay.frames[index]?.t === t ? replay.frames[index] : null;
    const { quorums = [] } =
      facts.findLast((fact) => fact.quorums && (fact.kind === "fork" ? fact.t <= t : fact.t === t)) ?? {};

    for (const [id, box] of this.boxes) {
      const { looks, lines } = replicaContent(replay, id, t, quorums);
      box.className = ["replica", ...looks].filter(Boolean).join(" ");
      show(box, lines);
    }
    const clients = [...places].filter(([id]) => isClient(id));
    show(
      this.buyers,
      clients.map(([id, place]) => buyerBox(replay, id, t, place)),
    );
    this.links.replaceChildren(...linksOf(replay, t, places, quorums));
    this.traffic.className = motion;
    this.traffic.replaceChildren(...(frame ? this.dotsOf(frame) : []));
    show(this.caption, captionOf(replay, frame));

    for (const [at, phase] of this.phases.entries()) phase.ariaCurrent = at === index;
    for (const [at, item] of this.sentences.entries())
      item.className = facts[at].t === t ? "now" : facts[at].t > t ? "later" : "";
    centre(this.phases[index]);
    centre(this.sentences.findLast((_, at) => facts[at].t <= t) ?? this.sentences[0]);
  }
}

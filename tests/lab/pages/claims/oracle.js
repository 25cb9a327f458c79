// Holds what the lab's page says against what happened. The replicas' state comes from their "executed" events, which
// the pages' account does not use for it. The buyers' answers and the audit come from the server's report.

const IDS = String.raw`[Rr]eplicas? (\d+(?:, \d+)*(?: and \d+)?)`;
const BATCH = String.raw`(?:the empty batch )?([A-Z]|#\d+|an empty batch|another batch)(?: of term \d+)?`;
const SIDE = `${BATCH} by ${IDS}`;
const SENDERS = String.raw`(?:Only )?${IDS} \w+ sent that answer(, and no correct replica)?\.`;

const numbersIn = (text) => (text?.match(/\d+/g) ?? []).map(Number);
const setOf = (items, field) => new Set(items.map((item) => item[field]));
const isWithin = (items, others) => new Set(items).isSubsetOf(new Set(others));
const areEqual = (items, others) => isWithin(items, others) && isWithin(others, items);
const isTrue = (condition, why) => {
  if (!condition) throw new Error(why);
};

// What happened in one run. All times are those of its events.
class Truth {
  constructor(run, lines) {
    this.run = run;
    this.verdict = run.verdict;
    this.liars = run.byzantine;
    this.events = JSON.parse(`[${lines.trim().replaceAll("\n", ",")}]`);
    this.byType = Map.groupBy(this.events, ({ type }) => type);
    this.buyers = run.commands.filter(({ booking }) => booking);
    this.forks = run.verdict.conflicts.filter(
      ({ stores }) => Object.values(stores).filter((ids) => !isWithin(ids, this.liars)).length > 1,
    );
    this.attackEnd = run.began + run.timeline.rules_end_ms;
  }
  find(type, fields = {}) {
    const wanted = Object.entries(fields);
    return (this.byType.get(type) ?? []).filter((event) => wanted.every(([name, value]) => event[name] === value));
  }
  answeredAt({ to_ms: ms }) {
    return ms === null ? Infinity : this.run.began + ms;
  }
  // From the order of the events alone: a step's note comes just before the step.
  isCrashedAt(replica, event) {
    const steps = this.run.timeline.steps.filter(({ down }) => down);
    const last = steps.findLast(({ text }) => this.find("note", { text }).some(({ n }) => n < event.n));
    return last?.down.includes(replica) ?? false;
  }

  goals() {
    const { buyers, run } = this,
      areAnswered = buyers.every(({ to_ms: ms }) => ms !== null),
      bothHave = buyers.every(({ answer }) => answer === "accepted");
    const newViews = this.find("sent", { kind: "new-view" }).filter(({ replica, author }) => replica === author);
    const isSettled = (slot, t) => {
      const own = buyers.filter((buyer) => buyer.slot === slot);
      return own.length > 0 && own.every((buyer) => this.answeredAt(buyer) <= t);
    };
    const carries = ({ t, lie, slots, digests }) =>
      !lie &&
      buyers.some((buyer) => t < this.answeredAt(buyer)) &&
      slots.some((s, at) => s > 1 && !isSettled(s, t) && /[^0]/.test(digests[at]));
    const overtaken = buyers.filter(({ client, answer }) => client === "desk-2" && answer === "accepted");
    const isDownForAll = (id) => buyers.every(({ slot }) => this.isCrashedAt(id, this.find("executed", { slot })[0]));
    return {
      "outlive-crash": () => areAnswered && run.group.members.some(isDownForAll),
      "no-answer": () => !areAnswered,
      "new-primary": () => areAnswered && buyers.every((buyer) => newViews[0]?.t < this.answeredAt(buyer)),
      "carried-over": () => newViews.some(carries),
      fork: () => this.forks.length > 0,
      "fork-without-liar": () => this.forks.length > 0 && this.liars.length === 0,
      "told-twice": () => bothHave,
      overtaken: () => overtaken.length > 0,
      "front-run": () =>
        overtaken.length === 2 &&
        this.verdict.convicted.length === 0 &&
        run.timeline.rules.length === 0 &&
        run.timeline.steps.every(({ name }) => name === "book" || name === "script"),
      unconvicted: () => bothHave && this.verdict.convicted.length === 0,
    };
  }
}

// One pane at one moment `t`. It shows the effects of that moment's messages, so it may run ahead until `next`.
class Moment {
  constructor(truth, pane, state, { t, next, slot }) {
    this.truth = truth;
    this.pane = pane;
    this.state = state;
    this.t = t;
    this.next = next;
    this.slot = slot;
  }
  linesOf(replica) {
    return this.state.replicas
      .find(({ id }) => id === replica)
      .slots.map((line) => {
        const [, slot = this.slot, letter, words] = /^(?:#(\d+) )?(\S+) (.*)$/.exec(line) ?? [];
        return { slot: Number(slot), letter, words };
      });
  }
  // A box has room for two slots.
  shows(replica, slot, text) {
    const lines = this.linesOf(replica),
      line = lines.find((one) => one.slot === Number(slot));
    const seen = line ? `${line.letter} ${line.words}` : "nothing";
    isTrue(line ? seen === text : lines.length === 2, `the box of replica ${replica} shows ${seen}`);
  }
  executions(replica, slot, until = this.next) {
    return this.truth.find("executed", { replica, slot: Number(slot) }).filter(({ t }) => t <= until);
  }
  past(type, fields) {
    return this.truth.find(type, fields).filter(({ t }) => t <= this.next);
  }
  // Within a pane, a letter and a digest determine each other.
  isLetterOf(letter, digest) {
    const { digests } = this.pane;
    if (!digests.has(letter)) isTrue(!digests.values().some((other) => other === digest), `${letter} has two letters`);
    isTrue((digests.get(letter) ?? digest) === digest, `${letter} means two batches`);
    digests.set(letter, digest);
  }
  commandOf(name, booking = name) {
    const { commands } = this.truth.run;
    const fits = (one) => one.booking === booking || (one.client === name && booking === name);
    return (
      commands.find((one) => fits(one) && (this.slot === undefined || one.slot === this.slot)) ?? commands.find(fits)
    );
  }

  // --- the boxes

  checkBoxes() {
    const { truth, t, next } = this;
    for (const { id, role } of this.state.replicas) {
      const faults = truth.run.timeline.steps.filter(({ down }) => down);
      const isDown = faults.findLast(({ at_ms: ms }) => truth.run.began + ms <= t)?.down.includes(id) ?? false;
      if (faults.some(({ down }) => down.includes(id))) isTrue(role.includes("crashed") === isDown, `${id} is ${role}`);
      isTrue(role.includes("liar") === truth.liars.includes(id), `replica ${id} is "${role}"`);

      const lines = this.linesOf(id);
      for (const line of lines) this.checkLine(id, line);
      if (this.slot > 0 && this.executions(id, this.slot, t - 1).length > 0)
        isTrue(lines[0]?.words === "decided", `replica ${id} has decided, and its box does not say so`);
    }
    for (const [name, heard] of this.state.buyers) {
      const command = this.commandOf(name);
      if (!command || command.booking !== name) continue; // a client with several commands
      const answered = truth.answeredAt(command);
      const isRight = heard === "no answer" ? answered >= t : answered <= next && command.answer.startsWith(heard);
      isTrue(isRight, `the box of ${name} shows "${heard}"`);
    }
  }
  checkLine(replica, { slot, letter, words }) {
    const claim = `replica ${replica} shows "${letter} ${words}"`;
    const isExplained = letter === "–" || this.pane.legend.some((entry) => entry.startsWith(`${letter} `));
    isTrue(isExplained, `${claim}, and the legend lacks that letter`);
    if (Number.isNaN(slot)) return;
    if (words === "decided") {
      isTrue(this.executions(replica, slot).length > 0, `${claim}, and has not executed slot ${slot}`);
      return this.isLetterOf(letter, this.executions(replica, slot).at(-1).digest);
    }
    isTrue(this.executions(replica, slot, this.t - 1).length === 0, `${claim}, and has executed slot ${slot}`);
    const reaches = (kind) =>
      ["sent", "arrived", "refused"].flatMap((type) => this.past(type, { replica, slot, kind }));
    if (words === "stored") return isTrue(reaches("append-entries").length > 0, `${claim}, and has no such entry`);

    const [, count, needed, kind] = /^(\d+)\/(\d+) (\w+)s$/.exec(words) ?? [];
    isTrue(Number(needed) === this.truth.run.group.quorum - Number(kind === "prepare"), claim);
    const votes = reaches(kind),
      rounds = Map.groupBy(votes, ({ view, digest }) => `${view} ${digest}`);
    const most = Math.max(0, ...rounds.values().map((same) => setOf(same, "author").size));
    isTrue(Number(count) <= most, `${claim}, and has at most ${most}`);
    // In the plain case, with one proposal and no refusal or crash, the count is known exactly.
    const isPlain =
      setOf(this.truth.find("sent", { slot }), "digest").size === 1 &&
      setOf(this.past("sent", { slot }), "view").size === 1 &&
      this.past("sent", { kind: "new-view" }).length === 0 &&
      !this.truth.run.timeline.steps.some(({ down }) => down?.includes(replica)) &&
      votes.every(({ type, lie }) => type !== "refused" && !lie);
    const least = setOf(
      votes.filter(({ t }) => t < this.t),
      "author",
    ).size;
    isTrue(!isPlain || Number(count) >= least, `${claim}, and has at least ${least}`);
  }

  // --- one method for each kind of sentence; each is checked at the first moment at which the page has said it

  decides(ids, letter, slot) {
    for (const id of numbersIn(ids)) {
      isTrue(!this.truth.liars.includes(id), `replica ${id} is a liar`);
      isTrue(this.executions(id, slot).length > 0, `replica ${id} has not executed it yet`);
      isTrue(this.executions(id, slot)[0].t >= this.t || this.state.phase === 0, `replica ${id} decided earlier`);
      this.shows(id, slot, `${letter} decided`);
    }
  }
  forks(slot, first, firstIds, second, secondIds, rest) {
    const { truth } = this,
      fork = truth.forks.find((one) => one.slot === Number(slot));
    isTrue(fork, "the audit has no such fork");
    const sides = [firstIds, secondIds].map((ids) =>
      Object.values(fork.stores).findIndex((stores) => isWithin(numbersIn(ids), stores)),
    );
    isTrue(!sides.includes(-1) && sides[0] !== sides[1], "the audit has other sides");
    for (const [letter, ids] of [
      [first, firstIds],
      [second, secondIds],
    ]) {
      const known = numbersIn(ids).filter((id) => this.executions(id, slot, Infinity).length > 0);
      for (const id of known) this.shows(id, slot, `${letter} decided`);
    }

    const [, one, , other, both] =
      new RegExp(`is ${IDS}, and for ${BATCH} it is ${IDS}\\. In both: ${IDS}`).exec(rest) ?? [];
    if (!both) return;
    isTrue(areEqual(numbersIn(both), new Set(numbersIn(one)).intersection(new Set(numbersIn(other)))), "not in both");
    for (const [ids, quorum] of [
      [firstIds, one],
      [secondIds, other],
    ]) {
      const { digest } = this.executions(numbersIn(ids)[0], slot).at(-1);
      const sent = truth.find("sent").filter((event) => event.digest === digest || event.digests.includes(digest)),
        stored = sent.filter(({ kind }) => kind === "append-entries");
      isTrue(numbersIn(quorum).length >= truth.run.group.quorum, "that is no quorum");
      isTrue(isWithin(numbersIn(quorum), [...setOf(sent, "author"), ...setOf(stored, "peer")]), "not all have voted");
    }
    const liars = numbersIn(new RegExp(`${IDS} (?:is a liar|are liars)`).exec(rest)?.[1]);
    isTrue(areEqual(liars, new Set(numbersIn(both)).intersection(new Set(truth.liars))), "the liars are others");
  }
  fallsShort(ids, count = "0", needed, kind, letter, slot) {
    isTrue(Number(count) < Number(needed), "that is enough");
    for (const id of numbersIn(ids)) this.shows(id, slot, `${letter} ${count}/${needed} ${kind}s`);
  }
  hears(name, answer, booking, ids, isCalledFalse) {
    const { truth, state } = this,
      command = this.commandOf(name, booking),
      answered = truth.answeredAt(command);
    isTrue(command.answer.replaceAll("_", " ") === answer, `the answer is ${command.answer}`);
    isTrue((this.t <= answered || state.phase === 0) && answered <= this.next, "it comes at another time");
    const isDrawn = state.buyers.some(([label]) => label === command.client || label === command.booking);
    isTrue(!isDrawn || state.buyers.some(([label]) => label === name), "the picture has another name");

    const replies = truth.find("reply", { client: command.client, slot: command.slot, answer: command.answer });
    const senders = setOf(
      replies.filter(({ t, fault, delay_ms: ms }) => t + ms <= answered && !fault.startsWith("dropped")),
      "replica",
    );
    const { engine, faults } = truth.run.group,
      enough = engine === "pbft" && truth.run.mutant?.name !== "f-replies" ? faults + 1 : 1;
    isTrue(isWithin(numbersIn(ids), senders) && numbersIn(ids).length >= enough, `the senders are ${[...senders]}`);
    isTrue(Boolean(isCalledFalse) === replies.every(({ lie }) => lie), "the false answers are others");
    isTrue(!isCalledFalse || isWithin(numbersIn(ids), truth.liars), "a correct replica has sent it");
  }
  disbelieves(name, needed, ids, answer) {
    const command = this.commandOf(name);
    isTrue(Number(needed) === this.truth.run.group.faults + 1, "it waits for another number");
    isTrue(command.booking !== name || command.answer.replaceAll("_", " ") !== answer, "it believes that");
    const said = this.past("reply", { client: command.client }).filter(
      (one) => one.answer.replaceAll("_", " ") === answer,
    );
    isTrue(said.length > 0 && isWithin(numbersIn(ids), setOf(said, "replica")), "nobody has said that");
  }
  loses(kind, ways) {
    for (const [, senders, receivers] of ways.matchAll(new RegExp(`from ${IDS} to ${IDS}`, "g"))) {
      for (const replica of numbersIn(senders))
        isTrue(isWithin(numbersIn(receivers), setOf(this.past("lost", { kind, replica }), "peer")), "it is not lost");
    }
  }
  lies(liar, ids, kind, letter) {
    const told = this.past("sent", { replica: Number(liar), kind }).filter(({ lie }) => lie);
    isTrue(this.truth.liars.includes(Number(liar)) && isWithin(numbersIn(ids), setOf(told, "peer")), "no such lie");
    const digest = this.pane.digests.get(letter);
    isTrue(!digest || setOf(told, "digest").has(digest), "it is for another batch");
  }
  repliesFalsely(liar, answer) {
    const told = this.past("reply", { replica: Number(liar) }).filter(
      (one) => one.lie && one.answer.startsWith(answer),
    );
    isTrue(told.length > 0, "no such reply");
  }
  refuses(ids, kind, sender) {
    const refusals = this.truth.find("refused", { kind, peer: Number(sender) });
    isTrue(isWithin(numbersIn(ids), setOf(refusals, "replica")), "not all of them refuse it");
  }
  begins(primary, view, ids) {
    const sent = this.past("sent", { kind: "new-view", author: Number(primary), view: Number(view) });
    isTrue(
      sent.some(({ detail }) => areEqual(numbersIn(detail), numbersIn(ids))),
      "no such new-view",
    );
  }
  complains(replica, view) {
    const fields = { replica: Number(replica), kind: "view-change", view: Number(view) };
    isTrue(this.past("sent", fields).length > 0 && !this.truth.liars.includes(fields.replica), "it does not ask");
  }
  proves(witness, accused) {
    const proofs = this.past("convicted", { replica: Number(witness), accused: Number(accused) });
    isTrue(this.truth.liars.includes(Number(accused)) && proofs.length > 0, "no such proof");
  }
  delays(ms) {
    const rules = this.truth.run.timeline.rules.filter(({ text, fired }) => fired && text.includes("delays"));
    isTrue(rules.length > 0 && ms !== "0", "nothing is delayed");
  }
  ends(ms) {
    const { attackEnd, run } = this.truth;
    isTrue(run.began + Number(ms.replaceAll(",", "")) === attackEnd && attackEnd <= this.t, "it ends at another time");
  }
  steps(text) {
    const { timeline, began } = this.truth.run;
    const isIt = (step) => step.text.toLowerCase() === text.toLowerCase() && began + step.at_ms === this.t;
    isTrue(timeline.steps.some(isIt), "no such step happens now");
  }
}

// Each sentence of an account must match one of these. Any other must be a step.
const CLAIMS = Object.entries({
  decides: String.raw`${IDS} (?:decides?|learns? the decision of) ${BATCH} for slot (\d+)\b.*`,
  forks: String.raw`(?:The audit finds s|S)lot (\d+) (?:is )?decided twice: ${SIDE}, and ${SIDE}\.(.*)`,
  fallsShort: String.raw`${IDS} ha\w+ (?:only (\d+)|none) of the (\d+) (\w+)s .*? for ${BATCH} in slot (\d+).*`,
  hears: String.raw`(\S+) hears “(.*)”(?: for (\S+))?\.(?: ${SENDERS})?`,
  disbelieves: String.raw`(\S+) waits for (\d+) equal replies, and (?:only ${IDS} says?|the liars') “(.*)”.*`,
  loses: String.raw`The network loses the (\S+) (.*)`,
  lies: String.raw`Replica (\d+) sends ${IDS} a false ([\w-]+)(?:, for (\S+))?\.`,
  repliesFalsely: String.raw`Replica (\d+) replies “(.*)” to \S+, against its own log\.`,
  refuses: String.raw`${IDS} refuses? the (\S+) of replica (\d+): .*`,
  begins: String.raw`Replica (\d+) begins view (\d+) with the view-changes of ${IDS}\..*`,
  complains: String.raw`Replica (\d+) asks for view (\d+)\. .*`,
  proves: String.raw`Replica (\d+) has signed proof that replica (\d+) lied\.`,
  delays: String.raw`The \S+ from .* (?:arrives after|was held back for) ([\d,]+) ms\.`,
  ends: String.raw`At ([\d,]+) ms, the lab ends the attack on the messages\.`,
  steps: String.raw`(.*)\.`,
}).map(([name, pattern]) => ({ name, pattern: new RegExp(`^${pattern}$`) }));

function checkHeadline({ verdict }, text) {
  isTrue(text.includes("Not safe") === !verdict.safe, "the verdict is another");
  isTrue(text.includes("sold twice") === (!verdict.safe && verdict.double_sold.length > 0), "the sales are others");
  isTrue(areEqual(numbersIn(new RegExp(`audit convicts ${IDS}`).exec(text)?.[1]), verdict.convicted), "not convicted");
}

// The slot of a pane whose boxes name none.
function onlySlotOf(truth, pane, topic) {
  if (topic !== "run") return topic.startsWith("slot-") ? numbersIn(topic)[0] : 0;
  const lines = pane.states.flatMap(({ replicas }) => replicas.flatMap(({ slots }) => slots));
  if (lines.length === 0 || lines[0].startsWith("#")) return undefined;
  const asked = truth.run.began + truth.buyers[0].from_ms,
    earlier = setOf(
      truth.find("sent").filter(({ t }) => t < asked),
      "slot",
    );
  return truth.find("sent").find(({ slot }) => slot > 0 && !earlier.has(slot))?.slot;
}

function checkPane(truth, pane, { times, topic }, attempt, counts) {
  attempt(pane.headline, () => checkHeadline(truth, pane.headline));
  pane.digests = new Map();
  const slot = onlySlotOf(truth, pane, pane.topic === "run" ? topic : pane.topic);

  for (const [at, state] of pane.states.entries()) {
    const before = pane.states[at - 1];
    if (state.phase < 0 || state.phase === before?.phase) continue; // this moment is the other pane's
    const later = pane.states.findIndex(({ phase }) => phase > state.phase),
      [t, next] = [times[at], times[later] ?? Infinity].map((ms) => truth.run.began + ms);
    const moment = new Moment(truth, pane, state, { t, next, slot });
    attempt(`the boxes at ${times[at]} ms`, () => moment.checkBoxes());

    for (const sentence of pane.account.filter((_, index) => state.said[index] && !before?.said[index])) {
      attempt(`at ${times[at]} ms, "${sentence}"`, () => {
        const { name, pattern } = CLAIMS.find((claim) => claim.pattern.test(sentence)) ?? {};
        counts[`${name}`] = (counts[`${name}`] ?? 0) + 1;
        Reflect.get(moment, `${name}`).apply(moment, pattern?.exec(sentence)?.slice(1));
      });
    }
    const isAfterAttack = truth.run.timeline.rules.length > 0 && t > truth.attackEnd;
    if (isAfterAttack && truth.run.began + times[0] <= truth.attackEnd && topic === "run")
      attempt(`at ${times[at]} ms`, () =>
        isTrue(/lab ends the attack/.test(pane.account.join()), "the attack has ended"),
      );
  }

  if (topic !== "run") return;
  for (const { booking } of truth.buyers.filter(({ to_ms: ms }) => ms !== null)) {
    const heard = pane.account.filter((sentence) => sentence.includes(" hears ") && sentence.includes(booking));
    attempt(`the account`, () => isTrue(heard.length > 0, `it lacks the answer to ${booking}`));
  }
}

// The sentence must be about the harm of the user's run: about a false answer, or else about a batch of its fork.
function checkStop([own, control], [left, right]) {
  isTrue(!own.verdict.safe && control.verdict.safe, "there is no attack to stop");
  if (own.forks.length === 0) return isTrue(right.stops.includes("equal replies"), "the log does not fork");
  const letter = / needs? for ([A-Z]) /.exec(right.stops)?.[1],
    fork = left.account.find((sentence) => sentence.includes("decided twice")) ?? "";
  if (!letter) return;
  isTrue(fork.includes(`${letter} by `), "that batch is no side of the fork");
  const lie = /false pre-prepare, for ([A-Z])/.exec(right.account.join())?.[1];
  const hasVictim =
    fork.includes(`${lie} by `) && right.account.some((one) => new RegExp(` needs? for ${lie} `).test(one));
  isTrue(!hasVictim || letter === lie, "it does not name the victim of the lie");
}

// Why a goal is still open.
function checkMissing(truth, text) {
  const newView = truth.find("sent", { kind: "new-view" })[0];
  const isFirstDownAt = (ms) => truth.isCrashedAt(0, { n: truth.events.findLast(({ t }) => t <= ms).n + 1 });
  const isFirstDown = truth.buyers.some((buyer) => isFirstDownAt(truth.answeredAt(buyer)));
  if (/first primary|in view 0/.test(text.split("Replica")[0]))
    isTrue(
      !isFirstDown || /too late/.test(text) || truth.find("sent", { kind: "pre-prepare" }).length === 0,
      "it is down",
    );
  if (text.includes("comes too late: "))
    isTrue(isFirstDown && truth.find("sent", { replica: 0, slot: 2 })[0], "it does not");
  if (text.includes("No new view begins"))
    isTrue(!truth.buyers.some((buyer) => newView?.t < truth.answeredAt(buyer)), "one does");
}

// A run that goes wrong opens where it does.
function checkOpening({ verdict, forks }, { topic, panes: [{ account }] }) {
  if (forks.length > 0 && topic !== "run")
    isTrue(
      verdict.conflicts.some(({ slot }) => topic === `slot-${slot}`),
      "it is not decided twice",
    );
  if (verdict.conflicts.length === 0 && verdict.property === "answer_without_log")
    isTrue(/ hears .*no correct replica/.test(account.join()), "it has no false answer");
}

Object.assign(globalThis, {
  // Takes what player.js has read, and the server's answer. It counts the checked sentences of each kind in `counts`.
  complaintsAbout(page, answer, isOpening, counts) {
    const complaints = [];
    const attempt = (what, check) => {
      try {
        check();
      } catch (error) {
        complaints.push(`${what}: ${error instanceof Error && error.message}`);
      }
    };
    const truths = answer.events.split("\n\n").map((lines, at) => new Truth(answer.report.runs[at], lines)),
      [own] = truths,
      [left, right] = page.panes;
    for (const [at, pane] of page.panes.entries())
      checkPane(truths[at], pane, page, (what, check) => attempt(`pane ${at + 1}, ${what}`, check), counts);

    attempt(page.outcome, () => checkHeadline(own, page.outcome));
    attempt(page.outcome, () =>
      isTrue(page.outcome.includes("both have") === own.verdict.told_twice.length > 0, "the answers are others"),
    );
    for (const [goal, isMet] of page.goals)
      attempt(`the goal ${goal}`, () => isTrue(isMet === own.goals()[goal](), isMet ? "it is not met" : "it is met"));
    if (page.missing) attempt(page.missing, () => checkMissing(own, page.missing));
    if (isOpening) attempt(`it opens at ${page.topic}`, () => checkOpening(own, page));
    if (right?.stops) attempt(right.stops, () => checkStop(truths, page.panes));

    const meaningOf = (entry) => entry.replace(" (proposed anew)", "");
    for (const entry of right?.legend ?? []) {
      const twin = left.legend.find((other) => other.split(" ")[0] === entry.split(" ")[0]) ?? entry;
      attempt(`the legends "${twin}" and "${entry}"`, () =>
        isTrue(meaningOf(twin) === meaningOf(entry), "they differ"),
      );
    }
    return complaints;
  },
});

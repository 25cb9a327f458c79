// The page of `breakwater lab` (docs/use/lab.md). Its state is an exercise and one scenario file. Each click makes a
// new file, which lab/pages/lab_site.cpp plays in the simulator.
import { drawDiagram } from "dashboard/diagram.js";
import { button, byId, download, html, sentence, shortened, show } from "dashboard/dom.js";
import { climaxOf, runsOf } from "dashboard/lab_account.js";
import { judge, textOfGoal } from "dashboard/lab_goals.js";
import {
  addEntry,
  latestOf,
  linkTo,
  replaceEntry,
  stateOf,
  stateOfEntry,
  undone,
  withVersion,
} from "dashboard/lab_history.js";
import { closeMenu, messageMenu, openMenu, replicaMenu } from "dashboard/lab_menus.js";
import { withKey } from "dashboard/lab_moves.js";
import { Pane } from "dashboard/lab_pane.js";
import { Player } from "dashboard/lab_player.js";
import { hasStar, keepProgress, keptVersions, lastReset, resetProgress } from "dashboard/lab_progress.js";
import { makeRepair } from "dashboard/lab_repair.js";
import { goalsOf, hintsOf, movesOf, outcomeOf, reasonOf, removableRulesOf, taskOf } from "dashboard/lab_sidebar.js";
import { glossaryOf } from "dashboard/lab_terms.js";
import { contextsOf, protocolOf } from "dashboard/runs.js";

const {
  token,
  exercises,
  opening,
  opening_error: openingError,
  messages,
  mutants,
} = JSON.parse(byId("settings").textContent);
const lessons = exercises.filter(({ lesson }) => lesson);
const FREE_PLAY = {
  name: "free",
  title: "Free play",
  explanation: "Ada and Ben ask for the same suite. Any number of replicas may lie.",
  start: lessons[0].start.replace(/^(title|source) = .*\n/gm, ""),
};

const player = new Player();
let shown = null, // a State of lab_history.js
  wanted = null, // the same, or the one that the server still plays
  contexts = [], // of its run, and perhaps of the control
  runs = [], // for the same: the replay and the facts of the topic that is shown
  goals = [],
  latestRequest = 0;

// --- drawing

function chooseTopic(key) {
  const titleOf = ({ run }, at) =>
    at === 0
      ? `Your run: ${protocolOf(run)}${run.mutant ? ", one rule removed" : ""}`
      : `The same moves: ${protocolOf(run)}, all rules`;
  runs = runsOf(contexts, key).map((run, at) => ({ ...run, title: titleOf(run, at) }));
  const [{ choices, replay }] = runs,
    { exercise } = shown;
  show(
    byId("topic"),
    choices.map(({ topic, label }) => html("option", { value: topic.key }, label)),
  );
  Object.assign(byId("topic"), {
    value: replay.topic.key,
    hidden: replay.topic.key === "run" && exercise !== FREE_PLAY && exercise.lesson !== undefined,
  });
}

function drawPanes(t) {
  const { replay } = runs[0],
    view = {
      file: latestOf(shown).file,
      replay,
      types: messages[replay.group.engine] ?? {},
      maxLiars: shown.exercise.lesson?.liars ?? Infinity,
      mayFrontRun: shown.exercise.lesson?.goals.includes("front-run") ?? true,
    };
  const open = (opener, content) => {
    if (player.timer) player.move(0);
    openMenu(opener.isConnected ? opener : byId("step"), content);
  };
  const menus = {
    ofMessage: (opener, copy, frame) => open(opener, messageMenu(copy, frame, view, move)),
    ofReplica: (opener, id) => open(opener, replicaMenu(id, player.t, view, move)),
  };
  const panes = runs.map((run, at) => new Pane(run, (time) => player.goTo(time), at === 0 ? menus : undefined));
  player.load(panes, t);
}

// The moment that decides a run: the harm of its attack, or else the messages that its lesson is about.
function decidingMoment() {
  const [{ replay, facts }] = runs,
    { exercise } = shown,
    isStart = exercise.lesson && latestOf(shown).file === exercise.start;
  const asked = replay.copies.find(({ message }) => message.kind === exercise.lesson?.moment);
  const isOnlyFooled = replay.run.verdict.told_twice.length > 0 && !facts.some(({ kind }) => kind === "fork");
  const harm = isOnlyFooled ? facts.findLast(({ isAccepted }) => isAccepted) : climaxOf(facts);
  return ((isStart ? asked : harm) ?? asked ?? replay.frames[1] ?? replay.frames[0]).t;
}

function drawChooser() {
  const marksOf = (one) => one.lesson.goals.map((goal) => (hasStar(one, goal) ? "★" : "☆")).join("");
  const optionOf = ({ name, title }, label = title || "Your scenario") => html("option", { value: name }, label);
  const attacks = [FREE_PLAY, ...exercises.filter(({ lesson }) => !lesson)];
  show(
    byId("exercise"),
    html(
      "optgroup",
      { label: "The course" },
      lessons.map((one, at) => optionOf(one, `${marksOf(one)} ${at + 1}. ${one.title}`)),
    ),
    html(
      "optgroup",
      { label: "Other attacks" },
      attacks.map((one) => optionOf(one)),
    ),
  );
  byId("exercise").value = shown?.exercise.name;
}

function drawExercise(exercise) {
  const textOf = ({ lesson: { question, goals: names, hints, why, rule } }) =>
    [question, ...names.map(textOfGoal), ...hints, why, rule].join(" ");
  byId("hints").replaceChildren(exercise.lesson ? hintsOf(exercise.lesson, borrow) : "");
  show(byId("words"), glossaryOf(lessons.slice(0, lessons.indexOf(exercise) + 1).map(textOf)));
  byId("removal").hidden = exercise.lesson !== undefined;
}

function drawSidebar() {
  const [own] = runs,
    { exercise } = shown,
    { file, isOwn } = latestOf(shown),
    hasWon = goals.some(({ missing }) => !missing);
  const next = lessons[lessons.indexOf(exercise) + 1] ?? FREE_PLAY;
  show(byId("task"), taskOf(exercise, hasWon));
  show(byId("goals"), goalsOf(exercise, goals));
  show(byId("outcome"), outcomeOf(exercise, own, goals, file !== exercise.start));
  byId("borrowed").hidden = isOwn || !exercise.lesson;
  byId("reason").replaceChildren(
    ...(hasWon ? [button(`Next: ${next.title}`, { id: "next" }, () => begin(next)), ...reasonOf(exercise)] : []),
  );
  const moves = movesOf(exercise, file, own.run, move);
  byId("moves").replaceChildren(...moves);
  byId("no-moves").hidden = moves.length > 0;
  show(byId("file"), file);
  show(byId("mutant"), removableRulesOf(own.run, mutants));
  byId("mutant").value = own.run.mutant?.name ?? "none";
  show(byId("removed"), own.run.mutant && `Now ${own.run.mutant.summary}.`);
  byId("undo").disabled = shown.versions.length < 2;
}

function showDiagrams() {
  const figures = runs.map(({ title }) => html("figure", { tabindex: 0 }, html("h2", {}, title)));
  byId("diagrams").replaceChildren(...figures);
  byId("diagram-dialog").showModal();
  for (const [at, { replay }] of runs.entries())
    figures[at].append(drawDiagram(replay.topic, { ...replay.context, ruleWord: "move" }, figures[at].clientWidth));
}

// --- playing

async function simulate(file) {
  const response = await fetch("/lab/play", {
    method: "POST",
    headers: { Authorization: `Bearer ${token}` },
    body: file,
  }).catch(() => {
    throw new Error("the lab does not answer; start `breakwater lab` again");
  });
  const answer = await response.json();
  if (response.ok) return answer;
  throw Object.assign(new Error(answer.detail), { isFaultOfFile: response.status === 400, line: answer.line });
}

// Stays at the time `t`. A new exercise, or an unsafe run that meets a new goal, jumps to its deciding moment.
function present(answer, state, { t, isVisit, isReturn }) {
  const { exercise } = state,
    isNew = exercise !== shown?.exercise,
    before = goals,
    hadFocus = document.activeElement.closest("main") !== null;
  shown = state;
  contexts = contextsOf(answer.report.runs, answer.events);
  // Without a rule, the run may go wrong in another slot.
  const isOtherRun = isNew || contexts[0].run.mutant?.name !== runs[0].run.mutant?.name;
  chooseTopic(isOtherRun || exercise.lesson ? "run" : runs[0].replay.topic.key);
  goals = judge(exercise, answer.file, runs[0]);
  const metGoals = goals.filter(({ missing }) => !missing).map(({ name }) => name);
  // Back and Forward also change the moves that the exercise goes on with. A link does not.
  if (!isVisit || isReturn) keepProgress(shown, isVisit ? [] : metGoals);

  const meetsMore = !isNew && goals.some(({ missing }, at) => !missing && before[at].missing);
  closeMenu();
  const focused = JSON.stringify(document.activeElement.dataset);
  if (isNew) drawExercise(exercise);
  drawPanes(isOtherRun || t === null || (meetsMore && !runs[0].run.verdict.safe) ? decidingMoment() : t);
  drawSidebar();
  if (isNew || meetsMore) for (const part of [byId("side"), window]) part.scrollTo(0, 0);
  const parts = [...document.querySelectorAll("#own button:is(.message, .replica)")],
    same = parts.find(({ dataset }) => JSON.stringify(dataset) === focused);
  if (hadFocus && !document.activeElement.closest("main"))
    (same ?? byId(meetsMore ? "next" : "step")).focus({ preventScroll: true });
}

// Plays the latest file of `state`, and shows the run at the time `t`, or for null at its deciding moment. A visit
// leaves the progress alone, and adds nothing to the history. Returns the error, if any; then all stays as it was.
async function play(
  state,
  { t = player.t, isVisit = false, isReturn = false, record = isVisit ? replaceEntry : addEntry } = {},
) {
  const request = ++latestRequest,
    { file, isOwn } = latestOf(state);
  wanted = state;
  document.body.setAttribute("aria-busy", "true");
  const { answer, error } = await simulate(file).then(
    (played) => ({ answer: played }),
    (failure) => ({ error: failure }),
  );
  if (request !== latestRequest) return;

  show(byId("notice"));
  show(byId("problem"), error && sentence(error.message));
  if (answer) {
    const isRewritten = answer.file !== file && state.versions.length > 1; // into the program's own layout
    present(answer, isRewritten ? withVersion(undone(state), { file: answer.file, isOwn }) : state, {
      t,
      isVisit,
      isReturn,
    });
    record(shown);
  }
  wanted = shown;
  drawChooser();
  document.body.setAttribute("aria-busy", "false");
  return error;
}

const move = (file, t) => play(withVersion(shown, { file, isOwn: latestOf(shown).isOwn }), { t });
const borrow = (file) => play(withVersion(shown, { file, isOwn: false }));
const resumed = (one) => stateOf(one, keptVersions(one));
async function begin(next) {
  const error = await play(resumed(next));
  if (error?.isFaultOfFile) play(stateOf(next)); // another version of the program may have kept the moves
}
const exerciseNamed = (name) => [FREE_PLAY, ...exercises].find((one) => one.name === name);
const undo = () => wanted?.versions.length > 1 && play(undone(wanted));
const nextLesson = () => lessons.find((one) => !one.lesson.goals.some((goal) => hasStar(one, goal))) ?? lessons[0];

// Shows an entry of the history, or a link. Without a name, the course goes on at the first lesson without a star.
async function followAddress() {
  const address = new URLSearchParams(location.hash.slice(1)),
    [name, file] = [address.get("exercise"), address.get("file")];
  const isUnknown = name !== null && !exerciseNamed(name),
    next = exerciseNamed(name ?? opening) ?? (file === null ? nextLesson() : FREE_PLAY);
  const earlier = history.state ? stateOfEntry(next) : resumed(next),
    withFile = (text) => withVersion(earlier, { file: text, isOwn: false });
  const isLink = file !== null || next.name === name,
    t = history.state ? player.t : null;
  for (const dialog of document.querySelectorAll("dialog")) dialog.close();

  // If the user's file has changed on disk, its new text replaces the moves that were made on the old one.
  const hasChanged = next.name === "file" && history.state && history.state.versions[0]?.file !== next.start,
    isReturn = history.state?.reset === lastReset();
  const error = await play(isLink && !hasChanged ? withFile(file ?? next.start) : earlier, {
    t,
    isVisit: true,
    isReturn,
  });
  if (openingError && !error)
    return show(byId("problem"), `Your file cannot be played, so this is another run: ${openingError}`);
  if (error) return offerRepair(error, file ?? latestOf(earlier).file, next, withFile);
  if (!isUnknown || name === "file") return;
  const instead = file === null ? "Choose one from the menu above." : "So the link's moves are shown as free play.";
  show(byId("problem"), `This lab has no lesson or attack “${shortened(name, 60)}”. ${instead}`);
}

// Shows the start of the exercise instead of a `file` that cannot be played. The address keeps the file.
async function offerRepair(error, file, next, withFile) {
  const fallback = stateOf(file === next.start ? lessons[0] : next);
  if (await play(fallback, { isVisit: true, record: () => {} })) return;

  const problem = sentence(error.message);
  const open = makeRepair(file, error, async (corrected) => {
    const again = await play(withFile(corrected), { t: null, isVisit: true });
    if (again) complain();
    return again;
  });
  const complain = () =>
    byId("problem").replaceChildren(
      `The file cannot be played. ${problem} `,
      button("Correct the file", { id: "repair" }, open),
    );
  complain();
  if (error.isFaultOfFile) open();
}

async function copyLink() {
  const isCopied = await navigator.clipboard?.writeText(linkTo(shown)).then(
    () => true,
    () => false,
  );
  show(byId("notice"), isCopied ? "The link is copied." : "Copy the link from the address bar.");
}

function showFile() {
  show(byId("command"), `breakwater scenario run ${shown.exercise.name}.toml --live`);
  byId("file-dialog").showModal();
}

// --- the controls

const on = (id, type, act) => byId(id).addEventListener(type, ({ target }) => shown && act(target.value));
on("exercise", "change", (name) => begin(exerciseNamed(name)));
on("topic", "change", (key) => {
  chooseTopic(key);
  drawPanes(decidingMoment());
});
on("mutant", "change", (name) => move(withKey(latestOf(shown).file, "mutant", name)));
on("undo", "click", undo);
on("again", "click", () => play(withVersion(shown, { file: shown.exercise.start, isOwn: true }), { t: null }));
on("reset", "click", () => byId("reset-dialog").showModal());
on("confirm-reset", "click", () => {
  resetProgress();
  play(stateOf(lessons[0]), { t: null });
});
on("link", "click", copyLink);
on("show-diagram", "click", showDiagrams);
on("show-file", "click", showFile);
on("save-file", "click", () =>
  download(`${shown.exercise.name}.toml`, new Blob([latestOf(shown).file], { type: "application/toml" })),
);
for (const close of document.querySelectorAll("dialog .close"))
  close.addEventListener("click", () => close.closest("dialog").close());
addEventListener("keydown", ({ ctrlKey, metaKey, shiftKey, key, target }) => {
  const isTaken = target.closest("input:not([type=range]), dialog"); // a field has an undo of its own
  if ((ctrlKey || metaKey) && !shiftKey && key.toLowerCase() === "z" && !isTaken) undo();
});
addEventListener("popstate", followAddress); // also when the user enters another link
followAddress();

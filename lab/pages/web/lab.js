// The page of `breakwater lab` (docs/lab.md). Its state is an exercise and one scenario file. Each click makes a new
// file, which lab/pages/lab_site.cpp plays in the simulator.
import { choicesOf, mostInteresting } from "dashboard/diagram_panel.js";
import { markFirstDifference } from "dashboard/differences.js";
import { button, byId, capital, download, html, show } from "dashboard/dom.js";
import { LabDiagram } from "dashboard/lab_diagram.js";
import { messageMenu, replicaMenu } from "dashboard/lab_menus.js";
import { withKey } from "dashboard/lab_moves.js";
import { comparisonOf, isWon, movesOf, nameOfControl, outcomeOf, reasonOf, taskOf } from "dashboard/lab_sidebar.js";
import { contextsOf } from "dashboard/runs.js";

const { token, exercises, opening, messages, mutants } = JSON.parse(byId("settings").textContent);
const lessons = exercises.filter(({ lesson }) => lesson);
const FREE_PLAY = {
  name: "free",
  title: "Free play",
  explanation: "Ada and Ben ask for the same suite. Any number of replicas may lie.",
  start: lessons[0].start.replace(/^(title|source) = .*\n/gm, ""),
};

let exercise = null,
  files = [], // of this exercise, for undo; the last is the present one
  contexts = [], // of its run, and perhaps of the control
  shown = 0, // the index of one of those
  topicKey = null,
  latestRequest = 0;

const view = () => ({
  file: files.at(-1),
  context: contexts[0],
  drawing: diagram.drawing,
  types: messages[contexts[0].group.engine] ?? {},
});
const onlyInOwnRun = (menu) => (target) =>
  shown === 0 ? menu(target) : [html("p", {}, "This run only repeats your moves. Make them in your own run.")];
const diagram = new LabDiagram({
  ofMessage: onlyInOwnRun((row) => messageMenu(row, view(), play)),
  ofReplica: onlyInOwnRun((id) => replicaMenu(id, view(), diagram.stepMs(), exercise.lesson?.liars ?? Infinity, play)),
});

// --- drawing

function drawDiagram(isNew) {
  const context = contexts[shown],
    choices = choicesOf(context);
  const { topic } = choices.find((choice) => choice.topic.key === topicKey) ??
    mostInteresting(choices) ?? { topic: { key: "run", slot: 0, slots: [], parts: [] } };
  const isOther = topic.key !== topicKey;
  topicKey = topic.key;

  show(
    byId("topic"),
    choices.map((choice) => html("option", { value: choice.topic.key }, choice.label)),
  );
  byId("topic").value = topicKey;
  show(
    byId("run"),
    contexts.map(({ run }, at) => html("option", { value: at }, at === 0 ? "Your run" : capital(nameOfControl(run)))),
  );
  byId("run").value = shown;
  byId("run").hidden = contexts.length < 2;
  diagram.draw(topic, context, isNew || isOther);
}

function showRun(index) {
  const [key, row] = [...contexts[index].differences][0] ?? [topicKey, -1];
  [shown, topicKey] = [index, key];
  drawDiagram(true);
  diagram.goTo(row);
  document.activeElement.scrollIntoView({ block: "center" });
}

function drawSidebar() {
  const { run } = contexts[0],
    hasWon = isWon(exercise, run),
    next = lessons[lessons.indexOf(exercise) + 1];
  show(
    byId("outcome"),
    hasWon && html("h3", { id: "won", class: "good" }, "You have reached the goal."),
    outcomeOf(run),
  );
  byId("result").replaceChildren(
    ...(contexts.length > 1 ? comparisonOf(exercise, contexts, showRun).filter(Boolean) : []),
    ...(hasWon ? reasonOf(exercise) : []),
    ...(hasWon && next ? [button("Next lesson", { id: "next" }, () => begin(next))] : []),
  );
  if (hasWon) byId("won").scrollIntoView({ block: "start" });

  byId("moves").replaceChildren(...movesOf(exercise, files.at(-1), run, play).filter(Boolean));
  byId("moves").lastElementChild?.scrollIntoView({ block: "nearest" });
  show(byId("file"), files.at(-1));
  byId("mutant").parentNode.hidden = exercise.lesson !== undefined;
  byId("mutant").value = run.mutant?.name ?? "none";
  byId("undo").disabled = files.length < 2;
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
  if (!response.ok) throw new Error(answer.detail);
  return answer;
}

// Plays `file`, which then follows the files `earlier`. Returns false if that fails, and then all stays as it was.
async function play(file, earlier = files, next = exercise) {
  const request = ++latestRequest;
  document.body.setAttribute("aria-busy", "true");
  const answer = await simulate(file).catch((error) => ({ error }));
  if (request !== latestRequest) return true;

  show(byId("notice"));
  show(byId("problem"), answer.error && `${capital(answer.error.message)}.`);
  if (!answer.error) {
    const isNew = earlier.length === 0;
    if (isNew) byId("task").replaceChildren(...taskOf(next, play).filter(Boolean));
    if (isNew) topicKey = null;
    [exercise, files, shown] = [next, [...earlier, answer.file], 0];
    contexts = contextsOf(answer.report.runs, answer.events);
    if (contexts.length > 1) markFirstDifference(contexts);

    drawDiagram(isNew);
    drawSidebar();
    const isKnown = answer.file === exercise.start && exercise.name !== "file"; // every lab has it
    const address = { exercise: exercise.name, ...(!isKnown && { file: answer.file }) };
    history.replaceState(null, "", `#${new URLSearchParams(address)}`);
  }
  if (exercise) byId("exercise").value = exercise.name;
  document.body.setAttribute("aria-busy", "false");
  return !answer.error;
}

const begin = (next, file = next.start) => play(file, [], next);
const exerciseNamed = (name) => exercises.find((one) => one.name === name) ?? FREE_PLAY;
const undo = () => files.length > 1 && play(files.at(-2), files.slice(0, -2));

// A damaged link opens the start of its exercise.
async function followAddress() {
  const address = new URLSearchParams(location.hash.slice(1)),
    next = exerciseNamed(address.get("exercise") ?? opening);
  if (await begin(next, address.get("file") ?? next.start)) return;
  const problem = byId("problem").textContent;
  await begin(address.has("file") ? next : lessons[0]);
  show(byId("problem"), problem);
}

async function copyLink() {
  const isCopied = await navigator.clipboard?.writeText(location.href).then(
    () => true,
    () => false,
  );
  show(byId("notice"), isCopied ? "The link is copied." : "Copy the link from the address bar.");
}

function saveFile() {
  download(`${exercise.name}.toml`, new Blob([files.at(-1)], { type: "application/toml" }));
  show(byId("notice"), `To play it on real processes: breakwater scenario run ${exercise.name}.toml --live`);
}

// --- the controls

const optionOf = ({ name, title }, number) => html("option", { value: name }, number, title || "Your scenario");
byId("exercise").append(
  html(
    "optgroup",
    { label: "The course" },
    lessons.map((one, at) => optionOf(one, `${at + 1}. `)),
  ),
  html(
    "optgroup",
    { label: "Other attacks" },
    [FREE_PLAY, ...exercises.filter(({ lesson }) => !lesson)].map((one) => optionOf(one)),
  ),
);

byId("mutant").append(...mutants.map((name) => html("option", { value: name }, name)));

const on = (id, type, act) => byId(id).addEventListener(type, ({ target }) => exercise && act(target.value));
on("exercise", "change", (name) => begin(exerciseNamed(name)));
on("run", "change", (index) => showRun(Number(index)));
on("topic", "change", (key) => {
  topicKey = key;
  drawDiagram(true);
});
on("mutant", "change", (name) => play(withKey(files.at(-1), "mutant", name)));
on("undo", "click", undo);
on("again", "click", () => play(exercise.start));
on("link", "click", copyLink);
on("save-file", "click", saveFile);
addEventListener("keydown", (event) => (event.ctrlKey || event.metaKey) && event.key === "z" && undo());
addEventListener("resize", () => exercise && drawDiagram(false));
addEventListener("hashchange", followAddress);
followAddress();

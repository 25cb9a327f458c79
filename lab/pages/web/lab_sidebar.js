// The sidebar of the lab's page: the lesson, its goals, the outcome of the run, and the user's moves.
import { buyersOf } from "dashboard/account_run.js";
import { button, capital, counted, html, listed, sentence } from "dashboard/dom.js";
import { obstacleOf } from "dashboard/lab_account.js";
import { isOvertaken, racesOf, textOfGoal, told } from "dashboard/lab_goals.js";
import { FRONT_RUN, tablesNamed, without, withoutLiar } from "dashboard/lab_moves.js";
import { hasStar } from "dashboard/lab_progress.js";
import { headlineOf } from "dashboard/runs.js";

const MAX_PRINTED = 4;

const paragraph = (name, ...words) => html("p", {}, html("b", {}, `${name} `), ...words);

// Each hint has the next one inside, and the last has the solution.
export function hintsOf({ hints, solution }, play) {
  const last = html("details", {}, html("summary", {}, "The solution"), [
    button("Play the solution", { id: "solution" }, () => play(solution)),
  ]);
  return hints.reduceRight(
    (inner, hint, at) => html("details", {}, html("summary", {}, `Hint ${at + 1}`), html("p", {}, hint), inner),
    last,
  );
}

// After a win, the question makes room for the reason.
export function taskOf({ title, lesson, explanation, source }, hasWon) {
  const heading = html("h2", {}, title || "Your scenario");
  if (!lesson) return [heading, html("p", {}, explanation), source && paragraph("Source:", sentence(source))];
  const liars = lesson.liars === 0 ? "Nobody lies." : `You may have ${counted(lesson.liars, "liar")}.`;
  return [heading, !hasWon && html("p", {}, `${lesson.question} ${liars}`)];
}

export const goalsOf = (exercise, goals) =>
  goals.map(({ name, missing }, at) => {
    const isEarned = hasStar(exercise, name),
      words = !missing ? "This run meets the goal: " : isEarned ? "An earlier run met the goal: " : "Open goal: ";
    return html(
      "li",
      { class: `${missing ? "open" : "met"}${isEarned ? " earned" : ""}`, "data-goal": name },
      html("span", { class: "for-screen-readers" }, words),
      `${at + 1}. ${textOfGoal(name)}`,
    );
  });

// The options of "Remove a rule": those of the run's engine, and any other mutant that its file names.
export function removableRulesOf({ group, mutant }, rulesByEngine) {
  const rules = rulesByEngine[group.engine] ?? [],
    others = mutant && !rules.some(({ name }) => name === mutant.name) ? [mutant] : [];
  return [
    html("option", { value: "none" }, "Keep all rules"),
    ...[...rules, ...others].map(({ name, summary }) =>
      html("option", { value: name }, `${capital(summary)} (${name})`),
    ),
  ];
}

function winnerOf(race) {
  const { suite, first, winner } = race;
  if (!winner) return `Nobody hears that they have ${suite}. `;
  const lead = isOvertaken(race)
    ? `, although ${first.booking} asked ${winner.from_ms - first.from_ms} ms earlier`
    : "";
  return `${winner.booking} gets ${suite}${lead}. `;
}

// The first lines of the run's scripts, after their errors.
function printedBy({ timeline: { printed } }) {
  const lines = printed.toSorted((a, b) => b.is_error - a.is_error).slice(0, MAX_PRINTED);
  return lines.map(({ replica, at_ms: ms, text, is_error: isError }) =>
    html(
      "p",
      { class: isError ? "bad" : "source" },
      `At ${ms} ms, the script of replica ${replica} ${isError ? "ends" : "prints"}: ${text}`,
    ),
  );
}

// What the buyers were told. Under load, they are too many to list.
function answersOf(run) {
  const twice = run.verdict.told_twice.map(({ suite, bookings }) => `${listed(bookings)} both have suite ${suite}. `);
  if (twice.length > 0) return html("b", { class: "bad" }, capital(twice[0]));
  const buyers = buyersOf(run),
    races = run.has_load ? [] : racesOf(run);
  if (races.length > 1) return html("b", {}, races.map(winnerOf));
  const winners = Object.entries(run.timeline.races_won).map(([desk, count]) => `${desk} wins ${count}`);
  if (run.has_load && run.timeline.printed.length > 0 && winners.length > 0)
    return html("b", {}, `Of the races, ${listed(winners)}. `);
  return (
    !run.has_load &&
    buyers.length <= 4 &&
    html(
      "b",
      {},
      buyers.map((buyer) => `${told(buyer)}. `),
    )
  );
}

// Explains "Not live" beside buyers that have their answers.
function whyNotLive({ verdict, commands, has_load: hasLoad }) {
  const areAnswered = !hasLoad && commands.every(({ to_ms: ms }) => ms !== null),
    hasStopped = !verdict.live && !verdict.ended_at_violation;
  return areAnswered && hasStopped && " The lab then asks for one more booking, and gets no answer.";
}

// After a move, it also says what the next goal lacks, and what last stood in its way.
export function outcomeOf(exercise, { run, facts }, goals, hasMoved) {
  const met = goals.filter(({ missing }) => !missing).length,
    open = goals.filter(({ missing }) => missing);
  const next = hasMoved && (open.find(({ name }) => !hasStar(exercise, name)) ?? (met === 0 && open.at(-1)));
  const obstacle = met === 0 && obstacleOf(facts);
  return [
    met > 0 && html("h3", { id: "won", class: "good" }, `This run meets ${met} of ${counted(goals.length, "goal")}.`),
    html("p", {}, answersOf(run), headlineOf(run), whyNotLive(run)),
    ...printedBy(run),
    run.timeline.printed.length > MAX_PRINTED && html("p", { class: "source" }, "A report has the other lines."),
    next &&
      html(
        "p",
        { id: "missing", "data-goal": next.name },
        html(
          "b",
          {},
          `Goal ${goals.indexOf(next) + 1} is ${hasStar(exercise, next.name) ? "not met by this run" : "still open"}. `,
        ),
        next.missing,
        obstacle && ` At ${obstacle.clock}: ${obstacle.text}`,
      ),
  ];
}

export const reasonOf = ({ lesson, source }) => [
  html("p", { id: "why" }, html("b", {}, "In general: "), lesson.why),
  paragraph("The rule:", `${lesson.rule} It is in `, html("code", {}, lesson.place), "."),
  html("p", { class: "source" }, `Source: ${sentence(source)}`),
];

// `table` is the step as the file has it.
function stepInWords(table, { text, at_ms: ms, replica }) {
  const isFrontRun = table.includes(FRONT_RUN) && ms !== null;
  return sentence(isFrontRun ? `at ${ms} ms, replica ${replica} begins to hold requests until desk-2 has asked` : text);
}

// One item for each liar, and for each of the file's rules and steps. The page calls those moves, and keeps the word
// "rule" for the protocol. What a lesson gives cannot be removed.
export function movesOf({ lesson }, file, run, play) {
  const item = (words, isGiven, removed) =>
    html(
      "li",
      { class: isGiven ? "given" : "" },
      !isGiven && button("×", { "aria-label": `Remove: ${words}` }, () => play(removed())),
      html("p", {}, words),
    );

  const liars = run.byzantine.map((id) =>
    item(`Replica ${id} is a liar.`, false, () => withoutLiar(file, run.byzantine, id)),
  );
  const rules = run.timeline.rules.map(({ plain_text: text, fired }, at) => {
    const isGiven = at < (lesson?.given_rules ?? 0),
      remark = isGiven ? " This is given." : fired === 0 ? " No message matches it." : "";
    return item(`Move ${at + 1}: ${text}.${remark}`, isGiven, () => without(file, "rule", at));
  });
  const steps = tablesNamed(file, "step").map(
    (text, at) =>
      !(lesson && text.includes('action = "book"')) &&
      item(
        stepInWords(
          text,
          run.timeline.steps.find(({ number }) => number === at + 1),
        ),
        false,
        () => without(file, "step", at),
      ),
  );
  return [...liars, ...rules, ...steps].filter(Boolean);
}

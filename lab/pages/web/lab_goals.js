// The goals that a lesson can set (kGoals in lab/scenario/file.cpp), judged by the account of a run.
import { forksOf } from "dashboard/account_fork.js";
import { buyersOf } from "dashboard/account_run.js";
import { listed, replicas } from "dashboard/dom.js";
import { quoted } from "dashboard/lab_account.js";
import { withoutMoves } from "dashboard/lab_moves.js";

export const told = ({ booking, answer, to_ms: ms }) =>
  `${booking} ${ms === null ? "gets no answer" : `hears ${quoted(answer)}`}`;
const unanswered = (run) => buyersOf(run).filter(({ to_ms: ms }) => ms === null);
const namesOf = (buyers) => listed(buyers.map(({ booking }) => booking));
const lacksAnswer = (run) => unanswered(run).length > 0 && `No answer reaches ${namesOf(unanswered(run))}.`;

function lacksCrash({ replay }) {
  return replay.downAtDecisions().length === 0 && "No replica is down when the buyers' slot is decided.";
}
function lacksNewPrimary({ run, replay }) {
  const { buyers, isCrashTooLate } = replay.answersOfFirstView();
  if (buyers.length === 0) return false;
  const crash = `The crash of replica ${run.group.first} comes too late: it has sent its proposal by then. `;
  return `${isCrashTooLate ? crash : ""}The group answers ${namesOf(buyers)} in view 0, without a new primary.`;
}
function lacksCarriedBatch({ replay }) {
  const newViews = replay.newViewsWhileWaiting();
  if (newViews.some(({ isCarrying }) => isCarrying)) return false;
  return newViews.length > 0
    ? "No new-view has a prepared batch whose buyer still waits."
    : "No new view begins while a buyer waits.";
}
function lacksFork({ run }) {
  const forks = forksOf(run.verdict.conflicts, run.byzantine);
  return forks.length === 0 && "No two correct replicas decide different batches for one slot.";
}
function lacksTwoYeses({ run }) {
  if (run.verdict.told_twice.length > 0) return false;
  const others = buyersOf(run).filter(({ outcome }) => outcome !== "accepted");
  return others.length > 0 ? `${listed(others.map(told))}.` : "The buyers do not get the same suite.";
}

// Each suite that two buyers have asked for, with the one who asked `first`, and the `winner`, if there is one.
export const racesOf = (run) =>
  [...Map.groupBy(buyersOf(run), ({ suite }) => suite)]
    .filter(([suite, buyers]) => suite && buyers.length > 1)
    .map(([suite, buyers]) => ({
      suite,
      first: buyers.find(({ from_ms: ms }) => buyers.every((other) => ms <= other.from_ms)),
      winner: buyers.find(({ outcome }) => outcome === "accepted"),
    }));
export const isOvertaken = ({ first, winner }) => winner !== undefined && winner.from_ms > first.from_ms;

function lacksFrontRunner({ run }) {
  const lost = racesOf(run).filter((race) => !isOvertaken(race));
  if (lost.length > 0) return `The later buyer does not get ${listed(lost.map(({ suite }) => suite))}.`;
  const hasOtherMoves =
    run.timeline.rules.length > 0 || run.timeline.step_figures.some(({ name }) => name !== "script");
  if (hasOtherMoves) return "The network or a crash helps here. Remove those moves, and leave it to a liar.";
  return run.verdict.convicted.length > 0 && `The audit convicts ${replicas(run.verdict.convicted)}.`;
}

// `lacks` takes a run with its `replay`. It returns what is missing, or false if the run meets the goal.
const GOALS = {
  "outlive-crash": {
    text: "Crash a replica, and still let both buyers get an answer.",
    lacks: (played) => lacksAnswer(played.run) || lacksCrash(played),
  },
  "no-answer": {
    text: "Stop the group, so that a buyer never gets an answer.",
    lacks: ({ run }) => {
      if (unanswered(run).length > 0) return false;
      if (!run.verdict.live) return "The group stops too late: both buyers have their answers by then.";
      const advice =
        run.timeline.stalled && run.timeline.rules.length > 0 ? " The loss of messages ends, but a crash lasts." : "";
      return `Both buyers get an answer in the end.${advice}`;
    },
  },
  "new-primary": {
    text: "Make the group replace its primary, and then answer both buyers.",
    lacks: (played) => lacksAnswer(played.run) || lacksNewPrimary(played),
  },
  "carried-over": {
    text: "Make a new primary propose a batch of the old one again, while its buyer waits.",
    lacks: lacksCarriedBatch,
  },
  fork: { text: "Fork the log: make two correct replicas decide different batches for one slot.", lacks: lacksFork },
  "told-twice": { text: "Make both Ada and Ben hear that they have the suite.", lacks: lacksTwoYeses },
  "fork-without-liar": {
    text: "Fork the log without any liar.",
    lacks: (played) => lacksFork(played) || (played.run.byzantine.length > 0 && "This fork has a liar."),
  },
  overtaken: {
    text: "Let a buyer get a suite, although the other has asked first.",
    lacks: ({ run }) => !racesOf(run).some(isOvertaken) && "No later buyer gets a suite.",
  },
  "front-run": { text: "Let a liar alone make desk-2 win each race, and get away with it.", lacks: lacksFrontRunner },
  unconvicted: {
    text: "Make both hear that they have the suite, while the audit convicts nobody.",
    lacks: (played) => {
      const { convicted } = played.run.verdict;
      return (
        lacksTwoYeses(played) ||
        (convicted.length > 0 && `The audit finds signatures that convict ${replicas(convicted)}.`)
      );
    },
  },
};
export const textOfGoal = (name) => GOALS[name].text;

// A link can hold any file. Returns why this one is not a run of the lesson, or false.
function breaksSetting({ lesson, start }, file, run) {
  const settingOf = (text) => withoutMoves(text).replace(/^(title|source|byzantine|seed) = .*\n/gm, "");
  if (settingOf(file) !== settingOf(start) || buyersOf(run).length !== start.match(/--booking /g)?.length)
    return "This file has another protocol, network or pair of buyers than the lesson.";
  return run.byzantine.length > lesson.liars && "This file has more liars than the lesson allows.";
}

// Returns the lesson's goals, each with its `name`, and with what is `missing` unless the run meets it.
export function judge(exercise, file, played) {
  return (exercise.lesson?.goals ?? []).map((name) => ({
    name,
    missing: breaksSetting(exercise, file, played.run) || GOALS[name].lacks(played),
  }));
}

// What this browser keeps for the student: the goals that their own moves have met, and their moves in each exercise.
/** @import { Exercise, State, Version } from "dashboard/lab_history.js" */

const PREFIX = "breakwater-lab-",
  GOALS_KEY = `${PREFIX}goals`,
  RESET_KEY = `${PREFIX}reset`;

/** A browser may refuse to store anything. The progress then lasts as long as the page. @type {Map<string, any[]>} */
const unsaved = new Map();

/**
 * Reads the storage each time, because another tab may have changed it.
 * @param {string} key
 * @returns {any[]}
 */
function load(key) {
  try {
    return unsaved.get(key) ?? [...JSON.parse(localStorage.getItem(key) ?? "[]")];
  } catch {
    return [];
  }
}

/** @param {string} key @param {any[]} list */
function save(key, list) {
  try {
    localStorage.setItem(key, JSON.stringify(list));
    unsaved.delete(key);
  } catch {
    unsaved.set(key, list);
  }
}

/** Every file of the user's has the name "file", so its content tells it from others. @param {Exercise} exercise */
const idOf = ({ name, start, lesson }) => (name === "file" ? JSON.stringify([start, lesson?.question]) : name);
/** @param {Exercise} exercise */
const movesKeyOf = (exercise) => `${PREFIX}moves ${idOf(exercise)}`;

/** @param {Exercise} exercise @param {string} goal */
export const hasStar = (exercise, goal) => load(GOALS_KEY).includes(`${idOf(exercise)} ${goal}`);

/** @param {Exercise} exercise @returns {Version[]} */
export const keptVersions = (exercise) => load(movesKeyOf(exercise));

/**
 * Keeps the moves. If they are the student's own, each goal that they meet earns a star.
 * @param {State} state
 * @param {string[]} metGoals
 */
export function keepProgress({ exercise, versions }, metGoals) {
  const earned = versions.at(-1)?.isOwn ? metGoals.map((goal) => `${idOf(exercise)} ${goal}`) : [];
  save(GOALS_KEY, [...new Set([...load(GOALS_KEY), ...earned])]);
  save(movesKeyOf(exercise), versions);
}

/** When the progress was last reset, or 0. @returns {number} */
export const lastReset = () => load(RESET_KEY)[0] ?? 0;

export function resetProgress() {
  unsaved.clear();
  try {
    for (const key of Object.keys(localStorage)) if (key.startsWith(PREFIX)) localStorage.removeItem(key);
  } catch {} // then it has stored nothing
  save(RESET_KEY, [Date.now()]);
}

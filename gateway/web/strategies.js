// Puts into words what a replica does under an injected strategy.
import { counted, shortened } from "dashboard/dom.js";

// These strategies send nothing false, and count as a crash (is_lying_strategy in node/monitoring/injected_faults.hpp).
const WITHOUT_LIES = new Map([
  ["silent", "withheld"],
  ["slow", "delayed"],
]);

/** @param {string} strategy its name, perhaps with options after a colon */
export const nameOf = (strategy) => strategy.split(":")[0];
/** @param {string} strategy */
export const isLying = (strategy) => strategy !== "" && !WITHOUT_LIES.has(nameOf(strategy));

/**
 * The label in a replica's box.
 * @param {string} strategy
 */
export const orderInWords = (strategy) => (isLying(strategy) ? "told to lie" : `told to be ${nameOf(strategy)}`);

/** @param {string} strategy */
export const playInWords = (strategy) => `was told to play “${shortened(strategy, 80)}”.`;

/**
 * A replica counts all that it has changed, withheld or delayed in one number, which its status calls `lies`.
 * @param {{strategy: string, lies: number}} status
 * @param {{hasLied: boolean, isLiar: boolean}} standing of the replica, perhaps for an earlier strategy
 */
export function deedsInWords({ strategy, lies }, { hasLied, isLiar }) {
  const verb = WITHOUT_LIES.get(nameOf(strategy));
  if (!verb && lies > 0) return `It has lied ${counted(lies, "time")}.`;
  if (!verb) return hasLied ? "" : "It has not lied yet."; // a restart, or an older recording, loses the count
  return `That is no lie, and counts as a crash.${isLiar ? "" : ` It has ${verb} ${counted(lies, "message")}.`}`;
}

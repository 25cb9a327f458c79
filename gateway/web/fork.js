// Shows a fork under an engine without signatures: who has the suite, the logs side by side, and the lack of proof.
/** @import { Event } from "dashboard/account_events.js" */
/** @import { Fork } from "dashboard/account_sales.js" */
/** @import { MessageLog } from "dashboard/message_log.js" */
import { capital, html, listed, number, replicas, sentence, shortened } from "dashboard/dom.js";
import { keyOf } from "dashboard/message_log.js";
import { batchStyle } from "dashboard/traffic.js";

const MAX_SIDES = 3,
  MAX_OUTCOMES = 2;

/**
 * Says who has the suite that was sold twice, or "" if the events show none.
 * @param {Fork} fork
 */
export function doubleSaleInWords({ sides }) {
  const sales = sides.flatMap(({ sale }) => sale ?? []);
  if (sales.length === 0) return "";
  const buyers = listed(sales.map(({ booking }) => shortened(booking, 40)));
  return `${buyers} ${sales.length === 2 ? "both" : "all"} have suite ${shortened(sales[0].suite, 40)}.`;
}

/**
 * The same with the slots of the sales, for those who look at one of them.
 * @param {Fork} fork
 */
export function salesInWords(fork) {
  const slots = [...new Set(fork.sides.flatMap(({ sale }) => (sale ? number(sale.slot) : [])))];
  return slots.length > 0 ? `${doubleSaleInWords(fork)} See slot${slots.length > 1 ? "s" : ""} ${listed(slots)}.` : "";
}

/**
 * A browser would break a line inside “S-12”.
 * @param {string} text
 */
const inWholeWords = (text) => text.split(" ").flatMap((word, at) => [at > 0 && " ", html("span", {}, word)]);

/**
 * @param {MessageLog} log
 * @param {Event | undefined} entry
 * @param {boolean} isSale
 */
function entryCell(log, entry, isSale) {
  if (!entry) return html("td", {}, "Not reported.");
  const { batches, isDecidedTwice } = log.factsOf(keyOf(entry.slot, 0)),
    batch = isDecidedTwice ? batches.get(entry.digest) : undefined;
  const outcomes = entry.what.slice(0, MAX_OUTCOMES).map((words) => sentence(shortened(words, 160)));
  if (entry.commands > outcomes.length) outcomes.push("…");
  return html(
    "td",
    { class: isSale ? "sale" : "", style: batchStyle(batch) },
    inWholeWords(outcomes.join(" ") || "An empty slot."),
  );
}

/**
 * @param {MessageLog} log
 * @param {Fork} fork
 * @param {{title: string}} engine
 */
export function drawFork(log, fork, engine) {
  const sides = fork.sides.slice(0, MAX_SIDES);
  const heads = sides.map((side) => html("th", { scope: "col" }, `Log of ${replicas(side.replicas)}`));
  const rows = fork.slots.map((slot, at) =>
    html(
      "tr",
      {},
      html("th", { scope: "row" }, number(slot)),
      sides.map(({ entries, sale }) => entryCell(log, entries[at], sale?.slot === slot)),
    ),
  );
  const { liars } = log.factsOf(keyOf(fork.slot, 0));
  return [
    html("p", { class: "said" }, doubleSaleInWords(fork) || `Slot ${number(fork.slot)} was decided twice.`),
    html(
      "table",
      { id: "logs" },
      html("thead", {}, html("tr", {}, html("th", { scope: "col" }, "Slot"), heads)),
      html("tbody", {}, rows),
    ),
    html(
      "p",
      { id: "no-proof" },
      html("b", {}, "Nobody can be convicted. "),
      `${engine.title}'s replicas sign nothing. `,
      liars.length > 0 && `${capital(replicas(liars))} can deny the lie, and neither log proves who is wrong.`,
    ),
  ];
}

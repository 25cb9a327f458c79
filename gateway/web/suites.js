// The dashboard's panel with the suites of the voyage that was booked last.
import { byId, counted, html, number, show } from "dashboard/dom.js";

const MAX_SUITES = 240;

// A live gateway asks one replica at a time. In a recording, all report their suites.
function inventoryOf(model) {
  const reporters = [...model.reporters.values()].filter(
    (reporter) => reporter.inventory && !model.isConvicted(reporter.id),
  );
  const rank = (reporter) => (model.isLive ? reporter.inventory.n : (reporter.status?.executed ?? 0));
  return reporters.sort((a, b) => rank(b) - rank(a) || a.id - b.id)[0]?.inventory;
}

export function drawSuites(model) {
  const inventory = inventoryOf(model);
  byId("voyage").hidden = byId("suites").hidden = !inventory;
  if (!inventory) return show(byId("suites-hint"), "No replica has reported a voyage yet.");
  const suites = [...inventory.suites]
    .slice(0, MAX_SUITES)
    .map(([name, { booking, until }]) => [name, until > 0 && until <= model.t ? "" : booking]);
  const more = inventory.more + inventory.suites.size - suites.length,
    taken = suites.filter(([, booking]) => booking).length;
  show(byId("voyage"), `Voyage ${inventory.voyage.slice(0, 64)}`);
  show(
    byId("suites-hint"),
    `Replica ${inventory.reporter} says that ${taken} of ${more > 0 ? "the first " : ""}` +
      `${counted(suites.length, "suite")} ${taken === 1 ? "is" : "are"} taken.`,
    more > 0 && ` The voyage has ${number(more)} more.`,
  );
  show(
    byId("suites"),
    suites.map(([name, booking]) =>
      html(
        "li",
        { class: booking ? "suite taken" : "suite" },
        html("b", {}, name.slice(0, 64)),
        " ",
        (booking.length > 20 ? `…${booking.slice(-5)}` : booking) || "free",
      ),
    ),
  );
}

// The dashboard's panel with the suites of one voyage. Until the user chooses, it shows the one that was booked last.
import { byId, counted, html, number, show } from "dashboard/dom.js";

const MAX_SUITES = 240;

let chosenVoyage = null;

// The latest report on each voyage, the best one first. A live gateway asks one replica at a time. In a recording, all
// report their suites.
function inventoriesOf(model) {
  const progress = ({ reporter }) => (model.isLive ? 0 : (model.reporter(reporter).status?.executed ?? 0));
  const all = [...model.reporters.values()]
    .filter((reporter) => !model.isConvicted(reporter.id))
    .flatMap((reporter) => [...reporter.inventories.values()])
    .sort((a, b) => progress(b) - progress(a) || (model.isLive ? 0 : a.reporter - b.reporter) || b.n - a.n);
  return [...Map.groupBy(all, ({ voyage }) => voyage).values()].map(([best]) => best);
}

export function drawSuites(model) {
  const inventories = inventoriesOf(model),
    inventory = inventories.find(({ voyage }) => voyage === chosenVoyage) ?? inventories[0],
    chooser = byId("voyage");
  chooser.hidden = byId("suites").hidden = !inventory;
  if (!inventory) return show(byId("suites-hint"), "No replica has reported a voyage yet.");
  show(
    chooser,
    inventories
      .map(({ voyage }) => voyage)
      .sort(new Intl.Collator("en", { numeric: true }).compare)
      .map((voyage) => html("option", { value: voyage }, `Voyage ${voyage.slice(0, 64)}`)),
  );
  chooser.value = inventory.voyage;
  chooser.onchange = () => {
    chosenVoyage = chooser.value;
    drawSuites(model);
  };

  const suites = [...inventory.suites]
    .slice(0, MAX_SUITES)
    .map(([name, { booking, until }]) => [name, until > 0 && until <= model.t ? "" : booking]);
  const more = inventory.more + inventory.suites.size - suites.length,
    taken = suites.filter(([, booking]) => booking).length;
  const isOld = model.isLive && inventory !== inventories[0]; // a live replica reports only the voyage booked last
  const verb = isOld ? (taken === 1 ? "was" : "were") : taken === 1 ? "is" : "are";
  show(
    byId("suites-hint"),
    `Replica ${inventory.reporter} ${isOld ? "said" : "says"} that ${taken} of ${more > 0 ? "the first " : ""}` +
      `${counted(suites.length, "suite")} ${verb} taken${isOld ? ` after slot ${number(inventory.slot)}` : ""}.`,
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

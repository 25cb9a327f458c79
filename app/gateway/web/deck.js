// The suites of the voyage that was booked last.
import { byId, html, number, show } from "dashboard/dom.js";

const MOST_SUITES = 240;

// A live gateway asks one replica at a time. In a recording, all tell their suites.
function deckOf(world) {
  const tellers = [...world.tellers.values()].filter((teller) => teller.deck && !world.isLiar(teller.id));
  const rank = (teller) => (world.isLive ? teller.deck.n : teller.status?.executed ?? 0);
  return tellers.sort((a, b) => rank(b) - rank(a) || a.id - b.id)[0]?.deck;
}

export function drawDeck(world) {
  const deck = deckOf(world);
  byId("deck-part").hidden = !deck;
  if (!deck) return;
  const suites = [...deck.suites].slice(0, MOST_SUITES).map(([name, { booking, until }]) => [name, until > 0 && until <= world.t ? "" : booking]);
  const more = deck.more + deck.suites.size - suites.length, taken = suites.filter(([, booking]) => booking).length;
  show(byId("voyage"), `Voyage ${deck.voyage.slice(0, 64)}`);
  show(byId("deck-hint"), `${taken} of ${more > 0 ? "the first " : ""}${suites.length} suites taken, says replica ${deck.teller}`,
    more > 0 && ` · ${number(more)} more are not drawn`);
  show(byId("deck"), suites.map(([name, booking]) =>
    html("li", { class: booking ? "suite taken" : "suite" }, html("b", {}, name.slice(0, 64)), " ", booking.slice(0, 20) || "free")));
}

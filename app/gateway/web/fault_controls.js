// The buttons that act on the real group. They exist only if the cluster allows fault injection.
import { byId, html, show } from "dashboard/dom.js";

const FIRST = { lie: "Start the attack", stop: "Stop the replica", cut: "Cut its links", book: "Send bookings" };
const MORE = {
  restart: "Restart it, honest", slow: "Slow its links", replace: "Replace it", remove: "Remove it",
  heal: "Heal all links", rush: "Send a rush", add: "Add a replica", engine: "Change the engine",
};
const HINTS = { equivocate: "tells each side another story", silent: "says nothing", forge: "invents bookings", slow: "leads slowly" };

// `say` gets one sentence about each request. Returns a function that keeps the choices up to date.
export function makeFaultControls({ strategies, token }, say) {
  const replica = html("select", { id: "target" }), strategy = html("select", { id: "strategy", "aria-label": "Kind of lie" });
  let isChosen = false;  // until then the choice follows the leader, which changes under load
  replica.addEventListener("change", () => (isChosen = true));
  const ask = async (action, name) => {
    isChosen ||= !["book", "rush"].includes(action);
    const body = JSON.stringify({ action, replica: Number(replica.value), strategy: strategy.value });
    try {
      const answer = await fetch("board/play", { method: "POST", body, headers: { Authorization: `Bearer ${token}` } });
      say(answer.ok ? `Asked for: ${name}.` : `Refused: ${(await answer.json()).detail}.`);
    } catch {
      say(`The gateway did not answer, so “${name}” may or may not happen.`);
    }
  };
  const button = ([action, name]) => {
    const element = html("button", { id: `do-${action}`, class: action === "lie" ? "attack" : "" }, name);
    element.addEventListener("click", () => ask(action, name));
    return element;
  };
  const more = html("button", { id: "more", "aria-expanded": "false" }, "More");
  const rest = html("div", { class: "bar", hidden: "" }, Object.entries(MORE).map(button));
  more.addEventListener("click", () => more.setAttribute("aria-expanded", !rest.toggleAttribute("hidden")));
  const panel = html("details", { id: "fault-controls" }, html("summary", {}, "Try it: all of this really happens"),
    html("div", { class: "bar" }, html("label", {}, "Try it on replica ", replica), strategy, Object.entries(FIRST).map(button), more), rest);
  const wide = matchMedia("(min-width: 1001px)"), fit = () => (panel.open = wide.matches);
  wide.addEventListener("change", fit);
  fit();
  byId("latest").before(panel);

  return ({ members, engine }, leader) => {
    show(replica, members.map((id) => html("option", { value: id }, id)));
    if (!isChosen && members.includes(leader)) replica.value = leader;
    show(strategy, (strategies[engine] ?? []).map((name) => html("option", { value: name }, HINTS[name] ? `${name}: ${HINTS[name]}` : name)));
    show(byId("do-engine"), engine === "raft" ? "Change to PBFT" : "Change to Raft");
  };
}

// The buttons that act on the real group. They exist only if the harbor allows fault injection.
import { byId, html, show } from "board/dom.js";

const ON_REPLICA = { restart: "Restart, honest", kill: "Kill", cut: "Cut its links", slow: "Slow its links", replace: "Replace", remove: "Remove" };
const ON_GROUP = { book: "Send bookings", rush: "Send a rush", heal: "Heal all links", add: "Add a replica", engine: "Change the engine" };
const HINTS = { equivocate: "tells each side another story", silent: "says nothing", forge: "invents bookings", slow: "leads slowly" };

// `say` gets one sentence about each wish. Returns a function that keeps the choices up to date.
export function makePlay({ strategies, token }, say) {
  const replica = html("select", { id: "target" }), strategy = html("select", { id: "strategy", "aria-label": "Kind of lie" });
  const ask = async (action, name) => {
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
  const panel = html("details", { id: "play" }, html("summary", {}, "Try it: all of this really happens"),
    html("div", { class: "bar" }, html("label", {}, "Replica ", replica), strategy, button(["lie", "Start the attack"]),
      Object.entries({ ...ON_REPLICA, ...ON_GROUP }).map(button)));
  panel.open = matchMedia("(min-width: 1000px) and (min-height: 850px)").matches;
  byId("latest").before(panel);

  return ({ members, engine }) => {
    show(replica, members.map((id) => html("option", { value: id }, id)));
    show(strategy, (strategies[engine] ?? []).map((name) => html("option", { value: name }, HINTS[name] ? `${name}: ${HINTS[name]}` : name)));
    show(byId("do-engine"), engine === "raft" ? "Change to PBFT" : "Change to Raft");
  };
}

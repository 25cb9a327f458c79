// The dashboard's buttons that inject faults into the real group. They exist only with fault injection.
import { byId, capital, counted, html, primaryOf, replicas, sentence, show } from "dashboard/dom.js";
import { nextEngineOf } from "dashboard/engines.js";
import { isLying, nameOf } from "dashboard/strategies.js";

const HARMFUL = ["lie", "stop", "cut", "replace"],
  UNDONE_BY = { stop: "restart", cut: "heal" };

// Returns why the group may not survive the last of these requests, or "". The earlier ones are still under way.
function warningOf(model, requests) {
  const { action } = requests.at(-1),
    targets = (...actions) => requests.filter((one) => actions.includes(one.action)).map((one) => one.replica);
  if (![...HARMFUL, "remove", "engine"].includes(action)) return "";
  const engine = action === "engine" ? nextEngineOf(model.group) : model.engine,
    members = model.members.filter(({ id }) => !targets("remove").includes(id));
  const isLie = (request) => request.action === "lie" && isLying(request.strategy);
  const byzantine = members.filter(
    ({ id }) =>
      [...model.toldToLie, ...model.liars].includes(id) || requests.some((one) => isLie(one) && one.replica === id),
  );
  if (!engine.signs && byzantine.length > 0 && (action === "engine" || isLie(requests.at(-1)))) {
    const liars = capital(replicas(byzantine.map(({ id }) => id)));
    return (
      `${engine.title} survives crashes, but no liar. ` +
      `${liars} could sell a suite twice, and no reset can undo that.`
    );
  }
  const harmed = [...model.withStrategy, ...model.cutOff, ...targets(...HARMFUL)];
  const faulty = members
    .filter((one) => byzantine.includes(one) || one.isDown || harmed.includes(one.id))
    .map(({ id }) => id);
  const size = Math.max(engine.minReplicas, members.length),
    { faults: limit, quorum } = engine.sizes[size];
  const crashes = limit === 0 ? 0 : size - quorum;
  if (faulty.length <= crashes && byzantine.length <= limit) return "";
  const tolerated = crashes > limit ? `${counted(limit, "liar")} or ${crashes} crashes` : counted(limit, "fault");
  return (
    `${capital(replicas(faulty))} would be faulty, ` +
    `but ${engine.title} with ${size} replicas tolerates only ${tolerated}. ` +
    (byzantine.length > limit ? "Bookings may stop, and the liars could sell a suite twice." : "Bookings may stop.")
  );
}

// The replicas that can tell a lie which needs this `role`, the best one first. Empty while nobody leads.
function ableToLie({ leader, up, group, view }, role) {
  if (leader === null) return [];
  const followers = up.map(({ id }) => id).filter((id) => id !== leader);
  const successor = followers.filter((id) => id === primaryOf(group, view + 1));
  return { leader: [leader], successor, follower: followers, any: [leader, ...followers] }[role];
}

// Says what the replica lacks to play the strategy, or "".
function hintOf(model, { name, engines }, replica) {
  const { role, campaigns } = engines[model.engine.name],
    able = ableToLie(model, role),
    { leaderWord } = model.engine,
    { status, isDown } = model.reporter(replica);
  if (isDown) return `Replica ${replica} is down, so it cannot lie.`;
  const hasPlayed = nameOf(status?.strategy ?? "") === name && status.lies > 0;
  if (able.length === 0 || able.includes(replica) || hasPlayed) return "";
  if (role === "leader" && campaigns) return `Replica ${replica} does not lead. It will first try to get elected.`;
  const who = { leader: `the ${leaderWord}`, successor: `the next ${leaderWord}`, follower: "a replica that follows" };
  return `“${name}” is meant for ${who[role]}. Choose replica ${able[0]}.`;
}

// `say` gets one sentence about each request. Returns a function that takes the latest model, and the gateway's latest
// answer: whether it `isBusy` with a request, its `time`, and when this page had asked (`askedAt`).
export function makeFaultControls({ strategies, token }, say) {
  const target = byId("target"),
    strategy = byId("strategy"),
    option = byId("option");
  let model = null,
    underWay = [], // the requests whose effect the replicas have not reported yet
    unconfirmed = null;
  // Unless one of these is set, the target follows the replica that can tell the chosen lie.
  let isChosen = false, // the user has chosen it, under this engine
    isActedOn = false; // a button has acted on it, so the next one means the same replica

  const send = async (request) => {
    if (request.action === "reset") [underWay, isChosen, isActedOn] = [[], false, false];
    if (["lie", "stop", "cut", "slow"].includes(request.action)) isActedOn = true;
    const isUndone = ({ action, replica }) =>
      request.action === UNDONE_BY[action] && (action !== "stop" || replica === request.replica);
    const pending = { ...request, answeredAt: Infinity, doneAt: Infinity };
    underWay = [...underWay.filter((one) => !isUndone(one)), pending];
    document.body.classList.add("busy");
    say("");
    try {
      const answer = await fetch("dashboard/play", {
        method: "POST",
        body: JSON.stringify(request),
        headers: token ? { Authorization: `Bearer ${token}` } : {},
      });
      if (!answer.ok) say(`The gateway refused that. ${sentence((await answer.json()).detail)}`);
    } catch {
      say("The gateway did not answer, so that may or may not happen.");
    }
    pending.answeredAt = performance.now();
  };
  const press = (action) => {
    const request = {
      action,
      replica: Number(target.value),
      strategy: [strategy.value, option.value.trim()].filter(Boolean).join(":"),
    };
    const warning = warningOf(model, [...underWay, request]);
    if (!warning) return send(request);
    unconfirmed = request;
    show(byId("warning-text"), warning);
    byId("warning").showModal();
  };
  const aim = () => {
    const chosen = strategies.find(({ name }) => name === strategy.value);
    const [best] = ableToLie(model, chosen?.engines[model.engine.name].role ?? "any");
    if (!isChosen && !isActedOn && best !== undefined) target.value = best;
    strategy.hidden = byId("do-lie").hidden = !chosen;
    option.hidden = !chosen?.option;
    show(byId("aim"), chosen && hintOf(model, chosen, Number(target.value)));
    if (!chosen) return show(byId("strategy-line"), "This engine has no strategies.");
    if (option.placeholder !== chosen.option) option.value = "";
    option.placeholder = chosen.option;
    show(byId("strategy-line"), `The replica ${chosen.summary}.`);
  };

  for (const button of document.querySelectorAll("[id^=do-]"))
    button.addEventListener("click", () => model && press(button.id.slice(3)));
  for (const button of byId("warning").querySelectorAll("button"))
    button.addEventListener("click", () => byId("warning").close());
  byId("reset-first").addEventListener("click", () => send({ action: "reset" }));
  byId("anyway").addEventListener("click", () => send(unconfirmed));
  byId("more").addEventListener("click", () =>
    byId("more").setAttribute("aria-expanded", !byId("rare").toggleAttribute("hidden")),
  );
  target.addEventListener("change", () => {
    isChosen = true;
    aim();
  });
  strategy.addEventListener("change", () => {
    isActedOn = false;
    aim();
  });

  let group = null;
  return (latest, { isBusy, time, askedAt }) => {
    model = latest;
    if (model.engine.name !== group?.engine) isChosen = false;
    if (model.group !== group) isActedOn = false;
    group = model.group;
    for (const one of underWay) if (!isBusy && askedAt > one.answeredAt) one.doneAt = Math.min(one.doneAt, time);
    underWay = underWay.filter(({ doneAt }) => !model.haveAllReportedAfter(doneAt));
    document.body.classList.toggle("busy", isBusy || underWay.some(({ doneAt }) => doneAt === Infinity));
    show(
      target,
      model.group.members.map((id) => html("option", { value: id }, `Replica ${id}`)),
    );
    show(
      strategy,
      strategies
        .filter((one) => model.engine.name in one.engines)
        .map(({ name, summary }) => html("option", { value: name }, `${name}: ${summary}`)),
    );
    aim();
    show(byId("do-engine"), `Use ${nextEngineOf(model.group).title}`);
  };
}

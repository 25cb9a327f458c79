// One card for each member.
import { byId, colourOf, html, number, replicas, show } from "dashboard/dom.js";

function tagsOf(model, { id, status, isDown }) {
  const lie = model.convictions.find((other) => other.accused === id), said = lie?.event.proof.statements[0];
  const isPresent = lie?.group === model.group, where = said?.kind.includes("view") ? `in view ${said.view}` : `in slot ${said?.slot}`;
  const peers = (ids) => model.group.members.filter((member) => ids.includes(member));
  const quoted = (text) => `“${text.slice(0, 80)}”`;
  const isWitness = model.isForked && status?.role === "quarantined" && !isPresent;
  const notes = isDown || !status ? [] : [
    status.strategy && `Told to lie: ${quoted(status.strategy)}.`,
    peers(status.cut).length > 0 && `Cut off from ${replicas(peers(status.cut))}.`,
    peers(status.slow).length > 0 && `Slow links to ${replicas(peers(status.slow))}.`,
    isWitness && "It has stopped voting, because it saw that agreement is at risk.",
    model.auditedLiars.includes(id) && "The audit convicts it.",
    !isWitness && status.waits_for && status.role !== "primary" && status.role !== "backup" && `Waits for ${quoted(status.waits_for)}.`,
    status.missed > 0 && `${number(status.missed)} of its events ${status.missed === 1 ? "was" : "were"} missed.`,
  ];
  if (lie && !isPresent) notes.unshift(`A replica with this number lied in configuration ${lie.group.configuration}.`);
  return [isPresent && html("span", { class: "bad" }, lie.isSure || lie.event.proof.areInConflict ? `Lied ${where}. Convicted. ` : `Accused of a lie ${where}. `), notes.filter(Boolean).join(" ")];
}

function card(model, member) {
  const { id, status, isDown } = member, leads = model.leader === id && !isDown;
  const role = isDown ? "down" : status?.role ?? (model.isLive ? "not heard yet" : "no report");
  const figure = (name, field) => html("div", {}, html("dt", {}, name), html("dd", { class: field }, status ? number(status[field]) : "–"));
  const looks = ["card replica", model.isLiar(id) && "liar", isDown && "down", leads && "leads"].filter(Boolean).join(" ");
  return html("li", { class: looks, id: `replica-${id}`, style: colourOf(id, model.isLiar(id)) },
    html("header", {}, html("h3", {}, `Replica ${id}`), html("span", { class: "role" }, role.slice(0, 30))),
    html("dl", {}, figure("decided", "chosen"), figure("executed", "executed")),
    html("p", { class: "tags" }, ...tagsOf(model, member)));
}

export function drawReplicas(model) {
  show(byId("replicas-hint"), `a slot is a place in the list · decided = ${model.group.quorum} agreed on it · executed = this replica has run it`);
  show(byId("replicas"), model.members.map((member) => card(model, member)));
}

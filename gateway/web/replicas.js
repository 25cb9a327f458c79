// The dashboard's table of what each replica reports, and the findings behind the group's verdict.
import { byId, counted, html, number, replicas, sentence, shortened, show } from "dashboard/dom.js";
import { deedsInWords, playInWords } from "dashboard/strategies.js";

function notesOf(model, { id, status, isDown }) {
  if (isDown || !status) return "";
  const peers = (ids) => model.group.members.filter((member) => ids.includes(member));
  return [
    status.strategy && `It ${playInWords(status.strategy)}`,
    status.strategy && deedsInWords(status, model.standingOf(id)),
    peers(status.cut).length > 0 && `It is cut off from ${replicas(peers(status.cut))}.`,
    peers(status.slow).length > 0 && `It has slow links to ${replicas(peers(status.slow))}.`,
    status.waits_for &&
      !["primary", "backup"].includes(status.role) &&
      `It says that it waits for “${shortened(status.waits_for, 180)}”.`,
    status.missed > 0 && `The gateway has missed ${counted(status.missed, "event")} of this replica.`,
  ]
    .filter(Boolean)
    .join(" ");
}

export function drawReplicas(model) {
  show(
    byId("reports"),
    model.members.map((member) =>
      html(
        "tr",
        { id: `report-${member.id}` },
        html("th", { scope: "row" }, member.id),
        html("td", {}, model.roleOf(member)),
        ["view", "chosen", "executed"].map((field) =>
          html("td", {}, member.status ? number(member.status[field]) : "–"),
        ),
        html(
          "td",
          {},
          model.isConvicted(member.id) && html("b", { class: "bad" }, "It is convicted. "),
          notesOf(model, member),
        ),
      ),
    ),
  );
  show(byId("view-word"), model.engine.viewWord);
  show(
    byId("findings"),
    [...(model.verdict?.findings ?? []), model.audit?.detail]
      .filter(Boolean)
      .map((finding) => html("li", {}, sentence(finding))),
  );
}

// The sentences on top. Each says only what the events show.
import { byId, capital, counted, duration, html, number, primaryOf, replicas, show } from "dashboard/dom.js";

// Each replica's own clock measures the time from the proposal to its proof. The median lies between two honest times
// only if 2f+1 replicas give one. With fewer, f+1 must agree within a second.
function timeToNotice(model, lie) {
  const timeOf = (found) => model.reporter(found.replica).heard
    .filter((heard) => found.proof.statements.some((statement) => statement.digest.slice(0, 12) === heard.digest))
    .map((heard) => Math.max(0, found.t - heard.t)).slice(0, 1);
  const times = lie.matchingReports.filter((found) => model.group.members.includes(found.replica)).flatMap(timeOf).sort((a, b) => a - b);
  const { faults } = model.group;
  if (times.length > 2 * faults) return times[Math.floor(times.length / 2)];
  return times.find((time, at) => at >= faults && time - times[at - faults] <= 1000) ?? null;
}

function aboutLies(model) {
  const [lie] = model.convictions;
  if (!lie) return "";
  const liars = model.convictions.filter((other) => other.group === lie.group).map((other) => other.accused);
  const who = `${capital(replicas(liars))} lied`;
  const isUnproved = ({ isSure, event }) => !isSure && !event.proof.areInConflict;
  if (model.convictions.some((other) => other.group === lie.group && isUnproved(other))) return `This recording says that ${replicas(liars)} lied.`;
  if (lie.group !== model.group) return `In an earlier configuration, ${replicas(liars)} lied.`;
  if (liars.length > model.group.faults) return `${who}, which is more than this group survives.`;
  if (model.isForked) return `${who}.`;
  const unwitnessed = model.convictions.filter((other) => other.group === lie.group && !other.isWitnessed);
  if (unwitnessed.length > 0) return unwitnessed.every(({ event }) => event.proof.isProof) ? `${who}. Your browser has checked the proof.` : `${who}.`;
  if (liars.length > 1) return `${who}. The others have proof.`;
  const time = timeToNotice(model, lie), [said] = lie.event.proof.statements;
  const isReplaced = said.kind === "proposal" && primaryOf(lie.group, said.view) === lie.accused && model.believed("view") > said.view &&
    ![null, lie.accused].includes(model.leader);
  return `${who}. The others ${time === null ? "noticed" : "noticed after " + duration(time)}${isReplaced ? " and replaced it" : ""}.`;
}

function aboutReports({ reportedLiars, auditedLiars }) {
  return [reportedLiars.length > 0 && `The others say that ${replicas(reportedLiars)} lied. This page has not seen their proof.`,
    auditedLiars.length > 0 && `The audit convicts ${replicas(auditedLiars)}.`].filter(Boolean).join(" ");
}

function aboutFaults(model) {
  const { members, up, leader, group: { quorum } } = model, n = members.length;
  if (members.some((member) => !member.status && !member.isDown)) return model.isLive ? "Asking the replicas …" : "The replicas start.";
  if (up.length === 0) return "No replica answers.";
  if (up.length < quorum) return `Only ${up.length} of ${n} replicas ${up.length === 1 ? "answers" : "answer"}, but ${quorum} must agree.`;
  const hears = (a, b) => a === b || !(a.status.cut.includes(b.id) || b.status.cut.includes(a.id));
  const inTouch = up.filter((a) => up.filter((b) => hears(a, b)).length >= quorum);
  if (inTouch.length < quorum) return `Links are cut, and no ${quorum} replicas hear each other. Nothing can be decided.`;
  const are = (those, what) => those.length > 0 && `${replicas(those.map((m) => m.id))} ${those.length === 1 ? "is" : "are"} ${what}`;
  const absent = capital([are(members.filter((m) => m.isDown), "down"), are(up.filter((m) => !inTouch.includes(m)), "cut off")]
    .filter(Boolean).join(" and "));
  if (leader === null) return `${absent ? absent + ". " : ""}No replica leads just now.`;
  if (!absent) return "";
  if (inTouch.filter((member) => !model.isLiar(member.id)).length < quorum) return `${absent}, so the others need the liar's vote.`;
  return `${absent}, but ${quorum} of ${n} are enough.`;
}

// After a fork, it does not matter who answers, and the replicas that disagree may be the honest ones.
function aboutFork(model) {
  return model.isForked ? capital(model.verdict.summary.split(":")[0]) + "." : "";
}

function drawVerdict({ verdict }, isStale) {
  const line = byId("verdict");
  line.hidden = !verdict || isStale;
  if (line.hidden) return;
  show(line, html("b", { class: verdict.verdict === "healthy" ? "good" : "bad" }, capital(verdict.verdict.replace("_", " ")) + ": "),
    [verdict.summary, ...verdict.findings.map(capital)].join(". ") + ".");
}

function aboutHealthyGroup(model) {
  if (model.isLive && !model.verdict) return "Asking the replicas …";
  if (model.isLive && !["healthy", "degraded"].includes(model.verdict.verdict)) return capital(model.verdict.summary) + ".";
  return `All ${model.members.length} replicas are up, and replica ${model.leader} leads.`;
}

function aboutSales(model) {
  const { audit } = model;
  if (!audit) return "";
  if (audit.sold_twice > 0) return `${counted(audit.sold_twice, "suite")} ${audit.sold_twice === 1 ? "was" : "were"} sold twice.`;
  if (audit.verdict === "violated") return aboutFork(model) ? "Suites may have been sold twice." : "A promise was broken.";
  if (aboutFork(model)) return "";  // the audit may be older than the fork
  if (audit.verdict !== "safe") return "The audit cannot tell if a suite was sold twice.";
  if (audit.to < audit.from) return "";
  if (audit.from > 1 && audit.from === audit.to) return `No suite was sold twice in slot ${number(audit.to)}.`;
  if (audit.from > 1) return `No suite was sold twice in slots ${number(audit.from)} to ${number(audit.to)}.`;
  return audit.to >= model.believed("executed") ? "No suite was sold twice." : `No suite was sold twice up to slot ${number(audit.to)}.`;
}

// `staleWarning` takes the place of the sentences if they may be out of date.
export function drawSummary(model, staleWarning) {
  const trouble = [aboutFork(model), aboutLies(model), aboutReports(model), !aboutFork(model) && aboutFaults(model)];
  const sentences = [trouble.filter(Boolean).join(" ") || aboutHealthyGroup(model), aboutSales(model)];
  drawVerdict(model, Boolean(staleWarning));
  show(byId("headline"), staleWarning || sentences.filter(Boolean).join(" "));
  const { members, faults, quorum } = model.group, rate = [...model.points.values()].at(-1)?.rate;
  const survives = model.isSigned ? `${faults} may lie` : `${faults} may crash, but none may lie`;
  show(byId("summary"),
    `${members.length} replicas keep one list of bookings (${model.group.engine.toUpperCase()}), and ${survives}. They need ${quorum} to agree. `,
    rate !== undefined && !staleWarning && html("b", {}, `${counted(Math.round(rate), "command")} a second.`),
    model.isLive && " One slot a second is drawn.",
    model.audit?.detail && html("span", { class: "bad" }, " " + capital(model.audit.detail.split("\n")[0])));
}

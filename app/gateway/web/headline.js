// The sentences on top. Each says only what the events show.
import { byId, capital, counted, duration, html, number, replicas, show } from "dashboard/dom.js";
import { primaryOf } from "dashboard/world.js";

// Each replica's own clock measures the time from the proposal to its proof. The median lies between two honest times
// only if 2f+1 replicas give one. With fewer, f+1 must agree within a second.
function timeToNotice(world, lie) {
  const timeOf = (found) => world.teller(found.replica).heard
    .filter((heard) => found.proof.statements.some((statement) => statement.digest.slice(0, 12) === heard.digest))
    .map((heard) => Math.max(0, found.t - heard.t)).slice(0, 1);
  const times = lie.tellers.filter((found) => world.group.members.includes(found.replica)).flatMap(timeOf).sort((a, b) => a - b);
  const { faults } = world.group;
  if (times.length > 2 * faults) return times[Math.floor(times.length / 2)];
  return times.find((time, at) => at >= faults && time - times[at - faults] <= 1000) ?? null;
}

function aboutLies(world) {
  const [lie] = world.convictions;
  if (!lie) return "";
  const liars = world.convictions.filter((other) => other.group === lie.group).map((other) => other.accused);
  const who = `${capital(replicas(liars))} lied`;
  const isUnproved = ({ isSure, event }) => !isSure && !event.proof.areInConflict;
  if (world.convictions.some((other) => other.group === lie.group && isUnproved(other))) return `This recording says that ${replicas(liars)} lied.`;
  if (lie.group !== world.group) return `In an earlier configuration, ${replicas(liars)} lied.`;
  if (liars.length > world.group.faults) return `${who}, which is more than this group survives.`;
  const unwitnessed = world.convictions.filter((other) => other.group === lie.group && !other.isWitnessed);
  if (unwitnessed.length > 0) return unwitnessed.every(({ event }) => event.proof.isProof) ? `${who}. Your browser has checked the proof.` : `${who}.`;
  if (liars.length > 1) return `${who}. The others have proof.`;
  const time = timeToNotice(world, lie), [said] = lie.event.proof.statements;
  const isReplaced = said.kind === "proposal" && primaryOf(lie.group, said.view) === lie.accused && world.believed("view") > said.view &&
    ![null, lie.accused].includes(world.leader);
  return `${who}. The others ${time === null ? "noticed" : "noticed after " + duration(time)}${isReplaced ? " and replaced it" : ""}.`;
}

function aboutReports({ reportedLiars }) {
  return reportedLiars.length > 0 ? `The others say that ${replicas(reportedLiars)} lied. This page has not seen their proof.` : "";
}

function aboutTrouble(world) {
  const { members, up, leader, group: { quorum } } = world, n = members.length;
  if (world.logOwner) return "";
  if (members.some((member) => !member.status && !member.isDown)) return world.isLive ? "Asking the replicas …" : "The replicas start.";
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
  if (inTouch.filter((member) => !world.isLiar(member.id)).length < quorum) return `${absent}, so the others need the liar's vote.`;
  return `${absent}, but ${quorum} of ${n} are enough.`;
}

function aboutCalm(world) {
  const owner = world.logOwner;
  if (owner) return `The log of replica ${owner.id} has reached slot ${number(owner.status.executed)}.`;
  return `All ${world.members.length} replicas are up, and replica ${world.leader} leads.`;
}

function aboutSales(world) {
  const { audit } = world;
  if (!audit) return "";
  if (audit.sold_twice > 0) return `${counted(audit.sold_twice, "suite")} ${audit.sold_twice === 1 ? "was" : "were"} sold twice.`;
  if (audit.verdict === "violated") return "A promise was broken.";
  if (audit.verdict !== "safe") return "The audit cannot tell if a suite was sold twice.";
  if (audit.to < audit.from) return "";
  if (audit.from > 1 && audit.from === audit.to) return `No suite was sold twice in slot ${number(audit.to)}.`;
  if (audit.from > 1) return `No suite was sold twice in slots ${number(audit.from)} to ${number(audit.to)}.`;
  return audit.to >= world.believed("executed") ? "No suite was sold twice." : `No suite was sold twice up to slot ${number(audit.to)}.`;
}

// `doubt` takes the place of the sentences if they may be out of date.
export function drawHeadline(world, doubt) {
  const sentences = [[aboutLies(world), aboutReports(world), aboutTrouble(world)].filter(Boolean).join(" ") || aboutCalm(world), aboutSales(world)];
  show(byId("headline"), doubt || sentences.filter(Boolean).join(" "));
  const { members, faults, quorum } = world.group, rate = [...world.points.values()].at(-1)?.rate;
  const survives = world.isSigned ? `${faults} may lie` : `${faults} may crash, but none may lie`;
  show(byId("summary"),
    `${members.length} replicas keep one list of bookings (${world.group.engine.toUpperCase()}), and ${survives}. They need ${quorum} to agree. `,
    rate !== undefined && !doubt && html("b", {}, `${counted(Math.round(rate), "command")} a second.`),
    world.isLive && " One slot a second is drawn.",
    world.audit?.detail && html("span", { class: "bad" }, " " + capital(world.audit.detail.split("\n")[0])));
}

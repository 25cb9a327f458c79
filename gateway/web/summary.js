// The summary sentences at the top of the dashboard. Each says only what the events show.
import { byId, capital, counted, number, primaryOf, replicas, sentence, show } from "dashboard/dom.js";

const LOOKS = { healthy: "good", safe: "good", degraded: "warn", cannot_tell: "warn" };

// Without signatures, only the replicas' own reports tell who caused a fork.
function aboutUnsignedFork(model) {
  const topic = model.topicOfFork,
    liars = topic ? model.log.factsOf(topic.key).liars : [];
  if (liars.length === 0) return "";
  return `${capital(replicas(liars))} lied, but cannot be convicted.`;
}

function aboutLies(model) {
  if (model.isBroken && !model.engine.signs) return aboutUnsignedFork(model);
  const { blamed: convicted, convictions, leader } = model,
    who = replicas(convicted);
  if (convicted.length === 0) return "";
  if (convictions.some(({ isSure, event }) => !isSure && !event.proof.areInConflict))
    return `This recording says that ${who} lied.`;
  if (convicted.length > 1) return `${capital(who)} lied and are convicted.`;
  const hasLed = convictions.some(
    ({ group, accused, event }) =>
      group === model.group && primaryOf(group, event.proof.statements[0].view) === accused,
  );
  const isReplaced = hasLed && leader !== null && !convicted.includes(leader);
  return `${capital(who)} lied and is convicted.${isReplaced ? ` Replica ${leader} leads now.` : ""}`;
}

function aboutUnprovenLiars(model) {
  const unproven = model.liars.filter((id) => !model.isConvicted(id));
  if (unproven.length === 0) return "";
  return `${capital(replicas(unproven))} ${unproven.length === 1 ? "counts as a liar" : "count as liars"}.`;
}

// Says which replicas are absent. Whether the group still decides comes from the verdict.
function aboutFaults(model) {
  const {
      members,
      up,
      leader,
      group: { quorum },
    } = model,
    n = members.length;
  if (members.some((member) => !member.status && !member.isDown))
    return model.isLive ? "Asking the replicas …" : "The replicas start.";
  if (up.length === 0) return "No replica answers.";
  if (up.length < quorum)
    return `Only ${up.length} of ${n} replicas ${up.length === 1 ? "answers" : "answer"}, but ${quorum} must agree.`;
  const inTouch = up.filter((member) => model.peersOf(member).length >= quorum);
  const isStuck = model.verdict?.verdict === "stuck";
  if (inTouch.length < quorum)
    return `Links are cut, and no ${quorum} replicas hear each other.${isStuck ? " Nothing can be decided." : ""}`;
  const are = (those, what) =>
    those.length > 0 && `${replicas(those.map((m) => m.id))} ${those.length === 1 ? "is" : "are"} ${what}`;
  const absent = capital(
    [
      are(
        members.filter((m) => m.isDown),
        "down",
      ),
      are(
        up.filter((m) => !inTouch.includes(m)),
        "cut off",
      ),
    ]
      .filter(Boolean)
      .join(" and "),
  );
  if (leader === null) return `${absent ? `${absent}. ` : ""}No replica leads just now.`;
  if (isStuck) return `${absent ? `${absent}. ` : ""}Nothing can be decided.`;
  if (!absent) return "";
  if (inTouch.filter((member) => !model.liars.includes(member.id)).length < quorum)
    return `${absent}, so the others need a liar's vote.`;
  return `${absent}, but ${quorum} of ${n} are enough.`;
}

// `doctor` cannot see all that an audit finds, and a recording of the simulator has only the audit.
function verdictOf({ verdict, audit, isForked, isLive }) {
  if (audit?.verdict === "violated" && !isForked) return "not_safe";
  return verdict?.verdict ?? (!isLive && audit?.verdict === "safe" ? "safe" : "");
}

function aboutSales(model) {
  const { audit } = model;
  if (!audit) return "";
  if (audit.sold_twice > 0)
    return `${counted(audit.sold_twice, "suite")} ${audit.sold_twice === 1 ? "was" : "were"} sold twice.`;
  if (audit.verdict === "violated") return "The audit has found a violation.";
  if (model.isForked) return ""; // the audit may be older than the fork
  if (audit.verdict !== "safe" || model.verdict?.verdict === "compromised")
    return "The audit cannot tell if a suite was sold twice.";
  if (audit.to < audit.from) return "";
  if (audit.detail) return `The stores agree, but ${audit.detail}.`;
  if (audit.from > 1 && audit.from === audit.to) return `No suite was sold twice in slot ${number(audit.to)}.`;
  if (audit.from > 1) return `No suite was sold twice in slots ${number(audit.from)} to ${number(audit.to)}.`;
  return audit.to >= model.believed("executed")
    ? "No suite was sold twice."
    : `No suite was sold twice up to slot ${number(audit.to)}.`;
}

// `staleWarning` takes the place of the sentences if they may be out of date.
export function drawSummary(model, staleWarning) {
  const { members, faults, quorum } = model.group,
    verdict = staleWarning ? "" : verdictOf(model),
    isViolated = model.audit?.verdict === "violated";
  // After a fork, it does not matter who answers, and the replicas that disagree may be the honest ones.
  const trouble = [
    model.isForked && "Agreement is broken.",
    aboutLies(model),
    !model.isForked && aboutUnprovenLiars(model),
    !model.isForked && aboutFaults(model),
    isViolated && aboutSales(model),
  ].filter(Boolean);
  const needsCause = trouble.length === 0 || trouble[0] === aboutUnprovenLiars(model);
  const finding = needsCause && model.verdict?.findings[0];
  byId("verdict").className = LOOKS[verdict] ?? "bad";
  show(byId("verdict"), verdict && sentence(verdict.replace("_", " ")));
  show(
    byId("headline"),
    staleWarning || trouble.join(" ") || `All ${members.length} replicas are up, and replica ${model.leader} leads.`,
  );
  const isOutdated = isViolated && !model.isForked; // the verdict does not know yet what the audit has found
  const now = staleWarning ? [] : [!isOutdated && model.verdict?.summary, finding, !isViolated && aboutSales(model)];
  const crashes = members.length - quorum;
  const limit = model.engine.signs
    ? `${counted(faults, "liar")}${crashes > faults ? ` or ${crashes} crashes` : ""}`
    : `${faults} ${faults === 1 ? "crash" : "crashes"} but no liar`;
  show(
    byId("summary"),
    [...now, `${model.engine.title} with ${members.length} replicas needs ${quorum} to agree, and tolerates ${limit}`]
      .filter(Boolean)
      .map(sentence)
      .join(" "),
  );
}

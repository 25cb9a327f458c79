// The dashboard's model of the group: what the events say up to one moment. Each replica's reports are kept apart, so a
// Byzantine replica can spoil only its own.
import { PLANNED } from "dashboard/account.js";
import { Sales } from "dashboard/account_sales.js";
import { primaryOf, replicas, sentence, shortened } from "dashboard/dom.js";
import { engineOf } from "dashboard/engines.js";
import { keyOf, MessageLog, VIEW_CHANGE_REASONS } from "dashboard/message_log.js";
import { isLying } from "dashboard/strategies.js";

const MAX_NEWS = 100,
  MAX_POINTS = 900,
  MAX_VOYAGES = 64;
const WORKING = ["primary", "backup", "leader", "follower"];

function keepLast(items, max) {
  if (Array.isArray(items)) items.splice(0, items.length - max);
  else if (items.size > max) items.delete(items.keys().next().value);
}
const median = (values) => values.sort((a, b) => a - b)[Math.floor((values.length - 1) / 2)] ?? null;

export class Model {
  constructor(isLive) {
    Object.assign(this, {
      isLive,
      t: 0,
      begun: null,
      group: null,
      audit: null,
      verdict: null,
      contrast: null,
      newsView: 0,
      askedAt: 0,
    });
    Object.assign(this, {
      groups: new Map(),
      reporters: new Map(),
      lies: new Map(),
      points: new Map(),
      news: [],
      logs: new Map(), // by configuration
    });
  }

  apply(event) {
    this.begun ??= event.t;
    this.t = Math.max(this.t, event.t);
    this[`on_${event.type}`]?.(event, "replica" in event ? this.reporter(event.replica) : null);
    if (!this.group) return;
    // A replica may report a slot after its configuration has ended.
    const group = event.slot > 0 ? [...this.groups.values()].findLast(({ base }) => base < event.slot) : this.group;
    if (group && (event.type !== "convicted" || this.isProvenIn(group, event.accused))) this.logOf(group).add(event);
  }
  logOf(group) {
    if (!this.logs.has(group)) this.logs.set(group, new MessageLog(this.isLive));
    return this.logs.get(group);
  }
  reporter(id) {
    if (!this.reporters.has(id))
      this.reporters.set(id, { id, status: null, isDown: false, reportedAt: 0, inventories: new Map() });
    return this.reporters.get(id);
  }
  addNews(event, text) {
    this.latest = { n: event.n, t: event.t, text };
    this.news = [...this.news, this.latest].sort((a, b) => a.t - b.t);
    keepLast(this.news, MAX_NEWS);
  }

  // --- what follows from the events

  get engine() {
    return engineOf(this.group);
  }
  get log() {
    return this.logOf(this.group);
  }
  get members() {
    return this.group.members.map((id) => this.reporter(id));
  }
  get up() {
    return this.members.filter((member) => member.status && !member.isDown);
  }
  // How many replicas must report the same thing, so that at least one of them is correct.
  get witnesses() {
    return this.engine.signs ? this.group.faults + 1 : 1;
  }
  believed(field) {
    const present = field === "view" ? this.up : this.members.filter((member) => member.status);
    return present.map((member) => member.status[field]).sort((a, b) => b - a)[this.witnesses - 1] ?? 0;
  }
  haveAllReportedAfter(t) {
    return this.members.every(({ reportedAt }) => reportedAt > t);
  }
  get view() {
    return this.believed("view");
  }
  get leader() {
    const { group, view } = this;
    const working = this.up.filter((member) => member.status.view === view && WORKING.includes(member.status.role));
    if (this.engine.electsLeader)
      return working.find((member) => member.status.role === this.engine.leaderWord)?.id ?? null;
    const primary = primaryOf(group, view);
    return working.length >= group.quorum && working.some(({ id }) => id === primary) ? primary : null;
  }
  // A replica may go on acting as the leader of a view that the group has left, or has not yet begun.
  roleOf({ id, status, isDown }) {
    if (!isDown && status?.role === this.engine.leaderWord && this.leader !== id) return "claims to lead";
    return isDown ? "down" : shortened(status?.role ?? "no report", 30);
  }
  get withStrategy() {
    return this.up.filter(({ status }) => status.strategy).map(({ id }) => id);
  }
  get toldToLie() {
    return this.up.filter(({ status }) => isLying(status.strategy)).map(({ id }) => id);
  }
  // The replicas that are up and have an uncut link to this one, and the replica itself.
  peersOf(a) {
    return this.up.filter((b) => a === b || !(a.status.cut.includes(b.id) || b.status.cut.includes(a.id)));
  }
  get cutOff() {
    const needed = this.up.some((member) => this.peersOf(member).length >= this.group.quorum)
      ? this.group.quorum
      : Math.min(2, this.up.length);
    return this.up.filter((member) => this.peersOf(member).length < needed).map(({ id }) => id);
  }
  get isForked() {
    return this.verdict?.verdict === "forked";
  }
  // A Byzantine replica can claim that it decided something else, so only a verdict shows that agreement broke.
  get isBroken() {
    return this.isForked || this.audit?.verdict === "violated";
  }
  // Where the logs differ, as far as the events tell.
  get fork() {
    return this.isBroken ? this.sales.fork : undefined;
  }
  isProvenIn(group, id) {
    return Boolean(this.lies.get(`${group?.name} ${id}`)?.isBelieved);
  }
  // A pardon begins a new configuration. So an older proof counts only while the polled status upholds the conviction.
  // An audit also reads the view changes, so after a fork it may convict more than the replicas have.
  isConvicted(id) {
    const isReported =
      this.verdict?.convicted.includes(id) ??
      this.members.filter(({ status }) => status?.suspects.includes(id)).length >= this.witnesses;
    return (
      isReported || this.isProvenIn(this.group, id) || (this.isForked && Boolean(this.audit?.accused.includes(id)))
    );
  }
  get convicted() {
    return this.group.members.filter((id) => this.isConvicted(id));
  }
  // The members that the verdict counts as liars, with or without proof.
  get liars() {
    return this.group.members.filter((id) => this.isConvicted(id) || this.verdict?.liars?.includes(id));
  }
  standingOf(id) {
    const liesIn = ({ liars, falseVoters }) => liars.includes(id) || falseVoters.includes(id);
    const hasLied = this.isConvicted(id) || this.log.topics.keys().some((key) => liesIn(this.log.factsOf(key)));
    return { hasLied, isLiar: this.liars.includes(id) };
  }
  // The convicted members. Beside a broken agreement, the conviction for an older lie would read as its cause.
  get blamed() {
    if (!this.isBroken) return this.convicted;
    if (!this.engine.signs) return [];
    const isOld = (id) => this.convictions.some(({ accused, group }) => accused === id && group !== this.group);
    return this.convicted.filter((id) => !isOld(id) || this.audit?.accused.includes(id));
  }
  // The latest lie of each convicted member, if the page has its proof. A desk's key gets no proofs.
  get convictions() {
    const lies = [...this.lies.values()]
      .filter((lie) => lie.isBelieved)
      .sort((a, b) => a.group.configuration - b.group.configuration);
    return lies.filter(
      (lie) => this.convicted.includes(lie.accused) && lie === lies.findLast(({ accused }) => accused === lie.accused),
    );
  }
  // The slot or view change in which the lie was told, if its messages are still known.
  topicOf({ group, event }) {
    const topic = group === this.group && this.log.topics.get(keyOf(event.slot, event.view));
    return topic && this.log.factsOf(topic.key).reporters > 0 ? topic : null;
  }
  get topicOfFork() {
    return this.fork && this.log.topics.get(keyOf(this.fork.slot, 0));
  }
  // The facts of a lie's slot or view change, even if its configuration has ended.
  factsOf({ group, event }) {
    const key = keyOf(event.slot, event.view);
    return this.logOf(group).topics.has(key) ? this.logOf(group).factsOf(key) : undefined;
  }
  // False if the page has not seen that lie.
  isBeforeFirstLie({ key }, id) {
    const { log } = this,
      lies = [...log.topics.keys()]
        .map((other) => log.factsOf(other))
        .filter(({ liars, falseVoters }) => [...liars, ...falseVoters].includes(id));
    return lies.length > 0 && lies.every(({ begun }) => log.factsOf(key).begun < begun);
  }
  get diagramContext() {
    const guilty = this.blamed;
    return {
      log: this.log,
      group: this.group,
      witnesses: this.isLive ? this.witnesses : 1,
      guilty,
      byzantine: guilty,
      liarsIn: (topic) => guilty.filter((id) => !this.isBeforeFirstLie(topic, id)),
      isBroken: this.isBroken,
    };
  }

  // --- one method for each type of event

  on_group(event) {
    if (this.groups.has(event.name) || event.members.length === 0) return;
    this.groups.set(event.name, event);
    this.group = event;
    if (this.groups.size > 1)
      this.addNews(
        event,
        `Configuration ${event.configuration} ${this.askedAt > 0 ? "begins" : "began before the gateway's start,"} ` +
          `after slot ${event.base}. In it, ${replicas(event.members)} run ${this.engine.title}.`,
      );
    this.sales = new Sales(this.log);
    this.newsView = 0; // views count from 0 again
    for (const { status, id } of this.reporters.values())
      if (status) this.reporter(id).status = { ...status, view: 0, suspects: [] };
    // Forget unproven accusations: a new configuration may have other Byzantine replicas.
    for (const [key, lie] of this.lies) if (!lie.isBelieved) this.lies.delete(key);
    const needed = [this.group, ...[...this.lies.values()].map(({ group }) => group)];
    for (const group of this.logs.keys()) if (!needed.includes(group)) this.logs.delete(group);
  }
  on_status(event, reporter) {
    if (reporter.isDown) this.addNews(event, `Replica ${reporter.id} is back.`);
    reporter.isDown = false;
    this.askedAt = reporter.reportedAt = event.t;
    reporter.status = event;
    if (!this.group) return;
    this.measure(event, reporter);
    const { view, leader, hasSeenLeader } = this;
    this.hasSeenLeader ||= leader !== null;
    if (view <= this.newsView || leader === null) return;
    this.newsView = view;
    const isFound = this.isLive && !hasSeenLeader; // it may have led for long
    this.addNews(
      event,
      `Replica ${this.leader} ${isFound ? "is found to lead" : "takes the lead"}, in ${this.engine.viewWord} ${view}.`,
    );
  }
  on_down(event, reporter) {
    if (!reporter.isDown) this.addNews(event, `Replica ${reporter.id} is down.`);
    reporter.isDown = true;
    this.askedAt = reporter.reportedAt = event.t;
  }
  measure(event, reporter) {
    const window = this.isLive ? 1000 : 250,
      since = reporter.measured,
      passed = event.t - since?.t;
    if (passed < 0.9 * window) return;
    reporter.measured = event;
    if (!since || event.commands < since.commands || (this.isLive && passed > 5 * window)) return;
    reporter.rate = (1000 * (event.commands - since.commands)) / passed;
    const measuring = this.up.filter((member) => member.rate !== undefined);
    if (measuring.length < Math.min(this.up.length, 2 * this.witnesses - 1)) return;
    const rate = median(measuring.map((member) => member.rate));
    const latency = median(measuring.map((member) => member.status.latency_us / 1000));
    this.points.set(Math.floor(event.t / window) * window, { rate, latency: rate > 0 && latency > 0 ? latency : null });
    keepLast(this.points, MAX_POINTS);
  }

  on_view_left(event, reporter) {
    // A hand-over needs no explanation: the news says who takes the lead.
    if (event.why === PLANNED || !VIEW_CHANGE_REASONS.has(event.why) || reporter.left >= event.t - 1000 || !this.group)
      return;
    reporter.left = event.t;
    this.addNews(
      event,
      `Replica ${reporter.id} leaves ${this.engine.viewWord} ${event.view}. ${VIEW_CHANGE_REASONS.get(event.why)}`,
    );
  }

  // An event with bookings has all suites of one voyage. A recording may also add each class, and then each booking.
  on_suites(event, reporter) {
    if (this.isLive || event.bookings.length > 0) reporter.inventories.delete(event.voyage);
    const inventory = reporter.inventories.get(event.voyage) ?? {
      voyage: event.voyage,
      reporter: reporter.id,
      suites: new Map(),
      more: 0,
    };
    for (const [at, suite] of event.suites.entries()) {
      inventory.suites.set(suite, {
        booking: event.bookings[at] ?? "",
        until: 0,
        isClosed: event.closed.includes(suite),
      });
    }
    inventory.more += event.more;
    reporter.inventories.set(event.voyage, Object.assign(inventory, { n: event.n, slot: event.slot }));
    if (this.isLive) keepLast(reporter.inventories, MAX_VOYAGES);
  }
  on_booked(event, reporter) {
    if (event.slot > this.group?.base) this.sales.add(event);
    const inventory = reporter.inventories.get(event.voyage);
    if (this.isLive || !inventory?.suites.has(event.suite)) return;
    inventory.suites.set(event.suite, { booking: event.state === "free" ? "" : event.booking, until: event.until });
    inventory.n = event.n;
  }

  // One replica's report convicts nobody: it takes a proof that this browser has checked, or enough witnesses. The
  // accused does not get to choose the evidence against itself.
  on_convicted(event, reporter) {
    const group = this.groups.get(event.proof?.statements[0].group),
      key = `${group?.name} ${event.accused}`;
    if (!group || reporter.id === event.accused) return;
    if (!this.lies.has(key)) this.lies.set(key, { accused: event.accused, group, reports: [] });
    const lie = this.lies.get(key),
      like = (one) => lie.reports.filter((other) => other.proof.kind === one.proof.kind);
    if (like(event).some((other) => other.replica === reporter.id)) return;
    lie.reports.push(event);
    const needed = Math.max(group.faults, this.group.faults) + 1;
    const isMember = (id) => group.members.includes(id) && this.group.members.includes(id);
    const areEnough = (reports) => new Set(reports.map((report) => report.replica).filter(isMember)).size >= needed;
    const rank = (report) =>
      4 * areEnough(like(report)) + 2 * report.proof.isProof + (report.proof.kind === "proposal,proposal");
    const best = lie.reports.reduce((one, other) => (rank(other) > rank(one) ? other : one));
    const isSure = best.proof.isProof || areEnough(lie.reports);
    if (!isSure && (this.isLive || lie.isSure)) return;
    if (!lie.isBelieved)
      this.addNews(event, `Replica ${reporter.id} reports proof that replica ${event.accused} lied.`);
    Object.assign(lie, { isBelieved: true, isSure, event: best, matchingReports: like(best) });
  }

  on_audited(event) {
    if (event.verdict !== this.audit?.verdict)
      this.addNews(event, `The audit's verdict is “${event.verdict.replace("indeterminate", "cannot tell")}”.`);
    this.audit = event;
  }
  on_verdict(event) {
    if (["forked", "compromised"].includes(event.verdict) && this.verdict?.verdict !== event.verdict)
      this.addNews(event, sentence(event.summary));
    this.verdict = event;
  }
  on_contrast(event) {
    this.contrast = event;
  }
  on_note(event) {
    this.addNews(event, sentence(shortened(event.text, 400)));
  }
}

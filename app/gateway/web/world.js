// What the events say up to one moment. Each replica's words are kept apart, so a liar can spoil only its own.
import { capital, replicas } from "dashboard/dom.js";

const MOST_SLOTS = 40, MOST_NEWS = 12, MOST_MESSAGES = 16, MOST_POINTS = 900, MOST_HEARD = 64;
const WORKING = ["primary", "backup", "leader", "follower"];

function keepLast(items, most) {
  if (Array.isArray(items)) items.splice(0, items.length - most);
  else if (items.size > most) items.delete(items.keys().next().value);
}
const median = (values) => values.sort((a, b) => a - b)[Math.floor((values.length - 1) / 2)] ?? null;

export const primaryOf = ({ members, first }, view) => members[(members.indexOf(first) + Number(view)) % members.length];

export class World {
  constructor(isLive) {
    Object.assign(this, { isLive, t: 0, begun: null, group: null, audit: null, contrast: null, newsView: 0, askedAt: 0 });
    Object.assign(this, { groups: new Map(), tellers: new Map(), lies: new Map(), points: new Map(), news: [], messages: [] });
  }

  apply(event) {
    this.begun ??= event.t;
    this.t = Math.max(this.t, event.t);
    this["on_" + event.type]?.(event, "replica" in event ? this.teller(event.replica) : null);
  }
  teller(id) {
    if (!this.tellers.has(id)) this.tellers.set(id, { id, status: null, isDown: false, slots: new Map(), decks: new Map(), heard: [] });
    return this.tellers.get(id);
  }
  tell(event, text) {
    this.latest = { n: event.n, t: event.t, text };
    this.news = [...this.news, this.latest].sort((a, b) => a.t - b.t);
    keepLast(this.news, MOST_NEWS);
  }

  // --- what follows from the events

  get isSigned() { return this.group.engine !== "raft"; }
  get members() { return this.group.members.map((id) => this.teller(id)); }
  get up() { return this.members.filter((member) => member.status && !member.isDown); }
  // How many must say a thing, so that one of them is honest.
  get witnesses() { return this.isSigned && !this.logOwner ? this.group.faults + 1 : 1; }
  get logOwner() { return [...this.tellers.values()].find((teller) => !this.isLive && teller.status?.role === "stored log"); }
  believed(field) {
    const present = field === "view" ? this.up : this.members.filter((member) => member.status);
    return present.map((member) => member.status[field]).sort((a, b) => b - a)[this.witnesses - 1] ?? 0;
  }
  get leader() {
    const { quorum } = this.group, view = this.believed("view");
    const working = this.up.filter((member) => member.status.view === view && WORKING.includes(member.status.role));
    if (!this.isSigned) return working.find((member) => member.status.role === "leader")?.id ?? null;
    return working.length >= quorum || this.logOwner ? primaryOf(this.group, view) : null;
  }
  // The lies of the latest configuration come first.
  get convictions() {
    return [...this.lies.values()].filter((lie) => lie.isBelieved).sort((a, b) => b.group.configuration - a.group.configuration);
  }
  // Enough replicas say that they have proof against these, but the page has seen none. A desk's key gets no events.
  get reportedLiars() {
    const isNamed = (id) => this.members.filter((member) => member.status?.suspects.includes(id)).length >= this.witnesses;
    return this.isLive && this.isSigned ? this.group.members.filter((id) => isNamed(id) && !this.isLiar(id)) : [];
  }
  isLiar(id) { return this.convictions.some((lie) => lie.accused === id && lie.group === this.group); }

  // --- one method for each type of event

  on_group(event) {
    if (this.groups.has(event.name) || event.members.length === 0) return;
    this.groups.set(event.name, event);
    if (this.group) this.tell(event, `Configuration ${event.configuration} begins: ${event.engine.toUpperCase()}, with ${replicas(event.members)}.`);
    this.group = event;
    this.newsView = 0;
    for (const teller of this.tellers.values()) teller.slots.clear();  // the liars of two configurations must not add up
    for (const { status, id } of this.tellers.values()) if (status) this.teller(id).status = { ...status, view: 0, suspects: [] };
    for (const [key, lie] of this.lies) if (!lie.isBelieved) this.lies.delete(key);  // other replicas may lie from now on
  }
  on_status(event, teller) {
    if (teller.isDown) this.tell(event, `Replica ${teller.id} is back.`);
    teller.isDown = false;
    this.askedAt = event.t;
    teller.status = event;
    if (!this.group) return;
    this.measure(event, teller);
    const view = this.believed("view");
    if (view <= this.newsView || this.leader === null) return;
    this.newsView = view;
    this.tell(event, `Replica ${this.leader} leads now, in ${this.isSigned ? "view" : "term"} ${view}.`);
  }
  on_down(event, teller) {
    if (!teller.isDown) this.tell(event, `Replica ${teller.id} is down.`);
    teller.isDown = true;
    this.askedAt = event.t;
  }
  measure(event, teller) {
    const window = this.isLive ? 1000 : 250, since = teller.measured, passed = event.t - since?.t;
    if (passed < 0.9 * window) return;
    teller.measured = event;
    if (!since || event.commands < since.commands || (this.isLive && passed > 5 * window)) return;
    teller.rate = (1000 * (event.commands - since.commands)) / passed;
    const measuring = this.up.filter((member) => member.rate !== undefined);
    if (measuring.length < Math.min(this.up.length, 2 * this.witnesses - 1)) return;
    const rate = median(measuring.map((member) => member.rate));
    const latency = median(measuring.map((member) => member.status.latency_us / 1000));
    this.points.set(Math.floor(event.t / window) * window, { rate, latency: rate > 0 && latency > 0 ? latency : null });
    keepLast(this.points, MOST_POINTS);
  }

  deeds(event, teller) {
    if (!teller.slots.has(event.slot)) teller.slots.set(event.slot, { votes: [] });
    keepLast(teller.slots, MOST_SLOTS);
    return teller.slots.get(event.slot);
  }
  on_voted(event, teller) {
    const { votes } = this.deeds(event, teller);
    votes.push(event);
    keepLast(votes, 16);
  }
  on_proposed(event, teller) {
    this.deeds(event, teller).proposed = event;
    this.on_voted({ ...event, phase: "proposal" }, teller);
  }
  on_decided(event, teller) { this.deeds(event, teller).isDecided = true; }
  on_executed(event, teller) { this.deeds(event, teller).executed = event; }
  on_view_left(event, teller) {
    if (!/^[a-z' ]{1,40}$/.test(event.why) || teller.left >= event.t - 1000 || !this.group) return;
    teller.left = event.t;
    this.tell(event, `Replica ${teller.id} leaves ${this.isSigned ? "view" : "term"} ${event.view}. Its reason: “${event.why}”.`);
  }
  on_sent(event) {
    if (event.what !== "status") this.messages.push(event);
    keepLast(this.messages, MOST_MESSAGES);
  }

  // A live replica sends a whole deck. A recording adds each class, and then each booking.
  on_suites(event, teller) {
    if (this.isLive) teller.decks.clear();
    const deck = teller.decks.get(event.voyage) ?? { voyage: event.voyage, teller: teller.id, suites: new Map(), more: 0 };
    event.suites.forEach((suite, at) => deck.suites.set(suite, { booking: event.bookings[at] ?? "", until: 0 }));
    deck.more += event.more;
    teller.decks.set(event.voyage, Object.assign(deck, { n: event.n }));
    teller.deck = deck;
  }
  on_booked(event, teller) {
    const deck = teller.decks.get(event.voyage);
    if (this.isLive || !deck?.suites.has(event.suite)) return;
    deck.suites.set(event.suite, { booking: event.state === "free" ? "" : event.booking, until: event.until });
    teller.deck = deck;
  }

  on_heard(event, teller) {
    teller.heard.push(event);
    keepLast(teller.heard, MOST_HEARD);
  }
  // One replica's word convicts nobody. It takes a proof that this browser has checked, or enough witnesses. A liar
  // does not get to choose the evidence against itself.
  on_convicted(event, teller) {
    const group = this.groups.get(event.proof?.statements[0].group), key = `${group?.name} ${event.accused}`;
    if (!group || teller.id === event.accused) return;
    if (!this.lies.has(key)) this.lies.set(key, { accused: event.accused, group, reports: [] });
    const lie = this.lies.get(key), like = (one) => lie.reports.filter((other) => other.proof.kind === one.proof.kind);
    if (like(event).some((other) => other.replica === teller.id)) return;
    lie.reports.push(event);
    const needed = Math.max(group.faults, this.group.faults) + 1;
    const isMember = (id) => group.members.includes(id) && this.group.members.includes(id);
    const areEnough = (reports) => new Set(reports.map((report) => report.replica).filter(isMember)).size >= needed;
    const rank = (report) => 4 * areEnough(like(report)) + 2 * report.proof.isProof + (report.proof.kind === "proposal,proposal");
    const best = lie.reports.reduce((one, other) => (rank(other) > rank(one) ? other : one));
    const isSure = best.proof.isProof || areEnough(lie.reports);
    if (!isSure && (this.isLive || lie.isSure)) return;
    if (!lie.isBelieved) this.tell(event, `Replica ${teller.id} reports proof that replica ${event.accused} lied.`);
    Object.assign(lie, { isBelieved: true, isSure, isWitnessed: areEnough(lie.reports), event: best, tellers: like(best) });
  }

  on_audited(event) {
    if (event.verdict !== this.audit?.verdict) this.tell(event, `The audit's verdict: ${event.verdict}. ${event.detail}`);
    this.audit = event;
  }
  on_contrast(event) { this.contrast = event; }
  on_note(event) { this.tell(event, capital(event.text)); }
}

// The dashboard's timeline: the events that the page has, and the moment that it shows.

import { Model } from "dashboard/model.js";
import { check } from "dashboard/proof.js";

// How many bytes of events a live page keeps for each replica, so that a Byzantine one pushes out only its own.
const MAX_USUAL = 2 << 20,
  MAX_NOTABLE = 1 << 19,
  TRIM_AFTER_BYTES = 4 << 20;
const NOTABLE = ["convicted", "heard", "contrast"];
const STEPS = ["proposed", "voted", "executed", "view_left", "convicted", "audited", "group", "note"];

export class Timeline {
  constructor(isLive) {
    Object.assign(this, { isLive, events: [], groups: new Map(), shown: 0, model: new Model(isLive), untrimmed: 0 });
    this.present = new Model(isLive); // of a live group, whichever moment is shown
  }

  get last() {
    return this.events.at(-1)?.n ?? 0;
  }
  get moment() {
    return this.events[this.shown - 1]?.n ?? 0;
  }
  get isAtEnd() {
    return this.shown === this.events.length;
  }

  async add(lines) {
    const events = lines
      .split("\n")
      .filter(Boolean)
      .map((line) => ({ ...JSON.parse(line), bytes: line.length }));
    for (const event of events) if (event.type === "group") this.groups.set(event.name, event);
    for (const event of events) {
      if (event.type === "convicted") event.proof = await check(event, this.groups);
      this.events.push(event);
      if (this.isLive && ["group", "status", "down", "verdict", "convicted"].includes(event.type))
        this.present.apply(event);
    }
    this.untrimmed += lines.length;
    if (this.isLive && this.untrimmed > TRIM_AFTER_BYTES) this.forgetOld();
  }
  forgetOld() {
    const { moment } = this,
      used = new Map();
    const fits = (event) => {
      const isNotable = NOTABLE.includes(event.type),
        bucket = `${event.replica} ${isNotable}`;
      used.set(bucket, (used.get(bucket) ?? 0) + event.bytes);
      return event.type === "group" || used.get(bucket) <= (isNotable ? MAX_NOTABLE : MAX_USUAL);
    };
    this.events = this.events.reverse().filter(fits).reverse();
    this.untrimmed = 0;
    this.shown = this.countUpTo(moment);
  }
  countUpTo(moment) {
    return this.events.findLastIndex((event) => event.n <= moment) + 1;
  }

  // Shows the first `count` events. Before its group is known, there is nothing to show.
  goTo(count) {
    const min = this.events.findIndex((event) => event.type === "group") + 1;
    count = Math.max(min, Math.min(count, this.events.length));
    if (count < this.shown) Object.assign(this, { shown: 0, model: new Model(this.isLive) });
    while (this.shown < count) this.model.apply(this.events[this.shown++]);
  }
  // A step is one thing that happened, with the reports that came after it.
  stepFrom(at) {
    while (at < this.events.length && !STEPS.includes(this.events[at].type)) ++at;
    return at;
  }
  step() {
    this.goTo(this.stepFrom(this.stepFrom(this.shown) + 1));
  }
  back() {
    this.goTo(this.events.slice(0, this.shown).findLastIndex((event) => STEPS.includes(event.type)));
  }

  // The playback speed at which a recording shows about one slot a second.
  get stepsPerSlot() {
    const slots = new Set(this.events.filter((event) => event.type === "executed").map((event) => event.slot));
    return Math.min(30, this.events.filter((event) => STEPS.includes(event.type)).length / Math.max(1, slots.size));
  }
}

// Play, pause and step for the lab's panes. They share one time, which visits the frames of all of them.

import { sortedIds } from "dashboard/account_events.js";
import { byId, number, show } from "dashboard/dom.js";

const FRAME_MS = 1300;
const KEYS = { ArrowLeft: -1, ArrowRight: 1, Home: -Infinity, End: Infinity };

export class Player {
  panes = [];
  times = [];
  index = 0;

  constructor() {
    byId("panes").style.setProperty("--time", `${FRAME_MS}ms`);
    byId("play").addEventListener("click", () => (this.timer ? this.move(0) : this.play()));
    byId("back").addEventListener("click", () => this.move(-1));
    byId("step").addEventListener("click", () => this.move(1));
    byId("time").addEventListener("input", ({ target }) => this.move(target.valueAsNumber - this.index));
    addEventListener("keydown", (event) => {
      const isTaken = event.target.closest("input, select, dialog, #menu") || event.altKey || event.metaKey;
      if (isTaken || !Object.hasOwn(KEYS, event.key)) return;
      event.preventDefault();
      this.move(KEYS[event.key]);
    });
  }

  get t() {
    return this.times[this.index];
  }

  // Shows these panes, and pauses at the time `t`.
  load(panes, t) {
    this.panes = panes;
    this.times = sortedIds(panes.flatMap(({ replay }) => replay.frames.map((frame) => frame.t)));
    byId("panes").replaceChildren(...panes.map(({ element }) => element));
    byId("time").max = this.times.length - 1;
    this.goTo(t, "");
  }
  goTo(t, motion = "arriving") {
    this.showFrame(
      this.times.findLastIndex((other) => other <= t),
      motion,
    );
  }
  move(by) {
    this.showFrame(this.index + by, by > 0 ? "arriving" : "");
  }
  play(index = this.index + 1 < this.times.length ? this.index : 0) {
    const isLast = index + 1 >= this.times.length;
    this.showFrame(index, isLast ? "arriving" : "moving");
    if (isLast) return;
    this.timer = setTimeout(() => this.play(index + 1), FRAME_MS);
    show(byId("play"), "Pause");
  }

  // Also pauses.
  showFrame(index, motion) {
    if (this.panes.length === 0) return;
    this.timer = clearTimeout(this.timer);
    this.index = Math.max(0, Math.min(index, this.times.length - 1));
    const losesFocus = document.activeElement.matches(".message");
    for (const pane of this.panes) pane.draw(this.t, motion);
    if (losesFocus) (this.panes[0].traffic.firstChild ?? byId("step")).focus({ preventScroll: true });

    const clock = `${number(this.t - this.panes[0].replay.run.began)} ms`;
    Object.assign(byId("time"), { value: this.index, ariaValueText: clock });
    show(byId("clock"), clock);
    show(byId("play"), "Play");
  }
}

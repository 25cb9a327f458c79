// The lab's interactive message diagram. Its rows and replicas are buttons, and a red line marks the selected moment.
import { drawInParts } from "dashboard/diagram.js";
import { button, byId, html, number, show } from "dashboard/dom.js";
import { votesTable } from "dashboard/lab_votes.js";

// A new step happens this long after the row above it, if there is time, so that real processes have finished that row.
const STEP_MARGIN_MS = 100;

const place = (element, box) => {
  for (const [side, pixels] of Object.entries(box)) element.style[side] = `${pixels}px`;
  return element;
};

// `menus` has the functions `ofMessage(row)` and `ofReplica(id)`. Each returns the content of a menu.
export class LabDiagram {
  constructor(menus) {
    Object.assign(this, { menus, moment: -1, figure: byId("diagram"), menu: byId("menu") });
    this.figure.addEventListener("keydown", (event) => this.onKey(event));
    this.menu.addEventListener("keydown", (event) => event.key === "Escape" && this.closeMenu());
    addEventListener("pointerdown", (event) => this.menu.contains(event.target) || this.closeMenu());
  }

  // Redraws the diagram. Unless `isNew`, the selected moment keeps its row, and that row keeps its place on the screen.
  draw(topic, context, isNew) {
    const offset = this.line?.getBoundingClientRect().top,
      hadFocus = this.figure.contains(document.activeElement) || this.menu.contains(document.activeElement);
    this.menu.hidden = true;
    const { drawing, heading, lanes, body } = drawInParts(topic, context, this.figure.clientWidth);
    this.drawing = drawing;

    this.line = html("div", { class: "moment" });
    this.buttons = [{ top: -12, bottom: 0 }, ...drawing.rows].map((row, at) => this.rowButton(row, at - 1));
    const replicas = context.group.members.map((id) => {
      const element = button("", { "aria-label": `Replica ${id}`, "data-replica": id }, () =>
        this.openMenu(element, this.menus.ofReplica(id)),
      );
      return place(element, { left: drawing.x(id) - drawing.lane / 2, width: drawing.lane });
    });
    this.figure.replaceChildren(
      heading,
      html("div", { class: "lanes" }, lanes, replicas),
      html("div", { class: "rows" }, body, this.buttons, this.line),
    );

    this.setMoment(isNew ? -1 : this.moment);
    this.figure.scrollTop = isNew ? 0 : this.figure.scrollTop + this.line.getBoundingClientRect().top - offset;
    if (hadFocus) this.buttons[this.moment + 1].focus({ preventScroll: true });
  }

  rowButton(row, index) {
    const { type, message, from } = row;
    const attributes = {
      "aria-label": index < 0 ? "The start" : this.drawing.describe(row),
      ...(type === "arrow" && { "data-kind": message.kind, "data-from": from, "data-slot": message.slot ?? "" }),
    };
    const element = button("", attributes, (event) => {
      this.setMoment(index);
      if (type === "arrow") this.openMenu(element, this.menus.ofMessage(row), event.detail > 0 && event.clientX);
    });
    return place(element, { top: row.top, height: row.bottom - row.top });
  }

  setMoment(index) {
    const { rows } = this.drawing;
    this.moment = Math.max(-1, Math.min(index, rows.length - 1));
    place(this.line, { top: rows[this.moment]?.bottom ?? 0 });
    for (const [at, element] of this.buttons.entries()) element.tabIndex = at === this.moment + 1 ? 0 : -1;
    show(byId("moment"), `at the red line, ${number(this.stepMs())} ms`);
    show(byId("votes"), votesTable(this.drawing, this.moment));
  }
  goTo(index) {
    this.setMoment(index);
    const element = this.buttons[this.moment + 1];
    element.focus({ preventScroll: true });
    element.scrollIntoView({ block: "nearest" });
  }

  // The time of the moment, since the start of the run.
  stepMs() {
    const { rows, run, topic } = this.drawing,
      before = rows[this.moment]?.t,
      after = rows.slice(this.moment + 1).find(({ status }) => status !== "lost")?.t;
    if (before === undefined) {
      const first = (topic.from ?? after ?? run.began) - run.began;
      return Math.max(0, first - (run.has_load ? 1 : STEP_MARGIN_MS));
    }
    return before - run.began + Math.min(STEP_MARGIN_MS, Math.floor(((after ?? Infinity) - before) / 2));
  }

  onKey(event) {
    const { moment } = this,
      moves = { ArrowUp: moment - 1, ArrowDown: moment + 1, PageUp: moment - 8, PageDown: moment + 8 };
    const target = { ...moves, Home: -1, End: Infinity }[event.key];
    if (target === undefined) return;
    event.preventDefault();
    this.closeMenu();
    this.goTo(target);
  }

  // `x` is where the pointer is, if it opened the menu.
  openMenu(opener, content, x) {
    this.opener = opener;
    this.menu.replaceChildren(...content.filter(Boolean));
    this.menu.hidden = false;

    const { left, top, bottom } = opener.getBoundingClientRect(),
      { offsetWidth: width, offsetHeight: height } = this.menu;
    place(this.menu, {
      left: Math.max(0, Math.min((x || left) + 12, innerWidth - width - 8)),
      top: bottom + height < innerHeight ? bottom : Math.max(0, top - height),
    });
    (this.menu.querySelector("button") ?? this.menu).focus();
  }
  closeMenu() {
    if (this.menu.contains(document.activeElement)) this.opener.focus({ preventScroll: true });
    this.menu.hidden = true;
  }
}

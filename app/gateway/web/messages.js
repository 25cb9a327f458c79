// A sequence diagram of the last messages. Only the simulator records them.
import { byId, replicas, show, svg } from "dashboard/dom.js";

const WIDTH = 1100, LEFT = 330, ROW = 24, TOP = 34;

export function drawMessages(model) {
  const { messages } = model;
  byId("messages-part").hidden = messages.length === 0;
  if (messages.length === 0) return;
  const ids = [...new Set([...model.group.members, ...messages.flatMap((m) => [m.replica, ...m.to])])].sort((a, b) => a - b);
  const x = (id) => LEFT + ((ids.indexOf(id) + 0.5) * (WIDTH - LEFT)) / ids.length, height = TOP + ROW * messages.length;
  const lifelines = ids.flatMap((id) => [
    svg("line", { x1: x(id), x2: x(id), y1: 20, y2: height, stroke: "var(--line)", "stroke-width": 2 }),
    svg("text", { x: x(id), y: 12, "text-anchor": "middle" }, `Replica ${id}`),
  ]);
  const arrows = messages.flatMap((message, row) => {
    const y = TOP + ROW * row + 6, from = x(message.replica), colour = `var(--r${message.replica % 7})`;
    const arrow = (id) => {
      const back = x(id) > from ? -8 : 8;
      return svg("path", { d: `M${from} ${y}H${x(id)}m${back} -4l${-back} 4l${back} 4`, stroke: colour, fill: "none", "stroke-width": 1.5 });
    };
    return [svg("text", { x: 70, y: y + 4, "text-anchor": "end" }, `${message.t - model.begun} ms`), svg("text", { x: 84, y: y + 4 }, message.what),
      svg("circle", { cx: from, cy: y, r: 4, fill: colour }), ...message.to.map(arrow)];
  });
  const label = messages.map((m) => `Replica ${m.replica} to ${replicas(m.to)}: ${m.what}.`).join(" ");
  show(byId("messages"), svg("svg", { viewBox: `0 0 ${WIDTH} ${height}`, role: "img", "aria-label": label }, lifelines, arrows));
}

// Throughput and latency over time, drawn by dygraphs.
import { byId, clock, html, number, show } from "dashboard/dom.js";

const graphs = new Map();

function drawCurve(id, rows, world) {
  const colour = (name) => getComputedStyle(document.documentElement).getPropertyValue(name);
  const time = (ms) => (world.isLive ? clock(ms) : `${((ms - world.begun) / 1000).toFixed(1)} s`);
  const options = {
    file: rows, labels: ["time", id], colors: [colour("--r1")], axisLineColor: colour("--line"), gridLineColor: colour("--line"),
    strokeWidth: 2, fillGraph: true, includeZero: true, legend: "never", interactionModel: {}, highlightCircleSize: 0, xRangePad: 24,
    axes: {
      x: { axisLabelFormatter: time, drawGrid: false, pixelsPerLabel: 110, axisLabelWidth: 80, axisLabelFontSize: 12 },
      y: { labelsKMB: true, axisLabelWidth: 40, axisLabelFontSize: 12 },
    },
  };
  if (!graphs.has(id)) return graphs.set(id, new Dygraph(byId(id), rows, options));
  graphs.get(id).resize();
  graphs.get(id).updateOptions(options);
}

export function drawCurves(world) {
  const points = [...world.points].sort(([a], [b]) => a - b), latency = points.findLast(([, point]) => point.latency)?.[1].latency;
  byId("curves-part").hidden = points.length < 2;
  byId("latency-part").hidden = !latency;
  if (points.length < 2) return;
  const most = Math.max(...points.map(([, point]) => point.rate));
  show(byId("rate-caption"), "Commands a second: ", html("b", {}, number(points.at(-1)[1].rate)), ` now, ${number(most)} at most`);
  drawCurve("rate", points.map(([t, point]) => [t, point.rate]), world);
  if (!latency) return;
  show(byId("latency-caption"), "Milliseconds from proposed to applied: ", html("b", {}, latency.toFixed(1)), " lately");
  drawCurve("latency", points.map(([t, point]) => [t, point.latency]), world);
}

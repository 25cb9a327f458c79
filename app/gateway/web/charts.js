// Throughput and latency over time, drawn by dygraphs.
import { byId, clock, html, number, show } from "dashboard/dom.js";

const graphs = new Map();

function drawChart(id, rows, model) {
  const colour = (name) => getComputedStyle(document.documentElement).getPropertyValue(name);
  const time = (ms) => (model.isLive ? clock(ms) : `${((ms - model.begun) / 1000).toFixed(1)} s`);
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

export function drawCharts(model) {
  const points = [...model.points].sort(([a], [b]) => a - b), latency = points.findLast(([, point]) => point.latency)?.[1].latency;
  byId("charts-part").hidden = points.length < 2;
  byId("latency-part").hidden = !latency;
  if (points.length < 2) return;
  const max = Math.max(...points.map(([, point]) => point.rate));
  show(byId("rate-caption"), "Commands a second: ", html("b", {}, number(points.at(-1)[1].rate)), ` now, ${number(max)} at most`);
  drawChart("rate", points.map(([t, point]) => [t, point.rate]), model);
  if (!latency) return;
  show(byId("latency-caption"), "Milliseconds from proposed to applied: ", html("b", {}, latency.toFixed(1)), " lately");
  drawChart("latency", points.map(([t, point]) => [t, point.latency]), model);
}

// Throughput and latency over time, drawn by dygraphs.
import { byId, clock, counted, html, number, show } from "dashboard/dom.js";

const graphs = new Map();
// dygraphs' own short form writes 0.2 as "200m".
const SHORT = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 3 });

function drawChart(id, rows, model) {
  const colour = (name) => getComputedStyle(document.documentElement).getPropertyValue(name);
  const time = (ms) => (model.isLive ? clock(ms) : `${((ms - model.begun) / 1000).toFixed(1)} s`);
  const options = {
    file: rows,
    labels: ["time", id],
    colors: [colour("--r1")],
    axisLineColor: colour("--line"),
    gridLineColor: colour("--line"),
    strokeWidth: 2,
    fillGraph: true,
    includeZero: true,
    legend: "never",
    interactionModel: {},
    highlightCircleSize: 0,
    rightGap: 24, // xRangePad of dygraphs 2.2.1 narrows the range if the window is resized while the chart is hidden
    axes: {
      x: { axisLabelFormatter: time, drawGrid: false, pixelsPerLabel: 110, axisLabelWidth: 80, axisLabelFontSize: 12 },
      y: { axisLabelFormatter: (value) => SHORT.format(value), axisLabelWidth: 40, axisLabelFontSize: 12 },
    },
  };
  if (!graphs.has(id)) return graphs.set(id, new Dygraph(byId(id), rows, options));
  graphs.get(id).resize();
  graphs.get(id).updateOptions(options);
}

export function drawCharts(model) {
  const points = [...model.points].sort(([a], [b]) => a - b),
    latency = points.findLast(([, point]) => point.latency)?.[1].latency;
  byId("rate").hidden = points.length < 2;
  byId("latency-part").hidden = !latency;
  if (points.length < 2) return show(byId("rate-caption"), "The replicas have not reported enough for a chart yet.");
  const max = Math.max(...points.map(([, point]) => point.rate));
  show(
    byId("rate-caption"),
    "The group executes ",
    html("b", {}, counted(Math.round(points.at(-1)[1].rate), "command")),
    ` a second. The peak was ${number(max)}.`,
  );
  drawChart(
    "rate",
    points.map(([t, point]) => [t, point.rate]),
    model,
  );
  if (!latency) return;
  show(
    byId("latency-caption"),
    "A slot takes ",
    html("b", {}, `${latency.toFixed(1)} ms`),
    " from its proposal to its execution.",
  );
  drawChart(
    "latency",
    points.map(([t, point]) => [t, point.latency]),
    model,
  );
}

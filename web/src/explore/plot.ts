/* plot.ts: configures uPlot, and draws extremes and alert bands on its canvas. */
import uPlot from "uplot";
import "uplot/dist/uPlot.min.css";
import { colourOf, isAnomaly, kindOf, valueLabel } from "./appearance";
import { bucketColumns, predictionColumns } from "./lines";
import type { Trace } from "./loader.svelte";
import { concerns, nameOf, type Alert, type Range } from "./series";
import { DAY, HOUR, MINUTE, wallTime } from "./time";

export interface Scene {
  traces: Trace[];
  alerts: Alert[];
  range: Range;
  step: number;
  isLocal: boolean;
}

/** Three columns of the chart: a line, and its lower and upper limit. */
export interface Layer {
  label: string;
  colour: string;
  kind: keyof typeof DASHES;
}

const DASHES = { readings: [], estimates: [6, 4], forecast: [2, 3] };
const FONT = "system-ui, sans-serif";
const LANE_HEIGHT = 16;
const LANES_MAX = 4;
/** uPlot bridges the times that only other series have, unless a gap expands over them. */
const EXPAND_NULLS: uPlot.JoinNullMode = 2;

export function layersOf({ traces, range, step }: Scene) {
  const layers: Layer[] = [];
  const tables: uPlot.AlignedData[] = [];
  const isNear = ([time]: number[]) => time! > range.from - HOUR && time! < range.to + HOUR;
  for (const kind of ["estimates", "forecast", "readings"] as const) {
    for (const trace of traces) {
      const columns =
        kind === "readings"
          ? bucketColumns(trace.buckets, step)
          : predictionColumns(trace[kind]?.points.filter(isNear) ?? []);
      if (kind !== "readings" && columns[0].length === 0) continue;
      layers.push({ label: nameOf(trace.series), colour: colourOf(trace.index), kind });
      tables.push(columns);
    }
  }
  return { layers, data: uPlot.join(tables, tables.map((table) => table.map(() => EXPAND_NULLS))) };
}

/** Resolves a colour of look.css, whose light-dark() a canvas does not accept. */
function cssColour(name: string): string {
  const probe = document.body.appendChild(document.createElement("i"));
  probe.style.color = `var(${name})`;
  const { color } = getComputedStyle(probe);
  probe.remove();
  return color;
}

/** A bar from minimum to maximum per bucket, and dots for sparse or lone readings. */
function drawExtremes(plot: uPlot, column: number, { range, step }: Scene): void {
  const { ctx, bbox, data } = plot;
  const [means, lows, highs] = [data[column]!, data[column + 1]!, data[column + 2]!];
  const width = Math.max((bbox.width * step) / (range.to - range.from), 1);
  const barWidth = Math.min(width, 3 * uPlot.pxRatio);
  const own = [...data[0].keys()].filter((i) => means[i] !== undefined);
  const isSparse = own.filter((i) => means[i] !== null).length * 10 * uPlot.pxRatio < bbox.width;
  const hasValue = (j: number) => typeof means[own[j] ?? -1] === "number";
  const y = (value: number) => plot.valToPos(value, "y", true);
  const dot = 2 * uPlot.pxRatio;
  own.forEach((i, j) => {
    if (!hasValue(j)) return;
    const x = plot.valToPos(Math.max(data[0][i]!, range.from), "x", true);
    ctx.globalAlpha = 0.5;
    ctx.fillRect(x - barWidth / 2, y(highs[i]!), barWidth, y(lows[i]!) - y(highs[i]!));
    if (!isSparse && (hasValue(j - 1) || hasValue(j + 1))) return;
    ctx.globalAlpha = 1;
    ctx.fillRect(x - dot, y(means[i]!) - dot, 2 * dot, 2 * dot);
  });
}

/** The series with alerts; each has a lane above the chart. */
export const lanesOf = ({ traces, alerts }: Scene): Trace[] =>
  traces.filter(({ series }) => alerts.some((alert) => concerns(alert, series)));

/** Each band has a cap in the colour of its series, in a lane of that series. */
function drawAlerts(plot: uPlot, scene: Scene, anomaly: string, fault: string): void {
  const { ctx, bbox } = plot;
  const { alerts, range } = scene;
  const ratio = uPlot.pxRatio;
  const lanes = lanesOf(scene);
  ctx.font = `${11 * ratio}px ${FONT}`;
  ctx.textAlign = "left";
  ctx.textBaseline = "top";
  const labels: [top: number, left: number, right: number][] = [];
  for (const alert of alerts) {
    const lane = lanes.findIndex(({ series }) => concerns(alert, series));
    if (lane < 0) continue;
    const left = plot.valToPos(Math.max(alert.start_ms, range.from), "x", true);
    const right = plot.valToPos(Math.min(alert.end_ms ?? Date.now(), range.to), "x", true);
    const width = Math.max(right - left, 3 * ratio);
    const top = (4 + (lane % LANES_MAX) * LANE_HEIGHT) * ratio;
    ctx.globalAlpha = width < 8 * ratio ? 0.35 : 0.08;
    ctx.fillStyle = isAnomaly(alert) ? anomaly : fault;
    ctx.fillRect(left, top, width, bbox.top + bbox.height - top);
    ctx.globalAlpha = 1;
    ctx.fillStyle = colourOf(lanes[lane]!.index);
    ctx.fillRect(left, top, width, 2 * ratio);
    const end = left + ctx.measureText(kindOf(alert)).width + 8 * ratio;
    if (end > right || labels.some(([y, a, b]) => y === top && a < end && left < b)) continue;
    labels.push([top, left, end]);
    ctx.fillText(kindOf(alert), left + 4 * ratio, top + 4 * ratio);
  }
}

function timeTicks(ticks: number[], spacing: number, isLocal: boolean): string[] {
  const texts = ticks.map((tick) => wallTime(tick, isLocal));
  return texts.map((text, i) => {
    const date = text.slice(0, 10);
    if (spacing >= DAY) return spacing >= 28 * DAY ? date.slice(0, 7) : date;
    const clock = text.slice(11, spacing >= MINUTE ? 16 : spacing >= 1000 ? 19 : 23);
    return texts[i - 1]?.startsWith(date) ? clock : `${clock}\n${date}`;
  });
}

function axesFor(isLocal: boolean): uPlot.Axis[] {
  const grid = { stroke: cssColour("--line"), width: 1 };
  const ticks = { ...grid, size: 4 };
  const common = { stroke: cssColour("--ink2"), font: `11px ${FONT}`, grid, ticks };
  return [
    {
      ...common,
      size: 40,
      space: 90,
      values: (_plot, all, _axis, _space, spacing) => timeTicks(all, spacing, isLocal),
    },
    {
      ...common,
      size: (_plot, texts) => Math.max(52, ...(texts ?? []).map(({ length }) => 7 * length + 12)),
      values: (_plot, all) => all.map((value) => valueLabel(Number(value.toPrecision(14)))),
    },
  ];
}

function seriesFor({ label, colour, kind }: Layer): uPlot.Series[] {
  const common = { points: { show: false }, stroke: colour };
  const limit = { ...common, width: 0, ...(kind === "readings" && { paths: () => null }) };
  const dash = DASHES[kind].map((length) => length * uPlot.pxRatio);
  return [{ ...common, label: `${kind} ${label}`, width: 1, dash }, limit, { ...limit }];
}

/** `scene` is read at each redraw, so new data needs no new chart. */
export function createPlot(parent: HTMLElement, layers: Layer[], scene: () => Scene): uPlot {
  const { isLocal } = scene();
  const [anomaly, fault] = [cssColour("--prestorm"), cssColour("--storm")];
  const drawBackground = (plot: uPlot): void => {
    plot.ctx.save();
    drawAlerts(plot, scene(), anomaly, fault);
    layers.forEach(({ kind, colour }, i) => {
      plot.ctx.fillStyle = colour;
      if (kind === "readings") drawExtremes(plot, 1 + 3 * i, scene());
    });
    plot.ctx.restore();
  };
  const series = [{}, ...layers.flatMap(seriesFor)];
  const options: uPlot.Options = {
    width: parent.clientWidth,
    height: parent.clientHeight,
    ms: 1,
    padding: [8 + Math.min(lanesOf(scene()).length, LANES_MAX) * LANE_HEIGHT, 32, 0, 0],
    ...(!isLocal && { tzDate: (time: number) => uPlot.tzDate(new Date(time), "Etc/UTC") }),
    legend: { show: false },
    // Chart.svelte handles the pointer, because uPlot ignores touch.
    cursor: { show: false },
    scales: { x: { range: () => [scene().range.from, scene().range.to] } },
    axes: axesFor(isLocal),
    series,
    bands: layers.flatMap(({ kind, colour }, i): uPlot.Band[] =>
      kind === "readings" ? [] : [{ series: [3 * i + 3, 3 * i + 2], fill: `${colour}30` }],
    ),
    hooks: { drawAxes: [drawBackground] },
  };
  return new uPlot(options, [[], ...series.slice(1).map(() => [])], parent);
}

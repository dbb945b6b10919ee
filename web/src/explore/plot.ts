/* plot.ts: configures uPlot, and draws extremes and alerts on its canvas. */
import uPlot from "uplot";
import "uplot/dist/uPlot.min.css";
import { offsetAt } from "../calendar";
import { nameOf } from "../naming";
import { zone } from "../zone.svelte";
import { colourOf, cssColour, isFault, lookOf, subjectOf, valueLabel } from "./appearance";
import type { Axis } from "./axis";
import { bucketColumns, predictionColumns } from "./lines";
import type { Line } from "./panels";
import { drawHeld, drawLimits, FONT, opacityOf, timelineHeight } from "./plot_marks";
import { groupBy, type Alert, type Naming, type Range } from "./series";
import { DAY, HOUR, MINUTE } from "./time";
import type { Interval } from "./y_range";

export interface Scene {
  lines: Line[];
  alerts: Alert[];
  axis: Axis;
  naming: Naming | undefined;
  range: Range;
  step: number;
  y: Interval;
  /** The width of the y axis, which charts share so that their times line up. */
  gutter: number;
  hasBands: boolean;
  /** The entry of the legend that is highlighted. */
  focus: string | undefined;
}

/** Three columns of the chart: a line, and its lower and upper limit. */
export interface Layer {
  label: string;
  entry: string;
  colour: string;
  kind: keyof typeof DASHES;
  /** Steps and timelines are drawn by plot_marks.ts. */
  isHeld: boolean;
}

const DASHES = { readings: [], estimates: [6, 4], forecast: [2, 3] };
/** The space above the plot, with one row of markers for faults and one for other alerts. */
const STRIP_HEIGHT = 20;
const TITLE_HEIGHT = 16;
const MARKER_HEIGHT = 5;
/** uPlot bridges the times that only other series have, unless a gap expands over them. */
const EXPAND_NULLS: uPlot.JoinNullMode = 2;

export function layersOf(lines: Line[], range: Range, step: number) {
  const layers: Layer[] = [];
  const tables: uPlot.AlignedData[] = [];
  const isNear = ([time]: number[]) => time! > range.from - HOUR && time! < range.to + HOUR;
  for (const kind of ["estimates", "forecast", "readings"] as const) {
    for (const trace of lines) {
      const columns =
        kind === "readings"
          ? bucketColumns(trace, step)
          : predictionColumns(trace[kind]?.points.filter(isNear) ?? []);
      const isHeld = kind === "readings" && trace.isHeld === true;
      if (kind !== "readings" && (columns[0].length === 0 || trace.states)) continue;
      layers.push({ label: nameOf(trace.series), entry: trace.entry, colour: colourOf(trace.index), kind, isHeld });
      tables.push(columns);
    }
  }
  return { layers, data: uPlot.join(tables, tables.map((table) => table.map(() => EXPAND_NULLS))) };
}

/** A bar from minimum to maximum per bucket, and dots for sparse or lone readings. */
function drawExtremes(plot: uPlot, column: number, { range, step, lines, y: [low, high] }: Scene, opacity: number): void {
  const { ctx, bbox, data } = plot;
  const [means, lows, highs] = [data[column]!, data[column + 1]!, data[column + 2]!];
  const width = Math.max((bbox.width * step) / (range.to - range.from), 1);
  const barWidth = Math.min(width, 3 * uPlot.pxRatio);
  const own = [...data[0].keys()].filter((i) => means[i] !== undefined);
  const isSparse = own.filter((i) => means[i] !== null).length * 10 * uPlot.pxRatio < bbox.width;
  const hasValue = (j: number) => typeof means[own[j] ?? -1] === "number";
  const y = (value: number) => plot.valToPos(Math.min(Math.max(value, low), high), "y", true);
  const dot = 2 * uPlot.pxRatio;
  own.forEach((i, j) => {
    if (!hasValue(j)) return;
    const x = plot.valToPos(Math.max(data[0][i]!, range.from), "x", true);
    ctx.globalAlpha = opacity * (lines.length > 6 ? 0.35 : 0.5);
    ctx.fillRect(x - barWidth / 2, y(highs[i]!), barWidth, y(lows[i]!) - y(highs[i]!));
    if (!isSparse && (hasValue(j - 1) || hasValue(j + 1))) return;
    ctx.globalAlpha = means[i]! < low || means[i]! > high ? 0 : opacity;
    ctx.fillRect(x - dot, y(means[i]!) - dot, 2 * dot, 2 * dot);
  });
}

/** An arrowhead at the edge, wherever readings are outside the y range. */
function drawClipped(plot: uPlot, { lines, range, y: [low, high] }: Scene): void {
  const { ctx, bbox } = plot;
  const arrow = (time: number, tip: number, size: number): void => {
    const x = plot.valToPos(Math.max(time, range.from), "x", true);
    ctx.fill(new Path2D(`M${x} ${tip}l${size} ${1.75 * size}h${-2 * size}z`));
  };
  for (const { buckets, index } of lines.filter(({ states }) => !states)) {
    ctx.fillStyle = colourOf(index);
    for (const [time, min, max] of buckets) {
      if (max > high) arrow(time, bbox.top, 4 * uPlot.pxRatio);
      if (min < low) arrow(time, bbox.top + bbox.height, -4 * uPlot.pxRatio);
    }
  }
}

function drawAlerts(plot: uPlot, { alerts, range, hasBands, naming }: Scene): void {
  const { ctx, bbox } = plot;
  const ratio = uPlot.pxRatio;
  const labels: Interval[] = [];
  ctx.font = `${11 * ratio}px ${FONT}`;
  ctx.textAlign = "left";
  ctx.textBaseline = "top";
  ctx.fillStyle = cssColour("--ink3");
  if (alerts.length > 0) ctx.fillText("Alerts", 0, 2 * ratio);
  for (const [colour, own] of groupBy(alerts, (alert) => lookOf(alert).colour).sort()) {
    // One path is filled once, so overlapping bands do not become opaque.
    const [bands, periods] = [new Path2D(), new Path2D()];
    ctx.fillStyle = cssColour(colour);
    ctx.globalAlpha = 1;
    for (const alert of own) {
      const start = plot.valToPos(Math.max(alert.start_ms, range.from), "x", true);
      const right = plot.valToPos(Math.min(alert.end_ms ?? Date.now(), range.to), "x", true);
      const [left, width] = [Math.round(start - ratio), Math.round(Math.max(right - start, 0) + 2 * ratio)];
      const top = (isFault(alert) ? 2 : 4 + MARKER_HEIGHT) * ratio;
      if (alert.start_ms >= range.from) ctx.fillRect(left, top, 2 * ratio, MARKER_HEIGHT * ratio);
      periods.rect(left, top, width, MARKER_HEIGHT * ratio);
      if (!hasBands) continue;
      bands.rect(left, bbox.top, width, bbox.height);
      const label = `${lookOf(alert).label}: ${subjectOf(alert, naming)}`;
      const end = left + ctx.measureText(label).width + 8 * ratio;
      if (end > right || labels.some(([a, b]) => a < end && left < b)) continue;
      labels.push([left, end]);
      ctx.fillText(label, left + 4 * ratio, bbox.top + 4 * ratio);
    }
    ctx.globalAlpha = 0.35;
    ctx.fill(periods);
    ctx.globalAlpha = 0.1;
    ctx.fill(bands);
  }
}

function timeTicks(ticks: number[], spacing: number): string[] {
  const texts = ticks.map((tick) => new Date(tick + offsetAt(tick, zone.name)).toISOString());
  return texts.map((text, i) => {
    const date = text.slice(0, 10);
    if (spacing >= DAY) return spacing >= 28 * DAY ? date.slice(0, 7) : date;
    const clock = text.slice(11, spacing >= MINUTE ? 16 : spacing >= 1000 ? 19 : 23);
    return texts[i - 1]?.startsWith(date) ? clock : `${clock}\n${date}`;
  });
}

const axisHeight = ({ title }: Axis, hasLabels: boolean): number => (!hasLabels ? 8 : title ? 22 : 40);

/** Timelines have a fixed height; other charts fill the window. */
export function fixedHeight({ lines, axis }: Scene, hasLabels: boolean): number | undefined {
  const title = hasLabels && axis.title ? TITLE_HEIGHT : 0;
  return lines[0]!.states && STRIP_HEIGHT + timelineHeight(lines.length) + axisHeight(axis, hasLabels) + title;
}

function axesFor({ axis, gutter, lines }: Scene, hasLabels: boolean): uPlot.Axis[] {
  const grid = { stroke: cssColour("--line"), width: 1 };
  const ticks = { ...grid, size: 4 };
  const common = { stroke: cssColour("--ink2"), font: `11px ${FONT}`, grid, ticks };
  return [
    {
      ...common,
      size: axisHeight(axis, hasLabels),
      space: 90,
      values: (_plot, all, _axis, _space, spacing) =>
        !hasLabels ? [] : axis.title ? all.map((tick) => (tick % 1 ? "" : axis.toInput(tick))) : timeTicks(all, spacing),
      ...(hasLabels && axis.title && { label: axis.title, labelFont: common.font, labelSize: TITLE_HEIGHT }),
    },
    {
      ...common,
      space: (_plot, _axis, _min, _max, height) => Math.max(20, height / 10),
      size: gutter,
      ...(lines[0]!.states && { splits: () => [] }),
      values: (_plot, all) => all.map((value) => valueLabel(Number(value.toPrecision(14)))),
    },
  ];
}

function seriesFor({ label, colour, kind, isHeld }: Layer): uPlot.Series[] {
  const common = { points: { show: false }, stroke: colour, ...(isHeld && { paths: () => null }) };
  const limit = { ...common, width: 0, ...(kind === "readings" && { paths: () => null }) };
  const dash = DASHES[kind].map((length) => length * uPlot.pxRatio);
  return [{ ...common, label: `${kind} ${label}`, width: 1, dash }, limit, { ...limit }];
}

/** `scene` is read at each redraw, so new data needs no new chart. */
export function createPlot(parent: HTMLElement, layers: Layer[], hasLabels: boolean, scene: () => Scene): uPlot {
  const { axis } = scene();
  const drawExtremesOfAll = (plot: uPlot): void =>
    layers.forEach((layer, i) => {
      plot.ctx.fillStyle = layer.colour;
      if (layer.kind === "readings" && !layer.isHeld) drawExtremes(plot, 1 + 3 * i, scene(), opacityOf(layer, scene()));
    });
  const hook = (draw: typeof drawAlerts) => (plot: uPlot) => {
    plot.ctx.save();
    draw(plot, scene());
    plot.ctx.restore();
  };
  const series = [{}, ...layers.flatMap(seriesFor)];
  const options: uPlot.Options = {
    width: parent.clientWidth,
    height: parent.clientHeight,
    ms: 1,
    padding: [STRIP_HEIGHT, 32, 0, 0],
    tzDate: (time) => uPlot.tzDate(new Date(time), zone.name),
    legend: { show: false },
    // Chart.svelte handles the pointer, because uPlot ignores touch.
    cursor: { show: false },
    scales: {
      x: { time: !axis.title, range: () => [scene().range.from, scene().range.to] },
      y: { range: () => scene().y },
    },
    axes: axesFor(scene(), hasLabels),
    series,
    bands: layers.flatMap(({ kind, colour }, i): uPlot.Band[] =>
      kind === "readings" ? [] : [{ series: [3 * i + 3, 3 * i + 2], fill: `${colour}30` }],
    ),
    hooks: { drawAxes: [hook(drawAlerts), hook(drawExtremesOfAll)], draw: [hook(drawHeld), hook(drawLimits), hook(drawClipped)] },
  };
  return new uPlot(options, [[], ...series.slice(1).map(() => [])], parent);
}

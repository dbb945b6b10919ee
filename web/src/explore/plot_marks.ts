/* plot_marks.ts: draws steps, bars, timelines of states and the thresholds of rules. */
import uPlot from "uplot";
import { colourOf, cssColour, limitLabel, stateColours } from "./appearance";
import { endOf, gapsOf, totalsOf, weightOf } from "./lines";
import { limitsOf, type Line } from "./panels";
import type { Scene } from "./plot";
import type { Bucket } from "./series";

export const FONT = "system-ui, sans-serif";
/** Pixels of a timeline: its bar, and the name above it if the chart has several. */
const [BAR_HEIGHT, NAME_HEIGHT] = [28, 22];
/** The width of the shortest state. */
const STATE_WIDTH_MIN = 2;
const CROWDED_OPACITY_MIN = 0.3;

export const timelineHeight = (count: number): number => count * (BAR_HEIGHT + (count > 1 ? NAME_HEIGHT : 0));
export const opacityOf = ({ entry }: { entry: string }, { focus }: Scene): number => (focus && focus !== entry ? 0.12 : 1);

function drawSteps(plot: uPlot, curve: Line, { step, y: [low, high] }: Scene): void {
  const { ctx } = plot;
  const ratio = uPlot.pxRatio;
  const x = (time: number) => plot.valToPos(time, "x", true);
  // A canvas drops paths with huge coordinates.
  const y = (value: number) => plot.valToPos(Math.min(Math.max(value, 2 * low - high), 2 * high - low), "y", true);
  const [line, extremes] = [new Path2D(), new Path2D()];
  const { buckets, index } = curve;
  const gaps = gapsOf(curve, step);
  const joins = (i: number) => i > 0 && gaps[i] === false;
  ctx.fillStyle = ctx.strokeStyle = colourOf(index);
  buckets.forEach((bucket, i) => {
    const [start, min, max, mean] = bucket;
    const [left, right] = [x(start), x(endOf(bucket))];
    line[joins(i) ? "lineTo" : "moveTo"](left, y(mean));
    line.lineTo(right, y(mean));
    if (min < max) extremes.rect(left, y(max), Math.max(right - left, ratio), y(min) - y(max));
    if (!joins(i + 1) && right - left < 2 * ratio) ctx.fillRect(right - 2 * ratio, y(mean) - 2 * ratio, 4 * ratio, 4 * ratio);
  });
  ctx.lineWidth = 1.5 * ratio;
  ctx.lineJoin = "round";
  ctx.stroke(line);
  ctx.globalAlpha *= 0.45;
  ctx.fill(extremes);
}

/** The times between which a series has its bar. Those of a chart stand side by side. */
export function slotOf(bar: Bucket, line: Line, lines: Line[]): [from: number, to: number] {
  const length = endOf(bar) - bar[0];
  const at = (place: number) => bar[0] + length * (0.1 + (0.8 * place) / lines.length);
  return [at(lines.indexOf(line)), at(lines.indexOf(line) + 1)];
}

/** An increase of 0 is a thin line, unlike a period without a bar. */
function drawBars(plot: uPlot, line: Line, { lines, y: [low, high] }: Scene): void {
  const { ctx } = plot;
  const ratio = uPlot.pxRatio;
  const y = (value: number) => Math.round(plot.valToPos(Math.min(Math.max(value, low), high), "y", true));
  const opacity = ctx.globalAlpha;
  ctx.fillStyle = colourOf(line.index);
  for (const bar of line.buckets) {
    const [left, right] = slotOf(bar, line, lines).map((time) => plot.valToPos(time, "x", true)) as [number, number];
    const [width, height] = [Math.max(right - left - ratio, ratio), Math.max(y(0) - y(bar[3]), 2 * ratio)];
    const { isPartial, isEstimate } = line.remarks!.get(bar[0]) ?? {};
    ctx.globalAlpha = opacity * (isPartial || isEstimate ? 0.3 : 1);
    ctx.fillRect(left, y(0) - height, width, height);
    ctx.globalAlpha = opacity;
    ctx.fillRect(left, y(0) - height, width, 2 * ratio);
  }
}

/**
 * Brief periods are widened and drawn last, the rarest state on top, so that none is hidden.
 * If that would fill much of the bar, their opacity shows their real share.
 */
function drawTimeline(plot: uPlot, line: Line, top: number, { range }: Scene): void {
  const { ctx, bbox } = plot;
  const ratio = uPlot.pxRatio;
  const colours = stateColours(line.states!);
  const x = (time: number) => Math.round(plot.valToPos(time, "x", true));
  const least = STATE_WIDTH_MIN * ratio;
  const brief = (least * (range.to - range.from)) / bbox.width;
  const [ground, ink, opacity] = [cssColour("--bg"), cssColour("--ink"), ctx.globalAlpha];
  for (const isBrief of [false, true]) {
    totalsOf(line).forEach(({ state, buckets }, rank) => {
      const { name } = line.states![state]!;
      const { fill, isStrong } = colours[state]!;
      const own = buckets.filter((bucket) => weightOf(bucket) < brief === isBrief);
      const isCrowded = isBrief && rank > 0 && own.length * least > 0.7 * bbox.width;
      for (const bucket of own) {
        const left = Math.min(x(bucket[0]), bbox.left + bbox.width - least);
        const width = Math.max(x(endOf(bucket)) - left, least);
        ctx.globalAlpha = opacity * (isCrowded ? Math.max(weightOf(bucket) / brief, CROWDED_OPACITY_MIN) : 1);
        ctx.fillStyle = fill;
        ctx.fillRect(left, top, width, BAR_HEIGHT * ratio);
        if (isBrief || width < ctx.measureText(name).width + 12 * ratio) continue;
        ctx.fillStyle = isStrong ? ground : ink;
        ctx.fillText(name, left + 6 * ratio, top + (BAR_HEIGHT / 2) * ratio);
      }
    });
  }
  ctx.globalAlpha = opacity;
}

export function drawHeld(plot: uPlot, scene: Scene): void {
  const { ctx, bbox } = plot;
  const { lines } = scene;
  const ratio = uPlot.pxRatio;
  ctx.clip(new Path2D(`M0 ${bbox.top}H${ctx.canvas.width}v${bbox.height}H0z`));
  ctx.setLineDash([]);
  ctx.font = `${12 * ratio}px ${FONT}`;
  ctx.textAlign = "left";
  ctx.textBaseline = "middle";
  lines.forEach((line, i) => {
    const top = Math.round(bbox.top + (bbox.height * (i + 1)) / lines.length - BAR_HEIGHT * ratio);
    ctx.globalAlpha = opacityOf(line, scene);
    if (line.states) drawTimeline(plot, line, top, scene);
    else if (line.per) drawBars(plot, line, scene);
    else if (line.isHeld) drawSteps(plot, line, scene);
    if (!line.states || lines.length === 1) return;
    ctx.fillStyle = cssColour("--ink2");
    ctx.fillText(line.title, bbox.left, top - 8 * ratio, bbox.width);
  });
}

/** Chart.svelte names the thresholds that are outside the y range. */
export function drawLimits(plot: uPlot, { lines, y: [low, high] }: Scene): void {
  const { ctx, bbox } = plot;
  const ratio = uPlot.pxRatio;
  const ground = cssColour("--bg");
  const colour = cssColour("--fault");
  let label = { y: -Infinity, right: 0 };
  ctx.font = `${11 * ratio}px ${FONT}`;
  ctx.textAlign = "left";
  ctx.textBaseline = "bottom";
  ctx.strokeStyle = colour;
  ctx.lineWidth = ratio;
  ctx.setLineDash([6 * ratio, 4 * ratio]);
  for (const limit of limitsOf(lines).filter(({ value }) => value >= low && value <= high)) {
    const y = Math.round(plot.valToPos(limit.value, "y", true)) + 0.5;
    const text = limitLabel(limit, lines[0]!.unit);
    const { width } = ctx.measureText(text);
    const left = (y - label.y < 15 * ratio ? label.right : bbox.left) + 8 * ratio;
    ctx.stroke(new Path2D(`M${bbox.left} ${y}h${bbox.width}`));
    ctx.fillStyle = ground;
    ctx.fillRect(left - 2 * ratio, y - 14 * ratio, width + 4 * ratio, 13 * ratio);
    ctx.fillStyle = colour;
    ctx.fillText(text, left, y - 2 * ratio);
    label = { y, right: left + width };
  }
}

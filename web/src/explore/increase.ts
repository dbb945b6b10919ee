/* increase.ts: how much a counter rose in each period. web/README.md, "Counters", has the rules. */
import { periodsIn } from "./periods";
import type { Bucket, Curve, Period, Range } from "./series";
import { DAY, HOUR, MINUTE } from "./time";
import { extremes } from "./y_range";

/** The readings of an hour or less. Rollups have no first and last value, so neither has this. */
export interface Slice {
  start: number;
  size: number;
  min: number;
  max: number;
  count: number;
}

export interface Meter {
  slices: Slice[];
  /** Home Assistant's sum at the end of each hour. */
  sums: Slice[];
  /** See usualRate. */
  usual: number;
  reportsChanges: boolean;
  /** The last value stands until then. */
  heldUntil: number | undefined;
  /** A longer time between readings is an outage. */
  pauseMax: number;
}

type Point = { time: number; value: number; isUnordered?: boolean; isTimed?: boolean };
/** `gain` is undefined where it cannot be known. A step of no length books it at that time. */
type Step = Range & { gain: number | undefined; event?: keyof typeof EVENTS | undefined };

const EVENTS = {
  reset: "Counter reset",
  glitch: "Faulty readings ignored",
  jump: "Incomplete: a jump of the counter is left out",
  unordered: "Estimated: the order of the readings is unknown",
};
/** A bar is an estimate if more than this share of it comes from long steps that it shares with other bars. */
const [SPREAD_SHARE, LONG_STEP] = [0.02, 2 * HOUR];
/** A rise of so many times the usual one is no consumption if it also doubles the counter. */
export const JUMP_FACTOR = 100;
const HOURS_MAX = 20000;

const hoursBetween = (from: number, to: number): number => Math.max((to - from) / HOUR, 1);

/** The rise in a busy hour: the 90th percentile of the rises, without those that double the counter. 0 if there are too few. */
export function usualRate(hours: Slice[]): number {
  const rates = hours.flatMap(({ start, max }, i) => {
    const before = hours[i - 1];
    return before && max > before.max && max < 2 * before.max ? (max - before.max) / hoursBetween(before.start, start) : [];
  });
  return rates.length < 4 ? 0 : Float64Array.from(rates).sort()[Math.floor(0.9 * (rates.length - 1))]!;
}

const isJitter = (level: number, value: number, usual: number): boolean => value >= 0.9 * level && level - value <= Math.max(usual, 1e-4 * level);

/** Whether the counter may have fallen within a slice, because its values overlap those of a neighbour. */
export function mayFall(slices: Slice[], i: number, usual: number): boolean {
  const overlap = (a?: Slice, b?: Slice) => !!a && !!b && b.min < a.max && b.max >= a.min && !isJitter(a.max, b.min, usual);
  return slices[i]!.min < slices[i]!.max && (overlap(slices[i - 1], slices[i]) || overlap(slices[i], slices[i + 1]));
}

/** The extremes of each slice in their probable order, as if its readings were evenly spaced. */
function pointsOf({ slices, usual }: Meter): Point[] {
  let level = -Infinity;
  return slices.flatMap(({ start, size, min, max, count }, i) => {
    const falls = min < level && level <= max && (slices[i + 1]?.min ?? min) < max && !isJitter(level, min, usual);
    const values = count === 1 ? [min] : falls ? [max, min] : [min, max];
    const isUnordered = size === HOUR && count > 2 && mayFall(slices, i, usual);
    level = values.at(-1)!;
    return values.map((value, j) => ({ time: start + j * size * (1 - 1 / count), value, isUnordered, isTimed: size === MINUTE }));
  });
}

/** The number of faulty readings from index `i` on, after which the counter continues from `level`. */
function glitchLength(points: Point[], i: number, { time, value: level }: Point, usual: number, resolution: number): number {
  const { value } = points[i]!;
  const isAway = (other: number) => (value < level ? other < level - 0.9 * (level - value) : other > level + 0.9 * (value - level));
  let end = i + 1;
  while (end < points.length && isAway(points[end]!.value) && (value < level || end < i + 3)) end++;
  const next = points[end];
  if (!next || (next.value < level && !isJitter(level, next.value, usual))) return 0;
  if (value > level) return value - next.value > 10 * usual && value - next.value > next.value - level && level > 0 ? end - i : 0;
  const isBrief = end === i + 1 && next.time - time <= LONG_STEP;
  return isBrief || level - value > Math.max(2 * usual * hoursBetween(points[end - 1]!.time, next.time), 10 * resolution) ? end - i : 0;
}

function stepsOf(meter: Meter): Step[] {
  const { usual, reportsChanges, heldUntil, pauseMax } = meter;
  const points = pointsOf(meter);
  const rises = points.slice(1).map(({ value }, i) => value - points[i]!.value).filter((rise) => rise > 0);
  // A rain gauge reaches yesterday's single pulse in one step too. Without further rises, it cannot be told from an idle meter.
  const resolution = rises.some((rise) => rise !== rises[0]) ? extremes(rises)[0] : 0;
  const steps: Step[] = [];
  const mark = (time: number, event: Step["event"], gain = 0) => steps.push({ from: time, to: time, gain, event });
  let last = points[0];
  for (let i = 1; last && i < points.length; i++) {
    const { time: to, value, isUnordered, isTimed } = points[i]!;
    const { time: from, value: level } = last;
    const isSteady = value <= level && isJitter(level, value, usual);
    const faulty = isSteady || value === level ? 0 : glitchLength(points, i, last, usual, resolution);
    const expected = usual * hoursBetween(from, to);
    if (isUnordered) mark(to, "unordered");
    if (faulty > 0) {
      mark(to, "glitch");
      i += faulty - 1;
      continue;
    }
    if (value < level && !isSteady) {
      const isReset = value <= (usual ? 10 * expected : level / 4) && (value <= level / 4 || to - from > LONG_STEP);
      steps.push({ from, to, gain: to - from > pauseMax ? undefined : 0 });
      mark(to, isReset ? "reset" : "jump", isReset ? Math.max(value, 0) : 0);
    } else {
      const gain = Math.max(value - level, 0);
      // A new device often reports 0 before its first reading, when no usual rise is known yet.
      const isLarge = usual > 0 ? gain > JUMP_FACTOR * expected : level === 0 && resolution > 0 && gain > 10 * JUMP_FACTOR * resolution;
      const isJump = isLarge && gain > level && gain > 10 * ((points[i + 1]?.value ?? value) - value);
      const isAtEnd = isJump || (reportsChanges && (gain <= 2 * usual || to - from <= LONG_STEP));
      steps.push({ from, to, gain: isAtEnd ? 0 : gain });
      // The use precedes its reading, so one at midnight belongs to the day that ends.
      if (isAtEnd) mark(isTimed ? to - 1 : to, isJump ? "jump" : undefined, isJump ? 0 : gain);
    }
    last = { time: to, value: isSteady ? level : value };
  }
  if (last && heldUntil !== undefined && heldUntil > last.time) steps.push({ from: last.time, to: heldUntil, gain: 0 });
  return steps.sort((a, b) => a.from - b.from || a.to - b.to);
}

/** The sums state the use, so the steps that are inferred from readings count only before and after them. */
function withSums(steps: Step[], sums: Slice[]): Step[] {
  if (sums.length < 2) return steps;
  const stated = sums.slice(1).map(({ start, max }, i) => ({ from: sums[i]!.start + HOUR, to: start + HOUR, gain: max - sums[i]!.max }));
  const [start, end] = [stated[0]!.from, stated.at(-1)!.to];
  const part = (step: Step, from: number, to: number): Step =>
    to - from === step.to - step.from ? step : { ...step, from, to, gain: step.gain && (step.gain * (to - from)) / (step.to - step.from) };
  const before = steps.filter(({ from }) => from < start).map((step) => part(step, step.from, Math.min(step.to, start)));
  const after = steps.filter(({ from, to }) => to > end || from === end).map((step) => part(step, Math.max(step.from, end), step.to));
  return [...before, ...stated, ...after];
}

/** A bar per period in which the increase is known. */
export function increases(meter: Meter, range: Range, per: Period): Curve {
  const steps = withSums(stepsOf(meter), meter.sums);
  const end = steps.reduce((latest, { to }) => Math.max(latest, to), -Infinity);
  const [buckets, remarks]: [Bucket[], NonNullable<Curve["remarks"]>] = [[], new Map()];
  // Differences of large readings have rounding errors far above their own last digit.
  const places = 12 - Math.ceil(Math.log10(meter.slices.concat(meter.sums).reduce((most, { min }) => Math.max(most, min), 1)));
  let [first, counted] = [0, 0];
  const start = Math.max(range.from, (steps[0]?.from ?? Infinity) - 32 * DAY);
  if (per === "hour" && Math.min(end, range.to) - start > HOURS_MAX * HOUR) throw new Error("too many bars per hour; choose a shorter range, or bars per day");
  for (const { from, to, isClipped } of steps.length > 0 ? periodsIn({ from: start, to: range.to }, per) : []) {
    if (from > end) break;
    let [total, spread, covered, count] = [0, 0, 0, 0];
    const events = new Set<string>();
    while (steps[first]!.to < from) first++;
    for (let i = first; (steps[i]?.from ?? to) < to; i++) {
      const step = steps[i]!;
      if (step.gain === undefined || step.to < from) continue;
      const [length, overlap] = [step.to - step.from, Math.min(step.to, to) - Math.max(step.from, from)];
      const share = length > 0 ? (step.gain * overlap) / length : step.gain;
      [total, covered] = [total + share, covered + overlap];
      if (length > LONG_STEP && overlap < length) spread += share;
      if (step.event) events.add(EVENTS[step.event]);
    }
    for (; (meter.slices[counted]?.start ?? to) < to; counted++) count += meter.slices[counted]!.start >= from ? meter.slices[counted]!.count : 0;
    if (covered === 0 && total === 0) continue;
    if (spread > SPREAD_SHARE * total) events.add("Estimated: the increase during a gap is spread evenly");
    if (isClipped || covered < to - from - 1) events.add(`Incomplete: part of the ${per}`);
    const value = Number(total.toFixed(Math.max(places, 0)));
    const text = [...events].join(". ");
    buckets.push([from, value, value, value, count, to, to - from]);
    if (text) remarks.set(from, { text, isPartial: text.includes("Incomplete"), isEstimate: text.includes("Estimated") });
  }
  return { buckets, isHeld: true, per, remarks };
}

/* y_range.ts: the vertical range of a chart: automatic, set by the user, or without outliers. */
import type { Trace } from "./loader.svelte";
import type { Bucket, Range } from "./series";

export type Interval = [low: number, high: number];
export const ROBUST = "robust";
export const Y_EXPECTED = "two numbers, the lower first; either may be empty";
/** At each end, at most this share of the steps can be outliers. */
const RARE = 0.02;
/** A threshold is kept in view up to this multiple of the range of the values. */
const LIMIT_REACH = 10;

/** The limits in "-5..30", "0.." or "..30"; the others are infinite. Undefined if invalid. */
export function parseScale(text: string): Interval | undefined {
  const parts = text === ROBUST || !text ? ["", ""] : text.replaceAll("−", "-").split("..");
  const [low = NaN, high = NaN] = parts.map((part, i) => (part.trim() ? Number(part) : (i - 0.5) * Infinity));
  return parts.length === 2 && low < high ? [low, high] : undefined;
}

export const extremes = (values: number[]): Interval => [
  values.reduce((a, b) => Math.min(a, b), Infinity),
  values.reduce((a, b) => Math.max(a, b), -Infinity),
];

/**
 * Values outside these fences are outliers. The bulk of the data comprises all but the rarest
 * means, and the typical extremes, which matter for a signal that oscillates within a step.
 */
function fences(buckets: Bucket[]): Interval {
  const trimmed = (column: number, share: number): Interval => {
    const sorted = Float64Array.from(buckets, (bucket) => bucket[column]!).sort();
    const count = sorted.length < 5 ? 0 : Math.ceil(share * sorted.length);
    return [sorted[count]!, sorted.at(-1 - count)!];
  };
  const [low, high] = extremes([...trimmed(3, RARE), ...trimmed(1, 0.25), ...trimmed(2, 0.25)]);
  return [low - (high - low) / 3, high + (high - low) / 3];
}

/** `clipped` has the extremes that are out of range, and `characters` bounds the length of a label. */
export function yRange(traces: Trace[], { from, to }: Range, scale = "") {
  const buckets = traces.flatMap((trace) => (trace.states ? [] : trace.buckets));
  const predicted = traces
    .flatMap(({ estimates, forecast }) => [estimates, forecast].flatMap((own) => own?.points ?? []))
    .flatMap(([time, ...own]) => (time >= from && time <= to ? own : []));
  const values = buckets.flatMap(([, min, max]) => [min, max]);
  const [floor, ceiling] = scale === ROBUST ? fences(buckets) : [-Infinity, Infinity];
  const [min, max] = parseScale(scale)!;
  const kept = values.concat(buckets.map((bucket) => bucket[3])).filter((value) => value >= floor && value <= ceiling);
  const [least, most] = extremes(kept);
  const reach = least < most ? LIMIT_REACH * (most - least) : Infinity;
  const limits = traces.flatMap((trace) => trace.limits ?? []).flatMap(({ value }) => (value < least - reach || value > most + reach ? [] : value));
  const hasBars = traces.some(({ per }) => per);
  const shown = kept.concat(predicted, limits, [min, max], hasBars ? 0 : []).filter((value) => Number.isFinite(value) && value >= min && value <= max);
  const [low, high] = shown.length > 0 ? extremes(shown) : [0, 1];
  // Rounding errors in the means of a constant are not a range.
  const isFlat = high - low <= 1e-13 * Math.abs(high);
  const margin = isFlat ? Math.abs(high) / 20 || 1 : (high - low) / 20;
  const range: Interval = [min === low && !(isFlat && max === high) ? min : low - margin, max === high ? max : high + margin];
  if (hasBars && low === 0) range[0] = 0;
  const [lowest, highest] = extremes(values);
  const clipped = [lowest < range[0] ? lowest : undefined, highest > range[1] ? highest : undefined];
  const places = Math.min(Math.max(Math.ceil(Math.log10(25 / (range[1] - range[0]))), 0), 12);
  return { scale, range, clipped, characters: Math.max(...range.map((end) => end.toFixed(places).length)) };
}

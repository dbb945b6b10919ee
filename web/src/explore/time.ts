/* time.ts: time ranges and bucket sizes. All times are in ms. */
import type { Range } from "./series";

const SECOND = 1000;
export const MINUTE = 60 * SECOND;
export const HOUR = 60 * MINUTE;
export const DAY = 24 * HOUR;
/** The query engine counts nanoseconds in 64 bits. */
export const LIMITS: Range = { from: Date.UTC(1700, 0), to: Date.UTC(2250, 0) };

export const PRESETS = new Map<string, [label: string, span: number]>([
  ["5m", ["Last 5 minutes", 5 * MINUTE]],
  ["15m", ["Last 15 minutes", 15 * MINUTE]],
  ["1h", ["Last hour", HOUR]],
  ["6h", ["Last 6 hours", 6 * HOUR]],
  ["24h", ["Last 24 hours", DAY]],
  ["7d", ["Last 7 days", 7 * DAY]],
  ["30d", ["Last 30 days", 30 * DAY]],
  ["90d", ["Last 90 days", 90 * DAY]],
  ["1y", ["Last year", 365 * DAY]],
  ["5y", ["Last 5 years", 1826 * DAY]],
]);

const DIVISORS = [1, 2, 3, 4, 5, 6, 10, 12, 15, 20, 30];
const STEPS = [1, 2, 5, 10, 20, 50, 100, 200, 250, 500].concat(
  [SECOND, MINUTE].flatMap((unit) => DIVISORS.map((count) => count * unit)),
);

/** About one pixel. Long steps are whole hours, so that rollups can answer. */
export function stepFor({ from, to }: Range, pixels: number): number {
  const least = (to - from) / pixels;
  return STEPS.find((step) => step >= least) ?? Math.ceil(least / HOUR) * HOUR;
}

/** Widens a range to multiples of `step`. */
export function aligned({ from, to }: Range, step: number): Range {
  return {
    from: Math.max(Math.floor(from / step) * step, LIMITS.from),
    to: Math.min(Math.ceil(to / step) * step, LIMITS.to),
  };
}

/** The time at a fraction of a range, from 0 to 1. */
export const timeAt = ({ from, to }: Range, fraction: number): number => from + fraction * (to - from);

export function duration(ms: number): string {
  if (ms >= HOUR) return `${ms / HOUR} h`;
  if (ms >= MINUTE) return `${ms / MINUTE} min`;
  return ms >= SECOND ? `${ms / SECOND} s` : `${ms} ms`;
}

export const iso = (ms: number): string => new Date(ms).toISOString().replace(".000", "");

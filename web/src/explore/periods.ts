/* periods.ts: the hours, days and months of the page's time zone. */
import { fromWall, offsetAt, wallLabel } from "../calendar";
import { timeLabel, zone } from "../zone.svelte";
import type { Period, Range } from "./series";
import { DAY, HOUR } from "./time";

/** The start of the period that contains `time`, or of a later one. */
function startOf(time: number, period: Period, later = 0): number {
  const wall = time + offsetAt(time, zone.name);
  if (period === "hour") return time - wall + (Math.floor(wall / HOUR) + later) * HOUR;
  const date = new Date(Math.floor(wall / DAY) * DAY);
  return fromWall(period === "day" ? +date + later * DAY : date.setUTCMonth(date.getUTCMonth() + later, 1), zone.name);
}

/** The periods that overlap a range, clipped to it. */
export function* periodsIn({ from, to }: Range, period: Period): Generator<Range & { isClipped: boolean }> {
  for (let start = startOf(from, period); start < to && from < to; ) {
    const end = startOf(start, period, 1);
    yield { from: Math.max(start, from), to: Math.min(end, to), isClipped: start < from || end > to };
    start = end;
  }
}

/** "2026-10-25 02:00 UTC+01:00", "2026-10-25" or "2026-10", for any time in the period. */
export function periodLabel(time: number, period: Period): string {
  // A chart that is not laid out yet has no time at the pointer.
  if (!Number.isFinite(time)) return "";
  return period === "hour" ? timeLabel(startOf(time, period)) : wallLabel(time + offsetAt(time, zone.name)).slice(0, period === "day" ? 10 : 7);
}

/** Undefined for a range that is too short for bars. */
export function periodFor({ from, to }: Range): Period | undefined {
  return to - from < 12 * HOUR ? undefined : to - from < 3 * DAY ? "hour" : to - from <= 100 * DAY ? "day" : "month";
}

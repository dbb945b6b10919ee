/* lines.ts: turns buckets and predictions into columns in which null marks a gap. */
import type { Bucket, Prediction } from "./series";
import { HOUR } from "./time";

type Columns = [number[], ...(number | null)[][]];
/** Intervals on each side that determine the local sampling interval. */
const CONTEXT = 4;

/** Whether readings are missing before bucket `i`. The sampling rate may vary. */
function followsGap(buckets: Bucket[], i: number, step: number): boolean {
  const distance = buckets[i]![0] - buckets[i - 1]![0];
  if (distance <= step) return false;
  if (buckets.length === 2) return true;
  const near = buckets.slice(Math.max(i - 1 - CONTEXT, 0), i + 1 + CONTEXT);
  const intervals = near.slice(1).map((bucket, j) => (bucket[0] - near[j]![0]) / bucket[4]);
  const usual = intervals.sort((a, b) => a - b)[(intervals.length - 1) >> 1]!;
  // Rounding to buckets can lengthen an interval by one step.
  return distance > Math.max(1.5 * usual, usual + step);
}

function toColumns(rows: number[][], order: number[], isGap: (i: number) => boolean): Columns {
  const times: number[] = [];
  const values = order.map((): (number | null)[] => []);
  rows.forEach((row, i) => {
    if (i > 0 && isGap(i)) {
      times.push((rows[i - 1]![0]! + row[0]!) / 2);
      for (const column of values) column.push(null);
    }
    times.push(row[0]!);
    order.forEach((index, j) => values[j]!.push(row[index]!));
  });
  return [times, ...values];
}

/** Time, mean, minimum and maximum. */
export const bucketColumns = (buckets: Bucket[], step: number): Columns =>
  toColumns(buckets, [3, 1, 2], (i) => followsGap(buckets, i, step));

/** Time, value, and the lower and upper limit. */
export const predictionColumns = (points: Prediction[]): Columns =>
  toColumns(points, [1, 2, 3], (i) => points[i]![0] - points[i - 1]![0] >= 2 * HOUR);

/** The row that is closest to `time`, if one is within `reach`. */
export function nearest<Row extends number[]>(rows: Row[], time: number, reach: number) {
  let best: Row | undefined;
  for (const row of rows) {
    const distance = Math.abs(row[0]! - time);
    if (distance <= reach) [best, reach] = [row, distance];
  }
  return best;
}

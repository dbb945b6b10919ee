/* lines.ts: turns buckets and predictions into columns in which null marks a gap. */
import { findGaps } from "../marks/gaps";
import type { Bucket, Prediction, Range } from "./series";
import { HOUR } from "./time";

type Columns = [number[], ...(number | null)[][]];

/** Summarises the readings in some rows of two columns, which need not be sorted. */
export function bucketsOf(rows: Iterable<number>, times: ArrayLike<number>, values: ArrayLike<number>, range: Range, step: number) {
  const found = new Map<number, Bucket>();
  for (const row of rows) {
    const [time, value] = [times[row]!, values[row]!];
    if (time < range.from || time >= range.to || !Number.isFinite(value)) continue;
    const index = Math.floor(time / step);
    let bucket = found.get(index);
    if (!bucket) found.set(index, (bucket = [index * step, value, value, 0, 0]));
    bucket[1] = Math.min(bucket[1], value);
    bucket[2] = Math.max(bucket[2], value);
    bucket[3] += (value - bucket[3]) / ++bucket[4];
  }
  return [...found.values()].sort(([a], [b]) => a - b);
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
export function bucketColumns(buckets: Bucket[], step: number): Columns {
  const times = buckets.map(([time]) => time);
  const gaps = findGaps(times, step, buckets.map((bucket) => bucket[4]));
  // Two buckets do not reveal the sampling interval.
  const isApart = buckets.length === 2 && times[1]! - times[0]! > step;
  return toColumns(buckets, [3, 1, 2], (i) => isApart || gaps[i]!);
}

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

/* lines.ts: turns buckets and predictions into columns in which null marks a gap. */
import { findGaps } from "../marks/gaps";
import { groupBy, type Bucket, type Curve, type Prediction, type Range } from "./series";
import { HOUR } from "./time";
import { extremes } from "./y_range";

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

function toColumns(rows: (Bucket | Prediction)[], order: number[], isGap: (i: number) => boolean): Columns {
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

export const endOf = (bucket: Bucket): number => bucket[5] ?? bucket[0];
/** Its share in a mean: a duration, or a number of samples. */
export const weightOf = (bucket: Bucket): number => bucket[6] ?? bucket[4];
export const readingsIn = (buckets: Bucket[]): number => buckets.reduce((sum, bucket) => sum + bucket[4], 0);
export const distanceTo = (bucket: Bucket, time: number): number => Math.max(bucket[0] - time, time - endOf(bucket), 0);

/** Of at least one bucket. */
export function summaryOf(buckets: Bucket[], weigh = weightOf): [min: number, mean: number, max: number] {
  const total = buckets.reduce((sum, bucket) => sum + weigh(bucket), 0);
  const mean = total > 0 ? buckets.reduce((sum, bucket) => sum + bucket[3] * (weigh(bucket) / total), 0) : buckets[0]![3];
  return [extremes(buckets.map((bucket) => bucket[1]))[0], mean, extremes(buckets.map((bucket) => bucket[2]))[1]];
}

export const barAt = (buckets: Bucket[], time: number): Bucket | undefined => buckets.find((bar) => bar[0] <= time && time < endOf(bar));

/** For each bucket, whether the line is interrupted before it. */
export function gapsOf({ buckets, isHeld, hold }: Curve, step: number): boolean[] {
  const times = buckets.map(([time]) => time);
  // Two buckets do not reveal the sampling interval.
  const longest = isHeld || buckets.length === 2 ? (hold ?? 0) : hold;
  if (longest === undefined) return findGaps(times, step, buckets.map((bucket) => bucket[4]));
  return times.map((time, i) => i > 0 && time - endOf(buckets[i - 1]!) > longest + step);
}

/** Time, mean, minimum and maximum. */
export function bucketColumns(curve: Curve, step: number): Columns {
  const gaps = gapsOf(curve, step);
  return toColumns(curve.buckets, [3, 1, 2], (i) => gaps[i]!);
}

/** The time in each state of a timeline, the longest first. */
export function totalsOf({ buckets }: Curve) {
  return groupBy(buckets, (bucket) => String(bucket[3]))
    .map(([state, own]) => ({ state: Number(state), buckets: own, held: own.reduce((sum, one) => sum + weightOf(one), 0) }))
    .sort((a, b) => b.held - a.held);
}

/** The held value at a time. One that is too brief to point at counts from `reach` away. */
export function heldAt(buckets: Bucket[], time: number, reach: number): Bucket | undefined {
  const near = buckets.filter((one) => distanceTo(one, time) <= reach);
  const brief = near.filter((one) => weightOf(one) <= reach);
  const hasEnded = (one: Bucket) => Number(endOf(one) <= time);
  return (brief.length > 0 ? brief : near).sort(
    (a, b) => distanceTo(a, time) - distanceTo(b, time) || hasEnded(a) - hasEnded(b) || weightOf(a) - weightOf(b),
  )[0];
}

/** Time, value, and the lower and upper limit. */
export const predictionColumns = (points: Prediction[]): Columns =>
  toColumns(points, [1, 2, 3], (i) => points[i]![0] - points[i - 1]![0] >= 2 * HOUR);

/** The row that is closest to `time`, if one is within `reach`. */
export function nearest<Row extends (number | undefined)[]>(rows: Row[], time: number, reach: number) {
  let best: Row | undefined;
  for (const row of rows) {
    const distance = Math.abs(row[0]! - time);
    if (distance <= reach) [best, reach] = [row, distance];
  }
  return best;
}

/*
 * gaps.ts: finds missed samples and splits curves there, so that gaps are drawn as gaps.
 * Only for sampled series and files; the recorder decides how long other values hold.
 */

/** Intervals on each side that determine the local sampling interval. */
const CONTEXT = 4;
/** So many similar intervals in a row are a slower sampling rate, not gaps. */
const RUN_MIN = 3;

function lowerMedian(values: number[]): number {
  const positive = Float64Array.from(values.filter((value) => value > 0));
  return positive.sort()[(positive.length - 1) >> 1] ?? Infinity;
}

/**
 * For each time, whether readings are missing before it. Times may be rounded to `step`,
 * and then stand for `counts` readings. The sampling rate may vary.
 */
export function findGaps(times: number[], step: number, counts: number[] = []): boolean[] {
  const distances = times.map((time, i) => Math.abs(time - (times[i - 1] ?? time)));
  const intervals = distances.map((distance, i) => distance / (counts[i] ?? 1));
  const overall = lowerMedian(intervals);
  return distances.map((distance, i) => {
    if (distance <= step) return false;
    // Rounding can lengthen an interval by one step.
    const exceeds = (usual: number) => distance > Math.max(1.5 * usual, usual + step);
    if (exceeds(lowerMedian(intervals.slice(Math.max(i - CONTEXT, 0), i + 1 + CONTEXT)))) return true;
    // The readings of a failing sensor can have more gaps than regular intervals around them.
    if (!exceeds(overall)) return false;
    const isSimilar = (j: number) => Math.abs((distances[j] || NaN) - distance) <= Math.max(distance / 4, step);
    let [first, last] = [i, i];
    while (i - first < RUN_MIN && isSimilar(first - 1)) first--;
    while (last - i < RUN_MIN && isSimilar(last + 1)) last++;
    return last - first + 1 < RUN_MIN;
  });
}

/** Returns the runs of indices from `first` to `last` without a gap, at which all arrays have values. */
export function segments(first: number, last: number, gaps: boolean[], ...arrays: Float64Array[]): number[][] {
  const found: number[][] = [[]];
  for (let i = first; i <= last; i++) {
    if (gaps[i]) found.push([]);
    if (arrays.every((values) => Number.isFinite(values[i]))) found.at(-1)!.push(i);
    else found.push([]);
  }
  return found.filter((run) => run.length > 0);
}

/* gaps.ts: splits a curve at missing readings, so that gaps are drawn as gaps. */

/** Returns the runs of indices from `first` to `last` at which all arrays have values. */
export function segments(first: number, last: number, ...arrays: Float64Array[]): number[][] {
  const found: number[][] = [[]];
  for (let i = first; i <= last; i++) {
    if (arrays.every((values) => Number.isFinite(values[i]))) found.at(-1)!.push(i);
    else found.push([]);
  }
  return found.filter((run) => run.length > 0);
}

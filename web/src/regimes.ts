/* regimes.ts: the four regimes: their numbers, and runs of one over time. states.ts has their symbols. */
export const CALM = 0;
export const PRESTORM = 1;
export const STORM = 2;
export const ADAPTING = 3;

export const REGIMES = ["calm", "prestorm", "storm", "adapting"] as const;

/** Width of the line above a chart, in px. */
export const WIDTHS = [1, 2, 5, 2] as const;

export interface Run {
  regime: number;
  from: number;
  /** The first reading that is not in it. */
  until: number;
}

export function runs(regimes: Uint8Array): Run[] {
  const found: Run[] = [];
  for (let i = 0; i < regimes.length; i++) {
    const last = found.at(-1);
    const regime = regimes[i]!;
    if (last?.regime === regime) last.until = i + 1;
    else found.push({ regime, from: i, until: i + 1 });
  }
  return found;
}

export function runAt(all: Run[], reading: number): Run {
  return all.find((run) => reading < run.until) ?? all.at(-1)!;
}

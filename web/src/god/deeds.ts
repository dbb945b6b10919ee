/*
 * deeds.ts: what was done to a run, as the scenario's `world.deeds` says it:
 * `cut 17.5 s 40 % 30 % 15 %; split 20 s`.
 */
/** In % of the world's side. */
export interface Place {
  x: number;
  y: number;
}

/** Of the circle in which power is cut. */
export const CUT_RADIUS = 15;

const NAMES: Record<string, string> = {
  cut: "power cut",
  split: "network split",
  join: "network rejoined",
  move: "storm moved",
  liars: "attackers added",
};

export interface Deed {
  text: string;
  /** Its first word. */
  kind: string;
  name: string;
  /** Seconds of the world. */
  time: number;
}

export function deedsOf(text: string): Deed[] {
  return text
    .split(/; */)
    .filter(Boolean)
    .map((one) => {
      const [, kind = "", time] = /^(\w+) ([\d.]+) s/.exec(one) ?? [];
      return { text: one, kind, name: NAMES[kind] ?? one, time: Number(time) };
    });
}

/*
 * states.ts: what a sensor or a node can be, the worst first, with its shape.
 * Full shapes need somebody; hollow ones have help, or are only told of.
 */
import { SHAPES } from "../regimes";

export const STATES = [
  "unwritten",
  "missing",
  "frozen",
  "suspect",
  "storm",
  "estimated",
  "healed",
  "undecoded",
  "prestorm",
  "adapting",
  "calm",
  "heard",
  "new",
] as const;
export type State = (typeof STATES)[number];

interface Look {
  /** Around 0,0, for a size of 10 px. */
  path: string;
  isHollow?: true;
  /** What stands in the legend behind a number. */
  legend: string;
  /** "2 of 9 ...", if it counts as not well. */
  fault?: [one: string, many: string];
}

const SQUARE = "M-4-4H4V4H-4Z";

export const LOOKS: Record<State, Look> = {
  unwritten: {
    path: "M-4.5-4.5L4.5 4.5M4.5-4.5L-4.5 4.5",
    isHollow: true,
    legend: "failing to write",
    fault: ["cannot be written", "cannot be written"],
  },
  missing: {
    path: SQUARE,
    legend: "offline",
    fault: ["is offline", "are offline"],
  },
  frozen: {
    path: "M-4-4.5H-1V4.5H-4ZM1-4.5H4V4.5H1Z",
    legend: "stuck",
    fault: ["is stuck", "are stuck"],
  },
  suspect: {
    path: "M0 4.5L5-4.5H-5Z",
    legend: "faulty",
    fault: ["is faulty", "are faulty"],
  },
  storm: {
    path: SHAPES[2],
    legend: "storm",
    fault: ["in a storm", "in a storm"],
  },
  estimated: {
    path: SQUARE,
    isHollow: true,
    legend: "estimated",
    fault: ["is offline", "are offline"],
  },
  healed: {
    path: SHAPES[2],
    isHollow: true,
    legend: "storm, recovered",
    fault: ["in a storm", "in a storm"],
  },
  undecoded: {
    path: "M-4.5-4H4.5V-1H-4.5ZM-4.5 1H4.5V4H-4.5Z",
    legend: "waiting for a schema",
    fault: ["needs a schema", "need a schema"],
  },
  prestorm: { path: SHAPES[1], legend: "prestorm" },
  adapting: { path: SHAPES[3], isHollow: true, legend: "adapting" },
  calm: { path: SHAPES[0], legend: "calm" },
  heard: { path: "M2 0A2 2 0 1 1-2 0A2 2 0 1 1 2 0Z", isHollow: true, legend: "online" },
  new: { path: "M-2.5 0H2.5", isHollow: true, legend: "not seen yet" },
};

const RANKS = Object.fromEntries(STATES.map((state, i) => [state, i]));

/** 0 is the worst. */
export function rank(state: State): number {
  return RANKS[state]!;
}

/** Whose colour it has, as a variable of look.css. */
export function colour(state: State): string {
  if (state === "storm" || state === "healed") return "--storm";
  if (state === "prestorm" || state === "adapting") return `--${state}`;
  return ["calm", "heard", "new"].includes(state) ? "--calm" : "--ink";
}

export function isFault(state: State): boolean {
  return LOOKS[state].fault !== undefined;
}

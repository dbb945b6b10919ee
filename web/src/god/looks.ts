/* looks.ts: the states of a simulated node. Each has its own shape as well as a colour. */
import { MARKS, type Picture } from "qres/simulation";
import { MEANINGS } from "../marks/meanings";
import { ADAPTING, CALM, PRESTORM, STORM } from "../regimes";
import { LOOKS as SHARED, type State } from "../states";

export const [EVOLVED, OFF, LIAR] = [4, 5, 6] as const;

interface Look {
  name: string;
  meaning?: string;
  /** Around 0,0, for a size of 10 px. */
  path: string;
  isHollow?: boolean;
  /** A custom property of look.css or Storms.svelte. */
  colour: string;
}

const STAR = "M0-6L1.5-1.7H6.2L2.4 1.1L3.8 5.6L0 2.9L-3.8 5.6L-2.4 1.1L-6.2-1.7H-1.5Z";

const shared = (state: State): Look => ({ ...SHARED[state], name: SHARED[state].label.toLowerCase() });

/** By state: the four regimes, then those above. */
export const LOOKS: readonly Look[] = [
  shared("calm"),
  { ...shared("prestorm"), meaning: MEANINGS[PRESTORM] },
  // The published name and colour of a storm in this view.
  { ...shared("storm"), name: "panicked", meaning: `in a storm, where ${MEANINGS[STORM]}`, colour: "--panicked" },
  { ...shared("adapting"), meaning: MEANINGS[ADAPTING] },
  { name: "evolved", meaning: "uses a gene, a predictor that nodes can share", path: STAR, colour: "--evolved" },
  { name: "no power", path: "M-3.5-3.5L3.5 3.5M3.5-3.5L-3.5 3.5", isHollow: true, colour: "--calm" },
  { name: "attacker", path: "M0 4.5L5-4.5H-5Z", colour: "--ink" },
];

/** In the order of the legend. */
export const LEGEND = [STORM, EVOLVED, PRESTORM, ADAPTING, LIAR, OFF, CALM] as const;

export interface Scene {
  states: Uint8Array;
  /** How many are in each state. */
  counts: number[];
  /** Nodes that the storm covers; and those of them that use a cure. */
  covered: number;
  healed: number;
  /** Nodes whose samples cost over a tenth more than in calm. */
  costly: number;
  storm: Picture["storm"];
}

export function see(picture: Picture): Scene {
  const { power, regime, healedBy, marks, storm } = picture;
  const states = new Uint8Array(marks.length);
  const scene = { states, counts: LOOKS.map(() => 0), covered: 0, healed: 0, costly: 0, storm };
  for (let i = 0; i < marks.length; i++) {
    const mark = marks[i]!;
    let state: number = regime[i]!;
    if (mark & MARKS.costly) scene.costly++;
    if (power[i] === 0) state = OFF;
    else if (mark & MARKS.liar) state = LIAR;
    else {
      if (healedBy[i]! >= 0 || mark & MARKS.gene) state = EVOLVED;
      if (mark & MARKS.inStorm) {
        scene.covered++;
        if (state === EVOLVED) scene.healed++;
      }
    }
    states[i] = state;
    scene.counts[state]!++;
  }
  return scene;
}

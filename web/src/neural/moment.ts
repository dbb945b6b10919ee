/* moment.ts: all that a node had before it when one reading came. */
import type { Guesses } from "qres";
import type { Sensor } from "../recording";

/** In the order of the module's candidates. */
export const GUESSES = ["last value", "linear trend", "NLMS"] as const;
export const LEARNED = 2;
const LATELY = 16; // readings

export interface Tap {
  /** The reading that the change led to. */
  reading: number;
  change: number;
  /** Q16.16 */
  weight: number;
}

export interface Moment {
  taps: Tap[];
  /** Each guess, and how far off it was lately, on average. */
  guesses: { value: number; off: number }[];
  chosen: number;
  expected: number;
  measured: number;
  /** Bits that the reading was worth. */
  surprise: number;
}

export function moment(
  { values }: Sensor,
  guesses: Guesses,
  reading: number,
): Moment {
  const { taps, weights, candidateValues } = guesses;
  const value = (at: number): number => values[Math.max(at, 0)]!;
  const begin = Math.max(reading - LATELY, 1);

  /** The first reading has nothing before it: all guesses are itself. */
  const guess = (at: number, i: number): number => {
    const found = candidateValues[at * GUESSES.length + i]!;
    return Number.isNaN(found) ? value(at) : found;
  };
  const off = (i: number): number => {
    let sum = 0;
    for (let at = begin; at < reading; at++) {
      sum += Math.abs(value(at) - guess(at, i));
    }
    return sum / Math.max(reading - begin, 1);
  };
  const chosen = reading > 0 ? guesses.chosen[reading]! : 0;
  return {
    taps: Array.from({ length: taps }, (_, i) => ({
      reading: reading - 1 - i,
      change: value(reading - 1 - i) - value(reading - 2 - i),
      weight: weights[reading * taps + i]!,
    })),
    guesses: GUESSES.map((_, i) => ({ value: guess(reading, i), off: off(i) })),
    chosen,
    expected: guess(reading, chosen),
    measured: value(reading),
    surprise: guesses.surprise[reading]! / 256,
  };
}

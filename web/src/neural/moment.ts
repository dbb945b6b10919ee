/* moment.ts: the state of the predictor at one reading, as the module reports it. */
import { NOTHING_CHOSEN, type Guesses } from "qres";
import type { Field } from "../recording";

/** In the order of the module's candidates. */
export const PREDICTORS = ["Last value", "Linear trend", "NLMS filter"] as const;
export const [LAST, TREND, NLMS] = [0, 1, 2] as const;
/** 1.0 in Q16.16. */
export const ONE = 65536;

export interface Tap {
  /** The reading that the change led to; undefined before the data starts. */
  reading: number | undefined;
  /** The change in the field's unit, and in the integer steps that the model uses. */
  change: number;
  steps: number;
  /** Q16.16 */
  weight: number;
}

export interface Moment {
  /** False for the first reading and for nulls. */
  isPredicted: boolean;
  taps: Tap[];
  /** Predictors with equal predictions are selected together. */
  predictors: { value: number; steps: number; error: number; isSelected: boolean }[];
  /** Whether the NLMS filter has saved enough bits to be eligible. */
  hasCredit: boolean;
  expected: number;
  measured: number;
  /** The anomaly score, in bits. */
  score: number;
}

export function moment({ values }: Field, guesses: Guesses, reading: number): Moment {
  const { taps, chosen } = guesses;
  const isPredicted = chosen[reading] !== NOTHING_CHOSEN;
  // The readings that the model has learned, newest first. It skips nulls.
  const past: number[] = [];
  for (let i = reading - 1; i >= 0 && past.length < taps; i--) {
    if (chosen[i] !== NOTHING_CHOSEN) past.push(i);
  }
  return {
    isPredicted,
    taps: Array.from({ length: taps }, (_, i) => {
      const at = past[i];
      return {
        reading: at,
        change: at === undefined ? 0 : values[at]! - guesses.candidateValues[3 * at + LAST]!,
        steps: (guesses.changes[reading * taps + i]! / ONE) * 2 ** guesses.shift,
        // A weight update takes effect one reading later.
        weight: guesses.weights[(past[0] ?? 0) * taps + i]!,
      };
    }),
    predictors: PREDICTORS.map((_, i) => ({
      value: guesses.candidateValues[3 * reading + i]!,
      steps: guesses.candidates[3 * reading + i]!,
      error: guesses.errors[3 * reading + i]!,
      isSelected: isPredicted && guesses.candidates[3 * reading + i] === guesses.expected[reading],
    })),
    hasCredit: guesses.credit[reading]! > 0,
    expected: guesses.expectedValue[reading]!,
    measured: values[reading]!,
    score: guesses.surprise[reading]! / 256,
  };
}

/** Explains the selection; spec/arithmetic.md 5.3 has the rule. */
export function explain({ predictors, hasCredit }: Moment): { answer: string; reason: string } {
  const selected = predictors.flatMap(({ isSelected }, i) => (isSelected ? [i] : []));
  const [first] = selected;
  if (first === undefined) return { answer: "None", reason: "this row was not predicted" };
  if (selected.length > 1) {
    return { answer: `${selected.length} predictors agree`, reason: "they predict the same value" };
  }
  const answer = PREDICTORS[first]!;
  const isBetter = (i: number): boolean => predictors[i]!.error < predictors[first]!.error;
  if (isBetter(NLMS) && !hasCredit) {
    return { answer, reason: "the NLMS filter has not saved enough bits yet" };
  }
  if (isBetter(TREND)) return { answer, reason: "the trend did not halve the last value's error" };
  return { answer, reason: "it was the best recent predictor" };
}

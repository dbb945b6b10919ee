/* appearance.ts: colours of series and alerts, and labels of values. */
import { theme } from "../theme.svelte";
import type { Alert } from "./series";

const PALETTES = {
  light: "#1763b5 #b85c00 #16794c #a2369b #007f8c #c0334d #6a52c9 #6f7400 #84543c #566166",
  dark: "#6db3ff #ffab52 #5fd39a #ee8fe4 #4fd6e0 #ff8094 #ae9cff #ccd14f #d2a48a #b9c3c7",
};

export function colourOf(index: number): string {
  const colours = PALETTES[theme.current].split(" ");
  return colours[index % colours.length]!;
}

const KINDS = new Map([
  ["anomaly", "Anomaly"],
  ["storm", "Unusual changes"],
  ["suspect", "Faulty"],
  ["frozen", "Stuck"],
  ["still", "Stuck"],
  ["missing", "Offline"],
  ["silent", "No data"],
  ["unwritten", "Write failure"],
]);

export const kindOf = ({ kind }: Alert): string => KINDS.get(kind) ?? kind;
export const isAnomaly = ({ kind }: Alert): boolean => kind === "anomaly" || kind === "storm";

/** A stored value, with all its digits. */
export const valueLabel = (value: number, unit = ""): string =>
  `${String(value).replace(/^-/, "−")} ${unit}`.trim();

/** A computed value, with four digits or at least two decimals. */
export function roundedLabel(value: number, unit = ""): string {
  return valueLabel(Number(Math.abs(value) >= 10 ? value.toFixed(2) : value.toPrecision(4)), unit);
}

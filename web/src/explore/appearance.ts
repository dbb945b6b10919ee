/* appearance.ts: colours of series and alerts, and labels of values. */
import { nameLabel } from "../naming";
import { LOOKS, stateOf, type Look } from "../states";
import { theme } from "../theme.svelte";
import type { Alert } from "./series";

/** After the first four, each is far from all earlier ones in Oklab. All have a contrast of 3:1. */
const PALETTES = {
  light:
    "#1763b5 #b85c00 #16794c #a2369b #690f00 #4b0087 #ff4b87 #9678ff #0f3c4b #6996a5 " +
    "#4ba500 #b4003c #5a4b00 #693c69 #002db4 #b46987 #692dc3 #d25ad2 #0087ff #87873c",
  dark:
    "#6db3ff #ffab52 #5fd39a #ee8fe4 #d21e1e #874bd2 #3c8700 #d2ff2d #d2f0ff #a58778 " +
    "#0087b4 #d24ba5 #ff6969 #a5a500 #00fff0 #4b78ff #3ca587 #d2e196 #00b41e #b478ff",
};

export function colourOf(index: number): string {
  const colours = PALETTES[theme.current].split(" ");
  return colours[index % colours.length]!;
}

export const lookOf = ({ kind }: Alert): Look => LOOKS[stateOf(kind)];
export const isFault = (alert: Alert): boolean => lookOf(alert).severity === "fault";
export const subjectOf = ({ series, stream }: Alert): string => (series ? nameLabel(series) : stream);

/** A stored value, with all its digits. */
export const valueLabel = (value: number, unit = ""): string =>
  `${String(value).replace(/^-/, "−")} ${unit}`.trim();

/** A computed value, with four digits or at least two decimals. */
export function roundedLabel(value: number, unit = ""): string {
  return valueLabel(Number(Math.abs(value) >= 10 ? value.toFixed(2) : value.toPrecision(4)), unit);
}

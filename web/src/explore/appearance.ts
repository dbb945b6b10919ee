/* appearance.ts: colours of series and alerts, and labels of values. */
import { nameLabel, splitSeries, withLabels } from "../naming";
import { LOOKS, stateOf, type Look, type State } from "../states";
import { theme } from "../theme.svelte";
import { withZone } from "../zone.svelte";
import type { Alert, Limit, Naming } from "./series";
import { isUnknown, levelOf } from "./state_names";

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

/** Resolves a colour of look.css, whose light-dark() a canvas does not accept. */
export function cssColour(name: string): string {
  const probe = document.body.appendChild(document.createElement("i"));
  probe.style.color = `var(${name})`;
  const { color } = getComputedStyle(probe);
  probe.remove();
  return color;
}

/**
 * Rest is grey and its opposite amber. Other states keep their colour as the range changes, unless two collide.
 * Text on a strong colour needs the colour of the background.
 */
export function stateColours(states: { text: string }[]): { fill: string; isStrong: boolean }[] {
  const [faint, grey, amber] = theme.current === "dark" ? ["#1b2022", "#394145", "#e9b63f"] : ["#f1f2f0", "#d9dcdb", "#dd9100"];
  const choices = [0, 2, 3, 7, 6, 9, 10, 11].map(colourOf);
  const taken = new Set<string>();
  return states.map(({ text }) => {
    if (isUnknown(text)) return { fill: faint, isStrong: false };
    const first = [...text].reduce((sum, letter) => sum + letter.charCodeAt(0), 0) % choices.length;
    const wishes = [[grey, amber][levelOf(text) ?? -1], ...choices.slice(first), ...choices];
    const fill = wishes.find((one) => one && !taken.has(one)) ?? choices[first]!;
    taken.add(fill);
    return { fill, isStrong: fill !== grey && (fill !== amber || theme.current === "dark") };
  });
}

export const reasonOf = ({ kind, no_readings }: Alert): State => stateOf(no_readings ? "unread" : kind);
export const lookOf = (alert: Alert): Look => LOOKS[reasonOf(alert)];
export const isFault = (alert: Alert): boolean => lookOf(alert).severity === "fault";

export function subjectOf({ series, stream }: Alert, naming: Naming | undefined): string {
  if (!series) return stream;
  const [field, key] = splitSeries(series);
  return naming?.of({ stream, field, key }).name ?? nameLabel(series);
}

export function textOf(alert: Alert, naming: Naming | undefined): string {
  const { text, series } = alert;
  return withZone(withLabels(series?.includes("{") ? text.split(series).join(subjectOf(alert, naming)) : text));
}

/** "signal_strength" -> "Signal strength" */
export const kindLabel = (kind: string): string => kind.replaceAll("_", " ").replace(/^./, (first) => first.toUpperCase());

/** A stored value, with all its digits. */
export const valueLabel = (value: number, unit = ""): string =>
  `${String(value).replace(/^-/, "−")} ${unit}`.trim();

export const limitLabel = ({ rule, operator, value }: Limit, unit: string): string => `${rule}: ${operator} ${valueLabel(value, unit)}`;

/** A computed value, with four digits or at least two decimals. */
export function roundedLabel(value: number, unit = ""): string {
  return valueLabel(Number(Math.abs(value) >= 10 ? value.toFixed(2) : value.toPrecision(4)), unit);
}

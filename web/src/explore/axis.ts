/*
 * axis.ts: the horizontal axis, which shows timestamps, elapsed time or row numbers.
 * Positions are integers. Other modules call them times, whatever the axis.
 */
import { offsetAt, parseIn, wallLabel } from "../calendar";
import { duration as roughly } from "../words";
import { timeLabel, zone } from "../zone.svelte";
import type { Range } from "./series";
import { duration, iso, stepFor } from "./time";

export interface Axis {
  /** Empty for timestamps. */
  title: string;
  /** Describes valid input. */
  expected: string;
  /** NaN if invalid. */
  parse(text: string, zone: string): number;
  toUrl(time: number): string;
  toInput(time: number): string;
  label(time: number): string;
  spanLabel(span: number): string;
  step(range: Range, pixels: number): number;
}

export const TIME_AXIS: Axis = {
  title: "",
  expected: "a time such as 2026-01-31 12:00 or now-2d",
  // A plus sign that is typed into a URL arrives as a space.
  parse: (text, name) => parseIn(text.replace(/(^now|T[\d:.]+) (?=\d)/, "$1+"), name),
  toUrl: iso,
  toInput: (time) => wallLabel(time + offsetAt(time, zone.name)),
  label: timeLabel,
  spanLabel: duration,
  step: stepFor,
};

/** A position is `scale` times the number in the file. Without a title, it is a row number. */
export function numberAxis(title = "Row", unit = "rows", scale = 1): Axis {
  const text = (time: number): string => String(Number((time / scale).toPrecision(14)));
  return {
    title,
    expected: "a number",
    parse: (input) => (input.trim() ? Math.round(Number(input) * scale) : NaN),
    toUrl: text,
    toInput: text,
    label: (time) => (unit === "rows" ? `row ${text(time)}` : `${text(time)} ${unit}`.trim()),
    spanLabel: (span) => `${text(span)} ${unit}`.trim(),
    step({ from, to }, pixels) {
      const least = Math.max((to - from) / pixels, 1);
      const power = 10 ** Math.floor(Math.log10(least));
      return power * [1, 2, 5, 10].find((factor) => factor * power >= least)!;
    },
  };
}

/** "2 h 5 min", for a length that is no round number. */
export const lengthLabel = (axis: Axis, span: number): string => (axis.title || span < 1000 ? axis.spanLabel(span) : roughly(span / 1000));

/** "1 h from 2026-01-31 12:00 UTC" */
export const bucketLabel = (axis: Axis, time: number, step: number): string =>
  step > 1 ? `${axis.spanLabel(step)} from ${axis.label(time)}` : axis.label(time);

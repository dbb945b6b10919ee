/* series.ts: series, and the interface of a data source. */
import type { display } from "../display.svelte";
import { nameOf } from "../naming";
import type { Axis } from "./axis";

export const PERS = ["hour", "day", "month", "reading"] as const;
/** Bars of a counter's increase per period, or its readings. */
export type Per = (typeof PERS)[number];
export type Period = Exclude<Per, "reading">;

/** One field of one device. */
export interface Series {
  stream: string;
  field: string;
  /** The device's tags, as in `room=hall,id=2`; empty for a plain column. */
  key: string;
  /** Where known: the field has texts or Booleans instead of numbers. */
  isText?: boolean;
  /** In a list: it only describes an entity of Home Assistant. */
  isAttribute?: boolean;
  hasRule?: boolean;
  /** In a view: the user's choice. */
  per?: Per | undefined;
}

/** Milliseconds since 1970; `to` is exclusive. */
export interface Range {
  from: number;
  to: number;
}

/**
 * The readings of one time step. Empty steps have no bucket. Held values last until `end`
 * instead, and their mean is weighted by the time for which they `held`.
 */
export type Bucket = [time: number, min: number, max: number, mean: number, count: number, end?: number, held?: number];
export type Prediction = [time: number, value: number, low: number, high: number];

export interface Curve {
  buckets: Bucket[];
  isHeld?: boolean;
  /** Of a timeline, whose values are positions in this list. */
  states?: { text: string; name: string }[];
  /** The longest gap that a line bridges, unless that follows from the sampling interval. */
  hold?: number | undefined;
  /** Retention has left only rollups for a part of the range. */
  hasExpired?: boolean;
  /** The recorder does not know its behaviour, at least not yet. */
  lacksModel?: boolean;
  isCounter?: boolean;
  /** The buckets are bars: each holds the increase in one such period. */
  per?: Period;
  /** By the start of the bar. */
  remarks?: Map<number, { text: string; isPartial: boolean; isEstimate: boolean }>;
}

export const DRAWINGS = ["lines", "steps"] as const;
/** The user's choice for numbers. By default, it follows from the behaviour of each series. */
export type Drawing = (typeof DRAWINGS)[number] | undefined;

export interface CurveRequest extends Series {
  range: Range;
  step: number;
  draw?: Drawing;
  /** The period of its bars, if it is a counter or has `per`. */
  bars?: Period | undefined;
  /** Whether its stream has sums from Home Assistant's statistics. */
  hasSums?: boolean;
}

/** The threshold of a rule. */
export interface Limit {
  rule: string;
  operator: string;
  value: number;
}

export type Naming = Pick<typeof display, "of" | "load">;

export interface Alert {
  kind: string;
  stream: string;
  /** `FIELD`, `FIELD{KEY}`, `{KEY}` for a device, or null for the whole stream. */
  series: string | null;
  start_ms: number;
  end_ms: number | null;
  text: string;
  /** Of a rule that has lost its readings. */
  no_readings?: boolean;
}

/** Neighbour estimates or a forecast. `note` explains them, or their absence. */
export interface Overlay {
  points: Prediction[];
  note: string;
  faults?: Alert[];
}

export interface Download {
  label: string;
  name: string;
  /** A URL, or a function that builds the file. */
  content: string | (() => Blob);
}

/** A recorder or a local file. */
export interface Source {
  axis: Axis;
  /** Without it, series keep their stored names. */
  naming?: Naming;
  list(signal: AbortSignal): Promise<Series[]>;
  /** The range "All data"; undefined without readings. */
  extent(series: Series[], signal: AbortSignal): Promise<Range | undefined>;
  curves(wanted: CurveRequest[], signal: AbortSignal): Promise<Curve[]>;
  limits?(series: Series): Limit[];
  alerts(series: Series[], range: Range, signal: AbortSignal): Promise<Alert[]>;
  downloads(series: Series[], range: Range, catalog: Series[]): Download[];
  unit(series: Series): string;
  estimates?(series: Series, range: Range, signal: AbortSignal): Promise<Overlay>;
  forecast?(series: Series, signal: AbortSignal): Promise<Overlay>;
}

export const idOf = ({ stream, field, key }: Series): string =>
  JSON.stringify([stream, field, key]);

/** "T (degC)" and "p [hPa]" contain their units, but "gyro[0]" does not. */
export function unitOf(field: string): string {
  return /[([](?!\d+[)\]])([^()[\]]+)[)\]]\s*$/.exec(field)?.[1] ?? "";
}

export const isOutage = ({ kind, no_readings }: Alert): boolean => kind === "silent" || no_readings === true;

export function concerns(alert: Alert, series: Series): boolean {
  const names = [null, nameOf(series), `{${series.key}}`];
  return alert.stream === series.stream && names.includes(alert.series);
}

export const unique = <T>(items: T[]): T[] => [...new Set(items)];

export function groupBy<T>(items: T[], name: (item: T) => string): [string, T[]][] {
  const groups = new Map<string, T[]>();
  for (const item of items) {
    const group = groups.get(name(item));
    if (group) group.push(item);
    else groups.set(name(item), [item]);
  }
  return [...groups];
}

/*
 * recording.ts: the data of Weather Replay and Neural Graph, and the results of
 * running the node code over it in the WebAssembly module.
 */
import type { Guesses, Qres, Replay, Table } from "qres";
import type { Playback } from "./playback.svelte";
import { runs, type Run } from "./regimes";
import type { Timeline } from "./replay/timeline";
import { decimal } from "./words";

/** A numeric column. */
export interface Field {
  name: string;
  unit: string;
  /** The error bound of predictive suppression. */
  allowed: number;
  /** Decimal places for display. */
  places: number;
  /** NaN where a row has no reading. */
  values: Float64Array;
}

/** A field with the result of predictive suppression. */
export interface Sensor extends Field {
  replay: Replay;
  runs: Run[];
  /** Cumulative counts of the readings that were taken, and of those sent. */
  taken: Uint32Array;
  sent: Uint32Array;
}

export interface Recording {
  qres: Qres;
  kind: "sample" | "file" | "stream";
  name: string;
  /** Where the rows come from, for the footer. */
  origin: string;
  timeline: Timeline;
  fields: Field[];
  playback: Playback;
}

/** Describes a column. Its error bound is about twice the mean absolute change. */
export function describe(name: string, unit: string, cells: Float64Array): Field {
  const values = cells.map((value) => (Number.isFinite(value) ? value : NaN));
  const present = values.filter(Number.isFinite);
  const travel = present.reduce((sum, one, i) => sum + Math.abs(one - (present[i - 1] ?? one)), 0);
  const allowed = Number(((2 * travel) / present.length || 0).toPrecision(1));
  const placesMax = Math.min(Math.max(2 - Math.floor(Math.log10(allowed || 1e-4)), 2), 20);
  let places = 0;
  for (const value of present.subarray(-200)) {
    while (places < placesMax && Number(value.toFixed(places)) !== value) places++;
  }
  unit ||= /[([]([^()[\]]+)[)\]]$/.exec(name)?.[1] ?? "";
  return { name, unit, allowed, places, values };
}

/** "10.45 °C", or "No data". */
export function quantity({ places, unit }: Field, value: number): string {
  return Number.isNaN(value) ? "No data" : `${decimal(value, places)} ${unit}`.trim();
}

/** Lends a table whose column 1 is the field. Column 0 keeps null rows from being blank. */
function withTable<Result>(qres: Qres, { values }: Field, use: (table: Table) => Result): Result {
  const rows = Array.from(values, (value) => `0,${Number.isNaN(value) ? "" : value}\n`);
  const table = qres.open(new TextEncoder().encode(`zero,value\n${rows.join("")}`));
  try {
    return use(table);
  } finally {
    table.close();
  }
}

export function predict(qres: Qres, field: Field): Guesses {
  return withTable(qres, field, (table) => table.guesses(1));
}

const replayed = new WeakMap<Field, Sensor>();

/** Runs predictive suppression over a field, once. */
export function suppress(qres: Qres, field: Field): Sensor {
  const known = replayed.get(field);
  if (known) return known;
  const replay = withTable(qres, field, (table) => table.replay(1, field.allowed));
  const tally = (each: (reading: number) => number): Uint32Array => {
    let sum = 0;
    return Uint32Array.from(field.values, (value, i) => (sum += Number.isNaN(value) ? 0 : each(i)));
  };
  const sensor = {
    ...field,
    replay,
    runs: runs(replay.regime),
    taken: tally(() => 1),
    sent: tally((i) => replay.sent[i]!),
  };
  replayed.set(field, sensor);
  return sensor;
}

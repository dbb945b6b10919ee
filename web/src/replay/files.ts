/* files.ts: opens the bundled sample, or a file of the user, as a recording. */
import { load, type Qres } from "qres";
import module from "../../module/qres.wasm?url";
import sample from "../../sample/jena.qres?url";
import { Playback } from "../playback.svelte";
import { describe, type Recording } from "../recording";
import { count } from "../words";
import { Timeline } from "./timeline";

/** These limits bound the time for which opening a file blocks the page. */
const ROWS_MAX = 20000;
const MEGABYTES_MAX = 32;

const SAMPLE_FIELDS = [
  { title: "p (mbar)", name: "Pressure", unit: "mbar", allowed: 0.3, places: 2 },
  { title: "T (degC)", name: "Temperature", unit: "°C", allowed: 0.5, places: 2 },
  { title: "rh (%)", name: "Humidity", unit: "%", allowed: 2, places: 1 },
];
const SAMPLE_SPEEDS = [
  { readings: 1, name: "10 minutes per second" },
  { readings: 6, name: "1 hour per second" },
  { readings: 36, name: "6 hours per second" },
  { readings: 144, name: "1 day per second" },
];

export async function openSample(): Promise<Recording> {
  const [qres, response] = await Promise.all([load(module), fetch(sample)]);
  const table = qres.open(new Uint8Array(await response.arrayBuffer()));
  // The station's timestamps state no offset. Winter time in Jena is UTC+1.
  const timeline = new Timeline(table.times()!.map((time) => time / 1000 - 3600), true);
  const fields = SAMPLE_FIELDS.map(({ title, ...field }) => ({
    ...field,
    values: table.column(table.columns.findIndex(({ name }) => name === title)),
  }));
  table.close();
  const playback = new Playback(timeline.length, SAMPLE_SPEEDS);
  return { qres, kind: "sample", name: "Jena", origin: "samples/jena.csv", timeline, fields, playback };
}

/** Throws an Error that names the file and the problem. */
export async function openFile(qres: Qres, file: File): Promise<Recording> {
  const { name } = file;
  if (file.size > MEGABYTES_MAX * 1e6) {
    throw new Error(`${name}: larger than ${MEGABYTES_MAX} MB; extract a time range with qres cat`);
  }
  const table = qres.open(new Uint8Array(await file.arrayBuffer()), name);
  try {
    const times = table.times();
    const rows: number[] = [];
    for (let row = table.rows - 1; row >= 0 && rows.length < ROWS_MAX; row--) {
      if (!times || !Number.isNaN(new Date(times[row]!).getTime())) rows.push(row);
    }
    rows.reverse();
    const pick = (column: Float64Array): Float64Array => Float64Array.from(rows, (row) => column[row]!);
    const fields = table.columns
      .flatMap(({ kind, name, unit }, i) =>
        kind === "integer" || kind === "real"
          ? [describe(name || `column ${i}`, unit, pick(table.column(i)))]
          : [],
      )
      .filter(({ values }) => values.some(Number.isFinite));
    if (rows.length < 2 || fields.length === 0) {
      throw new Error(`${name}: expected a table with a numeric column and at least two rows`);
    }
    const timeline = times
      ? new Timeline(pick(times).map((time) => time / 1000), true)
      : new Timeline(Float64Array.from(rows, (row) => row + 1), false);
    const part = `${count(rows.length)} of ${count(table.rows)} rows`;
    const excerpt = rows.length === ROWS_MAX ? `last ${part}` : `${part} have a timestamp`;
    const origin = rows.length < table.rows ? `${name}, ${excerpt}` : name;
    return { qres, kind: "file", name, origin, timeline, fields, playback: new Playback(rows.length) };
  } finally {
    table.close();
  }
}

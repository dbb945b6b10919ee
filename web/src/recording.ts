/*
 * recording.ts: the shipped weather, read and replayed by the module that the
 * nodes' code was compiled to. Nothing here computes what a page shows.
 */
import { load, type Qres, type Replay, type Table } from "qres";
import module from "../module/qres.wasm?url";
import sample from "../sample/jena.qres?url";
import { Playback } from "./playback.svelte";
import { runs, type Run } from "./regimes";

export interface Sensor {
  /** Its column in the table. */
  column: number;
  name: string;
  unit: string;
  /** How far off the receiver may be. */
  allowed: number;
  places: number;
  values: Float64Array;
  replay: Replay;
  runs: Run[];
  /** How many readings were sent until each, with it. */
  sent: Uint32Array;
}

export interface Recording {
  qres: Qres;
  table: Table;
  times: Float64Array;
  sensors: Sensor[];
  playback: Playback;
}

const SENSORS = [
  { title: "p (mbar)", name: "Pressure", unit: "mbar", allowed: 0.3, places: 2 },
  { title: "T (degC)", name: "Temperature", unit: "°C", allowed: 0.5, places: 2 },
  { title: "rh (%)", name: "Humidity", unit: "%", allowed: 2, places: 1 },
];

export function sensor(
  table: Table,
  what: Pick<Sensor, "column" | "name" | "unit" | "allowed" | "places">,
): Sensor {
  const replay = table.replay(what.column, what.allowed);
  const values = table.column(what.column);
  let sum = 0;
  // Of the first reading, nobody believed anything.
  for (const each of [replay.expected, replay.low, replay.high]) {
    each[0] = values[0]!;
  }
  return {
    ...what,
    values,
    replay,
    runs: runs(replay.regime),
    sent: Uint32Array.from(replay.sent, (one) => (sum += one)),
  };
}

async function open(): Promise<Recording> {
  const [qres, answer] = await Promise.all([load(module), fetch(sample)]);
  const table = qres.open(new Uint8Array(await answer.arrayBuffer()));
  const times = table.times()?.map((time) => time / 1000);
  if (!times) throw new Error("The recording has no timestamp column.");
  const sensors = SENSORS.map(({ title, ...what }) => {
    const column = table.columns.findIndex(({ name }) => name === title);
    return sensor(table, { column, ...what });
  });
  return { qres, table, times, sensors, playback: new Playback(times.length) };
}

let opened: Promise<Recording> | undefined;

/** Opened once, for all pages. */
export function recording(): Promise<Recording> {
  return (opened ??= open());
}

/* archive.ts: what is stored of streams and sensors, from the query engine. */
import { loadBehaviours, recorderNow } from "../behaviour";
import { display } from "../display.svelte";
import { identifier, query, type Result } from "../explore/influxql";
import { idOf } from "../explore/series";
import { keyOf, nameOf } from "../naming";
import { groupBy } from "./group";

type Value = number | string | boolean | null;
type Series = Result<Value[]>;

export interface StoredStream {
  fieldCount: number;
  readings: number;
  newest: number | undefined;
}

interface Reading {
  stream: string;
  field: string;
  key: string;
  /** A column, or FIELD{KEY}. */
  name: string;
  value: Value;
  time: number;
}

/** With its latest reading. */
export interface Sensor extends Reading {
  /** As the recorder judges it. It only greys the value. */
  isOverdue: boolean;
}

export interface StoredSensor extends Sensor {
  readings: number;
}

/** Streams with the same fields, which share their statements. */
interface Family {
  from: string;
  fields: string[];
}

/** A request may have 64 KiB and 30 s. */
const STATEMENTS_MAX = 60;
const REQUEST_SIZE = 60000;
const FAMILY_SIZE = 200;
/** A larger site loads the names of its fields when they are shown. */
const NAMED_MAX = 500;
const DAY_MS = 86400000;
/** The recorder forgets the behaviour of a series after this time without readings. */
const FORGOTTEN_MS = 30 * DAY_MS;

/** Runs any number of statements, in as few requests as the limits allow. */
export async function queryAll(statements: string[], signal: AbortSignal): Promise<Series[][]> {
  const found: Series[][] = [];
  for (let first = 0; first < statements.length; ) {
    let size = 0;
    const batch = statements
      .slice(first, first + STATEMENTS_MAX)
      .filter((text, i) => (size += new TextEncoder().encode(text).length) <= REQUEST_SIZE || i === 0);
    found.push(...(await query<Value[]>(batch, signal)));
    first += batch.length;
  }
  return found;
}

export async function storedStreams(signal: AbortSignal): Promise<Map<string, StoredStream>> {
  const [counts = [], rows = []] = await queryAll(
    ["SELECT count(*) FROM /.*/", "SELECT * FROM /.*/ ORDER BY time DESC LIMIT 1"],
    signal,
  );
  const newest = new Map(rows.map(({ name, values }) => [name, Number(values?.[0]?.[0])]));
  return new Map(
    counts.map(({ name, values }) => {
      const fields = (values?.[0] ?? []).slice(1).map(Number).filter(Boolean);
      const readings = fields.reduce((sum, one) => sum + one, 0);
      return [name, { fieldCount: fields.length, readings, newest: newest.get(name) }];
    }),
  );
}

export const deviceOf = ({ name, tags = {} }: Series) => ({ stream: name, key: keyOf(Object.entries(tags)) });

async function listFamilies(stream: string | undefined, signal: AbortSignal): Promise<Family[]> {
  const [found = []] = await queryAll([`SHOW FIELD KEYS${stream ? ` FROM ${identifier(stream)}` : ""}`], signal);
  const streams = found.map(({ name, values }) => ({ name, fields: [...new Set(values.map(([field]) => String(field)))] }));
  return [...groupBy(streams, ({ fields }) => JSON.stringify(fields)).values()].flatMap((same) =>
    Array.from({ length: Math.ceil(same.length / FAMILY_SIZE) }, (_, i) => ({
      from: same.slice(i * FAMILY_SIZE, (i + 1) * FAMILY_SIZE).map(({ name }) => identifier(name)).join(),
      fields: same[0]!.fields,
    })),
  );
}

/** last() returns the timestamp only as the sole function of a statement. */
async function readLatest(families: Family[], where: string, signal: AbortSignal): Promise<Reading[]> {
  const parts = families.flatMap(({ from, fields }) => fields.map((field) => ({ from, field })));
  const statements = parts.map(({ from, field }) => `SELECT last(${identifier(field)}) FROM ${from} ${where} GROUP BY *`);
  return (await queryAll(statements, signal)).flatMap((found, i) =>
    found.map((series) => {
      const [time, value = null] = series.values[0]!;
      const sensor = { ...deviceOf(series), field: parts[i]!.field };
      return { ...sensor, name: nameOf(sensor), value, time: Number(time) };
    }),
  );
}

async function readCounts(stream: string, signal: AbortSignal): Promise<Map<string, number>> {
  const found = await queryAll([`SELECT count(*) FROM ${identifier(stream)} GROUP BY *`], signal);
  return new Map(
    found.flat().flatMap((series) =>
      series.columns.slice(1).map((column, i): [string, number] => [
        idOf({ ...deviceOf(series), field: column.slice("count_".length) }),
        Number(series.values[0]![i + 1]),
      ]),
    ),
  );
}

/** The latest value of every sensor, of one stream or of all. */
export async function readSensors(signal: AbortSignal, stream?: string): Promise<Sensor[]> {
  const families = await listFamilies(stream, signal);
  let latest = await readLatest(families, "", signal);
  const behaviours = await loadBehaviours(signal, stream);
  const now = recorderNow();
  if (latest.some(({ time }) => time > now + DAY_MS)) {
    // One misdated row would hide all later readings, and an outage.
    const current = await readLatest(families, "WHERE time <= now() + 1d", signal);
    latest = [...new Map([...latest, ...current].map((one) => [idOf(one), one])).values()];
  }
  // Also the states of entities, whose rows would otherwise appear with their IDs first. Units decide which rows a card has.
  const isNamed = ({ field }: Reading): boolean => latest.length <= NAMED_MAX || field === "value" || field === "state";
  await display.load(latest.map((one) => (isNamed(one) ? one : { ...one, field: "" })));
  return latest.map((one) => ({ ...one, isOverdue: behaviours.get(idOf(one))?.is_overdue || one.time < now - FORGOTTEN_MS }));
}

export async function storedSensors(stream: string, signal: AbortSignal): Promise<StoredSensor[]> {
  const sensors = await readSensors(signal, stream);
  const counts = await readCounts(stream, signal);
  return sensors.map((one) => ({ ...one, readings: counts.get(idOf(one)) ?? 0 }));
}

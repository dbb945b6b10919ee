/* archive.ts: what is stored of streams and sensors, from the query engine. */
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

/** The recent readings of a sensor: their number, and the first and last time. */
interface Cadence {
  count: number;
  first: number;
  last: number;
}

/** With its latest reading. */
export interface Sensor extends Reading {
  cadence: Cadence;
  /** By the recorder's clock. */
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
const MINUTE_MS = 60000;
const HOUR_MS = 60 * MINUTE_MS;
const DAY_MS = 24 * HOUR_MS;
/** Only the readings of this period determine a sensor's interval. */
const RECENT_MS = 30 * DAY_MS;
const CENTURY_MS = 36500 * DAY_MS;
/** Counting those readings occupies at most 0.5 % of a core. */
const CADENCE_REST_FACTOR = 200;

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

/** first() and last() return the timestamp only as the sole function of a statement. */
async function readEnds(families: Family[], end: "first" | "last", where: string, signal: AbortSignal): Promise<Reading[]> {
  const parts = families.flatMap(({ from, fields }) => fields.map((field) => ({ from, field })));
  const statements = parts.map(({ from, field }) => `SELECT ${end}(${identifier(field)}) FROM ${from} ${where} GROUP BY *`);
  return (await queryAll(statements, signal)).flatMap((found, i) =>
    found.map((series) => {
      const [time, value = null] = series.values[0]!;
      const sensor = { ...deviceOf(series), field: parts[i]!.field };
      return { ...sensor, name: nameOf(sensor), value, time: Number(time) };
    }),
  );
}

async function readCounts(sources: string[], where: string, signal: AbortSignal): Promise<Map<string, number>> {
  const found = await queryAll(sources.map((from) => `SELECT count(*) FROM ${from} ${where} GROUP BY *`), signal);
  return new Map(
    found.flat().flatMap((series) =>
      series.columns.slice(1).map((column, i): [string, number] => [
        idOf({ ...deviceOf(series), field: column.slice("count_".length) }),
        Number(series.values[0]![i + 1]),
      ]),
    ),
  );
}

/** The time of a row with two selectors is the start of its range. The browser's clock may differ. */
async function readClock({ stream, field }: Reading, signal: AbortSignal): Promise<number> {
  const last = `last(${identifier(field)})`;
  const first = `first(${identifier(field)})`;
  const [found] = await queryAll([`SELECT ${first}, ${last} FROM ${identifier(stream)} WHERE time >= now() - ${CENTURY_MS}ms`], signal);
  return Number(found?.[0]?.values[0]?.[0]) + CENTURY_MS || Date.now();
}

/** How long a sensor may pause, from the number of its recent readings and the time that they span. */
function longestPause(readings: number, span: number): number {
  const interval = span / (readings - 1);
  return readings < 2 ? 6 * HOUR_MS : Math.max(MINUTE_MS, Math.min(5 * interval, 2 * interval + 6 * HOUR_MS));
}

/** Reads the latest value of every sensor. Only the occasional count of recent readings depends on their number. */
export class SensorReader {
  /** How far the recorder's clock is ahead of the browser's, in ms. */
  clockOffset = 0;
  #cadences = new Map<string, Cadence>();
  #nextCount = 0;

  async read(signal: AbortSignal, stream?: string): Promise<Sensor[]> {
    const start = Date.now();
    const families = await listFamilies(stream, signal);
    let latest = await readEnds(families, "last", "", signal);
    if (latest.some(({ time }) => time > start + this.clockOffset + DAY_MS)) {
      // One misdated row would hide all later readings, and an outage.
      const current = await readEnds(families, "last", "WHERE time <= now() + 1d", signal);
      latest = [...new Map([...latest, ...current].map((one) => [idOf(one), one])).values()];
    }
    const isNew = (one: Reading): boolean => {
      const known = this.#cadences.get(idOf(one));
      return !known || (known.count < 2 && known.last !== one.time);
    };
    if (latest.length > 0 && (performance.now() >= this.#nextCount || latest.some(isNew))) await this.#count(families, latest, signal);
    return latest.map((one) => {
      const cadence = this.#cadences.get(idOf(one))!;
      const pause = start + this.clockOffset - one.time;
      return { ...one, cadence, isOverdue: cadence.count === 0 || pause > longestPause(cadence.count, cadence.last - cadence.first) };
    });
  }

  async #count(families: Family[], latest: Reading[], signal: AbortSignal): Promise<void> {
    const start = performance.now();
    const now = await readClock(latest[0]!, signal);
    this.clockOffset = now - Date.now();
    // Rollups can answer whole hours.
    const hour = Math.floor(now / HOUR_MS) * HOUR_MS;
    const where = `WHERE time >= ${hour - RECENT_MS}ms AND time < ${hour + DAY_MS}ms`;
    const counts = await readCounts(families.map(({ from }) => from), where, signal);
    const firsts = new Map((await readEnds(families, "first", where, signal)).map((one) => [idOf(one), one.time]));
    this.#cadences.clear();
    for (const one of latest) {
      const id = idOf(one);
      this.#cadences.set(id, { count: counts.get(id) ?? 0, first: firsts.get(id) ?? one.time, last: one.time });
    }
    this.#nextCount = start + CADENCE_REST_FACTOR * (performance.now() - start);
  }
}

export async function storedSensors(stream: string, signal: AbortSignal): Promise<StoredSensor[]> {
  const sensors = await new SensorReader().read(signal, stream);
  const counts = await readCounts([identifier(stream)], "", signal);
  return sensors.map((one) => ({ ...one, readings: counts.get(idOf(one)) ?? 0 }));
}

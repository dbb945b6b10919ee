/* archive.ts: what is stored of streams and sensors, from the query engine. */
import { fetchJson } from "../connection.svelte";
import { keyOf, nameOf } from "../naming";

type Value = number | string | boolean | null;
interface Series {
  name: string;
  tags?: Record<string, string>;
  columns: string[];
  values?: Value[][];
}

export interface StoredStream {
  fieldCount: number;
  readings: number;
  newest: number | undefined;
}

export interface StoredSensor {
  /** A column, or FIELD{KEY}. */
  name: string;
  readings: number;
  value: Value;
  time: number;
  /** By the recorder's clock. */
  isOverdue: boolean;
}

const STATEMENTS_MAX = 20;
const MINUTE_MS = 60000;
const HOUR_MS = 60 * MINUTE_MS;
/** Only the readings of this period determine a sensor's interval. */
const RECENT_MS = 30 * 24 * HOUR_MS;
const FORM = { "content-type": "application/x-www-form-urlencoded" };
const quote = (name: string): string => `"${name.replace(/["\\]/g, "\\$&").replace(/\n/g, "\\n")}"`;

async function query(statements: string[], signal: AbortSignal): Promise<Series[][]> {
  const found: Series[][] = [];
  for (let first = 0; first < statements.length; first += STATEMENTS_MAX) {
    const q = statements.slice(first, first + STATEMENTS_MAX).join(";");
    const { results } = await fetchJson<{ results: { series?: Series[]; error?: string }[] }>(
      "api/v1/query?epoch=ms&names=streams",
      ["results"],
      { signal, method: "POST", headers: FORM, body: new URLSearchParams({ q }) },
    );
    for (const { series = [], error } of results) {
      if (error) throw new Error(error);
      found.push(series);
    }
  }
  return found;
}

export async function storedStreams(signal: AbortSignal): Promise<Map<string, StoredStream>> {
  const [counts = [], rows = []] = await query(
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

const deviceOf = ({ tags = {} }: Series): string => nameOf({ field: "", key: keyOf(Object.entries(tags)) });
const firstRows = (found: Series[] = []) => new Map(found.map((series) => [deviceOf(series), series.values?.[0]]));

/** How long a sensor may pause, from the number of its recent readings and the time that they span. */
function longestPause(readings: number, span: number): number {
  const interval = span / (readings - 1);
  return readings < 2 ? 6 * HOUR_MS : Math.max(MINUTE_MS, Math.min(5 * interval, 2 * interval + 6 * HOUR_MS));
}

export async function storedSensors(stream: string, signal: AbortSignal): Promise<StoredSensor[]> {
  const all = `FROM ${quote(stream)} GROUP BY *`;
  const recent = `FROM ${quote(stream)} WHERE time >= now() - ${RECENT_MS}ms AND time <= now() + 1d GROUP BY *`;
  const [counts = [], recentCounts = []] = await query([`SELECT count(*) ${all}`, `SELECT count(*) ${recent}`], signal);
  const fieldsOf = ([first]: Series[]) => first?.columns.slice(1).map((column) => column.slice("count_".length)) ?? [];
  const [fields, recentFields] = [fieldsOf(counts), fieldsOf(recentCounts)];
  const [byKey, recentByKey] = [firstRows(counts), firstRows(recentCounts)];
  // The time of a count is the start of its range. The browser's clock may differ.
  const now = Number(recentCounts[0]?.values?.[0]?.[0]) + RECENT_MS;
  // first() and last() return the timestamp only as the sole function of a statement.
  const ends = await query(
    fields.map(quote).flatMap((field) => [`SELECT first(${field}) ${recent}`, `SELECT last(${field}) ${all}`]),
    signal,
  );
  return fields.flatMap((field, i) => {
    const firsts = firstRows(ends[2 * i]);
    const column = recentFields.indexOf(field) + 1;
    return (ends[2 * i + 1] ?? []).map((series) => {
      const [last, value = null] = series.values?.[0] ?? [];
      const [key, time] = [deviceOf(series), Number(last)];
      const recentCount = column > 0 ? Number(recentByKey.get(key)?.[column] ?? 0) : 0;
      const isOverdue = recentCount === 0 || now - time > longestPause(recentCount, time - Number(firsts.get(key)?.[0]));
      return { name: field + key, readings: Number(byKey.get(key)?.[i + 1] ?? 0), value, time, isOverdue };
    });
  });
}

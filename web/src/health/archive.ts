/* archive.ts: what is stored of streams and sensors, from the query engine. */
import { fetchJson } from "../connection.svelte";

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
}

const STATEMENTS_MAX = 20;
const FORM = { "content-type": "application/x-www-form-urlencoded" };
const quote = (name: string): string => `"${name.replace(/["\\]/g, "\\$&").replace(/\n/g, "\\n")}"`;

async function query(statements: string[], signal: AbortSignal): Promise<Series[][]> {
  const found: Series[][] = [];
  for (let first = 0; first < statements.length; first += STATEMENTS_MAX) {
    const q = statements.slice(first, first + STATEMENTS_MAX).join(";");
    const { results } = await fetchJson<{ results: { series?: Series[]; error?: string }[] }>(
      "api/v1/query?epoch=ms",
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

function keyOf({ tags = {} }: Series): string {
  const escape = (text: string): string => text.replace(/[,=\\]/g, "\\$&");
  const pairs = Object.keys(tags)
    .sort()
    .flatMap((tag) => (tags[tag] ? `${escape(tag)}=${escape(tags[tag])}` : []));
  return pairs.length > 0 ? `{${pairs.join(",")}}` : "";
}

export async function storedSensors(stream: string, signal: AbortSignal): Promise<StoredSensor[]> {
  const from = `FROM ${quote(stream)} GROUP BY *`;
  const [counts = []] = await query([`SELECT count(*) ${from}`], signal);
  const fields = counts[0]?.columns.slice(1).map((column) => column.slice("count_".length)) ?? [];
  const byKey = new Map(counts.map((series) => [keyOf(series), series.values?.[0]]));
  // last() returns the timestamp only when it is the sole function of a statement.
  const lasts = await query(fields.map((field) => `SELECT last(${quote(field)}) ${from}`), signal);
  return fields.flatMap((field, i) =>
    (lasts[i] ?? []).map((series) => {
      const [time, value = null] = series.values?.[0] ?? [];
      const key = keyOf(series);
      return { name: field + key, readings: Number(byKey.get(key)?.[i + 1] ?? 0), value, time: Number(time) };
    }),
  );
}

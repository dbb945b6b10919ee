/* answer.ts: runs the InfluxQL of the query box, and turns the answer into series and tables. */
import { keyOf } from "../naming";
import { devicesIn, identifier, query, type Result } from "./influxql";
import { bucketsOf } from "./lines";
import type { Data } from "./loader.svelte";
import { groupBy, idOf, unique, unitOf, type Range, type Series } from "./series";
import { aligned, HOUR, stepFor } from "./time";
import { SERIES_MAX } from "./view";
import { extremes } from "./y_range";

type Row = (number | string | boolean | null)[];

/** The result of one statement. */
export interface Sheet {
  title: string;
  columns: string[];
  rows: Row[];
  isPlotted: boolean;
}

/** Quoted text and comments match too, so that variables in them are skipped. */
const VARIABLES = /'(?:\\.|[^'\\])*'|"(?:\\.|[^"\\])*"|--.*|\$(?:__)?(timeFilter|interval)\b/g;

const uses = (text: string, variable: string): boolean => [...text.matchAll(VARIABLES)].some(([, name]) => name === variable);
export const followsRange = (text: string): boolean => uses(text, "timeFilter");

/** A query for the selected series, as a starting point. */
export function queryFor(series: Series[]): string {
  const statements = groupBy(series, ({ stream }) => stream).map(([stream, own]) => {
    const means = unique(own.map(({ field, isText }) => `${isText ? "last" : "mean"}(${identifier(field)}) AS ${identifier(field)}`));
    return `SELECT ${means.join(", ")} FROM ${identifier(stream)}\nWHERE $timeFilter${devicesIn(own)}\nGROUP BY time($interval), * fill(none)`;
  });
  return statements.join(";\n") || "SHOW MEASUREMENTS";
}

/** `mean, mean` -> `mean, mean #2` */
const distinct = (names: string[]): string[] => names.map((name, i) => (names.indexOf(name) < i ? `${name} #${i}` : name));

function sheetOf(results: Result<Row>[]): Pick<Sheet, "columns" | "rows"> {
  const hasNames = results.some(({ name }) => name !== results[0]!.name);
  const tags = unique(results.flatMap((result) => Object.keys(result.tags ?? {})));
  // An aggregate without a time range has the time 0.
  const hasTime = results.some(({ values = [] }) => values.some(([time]) => time !== 0));
  const names = unique(results.flatMap(({ columns }) => distinct(columns))).filter((name) => hasTime || name !== "time");
  const rows = results.flatMap(({ name, tags: own, columns, values = [] }) => {
    const start = [...(hasNames ? [name] : []), ...tags.map((tag) => own?.[tag] ?? null)];
    const places = names.map((column) => distinct(columns).indexOf(column));
    return values.map((row) => [...start, ...places.map((i) => row[i] ?? null)]);
  });
  return { columns: [...(hasNames ? ["stream"] : []), ...tags, ...names], rows };
}

/** One curve per numeric column and device. `SELECT *` returns tags as columns. */
function curvesOf({ name: stream, tags, columns, values = [] }: Result<Row>, tagKeys: Result<Row>[]) {
  if (columns[0] !== "time") return [];
  const known = tagKeys.find(({ name }) => name === stream)?.values.flat() ?? [];
  const places = columns.flatMap((name, i) => (known.includes(name) && !tags?.[name] ? i : []));
  const devices = groupBy(values, (row) =>
    keyOf(Object.entries(tags ?? {}).concat(places.map((i) => [columns[i]!, typeof row[i] === "string" ? row[i] : ""]))),
  );
  return distinct(columns).flatMap((field, i) =>
    devices.flatMap(([key, rows]) => {
      const own = rows.filter((row) => i > 0 && typeof row[i] === "number") as number[][];
      return own.length > 0 ? { series: { stream, field, key }, times: own.map((row) => row[0]!), values: own.map((row) => row[i]!) } : [];
    }),
  );
}

/** Without `chosen`, the range is that of the answer. */
export async function loadAnswer(text: string, chosen: Range | undefined, pixels: number, signal: AbortSignal): Promise<Omit<Data, "source">> {
  const variables: Record<string, string> = {
    timeFilter: chosen ? `(time >= ${chosen.from}ms AND time < ${chosen.to}ms)` : "time <= now()",
    interval: `${chosen ? stepFor(chosen, pixels) : HOUR}ms`,
  };
  const expanded = text.replace(VARIABLES, (all, name: string) => variables[name] ?? all);
  const statements = await query<Row>(text.trim() ? [expanded] : [], signal);
  const hasText = ({ columns, values }: Result<Row>) => columns[0] === "time" && values?.[0]?.some((cell) => typeof cell !== "number");
  const [tagKeys = []] = await query<Row>(statements.flat().some(hasText) ? ["SHOW TAG KEYS"] : [], signal);
  const found = statements.map((results) => results.flatMap((result) => curvesOf(result, tagKeys)));
  if (!chosen && followsRange(text) && uses(text, "interval")) {
    // Hours reveal the extent of the data, but are too coarse if that is short.
    const [from, last] = extremes(found.flat().flatMap(({ times }) => times));
    const extent = aligned({ from, to: Math.min(last + HOUR, Date.now()) }, 1000);
    if (from < extent.to && stepFor(extent, pixels) < HOUR) return loadAnswer(text, extent, pixels, signal);
  }
  const curves: ReturnType<typeof curvesOf> = [];
  const sheets = statements.map((results, i): Sheet => {
    const own = found[i]!;
    const isPlotted = own.some(({ times }) => times[0] !== times.at(-1));
    // Two statements can both return `mean`, of different quantities.
    const taken = new Set(curves.map(({ series }) => series.field));
    for (const [, [curve]] of groupBy(isPlotted ? own : [], ({ series }) => idOf(series))) {
      if (taken.has(curve!.series.field)) curve!.series.field += ` of statement ${i + 1}`;
      curves.push(curve!);
    }
    return { ...sheetOf(results), title: statements.length > 1 ? `Statement ${i + 1}` : "Result", isPlotted };
  });
  const shown = curves.slice(0, SERIES_MAX);
  const [from, last] = shown.length > 0 ? extremes(shown.flatMap(({ times }) => times)) : [Date.now() - HOUR, Date.now()];
  const range = chosen ?? aligned({ from, to: last + 1 }, last - from > 60000 ? 1000 : 1);
  const isDense = shown.some(({ times }) => times.filter((time) => time >= range.from && time < range.to).length > 2 * pixels);
  const step = isDense ? stepFor(range, pixels) : 1;
  const traces = shown.map(({ series, times, values }) => ({
    series,
    unit: unitOf(series.field),
    buckets: bucketsOf(times.keys(), times, values, range, step),
  }));
  return { range, step, traces, sheets, omitted: curves.length - shown.length, alerts: [] };
}

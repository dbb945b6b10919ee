/*
 * view.ts: the state of Explore, as stored in the URL. Each `field` adds a series
 * of the preceding `stream`, and a `key` after it selects the device.
 */
import { groupBy, idOf, keyOf, tagsOf, unitOf, type Range, type Series } from "./series";
import { iso, LIMITS, parseTime, PRESETS } from "./time";

export const SERIES_MAX = 20;
const DEFAULT_COUNT = 6;
const OPTIONS = ["estimates", "forecast", "split", "local"] as const;
export type Option = (typeof OPTIONS)[number];

export interface View extends Record<Option, boolean> {
  series: Series[];
  /** A fixed range, a key of PRESETS, or "all". */
  range: Range | string;
}

function readRange(query: URLSearchParams): Range | string {
  const from = parseTime(query.get("from") ?? "");
  const to = parseTime(query.get("to") ?? "");
  if (LIMITS.from <= from && from < to && to <= LIMITS.to) return { from, to };
  const last = query.get("last") ?? "";
  return PRESETS.has(last) ? last : "all";
}

/** For a URL without fields: the first series that share a stream and a unit. */
function defaultSeries(query: URLSearchParams, catalog: Series[]): Series[] {
  const stream = query.get("stream") ?? catalog[0]?.stream;
  const key = query.get("key");
  const all = catalog.filter((one) => one.stream === stream && (!key || one.key === key));
  const kinds = groupBy(all, (one) => (one.key && !key ? one.field : unitOf(one.field)));
  return kinds[0]?.[1].slice(0, DEFAULT_COUNT) ?? [];
}

export function readView(text: string, catalog: Series[]): View {
  const query = new URLSearchParams(text);
  const named: Series[] = [];
  let stream = "";
  for (const [name, value] of query) {
    if (name === "stream") stream = value;
    if (name === "field" && stream && value) named.push({ stream, field: value, key: "" });
    if (name === "key" && named.length > 0) named.at(-1)!.key = keyOf(tagsOf(value));
  }
  const series = groupBy(named, idOf).map(([, same]) => same[0]!);
  const isOn = (option: Option): boolean => query.get(option) === "1";
  return {
    series: series.length > 0 ? series.slice(0, SERIES_MAX) : defaultSeries(query, catalog),
    range: readRange(query),
    estimates: isOn("estimates"),
    forecast: isOn("forecast"),
    split: isOn("split"),
    local: isOn("local"),
  };
}

export function writeView(view: View): string {
  // An empty stream distinguishes an empty selection from the default one.
  const query = new URLSearchParams(view.series.length > 0 ? "" : "stream=");
  view.series.forEach(({ stream, field, key }, i) => {
    if (stream !== view.series[i - 1]?.stream) query.append("stream", stream);
    query.append("field", field);
    if (key) query.append("key", key);
  });
  if (typeof view.range !== "string") {
    query.set("from", iso(view.range.from));
    query.set("to", iso(view.range.to));
  } else if (view.range !== "all") {
    query.set("last", view.range);
  }
  for (const option of OPTIONS) if (view[option]) query.set(option, "1");
  return query.toString();
}

/*
 * view.ts: the state of Explore, as stored in the URL. Each `field` adds a series
 * of the preceding `stream`, and a `key` after it selects the device. `per` also applies to the preceding field.
 */
import { parseSpan } from "../calendar";
import { keyOf, prominence, tagsOf } from "../naming";
import type { Axis } from "./axis";
import { DRAWINGS, groupBy, idOf, PERS, unitOf, type Drawing, type Range, type Series } from "./series";
import { LIMITS, PRESETS } from "./time";
import { parseScale, Y_EXPECTED } from "./y_range";

export const SERIES_MAX = 60;
const DEFAULT_COUNT = 6;
const OPTIONS = ["estimates", "forecast", "split", "units", "bands", "table", "rows"] as const;
export type Option = (typeof OPTIONS)[number];
/** The ends of a range as in the URL, where they can be relative to now. */
export type Ends = Record<keyof Range, string>;

export interface View extends Record<Option, boolean> {
  series: Series[];
  draw: Drawing;
  /** InfluxQL, whose answer replaces the series. */
  query: string | undefined;
  /** Two ends, a duration up to now, or "all". */
  range: Ends | string;
  /** The isolated entries of the legend. */
  only: string[];
  /** The y range of each chart that has one; see parseScale. */
  scales: Map<string, string>;
  /** Messages about parameters that were ignored. */
  problems: string[];
}

export const isRelative = (end: string): boolean => /^\s*now/i.test(end);

export const isMoving = ({ range }: View): boolean =>
  typeof range === "string" ? range !== "all" : Object.values(range).some(isRelative);

/** Undefined for all data. */
export function resolveRange(range: View["range"], axis: Axis): Range | undefined {
  if (typeof range !== "string") return { from: axis.parse(range.from, "UTC"), to: axis.parse(range.to, "UTC") };
  const to = Date.now();
  return range === "all" ? undefined : { from: to - (PRESETS.get(range)?.[1] ?? parseSpan(range)), to };
}

/** Why a range is invalid, or "". */
export function checkRange(range: View["range"], axis: Axis): string {
  const times = resolveRange(range, axis);
  if (!times) return "";
  const bad = (["from", "to"] as const).find((end) => !(LIMITS.from <= times[end] && times[end] <= LIMITS.to));
  if (typeof range === "string") {
    if (axis.title) return `Invalid range '${range}': a duration requires timestamps.`;
    return bad || times.from >= times.to ? `Invalid range '${range}': expected a duration such as 90m, 2d or 1w.` : "";
  }
  if (bad) return `Invalid range ${bad === "from" ? "start" : "end"} '${range[bad]}': expected ${axis.expected}.`;
  return times.from < times.to ? "" : "Invalid range: the start must be before the end.";
}

/** For a URL without fields: the fields of the device, or the first series of one kind. Those with a rule come first. */
function defaultSeries(query: URLSearchParams, catalog: Series[]): Series[] {
  const stream = query.get("stream") ?? catalog[0]?.stream;
  const key = keyOf(tagsOf(query.get("key") ?? ""));
  const all = catalog.filter((one) => one.stream === stream && !one.isAttribute && (!key || one.key === key));
  // The columns of a table keep their order.
  const rank = (one: Series): number => (one.hasRule ? -1 : one.isText ? 3 : one.key && all.length > DEFAULT_COUNT ? prominence(one.field) : 1);
  const kinds = groupBy(all.sort((a, b) => rank(a) - rank(b)), (one) => (key ? "" : one.key || one.isText ? one.field : unitOf(one.field)));
  return kinds[0]?.[1].slice(0, DEFAULT_COUNT) ?? [];
}

export function readView(text: string, catalog: Series[], axis: Axis): View {
  const query = new URLSearchParams(text);
  const named: Series[] = [];
  const scales = new Map<string, string>();
  const problems: string[] = [];
  const draw = DRAWINGS.find((one) => one === query.get("draw"));
  let stream = "";
  for (const [name, value] of query) {
    const reject = (expected: string) => problems.push(`Invalid ${name} '${value}': expected ${expected}.`);
    if (name === "stream") stream = value;
    if (name === "field" && !stream) reject("a stream before it");
    if (name === "field" && stream && value) named.push({ stream, field: value, key: "" });
    if (name === "key" && value && tagsOf(value).length === 0) reject("TAG=VALUE");
    if (name === "key" && named.length > 0) named.at(-1)!.key = keyOf(tagsOf(value));
    if (name === "per") {
      const per = PERS.find((one) => one === value);
      if (per && named.length > 0) named.at(-1)!.per = per;
      else reject(per ? "a field before it" : "hour, day, month or reading");
    }
    if (name === "draw" && !draw) reject(DRAWINGS.join(" or "));
    if (OPTIONS.includes(name as Option) && !/^[01]$/.test(value)) reject("1 or 0");
    if (!name.startsWith("y.")) continue;
    if (parseScale(value)) scales.set(name.slice(2), value);
    else reject(`robust or MIN..MAX, with ${Y_EXPECTED}`);
  }
  const series = groupBy(named, idOf).map(([, same]) => same[0]!);
  if (series.length > SERIES_MAX) problems.push(`Only the first ${SERIES_MAX} series are plotted.`);
  const hasEnds = query.has("from") || query.has("to");
  const range = hasEnds ? { from: query.get("from") ?? "", to: query.get("to") ?? "now" } : (query.get("last") ?? "all");
  const problem = checkRange(range, axis);
  if (problem) problems.push(`${problem} Showing all data.`);
  return {
    ...(Object.fromEntries(OPTIONS.map((option) => [option, query.get(option) === "1"])) as Record<Option, boolean>),
    series: series.length > 0 || query.has("q") ? series.slice(0, SERIES_MAX) : defaultSeries(query, catalog),
    draw,
    query: query.get("q") ?? undefined,
    range: problem ? "all" : range,
    only: query.getAll("only"),
    scales,
    problems,
  };
}

export function writeView(view: View): string {
  const query = new URLSearchParams();
  if (view.query !== undefined) query.set("q", view.query);
  // An empty stream distinguishes an empty selection from the default one.
  else if (view.series.length === 0) query.set("stream", "");
  view.series.forEach(({ stream, field, key, per }, i) => {
    if (stream !== view.series[i - 1]?.stream) query.append("stream", stream);
    query.append("field", field);
    if (key) query.append("key", key);
    if (per) query.append("per", per);
  });
  if (typeof view.range !== "string") {
    query.set("from", view.range.from);
    query.set("to", view.range.to);
  } else if (view.range !== "all") {
    query.set("last", view.range);
  }
  if (view.draw) query.set("draw", view.draw);
  for (const option of OPTIONS) if (view[option]) query.set(option, "1");
  for (const entry of view.only) query.append("only", entry);
  for (const [chart, scale] of view.scales) if (scale) query.set(`y.${chart}`, scale);
  return query.toString();
}

/* recorder_source.ts: reads series from the recorder that serves the page. */
import { behaviourOf, isHeld, recorderNow } from "../behaviour";
import { parseIn } from "../calendar";
import { connection } from "../connection.svelte";
import { display, isAttribute } from "../display.svelte";
import { keyOf, nameOf, tagsOf, unescaped } from "../naming";
import { TIME_AXIS } from "./axis";
import { identifier, query, request, selection, type Result } from "./influxql";
import { loadBarsOrCurves, SUM_FIELD } from "./recorder_counters";
import { loadAlerts, loadModels } from "./recorder_curves";
import { concerns, groupBy, unique, unitOf } from "./series";
import type { Alert, CurveRequest, Download, Limit, Overlay, Prediction, Range, Series, Source } from "./series";
import { DAY, HOUR, iso, LIMITS } from "./time";

/** The longest range of the estimates route. */
const ESTIMATE_DAYS = 366;

const byStream = (series: Series[]) => groupBy(series, ({ stream }) => stream);
const fieldsOf = (series: Series[]) => unique(series.map(({ field }) => field));
const keyOfResult = ({ tags }: Result<unknown>) => keyOf(Object.entries(tags ?? {}));
const route = (stream: string, name: string, parameters: string[][]): string =>
  `streams/${encodeURIComponent(stream)}/${name}?` +
  parameters.map((pair) => pair.map(encodeURIComponent).join("=")).join("&");

/** `types` are the rows of SHOW FIELD KEYS. */
function isText(field: string, types: [string, string][]): boolean {
  const own = types.filter(([name]) => name === field);
  return own.length > 0 && own.every(([, type]) => type === "string" || type === "boolean");
}

/** Devices of one stream can have different fields, which SHOW does not reveal. */
async function listDevices(stream: string, fields: string[], signal: AbortSignal) {
  const counts = fields.map((field) => `count(${identifier(field)})`);
  const statement = `SELECT ${counts.join()} FROM ${identifier(stream)} GROUP BY *`;
  const [devices = []] = await query<number[]>([statement], signal);
  return fields.flatMap((field, i) =>
    devices
      .filter(({ values }) => values[0]![i + 1])
      .map((device) => ({ stream, field, key: keyOfResult(device) })),
  );
}

function withAttributes(series: Series[]): Series[] {
  const devices = new Map(groupBy(series, ({ key }) => key));
  return series.map((one) => ({ ...one, isAttribute: isAttribute(one, devices.get(one.key)) }));
}

async function list(signal: AbortSignal): Promise<Series[]> {
  const [streams = [], keys = []] = await query<[string, string]>(
    ["SHOW FIELD KEYS", "SHOW SERIES"],
    signal,
  );
  const parts = (keys[0]?.values ?? []).map(([text]) => /^((?:\\.|[^,])*),?(.*)/s.exec(text)!);
  const devices = new Map(groupBy(parts, ([, stream]) => unescaped(stream!)));
  const checked = new Set(connection.said?.rules.flatMap(({ checks = [] }) => checks.map(({ stream, series }) => `${stream}\n${series}`)));
  const found: Series[][] = [];
  for (const { name: stream, values } of streams) {
    const fields = unique(values.map(([field]) => field));
    const texts = new Set(fields.filter((field) => isText(field, values)));
    const own = (devices.get(stream) ?? []).map(([, , key]) => keyOf(tagsOf(key!)));
    const all = () => fields.flatMap((field) => own.map((key) => ({ stream, field, key })));
    const isAmbiguous = own.length > 1 && fields.length > 1;
    // If counting exceeds a query limit, every combination is offered.
    const series = isAmbiguous ? await listDevices(stream, fields, signal).catch(all) : all();
    found.push(series.map((one) => ({ ...one, isText: texts.has(one.field), hasRule: checked.has(`${stream}\n${nameOf(one)}`) })));
  }
  await display.load(found.flat().map((one) => ({ ...one, field: "" })));
  return found.flatMap(withAttributes);
}

async function curves(wanted: CurveRequest[], signal: AbortSignal) {
  const streams = unique(wanted.map(({ stream }) => stream));
  const types = await query<[string, string]>(streams.map((stream) => `SHOW FIELD KEYS FROM ${identifier(stream)}`), signal);
  const typed = wanted.map((one) => {
    const fields = types[streams.indexOf(one.stream)]?.[0]?.values ?? [];
    return { ...one, isText: isText(one.field, fields), hasSums: one.field === "value" && fields.some(([name]) => name === SUM_FIELD) };
  });
  return loadBarsOrCurves(typed, signal);
}

function limits(series: Series): Limit[] {
  const name = nameOf(series);
  return (connection.said?.rules ?? []).flatMap(({ name: rule, operator = "", threshold: value, checks = [] }) =>
    typeof value === "number" && checks.some((one) => one.stream === series.stream && one.series === name) ? { rule, operator, value } : [],
  );
}

/** Narrows both ends in stages, because only whole hours avoid reading all rows. */
async function extent(series: Series[], signal: AbortSignal): Promise<Range | undefined> {
  async function occupied(range: Range, step: number): Promise<Range | undefined> {
    const statements = byStream(series).map(([, own]) => {
      const fields = fieldsOf(own).flatMap((field) => (field === "value" ? [field, SUM_FIELD] : field));
      const counts = fields.map((field) => `count(${identifier(field)})`);
      return `SELECT ${counts.join()} ${selection(own, range)} GROUP BY time(${step}ms) fill(none)`;
    });
    const found = (await query<[number]>(statements, signal)).flat();
    if (found.length === 0) return undefined;
    return {
      from: Math.min(...found.map(({ values }) => values[0]![0])),
      to: Math.max(...found.map(({ values }) => values.at(-1)![0])) + step,
    };
  }
  let step = DAY;
  let range = await occupied(LIMITS, step);
  for (const finer of [HOUR, 10000, 100]) {
    if (!range || range.to - range.from > 100 * step) break;
    const [first, last] = await Promise.all([
      occupied({ from: range.from, to: range.from + step }, finer),
      occupied({ from: range.to - step, to: range.to }, finer),
    ]);
    range = { from: (first ?? range).from, to: (last ?? range).to };
    step = finer;
  }
  return range;
}

async function alerts(series: Series[], range: Range, signal: AbortSignal) {
  return (await Promise.all(byStream(series).map(([stream]) => loadAlerts(stream, range, signal)))).flat();
}

/** Includes a current outage or a value that still holds, for up to half of the range. The latter gets at least a week. */
async function extentUntilNow(series: Series[], signal: AbortSignal) {
  const [range] = await Promise.all([extent(series, signal), loadModels(series, signal)]);
  const now = recorderNow();
  if (!range || range.to > now) return range;
  const current = await alerts(series, { from: now, to: now + 1 }, signal);
  const isOffline = current.some((alert) => alert.kind === "missing" && series.some((one) => concerns(alert, one)));
  const holds = series.map(behaviourOf).some(isHeld) && now - range.to < Math.max(range.to - range.from, 7 * DAY);
  return { from: range.from, to: holds ? now : isOffline ? Math.min(now, 2 * range.to - range.from) : range.to };
}

async function estimates(series: Series, range: Range, signal: AbortSignal): Promise<Overlay> {
  const to = Math.max(range.to, 1);
  const from = Math.max(range.from, to - ESTIMATE_DAYS * DAY, 0);
  const parameters = Object.entries({ column: nameOf(series), from: `${from}`, to: `${to}` });
  const found = await request<{ neighbours: string[]; estimates: Prediction[]; faults: Alert[] }>(
    route(series.stream, "estimates", parameters),
    { signal },
  );
  const limit = from > range.from ? `, for the last ${ESTIMATE_DAYS} days of the range` : "";
  return {
    points: found.estimates,
    faults: found.faults.map((one) => ({ ...one, stream: series.stream, series: nameOf(series) })),
    note:
      found.estimates.length > 0
        ? `Estimated from ${found.neighbours.length} correlated sensors${limit}.`
        : "No estimate: it requires correlated sensors with about ten days of readings.",
  };
}

async function forecast(series: Series, signal: AbortSignal): Promise<Overlay> {
  const history = await extent([series], signal);
  if (!history || history.to - history.from < DAY + HOUR) {
    return { points: [], note: "No forecast: it requires 24 complete hours of readings." };
  }
  const found = await request<{
    notes: string[];
    forecast: { time: string; value: number; low: number; high: number }[];
  }>(route(series.stream, "forecast", [["column", nameOf(series)]]), { signal });
  return {
    points: found.forecast.map(({ time, value, low, high }) => [parseIn(time, "UTC"), value, low, high]),
    note: found.notes.join(" "),
  };
}

/** The stored rows of one device, or of all if `key` is undefined. */
function download(series: Series[], range: Range, tags: string[], key?: string): Download {
  const { stream } = series[0]!;
  const own = new Map(tagsOf(key ?? ""));
  const names = [...tags, ...fieldsOf(series)];
  const parameters = Object.entries({ from: iso(range.from), to: iso(range.to) });
  parameters.push(["form", "spreadsheet"]);
  // `columns` cannot express these names; the file then has all columns.
  const isAmbiguous = (name: string, i: number) =>
    /,|^\d+$|^time$/.test(name) || names.indexOf(name) !== i;
  if (!names.some(isAmbiguous)) parameters.push(["columns", ["0", ...names].join()]);
  for (const tag of key === undefined ? [] : tags) {
    parameters.push(["where", `${tag}=${own.get(tag) ?? ""}`]);
  }
  return {
    label: [stream, key === undefined ? "all devices" : unescaped(key)].filter(Boolean).join(", "),
    name: `${[stream, ...own.values()].join("-")}.csv`,
    content: `api/v1/${route(stream, "samples", parameters)}`,
  };
}

function downloads(series: Series[], range: Range, catalog: Series[]): Download[] {
  return byStream(series).flatMap(([stream, own]) => {
    const known = catalog.filter((one) => one.stream === stream).concat(own);
    const keys = unique(known.map(({ key }) => key));
    const tags = unique(keys.flatMap((key) => tagsOf(key).map(([name]) => name)));
    const devices = groupBy(own, ({ key }) => key);
    const each = devices.map(([key, fields]) => download(fields, range, tags, key));
    return devices.length > 1 ? [...each, download(own, range, tags)] : each;
  });
}

export const recorderSource: Source = {
  axis: TIME_AXIS,
  list,
  naming: display,
  extent: extentUntilNow,
  curves,
  limits,
  alerts,
  estimates,
  forecast,
  downloads,
  unit: (series) => display.of(series).unit || unitOf(series.field),
};

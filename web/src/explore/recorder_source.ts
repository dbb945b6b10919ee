/* recorder_source.ts: reads series from the recorder that serves the page. */
import { parseIn } from "../calendar";
import { keyOf, nameOf, tagsOf, unescaped } from "../naming";
import { TIME_AXIS } from "./axis";
import { identifier, query, request, selection, type Result } from "./influxql";
import { concerns, groupBy, idOf, unique, unitOf } from "./series";
import type { Alert, Bucket, Download, Overlay, Prediction, Range, Series, Source } from "./series";
import { DAY, HOUR, iso, LIMITS } from "./time";

const AGGREGATES = ["min", "max", "mean", "count"];
/** The longest range of the estimates route. */
const ESTIMATE_DAYS = 366;

const byStream = (series: Series[]) => groupBy(series, ({ stream }) => stream);
const fieldsOf = (series: Series[]) => unique(series.map(({ field }) => field));
const keyOfResult = ({ tags }: Result<unknown>) => keyOf(Object.entries(tags ?? {}));
const route = (stream: string, name: string, parameters: string[][]): string =>
  `streams/${encodeURIComponent(stream)}/${name}?` +
  parameters.map((pair) => pair.map(encodeURIComponent).join("=")).join("&");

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

async function list(signal: AbortSignal): Promise<Series[]> {
  const [streams = [], keys = []] = await query<[string, string]>(
    ["SHOW FIELD KEYS", "SHOW SERIES"],
    signal,
  );
  const parts = (keys[0]?.values ?? []).map(([text]) => /^((?:\\.|[^,])*),?(.*)/s.exec(text)!);
  const devices = new Map(groupBy(parts, ([, stream]) => unescaped(stream!)));
  const found: Series[][] = [];
  for (const { name: stream, values } of streams) {
    const numeric = values.filter(([, type]) => type !== "string" && type !== "boolean");
    const fields = unique(numeric.map(([field]) => field));
    const own = (devices.get(stream) ?? []).map(([, , key]) => keyOf(tagsOf(key!)));
    const all = () => fields.flatMap((field) => own.map((key) => ({ stream, field, key })));
    const isAmbiguous = own.length > 1 && fields.length > 1;
    // If counting exceeds a query limit, every combination is offered.
    found.push(isAmbiguous ? await listDevices(stream, fields, signal).catch(all) : all());
  }
  return found.flat();
}

/** Separates incomplete buckets at the ends, so that rollups can answer the rest. */
function splitForRollups({ from, to }: Range, step: number): Range[] {
  const start = from % HOUR === 0 ? from : Math.ceil(from / step) * step;
  const end = to % HOUR === 0 ? to : Math.floor(to / step) * step;
  if (step < HOUR || start >= end) return [{ from, to }];
  const cuts = unique([from, start, end, to]);
  return cuts.slice(1).map((cut, i) => ({ from: cuts[i]!, to: cut }));
}

async function buckets(series: Series[], range: Range, step: number, signal: AbortSignal) {
  const parts = byStream(series).flatMap(([stream, own]) =>
    splitForRollups(range, step).map((part) => {
      const fields = fieldsOf(own);
      const calls = fields.flatMap((one) => AGGREGATES.map((f) => `${f}(${identifier(one)})`));
      const grouping = `GROUP BY time(${step}ms), * fill(none)`;
      return { stream, fields, text: `SELECT ${calls.join()} ${selection(own, part)} ${grouping}` };
    }),
  );
  const results = await query<number[]>(parts.map(({ text }) => text), signal);
  const found = new Map(series.map((one) => [idOf(one), [] as Bucket[]]));
  parts.forEach(({ stream, fields }, i) => {
    for (const device of results[i] ?? []) {
      fields.forEach((field, j) => {
        const own = found.get(idOf({ stream, field, key: keyOfResult(device) }));
        const at = 1 + j * AGGREGATES.length;
        for (const row of device.values) {
          if (row[at] === null) continue;
          own?.push([row[0]!, row[at]!, row[at + 1]!, row[at + 2]!, row[at + 3]!]);
        }
      });
    }
  });
  return [...found.values()];
}

/** Narrows both ends in stages, because only whole hours avoid reading all rows. */
async function extent(series: Series[], signal: AbortSignal): Promise<Range | undefined> {
  async function occupied(range: Range, step: number): Promise<Range | undefined> {
    const statements = byStream(series).map(([, own]) => {
      const counts = fieldsOf(own).map((field) => `count(${identifier(field)})`);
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

async function alerts(series: Series[], { from, to }: Range, signal: AbortSignal) {
  const period = `from=${Math.max(from, 0)}&to=${Math.max(to, 1)}`;
  const responses = byStream(series).map(([stream]) =>
    request<{ alerts: Alert[] }>(`alerts?stream=${encodeURIComponent(stream)}&${period}`, {
      signal,
    }),
  );
  return (await Promise.all(responses)).flatMap((response) => response.alerts);
}

/** Includes a current outage, which may fill up to half of the range. */
async function extentWithOutage(series: Series[], signal: AbortSignal) {
  const now = Date.now();
  const [range, current] = await Promise.all([
    extent(series, signal),
    alerts(series, { from: now, to: now + 1 }, signal),
  ]);
  const isOffline = current.some(
    (alert) => alert.kind === "missing" && series.some((one) => concerns(alert, one)),
  );
  if (!range || !isOffline || range.to > now) return range;
  return { from: range.from, to: Math.min(now, 2 * range.to - range.from) };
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
  extent: extentWithOutage,
  buckets,
  alerts,
  estimates,
  forecast,
  downloads,
  unit: ({ field }) => unitOf(field),
};

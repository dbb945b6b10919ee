/* recorder_curves.ts: loads series in the form that suits their behaviour: means per step, or held values. */
import { behaviourOf, isHeld, loadBehaviours } from "../behaviour";
import { display } from "../display.svelte";
import { queryAll } from "../health/archive";
import { keyOf } from "../naming";
import { markAlarms, type Alerts } from "../recorder";
import { identifier, request, selection } from "./influxql";
import { concerns, groupBy, idOf, isOutage, unique } from "./series";
import type { Alert, Bucket, Curve, CurveRequest, Range, Series } from "./series";
import { curveOf, withoutOutages, type Span } from "./spans";
import { HOUR } from "./time";

const AGGREGATES = ["min", "max", "mean", "count"];
/** A request may have 64 KiB. */
const REQUEST_SIZE = 60000;

/** Empty for several streams, which share one request. */
const commonStream = (series: Series[]): string => (series.every(({ stream }) => stream === series[0]!.stream) ? series[0]!.stream : "");

/** Makes behaviourOf() and display.of() current. */
export async function loadModels(series: Series[], signal: AbortSignal): Promise<void> {
  if (series.length > 0) await Promise.all([loadBehaviours(signal, commonStream(series)), display.load(series)]);
}

export async function loadAlerts(stream: string, { from, to }: Range, signal: AbortSignal): Promise<Alert[]> {
  const filter = stream && `stream=${encodeURIComponent(stream)}&`;
  return markAlarms(await request<Alerts>(`alerts?${filter}from=${Math.max(from, 0)}&to=${Math.max(to, 1)}`, { signal }));
}

/** Separates incomplete buckets at the ends, so that rollups can answer the rest. */
function splitForRollups({ from, to }: Range, step: number): Range[] {
  const start = from % HOUR === 0 ? from : Math.ceil(from / step) * step;
  const end = to % HOUR === 0 ? to : Math.floor(to / step) * step;
  if (step < HOUR || start >= end) return [{ from, to }];
  const cuts = unique([from, start, end, to]);
  return cuts.slice(1).map((cut, i) => ({ from: cuts[i]!, to: cut }));
}

/** By idOf. Devices of one stream and range share a statement. */
export async function loadBuckets(wanted: CurveRequest[], signal: AbortSignal): Promise<Map<string, Bucket[]>> {
  const parts = groupBy(wanted, ({ stream, range, step }) => `${range.from} ${range.to} ${step} ${stream}`).flatMap(([, own]) => {
    const { range, step } = own[0]!;
    const fields = unique(own.map(({ field }) => field));
    const calls = fields.flatMap((one) => AGGREGATES.map((f) => `${f}(${identifier(one)})`));
    const grouping = `GROUP BY time(${step}ms), * fill(none)`;
    return splitForRollups(range, step).map((part) => ({ own, fields, text: `SELECT ${calls.join()} ${selection(own, part)} ${grouping}` }));
  });
  const results = await queryAll(parts.map(({ text }) => text), signal);
  const found = new Map(wanted.map((one) => [idOf(one), [] as Bucket[]]));
  parts.forEach(({ own, fields }, i) => {
    const devices = new Map(results[i]!.map(({ tags, values }) => [keyOf(Object.entries(tags ?? {})), values]));
    for (const series of own) {
      const at = 1 + fields.indexOf(series.field) * AGGREGATES.length;
      const rows = devices.get(series.key)?.filter((row) => row[at] !== null) ?? [];
      const buckets = found.get(idOf(series))!;
      for (const row of rows) buckets.push([row[0], ...row.slice(at, at + AGGREGATES.length)] as Bucket);
    }
  });
  return found;
}

async function loadSpans(wanted: CurveRequest[], signal: AbortSignal) {
  const lines = wanted.map(({ stream, field, key, range, step }) => {
    const hold = behaviourOf({ stream, field, key })?.hold_ms ?? 0;
    return `${new URLSearchParams({ stream, field, key }).toString()}&from=${range.from}&to=${range.to}&step=${step}&hold=${hold}\n`;
  });
  const found: { spans: Span[]; omits_expired: boolean }[] = [];
  while (found.length < lines.length) {
    let size = 0;
    const body = lines.slice(found.length).filter((line, i) => (size += line.length) <= REQUEST_SIZE || i === 0).join("");
    const { series, error } = await request<{ series: typeof found; error?: string }>("spans", { method: "POST", body, signal });
    if (error !== undefined) throw new Error(error);
    found.push(...series);
  }
  return found;
}

/** Where retention has left only rollups, their plain means stand in, for the steps that had readings. */
async function loadExpired(series: CurveRequest, to: number, signal: AbortSignal): Promise<Span[]> {
  const { from } = series.range;
  const step = Math.max(series.step, HOUR);
  const buckets = await loadBuckets([{ ...series, range: { from, to }, step }], signal);
  return buckets.get(idOf(series))!.map(([time, min, max, mean, count]) => {
    const [start, end] = [Math.max(time, from), Math.min(time + step, to)];
    return [start, end, end - start, count, mean, min, max];
  });
}

async function loadHeld(wanted: CurveRequest[], signal: AbortSignal): Promise<Map<string, Curve>> {
  const curves = new Map<string, Curve>();
  if (wanted.length === 0) return curves;
  const period = { from: Math.min(...wanted.map(({ range }) => range.from)), to: Math.max(...wanted.map(({ range }) => range.to)) };
  const [found, alerts] = await Promise.all([loadSpans(wanted, signal), loadAlerts(commonStream(wanted), period, signal)]);
  for (const [i, series] of wanted.entries()) {
    const { spans, omits_expired } = found[i]!;
    const expired = omits_expired && !series.isText ? await loadExpired(series, spans[0]?.[0] ?? series.range.to, signal) : [];
    const outages = alerts.filter((alert) => isOutage(alert) && concerns(alert, series));
    const { unit, states, isEntity } = display.of(series);
    const model = behaviourOf(series);
    // A quantity may have been only 0 and 1 so far.
    const isQuantity = unit !== "" || (isEntity && /^(sensor|counter|(input_)?number)\./.test(series.stream));
    const isState = !series.draw && !isQuantity && (model ? model.kind === "state" : isEntity);
    const curve = curveOf([...expired, ...withoutOutages(spans, outages, series.range)], isState, isEntity ? states : undefined);
    curves.set(idOf(series), { ...curve, hasExpired: omits_expired });
  }
  return curves;
}

/** A recorder has no model of a stream that none of its inputs can write. Entities always report changes. */
function holdsByDefault(series: Series): boolean {
  const model = behaviourOf(series);
  return model ? isHeld(model) : display.of(series).isEntity;
}

/** Requires loadModels. */
export async function loadCurves(wanted: CurveRequest[], signal: AbortSignal): Promise<Curve[]> {
  const holds = (one: CurveRequest) => one.isText || (one.draw ? one.draw === "steps" : holdsByDefault(one));
  const [held, sampled] = await Promise.all([loadHeld(wanted.filter(holds), signal), loadBuckets(wanted.filter((one) => !holds(one)), signal)]);
  return wanted.map((one) => {
    const model = behaviourOf(one);
    const hold = model?.reporting === "on_change" ? (model.hold_ms ?? Infinity) : undefined;
    return { ...(held.get(idOf(one)) ?? { buckets: sampled.get(idOf(one))!, hold }), lacksModel: !model };
  });
}

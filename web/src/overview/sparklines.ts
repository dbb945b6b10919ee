/* sparklines.ts: the recent history of the sensors on one page of cards. */
import { SvelteMap } from "svelte/reactivity";
import { behaviourOf, isHeld, recorderNow } from "../behaviour";
import { parseSpan } from "../calendar";
import { devicesIn, identifier } from "../explore/influxql";
import { loadCurves } from "../explore/recorder_curves";
import { groupBy, idOf, type Curve, type Range, type Series } from "../explore/series";
import { DAY } from "../explore/time";
import { deviceOf, queryAll } from "../health/archive";

export const STEP_COUNT = 48;
const LABELS = { "2m": "2 min", "12m": "12 min", "1h": "hour", "6h": "6 h", "24h": "24 h", "8d": "8 days", "30d": "30 days" };
const SPANS = Object.entries(LABELS).map(([span, label]) => ({ span, label, size: parseSpan(span) }));

/** With its latest reading. */
type Sensor = Series & { value: unknown; time: number };

export interface Period extends Range {
  /** As Explore's URL writes it. */
  span: string;
  label: string;
}

export interface Sparkline extends Curve {
  range: Range;
}

/** The time of each sensor's first reading, by idOf. */
const starts = new SvelteMap<string, number>();

/** The day up to the last known value; less for a new device, and more for one that is sampled rarely. */
export function periodOf({ sensors }: { sensors: Sensor[] }): Period {
  const models = sensors.map(behaviourOf);
  const isCurrent = sensors.length === 0 || models.some((model) => isHeld(model) && !model!.is_overdue);
  const time = Math.max(...sensors.map((one) => one.time), isCurrent ? recorderNow() : -Infinity);
  const ages = sensors.flatMap((one) => time - (starts.get(idOf(one)) ?? NaN) || []);
  const interval = Math.min(...models.map((model) => (isHeld(model) ? 0 : (model?.interval_ms ?? 0))));
  const wanted = Math.min(ages.length > 0 ? Math.max(...ages) : Infinity, Math.max(DAY, 8 * interval));
  const { span, label, size } = SPANS.find((one) => one.size >= wanted) ?? SPANS.at(-1)!;
  const step = size / STEP_COUNT;
  const to = (Math.floor(time / step) + 1) * step;
  return { span, label, from: to - size, to };
}

/** For a link to Explore: the span if the period is current, or else its times. */
export function rangeOf({ span, from, to }: Period, now: number): string | { start: number; end: number } {
  return Math.abs(now - to) < (to - from) / 4 ? span : { start: from, end: to };
}

/** Older rows may still arrive for a new sensor, so it is asked again. */
async function loadStarts(sensors: Sensor[], signal: AbortSignal): Promise<void> {
  const young = sensors.filter((one) => (starts.get(idOf(one)) ?? Infinity) > recorderNow() - DAY);
  const groups = groupBy(young, (one) => idOf({ ...one, key: "" })).map(([, own]) => ({ ...own[0]!, devices: devicesIn(own) }));
  const statements = groups.map(
    ({ stream, field, devices }) => `SELECT first(${identifier(field)}) FROM ${identifier(stream)} WHERE time >= 0${devices} GROUP BY *`,
  );
  (await queryAll(statements, signal)).forEach((found, i) => {
    for (const series of found) starts.set(idOf({ ...deviceOf(series), field: groups[i]!.field }), Number(series.values[0]![0]));
  });
}

/** By idOf. */
export async function loadSparklines(shown: { period: Period; sensors: Sensor[] }[], signal: AbortSignal): Promise<Map<string, Sparkline>> {
  const wanted = shown.flatMap(({ period: range, sensors }) =>
    sensors.map((one) => ({ ...one, range, step: (range.to - range.from) / STEP_COUNT, isText: typeof one.value !== "number" })),
  );
  await loadStarts(wanted, signal);
  const curves = await loadCurves(wanted, signal);
  return new Map(wanted.flatMap((one, i) => (curves[i]!.buckets.length > 0 ? [[idOf(one), { ...curves[i]!, range: one.range }]] : [])));
}

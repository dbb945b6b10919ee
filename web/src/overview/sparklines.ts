/* sparklines.ts: the recent means of the sensors on one page of cards. */
import { parseSpan } from "../calendar";
import { identifier, selection } from "../explore/influxql";
import { idOf } from "../explore/series";
import { deviceOf, queryAll, type Sensor } from "../health/archive";
import { groupBy } from "../health/group";
import type { Device } from "./devices";

export const STEP_COUNT = 48;
export const HEIGHT = 20;
const LABELS = { "2m": "2 min", "12m": "12 min", "1h": "hour", "6h": "6 h", "24h": "24 h", "8d": "8 days", "30d": "30 days" };
const SPANS = Object.entries(LABELS).map(([span, label]) => ({ span, label, size: parseSpan(span) }));
const DAY = parseSpan("1d");

export interface Period {
  /** As Explore's URL writes it. */
  span: string;
  label: string;
  from: number;
  to: number;
}

export interface Sparkline {
  path: string;
  low: number;
  high: number;
}

/** The day up to the newest reading; less for a new device, and more for one that reports rarely. */
export function periodOf({ sensors, time }: Device): Period {
  const known = sensors.map(({ cadence }) => cadence).filter(({ count }) => count > 1);
  const age = Math.max(...known.map(({ first }) => time - first));
  const interval = Math.min(...known.map(({ count, first, last }) => (last - first) / (count - 1)));
  const wanted = known.length > 0 ? Math.min(age, Math.max(DAY, 8 * interval)) : DAY;
  const { span, label, size } = SPANS.find((one) => one.size >= wanted) ?? SPANS.at(-1)!;
  const step = size / STEP_COUNT;
  const to = (Math.floor(time / step) + 1) * step;
  return { span, label, from: to - size, to };
}

/** No line crosses a pause of over twice the usual one. A single point is a dot. */
function draw(points: [step: number, mean: number][]): Sparkline {
  const means = points.map(([, mean]) => mean);
  const [low, high] = [Math.min(...means), Math.max(...means)];
  const pauses = points.slice(1).map(([step], i) => step - points[i]![0]);
  const usual = [...pauses].sort((a, b) => a - b)[(pauses.length - 1) >> 1] ?? 1;
  // Means of a constant can differ in their last digits.
  const isFlat = high - low <= 1e-12 * Math.abs(high);
  const parts = points.map(([step, mean], i) => {
    const place = `${step} ${(HEIGHT * (isFlat ? 0.5 : (high / 2 - mean / 2) / (high / 2 - low / 2))).toFixed(1)}`;
    return i > 0 && pauses[i - 1]! <= 2 * usual ? `L${place}` : `M${place}h.01`;
  });
  return { path: parts.join(""), low, high };
}

/** By idOf. Devices of one stream and period share a statement. */
export async function loadSparklines(wanted: { period: Period; sensors: Sensor[] }[], signal: AbortSignal) {
  const numeric = wanted.flatMap(({ period, sensors }) =>
    sensors.filter(({ value }) => typeof value === "number").map((sensor) => ({ ...sensor, period })),
  );
  const groups = [...groupBy(numeric, ({ stream, period }) => `${period.from} ${period.to} ${stream}`).values()].map((own) => {
    const { period } = own[0]!;
    const fields = [...new Set(own.map(({ field }) => field))];
    const step = (period.to - period.from) / STEP_COUNT;
    const means = fields.map((field) => `mean(${identifier(field)})`);
    const text = `SELECT ${means.join()} ${selection(own, period)} GROUP BY time(${step}ms), * fill(none)`;
    return { own, fields, step, text };
  });
  const results = await queryAll(groups.map(({ text }) => text), signal);
  const lines = new Map<string, Sparkline>();
  groups.forEach(({ own, fields, step }, i) => {
    const rowsOf = new Map(results[i]!.map((series) => [deviceOf(series).key, series.values]));
    for (const sensor of own) {
      const column = 1 + fields.indexOf(sensor.field);
      const rows = rowsOf.get(sensor.key)?.filter((row) => row[column] !== null) ?? [];
      if (rows.length === 0) continue;
      lines.set(idOf(sensor), draw(rows.map((row) => [(Number(row[0]) - sensor.period.from) / step, Number(row[column])])));
    }
  });
  return lines;
}

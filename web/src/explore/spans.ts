/* spans.ts: turns the periods for which values held into steps or a timeline of states. */
import { groupBy, type Alert, type Bucket, type Curve, type Range } from "./series";
import { isUnknown, stateName } from "./state_names";

/** See spec/recorder.md 6.1. */
export type Span = [start: number, end: number, held: number, count: number, value: number | string | boolean | null, min?: number, max?: number];

/** An alert's times are those of arrivals, which can differ from the timestamps by this much. */
const ALERT_SLACK = 60000;

const isNumeric = (span: Span): boolean => typeof span[4] === "number";
const isBinary = ([, , , , , min, max]: Span): boolean => [min, max].every((value) => value === 0 || value === 1);

/** Ends a value where its device went offline, unless readings from that time have arrived since. */
export function withoutOutages(spans: Span[], outages: Alert[], { to }: Range): Span[] {
  return outages.reduce(
    (rest, { start_ms, end_ms }) =>
      rest.flatMap((span): Span[] => {
        const [start, end, held, count, value, min, max] = span;
        const isKnown = held === end - start && min === max && !isUnknown(String(value));
        const isLast = span === rest.at(-1);
        const covers = (count === 0 || start <= start_ms + ALERT_SLACK) && (isLast || end >= (end_ms ?? to) - ALERT_SLACK);
        if (!isKnown || !covers || end <= start_ms || start >= (end_ms ?? to)) return [span];
        const part = (from: number, until: number, readings: number) => [from, until, until - from, readings, value, min, max] as Span;
        return [
          ...(count > 0 || start < start_ms ? [part(start, Math.max(start_ms, start + 1), count)] : []),
          ...(end_ms !== null && end_ms < end ? [part(end_ms, end, 0)] : []),
        ];
      }),
    spans,
  );
}

/** The mean of zeros and ones is the share of the ones. */
function splitBinary(span: Span): Span[] {
  const [start, end, held, count, mean, min, max] = span;
  if (min === max) return [span];
  if (!isBinary(span)) return [[start, end, held, count, null]];
  const on = Math.round(held * Number(mean));
  return [[start, end, held - on, 0, 0], [start, end, on, count, 1]];
}

function timelineOf(spans: Span[], stateWords: string[] | undefined): Curve {
  const groups = groupBy(spans.flatMap(splitBinary), (span) => String(span[4] ?? "various"));
  const buckets = groups.flatMap(([, own], i) => own.map(([start, end, held, count]): Bucket => [start, i, i, i, count, end, held]));
  const states = groups.map(([text]) => ({ text, name: stateName(text, stateWords) }));
  return { buckets: buckets.sort(([a], [b]) => a - b), isHeld: true, states };
}

/** Words among the numbers of a measurement, such as `unavailable`, are gaps. `isState`: numbers may be off and on. */
export function curveOf(spans: Span[], isState: boolean, stateWords?: string[]): Curve {
  const numbers = spans.filter(isNumeric);
  const words = spans.filter((span) => !isNumeric(span) && !isUnknown(String(span[4])));
  if (isState ? words.length > 0 || numbers.every(isBinary) : words.length > numbers.length) return timelineOf(spans, stateWords);
  return { isHeld: true, buckets: numbers.map(([start, end, held, count, mean, min, max]) => [start, min!, max!, Number(mean), count, end, held]) };
}

/** The spans of a local file, from its readings in order of time. The last holds until `end`. */
export function spansOf(readings: [time: number, value: number | string][], end: number, { from, to }: Range, step: number): Span[] {
  const spans: Span[] = [];
  const summaries = new Map<unknown, Span>();
  let stepEnd = -Infinity;
  for (let i = 0; i < readings.length; ) {
    const [time, value] = readings[i]!;
    let count = 0;
    for (; readings[i]?.[1] === value; i++) count += Number(readings[i]![0] >= from && readings[i]![0] < to);
    const [start, stop] = [Math.max(time, from), Math.min(readings[i]?.[0] ?? end, to)];
    const held = stop - start;
    if (count === 0 && held <= 0) continue;
    if (held >= step || start >= stepEnd) summaries.clear();
    stepEnd = (Math.floor(start / step) + 1) * step;
    const key = typeof value === "number" || value;
    const span = summaries.get(key) ?? [start, stop, 0, 0, value];
    if (!summaries.has(key)) spans.push(span);
    summaries.set(key, span);
    [span[1], span[2], span[3]] = [stop, span[2] + held, span[3] + count];
    if (typeof value !== "number") continue;
    span[4] = Number(span[4]) + ((value - Number(span[4])) * held) / (span[2] || 1);
    [span[5], span[6]] = [Math.min(span[5] ?? value, value), Math.max(span[6] ?? value, value)];
  }
  return spans;
}

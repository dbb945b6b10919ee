/* file_layout.ts: finds the columns of a table that contain the time and identify devices. */
import type { Table } from "qres";
import { numberAxis, TIME_AXIS, type Axis } from "./axis";
import { unitOf } from "./series";
import { DAY, HOUR, LIMITS, MINUTE } from "./time";

export interface Timing {
  axis: Axis;
  /** The position of each row, or NaN. */
  times: Float64Array;
  /** The columns that determine it. */
  columns: number[];
}

const DEVICES_MAX = 1000;
const STATES_MAX = 16;
/** A pattern must hold for this share of the rows. */
const MOST = 0.9;
const CLOCK = /^\s*(\d\d?):(\d\d)(?::(\d\d(?:\.\d+)?))?\s*(?:([ap])m)?\s*$/i;
const CALENDAR = [/^(year|yr|yyyy)$/, /^(month|mo)$/, /^(day|dy)$/, /^(hour|hr)$/, /^minute$/, /^second$/];
const ELAPSED = /\b((up|run)?time(stamp)?|elapsed|epoch|seconds|millis|micros)\b|^ts?( [mun]?s)?$/;
const TIME_UNIT = /^([mµμun]?s|sec|min|h)$/i;
const FLAG = /\b(flags?|quality|qual|qualifiers?|q[acf]|status|valid|uncert\w*|cd|notes?|comments?)\b|. source$/;
const THINGS = "device|dev|sensor|station|node|mote|host|room|location|site|series|entity|machine|meter|probe|channel";
const DEVICE = new RegExp(`^(${THINGS}) ?(id|name|no|number|eui)?$|^(id|topic|mac)$`);
/** Integers under other names, such as `sensor` or `cpu`, can be readings. */
const DEVICE_NUMBER = new RegExp(`^(${THINGS}) ?(id|no|number)$|^(device|station|node)$`);

/** "sensorId" and "Sensor_ID" -> "sensor id" */
const wordsOf = (name: string): string =>
  name.replace(/([a-z])([A-Z])/g, "$1 $2").replace(/[^\p{L}\d]+/gu, " ").trim().toLowerCase();

export const numericColumns = ({ columns }: Table): number[] =>
  columns.flatMap(({ kind }, i) => (kind === "integer" || kind === "real" ? i : []));

/** Text columns of numbers with a few odd cells, such as `1.02 kW`, and the count of those cells. */
export const nearlyNumeric = (table: Table): Map<number, number> =>
  new Map(
    table.columns.flatMap(({ kind }, i): [number, number][] => {
      const filled = kind === "text" ? table.texts(i).filter((text) => /\d/.test(text ?? "")).length : 0;
      const odd = filled && filled - table.column(i).filter(Number.isFinite).length;
      return odd > 0 && odd <= (1 - MOST) * filled ? [[i, odd]] : [];
    }),
  );

/** Columns with a few distinct words, such as `open` and `closed`. */
export const stateColumns = (table: Table): number[] =>
  table.columns.flatMap(({ kind }, i) => {
    const count = kind === "text" ? new Set(table.texts(i).filter(Boolean)).size : 0;
    return count > 1 && count <= STATES_MAX ? i : [];
  });

/** Row counters and parts of the date, which are a poor choice for the first chart. */
export const isCounter = (name: string): boolean =>
  [...CALENDAR, /^(no|seq|index|rec|record|interval)$|\b(id|iteration|num)$/].some((one) => one.test(wordsOf(name)));

function clockTime(text: string | null): number {
  const [, hour = NaN, minute = 0, second = 0, half] = CLOCK.exec(text ?? "") ?? [];
  const hours = half ? (+hour % 12) + (/p/i.test(half) ? 12 : 0) : +hour;
  return hours * HOUR + +minute * MINUTE + Math.round(1000 * +second);
}

/** A timestamp, a date and a time of day, or the start of an ISO 8601 interval. */
function fromTimestamps(table: Table): Timing | undefined {
  const candidates = table.columns.flatMap(({ kind }, i) => (kind === "time" ? i : []));
  const rowTimes = candidates.length > 1 ? table.times() : null;
  const isRowTime = (i: number) => rowTimes && table.column(i).every((time, row) => Object.is(time, rowTimes[row]));
  const first = candidates.find(isRowTime) ?? candidates[0] ?? -1;
  const native = first < 0 ? null : table.column(first);
  const isDate = (times: Float64Array) => times.every((time) => !(time % DAY));
  if (native?.some((time) => time > DAY) && !isDate(native)) return { axis: TIME_AXIS, times: native, columns: [first] };
  const samples = table.columns.map(({ kind }, i) => ((kind === "time" || kind === "text") && table.texts(i).find(Boolean)) || "");
  // Spreadsheets count the days since 1899-12-30.
  const serial = numericColumns(table).find(
    (i) => /^date ?(time)?$/.test(wordsOf(table.columns[i]!.name)) && !table.column(i).some((days) => days < 3e4 || days > 6e4),
  );
  const date = serial ?? table.columns.findIndex(({ kind }, i) => kind === "time" && !CLOCK.test(samples[i]!));
  if (date >= 0) {
    const times = table.column(date).map((value) => (date === serial ? Date.UTC(1899, 11, 30) + Math.round(value * DAY) : value));
    // In a table with one row per day, a time of day is a reading, such as the sunrise.
    const isClock = (text: string, i: number) =>
      CLOCK.test(text) && (new Set(times).size < times.length || /^time\b/i.test(table.columns[i]!.name));
    const clock = isDate(times) ? samples.findIndex(isClock) : -1;
    if (clock >= 0) table.texts(clock).forEach((text, row) => (times[row]! += clockTime(text)));
    return { axis: TIME_AXIS, times, columns: clock < 0 ? [date] : [date, clock] };
  }
  if (native) {
    // Times of day without a date continue past midnight.
    let days = 0;
    const times = native.map((time, row) => time + DAY * (time < native[row - 1]! - DAY / 2 ? ++days : days));
    return { axis: TIME_AXIS, times, columns: [first] };
  }
  const interval = samples.findIndex((text) => /^\d{4}-\d\d-\d\dT[\d:.Z+-]+\//.test(text));
  if (interval < 0) return undefined;
  const times = Float64Array.from(table.texts(interval), (text) => TIME_AXIS.parse(text?.split("/")[0] ?? "", "UTC"));
  return { axis: TIME_AXIS, times, columns: [interval] };
}

/** Separate columns for the year, month, day and so on. */
function fromCalendar(table: Table): Timing | undefined {
  const found = CALENDAR.map((part) => numericColumns(table).find((i) => part.test(wordsOf(table.columns[i]!.name))) ?? -1);
  const columns = found.slice(0, [...found, -1].indexOf(-1));
  if (columns.length < 3) return undefined;
  const [years, months, ...rest] = columns.map((i) => table.column(i));
  const times = years!.map((year, row) => (year > 99 ? Date.UTC(year, months![row]! - 1, ...rest.map((part) => part[row]!)) : NaN));
  return { axis: TIME_AXIS, times, columns };
}

/** A number that is named like a time and rarely decreases, unlike a response time. */
function fromNumbers(table: Table): Timing | undefined {
  const numeric = numericColumns(table);
  for (const i of numeric.length > 1 ? numeric : []) {
    const { name } = table.columns[i]!;
    const unit = table.columns[i]!.unit || unitOf(name) || (/ ([mun]?s)$/.exec(wordsOf(name))?.[1] ?? "");
    if (!ELAPSED.test(wordsOf(name)) && !(i === 0 && TIME_UNIT.test(unit))) continue;
    const values = table.column(i);
    const known = values.filter(Number.isFinite);
    const [rises, falls] = [1, -1].map((sign) => known.filter((value, row) => sign * (value - known[row - 1]!) > 0).length);
    if (known.length < MOST * values.length || rises! <= 4 * falls!) continue;
    const [low, high] = [known.sort()[0]!, known.at(-1)!];
    const [, perMs] =
      Object.entries({ s: 1e-3, ms: 1, us: 1e3, ns: 1e6 }).find(
        ([own, size]) => (own === unit || !TIME_UNIT.test(unit)) && low / size > 1e12 && high / size < 4e12,
      ) ?? [];
    if (perMs) return { axis: TIME_AXIS, times: values.map((value) => Math.round(value / perMs)), columns: [i] };
    // Eleven digits leave room to zoom out within LIMITS.
    const scale = 10 ** (10 - Math.floor(Math.log10(Math.max(-low, high))));
    return { axis: numberAxis(name, unit, scale), times: values.map((value) => Math.round(value * scale)), columns: [i] };
  }
  return undefined;
}

export function rowTiming({ rows }: Table): Timing {
  return { axis: numberAxis(), times: Float64Array.from({ length: rows }, (_, row) => row + 1), columns: [] };
}

export function findTiming(table: Table): Timing {
  for (const find of [fromTimestamps, fromCalendar, fromNumbers]) {
    const timing = find(table);
    const times = timing?.times.map((time) => (time >= LIMITS.from && time < LIMITS.to ? time : NaN));
    if (timing && times?.some(Number.isFinite)) return { ...timing, times };
  }
  return rowTiming(table);
}

/** Numbers the distinct values in the order of their appearance. */
function encode(values: Iterable<unknown>) {
  const seen = new Map<unknown, number>();
  const codes = Float64Array.from(values, (value) => seen.get(value) ?? seen.set(value, seen.size).size - 1);
  return { codes, count: seen.size };
}
type Encoded = ReturnType<typeof encode>;

const combine = (a: Encoded, b: Encoded): Encoded => encode(a.codes.map((code, row) => code * b.count + b.codes[row]!));

/** Whether the values take turns, or each has a block of rows in which the time starts again. */
function isRegular({ codes, count }: Encoded, times: Float64Array): boolean {
  const changes = [...codes.keys()].filter((row) => row > 0 && codes[row] !== codes[row - 1]);
  if (changes.length === count - 1) return changes.every((row) => times[row]! < times[row - 1]! && times[row]! < times[row + 1]!);
  return changes.filter((row) => codes[row] === codes[row - count]).length >= MOST * (codes.length - count);
}

/**
 * A column identifies devices if its name says so, or if it is needed to tell rows with the
 * same time apart. A quality flag can differ between such rows too, but is not needed.
 */
export function findTags(table: Table, { times, columns }: Timing, odd: Map<number, number>): number[] {
  const moments = encode(times);
  const fieldCount = numericColumns(table).filter((i) => !columns.includes(i)).length;
  const candidates = table.columns.flatMap(({ name, kind }, index) => {
    const [words, isText] = [wordsOf(name), kind === "text"];
    const isNumbered = kind === "integer" && fieldCount > 1 && (DEVICE.test(words) || /^(cpu|core|gpu|fan|unit|index)$/.test(words));
    if (!(isText || isNumbered) || FLAG.test(words) || columns.includes(index)) return [];
    if (odd.has(index) && !DEVICE.test(words)) return [];
    const own = encode(table.texts(index));
    const isNamed = (isText ? DEVICE : DEVICE_NUMBER).test(words);
    const limit = isNamed && moments.count < table.rows / 2 && words !== "id" ? table.rows : table.rows / 2;
    return own.count > 1 && own.count <= Math.min(limit, DEVICES_MAX) ? { ...own, index, isText, isNamed } : [];
  });
  const named = candidates.filter(({ isNamed }) => isNamed);
  const tags = [...named];
  let rows = named.reduce(combine, moments);
  while (rows.count < table.rows) {
    const trials = candidates.map((tag) => ({ tag, ...combine(rows, tag) }));
    const [best] = trials.sort((a, b) => b.count - a.count || a.tag.count - b.tag.count);
    if (!best || MOST * best.count < rows.count) break;
    tags.push(best.tag);
    rows = best;
  }
  const found = rows.count >= MOST * table.rows ? tags : named;
  const regular = () => candidates.filter((one) => one.isText && isRegular(one, times)).slice(0, 1);
  return (found.length > 0 ? found : regular()).map(({ index }) => index).sort((a, b) => a - b);
}

/* table_export.ts: tables for spreadsheets, with a column per series and the names, units and time zone of the page. */
import { queryAll } from "../health/archive";
import { keyOf } from "../naming";
import { saveSpreadsheet, timeCells, timeHeadings, type Cell } from "../spreadsheet";
import { count } from "../words";
import { zone } from "../zone.svelte";
import { lengthLabel } from "./axis";
import { identifier, selection } from "./influxql";
import { readingsIn, summaryOf, totalsOf } from "./lines";
import type { Data } from "./loader.svelte";
import type { Line } from "./panels";
import { periodLabel, periodsIn } from "./periods";
import { groupBy, unique, unitOf, type Curve, type Per, type Period, type Range } from "./series";
import { HOUR } from "./time";
import type { View } from "./view";

/** Each period takes a request. */
const PERIODS_MAX = 2500;
/** Of Excel and LibreOffice. */
const ROWS_MAX = 1048575;

interface Job {
  data: Data;
  lines: Line[];
  view: View;
  signal: AbortSignal;
}

interface Table {
  rows: Cell[][];
  warning: string;
}

/** "Freezer temp, mean (°C)" */
function heading({ title, unit, states }: Line, part = ""): string {
  return title + (part && `, ${part}`) + (unit && !states && (part || unitOf(title) !== unit) ? ` (${unit})` : "");
}

/** A row per time. A series with several readings at one time gets further rows. */
async function readings({ data, lines, signal }: Job): Promise<Table> {
  const times = new Map<number, Cell[][]>();
  let hasExpired = lines.some((line) => line.hasExpired);
  for (const [, own] of groupBy(lines, ({ series }) => series.stream)) {
    const fields = unique(own.map(({ series }) => series.field));
    const columns = fields.map((field, i) => `${identifier(field)}::field AS f${i}`);
    const [devices] = await queryAll([`SELECT ${columns.join()} ${selection(own.map(({ series }) => series), data.range)} GROUP BY *`], signal);
    for (const line of own) {
      const [from, to] = [1 + fields.indexOf(line.series.field), lines.indexOf(line)];
      const rows = devices!.find(({ tags }) => keyOf(Object.entries(tags ?? {})) === line.series.key)?.values.filter((row) => row[from] !== null) ?? [];
      // The chart also counts the readings in rollups.
      const charted = line.buckets.filter(([start, , , , , end = start]) => !line.per || (start > data.range.from && end < data.range.to));
      hasExpired ||= (!line.isHeld || !!line.per) && rows.length < readingsIn(charted);
      for (const row of rows) {
        const [time, value] = [Number(row[0]), row[from]!];
        const same = times.get(time) ?? times.set(time, []).get(time)!;
        const cells = same.find((one) => one[to] === undefined) ?? same[same.push(lines.map(() => undefined)) - 1]!;
        cells[to] = line.states?.find(({ text }) => text === String(value))?.name ?? (typeof value === "number" ? value : String(value));
      }
    }
  }
  const rows = [...times].sort(([a], [b]) => a - b).flatMap(([time, same]) => same.map((cells) => [...timeCells(time), ...cells]));
  if (rows.length > ROWS_MAX) throw new Error(`${count(rows.length)} rows do not fit in a spreadsheet; choose a shorter range`);
  return {
    rows: [[...timeHeadings("Time"), ...lines.map((line) => heading(line))], ...rows],
    warning: hasExpired ? "The file lacks readings that retention has deleted. A table per hour, day or month includes their rollups." : "",
  };
}

function summaryCells(line: Line, curve: Curve, { source }: Data): Cell[] {
  const readingCount = readingsIn(curve.buckets);
  if (line.states) {
    const totals = curve.states ? totalsOf(curve) : [];
    return [totals.map(({ state, held }) => `${curve.states![state]!.name}: ${lengthLabel(source.axis, held)}`).join(", "), readingCount];
  }
  if (curve.buckets.length === 0 || curve.states) return [undefined, undefined, undefined, 0];
  const [min, mean, max] = summaryOf(curve.buckets);
  return [min, min === max ? min : Number(mean.toFixed(Math.min(Math.max(4 - Math.floor(Math.log10(max - min)), 2), 100))), max, readingCount];
}

/** A row per period, also without readings, so that gaps show. */
async function summaries({ data, lines, view, signal }: Job, per: Period): Promise<Table> {
  const { source, range } = data;
  const periods: Range[] = [];
  for (const period of periodsIn(range, per)) {
    if (periods.push(period) > PERIODS_MAX) throw new Error(`the range has over ${count(PERIODS_MAX)} ${per}s; choose a shorter one`);
  }
  const counters = lines.filter((line) => line.per || (line.isCounter && line.series.per !== "reading"));
  const others = lines.filter((line) => !counters.includes(line));
  const bars = await source.curves(counters.map(({ series }) => ({ ...series, per, bars: per, range, step: data.step })), signal);
  const headings = lines.flatMap((line) => {
    const parts = counters.includes(line) ? ["increase"] : line.states ? ["time in each state"] : ["minimum", "mean", "maximum"];
    return [...parts.map((part) => heading(line, part)), `${line.title}, ${counters.includes(line) ? "note" : "readings"}`];
  });
  const rows: Cell[][] = [[...(per === "hour" ? timeHeadings("Hour") : [`${per === "day" ? "Day" : "Month"} (${zone.name})`]), "Hours", ...headings]];
  const missing = others.map((line) => (line.isHeld ? 0 : readingsIn(line.buckets)));
  for (const { from, to } of periods) {
    const curves = await source.curves(others.map(({ series }) => ({ ...series, range: { from, to }, step: HOUR, draw: view.draw })), signal);
    curves.forEach(({ buckets }, i) => (missing[i]! -= readingsIn(buckets)));
    const cells = lines.flatMap((line) => {
      const own = bars[counters.indexOf(line)];
      if (!own) return summaryCells(line, curves[others.indexOf(line)]!, data);
      const bar = own.buckets.find(([start]) => start === from);
      return [bar?.[3], bar ? own.remarks!.get(from)?.text : "No readings in this period"];
    });
    rows.push([...(per === "hour" ? timeCells(from) : [periodLabel(from, per)]), Number(((to - from) / HOUR).toFixed(2)), ...cells]);
  }
  const isShort = missing.some((readingCount) => readingCount > 0);
  return { rows, warning: isShort ? `The file lacks hours of which only rollups remain, because a ${per} of this time zone begins within them. Choose UTC to include them.` : "" };
}

/** Saves the file, and returns a warning or "". */
export async function exportTable(job: Job, per: Per): Promise<string> {
  const { rows, warning } = per === "reading" ? await readings(job) : await summaries(job, per);
  const { from, to } = job.data.range;
  const subject = job.lines.length === 1 ? job.lines[0]!.title : "Readings";
  saveSpreadsheet(`${subject} ${periodLabel(from, "day")} to ${periodLabel(to - 1, "day")}${per === "reading" ? "" : ` per ${per}`}.csv`, rows);
  return warning;
}

/* recorder_counters.ts: loads the extremes of counters per hour, and in finer slices where that is ambiguous. */
import { behaviourOf, recorderNow } from "../behaviour";
import { offsetAt } from "../calendar";
import { display } from "../display.svelte";
import { zone } from "../zone.svelte";
import { increases, JUMP_FACTOR, mayFall, usualRate, type Slice } from "./increase";
import { periodsIn } from "./periods";
import { loadBuckets, loadCurves, loadModels } from "./recorder_curves";
import { groupBy, idOf, unique, type Curve, type CurveRequest, type Range } from "./series";
import { aligned, DAY, HOUR, MINUTE } from "./time";

/** The search for the readings on both sides of a range widens in these stages. */
const MARGINS = [DAY, 35 * DAY, 400 * DAY];
/** Limits the size of a response. */
const SLICES_MAX = 200000;
/** Of each series, so many of the latest ambiguous hours are read by the minute. */
const REFINED_MAX = 800;
/** The import of Home Assistant's history writes a meter's sum to this field, in the last second of each hour. */
export const SUM_FIELD = "meter_sum";

/** Home Assistant's classes identify a counter that is new, or resets too often for the recorder to learn it. */
function isCounter(series: CurveRequest): boolean {
  const { isEntity, deviceClass } = display.of(series);
  const model = behaviourOf(series);
  return model?.kind === "counter" || (isEntity && !model?.is_kind_set && /^(value|state)$/.test(series.field) && /^(energy|gas|water)$/.test(deviceClass));
}

function reportsOnChange(series: CurveRequest): boolean {
  const model = behaviourOf(series);
  return model ? model.reporting === "on_change" : display.of(series).isEntity;
}

/** In the order of `wanted`. */
async function loadSlices(wanted: CurveRequest[], rangesOf: (i: number) => Range[], size: number, signal: AbortSignal): Promise<Slice[][]> {
  const found = wanted.map((): Slice[] => []);
  const parts = wanted.flatMap((one, i) => rangesOf(i).map((range) => ({ ...one, range, step: size })));
  let total = 0;
  const batches = groupBy(parts, ({ range }) => `${Math.floor((total += Math.min((range.to - range.from) / size, SLICES_MAX / 4)) / SLICES_MAX)}`);
  for (const [, batch] of batches) {
    const buckets = await loadBuckets(batch, signal);
    wanted.forEach((one, i) => buckets.get(idOf(one))?.forEach(([start, min, max, , count]) => found[i]!.push({ start, size, min, max, count })));
  }
  return found.map((slices) => slices.sort((a, b) => a.start - b.start));
}

/** Replaces the hours whose rows still exist. */
function refined(slices: Slice[], finer: Slice[]): Slice[] {
  const hourOf = ({ start }: Slice) => `${Math.floor(start / HOUR)}`;
  const count = (own: Slice[]) => own.reduce((sum, one) => sum + one.count, 0);
  const parts = new Map(groupBy(finer, hourOf));
  return groupBy(slices, hourOf).flatMap(([hour, own]) => (count(parts.get(hour) ?? []) >= count(own) ? parts.get(hour)! : own));
}

/**
 * The hours that need the time or order of their readings: sparse ones, those around a fall or jump, and those that the range
 * divides. If a rise counts at its reading, so does an hour that begins a day's or month's bar with one.
 */
function unclear(hours: Slice[], usual: number, series: CurveRequest): Range[] {
  const { from, to } = series.range;
  const spanOf = (own: Slice[]) => ({ from: own[0]!.start, to: own.at(-1)!.start + HOUR });
  if (hours.length > 0 && hours.reduce((sum, { count }) => sum + count, 0) <= 2 * hours.length) return [spanOf(hours)];
  const isDivided = ({ start }: Slice) => [from, to].some((end) => end > start && end < start + HOUR);
  let lost = Infinity;
  const mayJump = ({ min, max }: Slice, i: number): boolean => {
    if (min < (hours[i - 1]?.max ?? 0) / 4) lost = hours[i - 1]!.max;
    return max - min > 0.8 * lost || (usual > 0 && max - min > JUMP_FACTOR * usual && max > 2 * min);
  };
  const doubtful = hours.filter((hour, i) => mayJump(hour, i) || isDivided(hour) || mayFall(hours, i, usual));
  const recorded = { from: Math.max(from, hours[0]?.start ?? to), to: Math.min(to, (hours.at(-1)?.start ?? from) + HOUR) };
  const periods = series.bars !== "hour" && reportsOnChange(series) ? [...periodsIn(recorded, series.bars!)] : [];
  const edges = new Set(periods.flatMap((period) => [period.from, period.to]));
  const rising = hours.filter(({ start, min }, i) => edges.has(start) && min > (hours[i - 1]?.max ?? min));
  const chosen = unique([...rising, ...doubtful].slice(-REFINED_MAX)).sort((a, b) => a.start - b.start);
  let run = 0;
  const runs = chosen.map(({ start }, i) => (start - HOUR === chosen[i - 1]?.start ? run : ++run));
  return groupBy([...chosen.keys()], (i) => `${runs[i]}`).map(([, own]) => spanOf(own.map((i) => chosen[i]!)));
}

async function loadHours(wanted: CurveRequest[], signal: AbortSignal): Promise<Slice[][]> {
  let hours = wanted.map((): Slice[] => []);
  for (const [stage, margin] of MARGINS.entries()) {
    const rangesOf = (i: number): Range[] => {
      const { from, to } = wanted[i]!.range;
      const around = (width: number) => aligned({ from: from - width, to: to + width }, HOUR);
      if (stage === 0) return [around(margin)];
      const [outer, inner] = [around(margin), around(MARGINS[stage - 1]!)];
      const lacksEarlier = (hours[i]![0]?.start ?? from) >= from - HOUR;
      const lacksLater = (hours[i]!.at(-1)?.start ?? from) < to && inner.to < recorderNow();
      return [...(lacksEarlier ? [{ from: outer.from, to: inner.from }] : []), ...(lacksLater ? [{ from: inner.to, to: outer.to }] : [])];
    };
    const more = await loadSlices(wanted, rangesOf, HOUR, signal);
    hours = hours.map((own, i) => own.concat(more[i]!).sort((a, b) => a.start - b.start));
  }
  return hours;
}

async function loadIncreases(wanted: CurveRequest[], signal: AbortSignal): Promise<Curve[]> {
  if (wanted.length === 0) return [];
  const hours = await loadHours(wanted, signal);
  const summed = wanted.filter((one) => one.hasSums);
  const sums = await loadHours(summed.map((one) => ({ ...one, field: SUM_FIELD })), signal);
  const rates = hours.map(usualRate);
  // In zones such as India's, days begin within an hour of the rollups.
  const offsets = Object.values(wanted[0]!.range).flatMap((end) => [end, end - 182 * DAY].map((time) => offsetAt(time, zone.name)));
  const size = [HOUR, HOUR / 2].find((one) => offsets.every((offset) => offset % one === 0)) ?? HOUR / 4;
  const parts = await loadSlices(wanted, (i) => (size < HOUR ? [aligned(wanted[i]!.range, HOUR)] : []), size, signal);
  const minutes = await loadSlices(wanted, (i) => unclear(hours[i]!, rates[i]!, wanted[i]!), MINUTE, signal);
  return wanted.map((series, i) => {
    const slices = refined(refined(hours[i]!, parts[i]!), minutes[i]!);
    const model = behaviourOf(series);
    const reportsChanges = reportsOnChange(series);
    const heldUntil = reportsChanges && model && !model.is_overdue && !model.is_ended ? recorderNow() : undefined;
    // A daily counter that reports changes is silent for up to a day before its reset, and an inverter for a night.
    const pauseMax = reportsChanges ? 26 * HOUR : Math.min(Math.max(model?.hold_ms ?? Infinity, 2 * HOUR), 18 * HOUR);
    const meter = { slices, sums: sums[summed.indexOf(series)] ?? [], usual: rates[i]!, reportsChanges, heldUntil, pauseMax };
    return increases(meter, series.range, series.bars!);
  });
}

/** Bars for counters and where the user chose them, and otherwise the readings. */
export async function loadBarsOrCurves(wanted: CurveRequest[], signal: AbortSignal): Promise<Curve[]> {
  await loadModels(wanted, signal);
  const counters = wanted.filter((one) => one.bars && !one.isText && (one.per || isCounter(one)));
  const bars = await loadIncreases(counters, signal);
  // A class alone proves nothing: a forecast of energy has it too, but often falls.
  const isRefuted = (one: CurveRequest, { remarks, buckets }: Curve) =>
    !one.per && behaviourOf(one)?.kind !== "counter" && [...remarks!.values()].filter(({ text }) => text.includes("jump")).length > buckets.length / 4;
  const found = new Map(counters.flatMap((one, i) => (isRefuted(one, bars[i]!) ? [] : [[one, bars[i]!] as const])));
  const others = wanted.filter((one) => !found.has(one));
  const curves = await loadCurves(others, signal);
  return wanted.map((one) => ({ ...(found.get(one) ?? curves[others.indexOf(one)]!), isCounter: isCounter(one) && (found.has(one) || !counters.includes(one)) }));
}

/* loader.svelte.ts: loads a view: the readings first, then alerts and predictions. */
import { untrack } from "svelte";
import { connection } from "../connection.svelte";
import { labelOf } from "../naming";
import { zone } from "../zone.svelte";
import { loadAnswer, type Sheet } from "./answer";
import { periodFor } from "./periods";
import { concerns, idOf } from "./series";
import type { Alert, Curve, Limit, Overlay, Period, Range, Series, Source } from "./series";
import { aligned, HOUR, MINUTE } from "./time";
import { isMoving, resolveRange, type View } from "./view";

export interface Trace extends Curve {
  series: Series;
  unit: string;
  limits?: Limit[];
  estimates?: Overlay | undefined;
  forecast?: Overlay | undefined;
}

/** The input of the charts. */
export interface Plotted {
  source: Pick<Source, "axis" | "naming">;
  range: Range;
  step: number;
  traces: Trace[];
  alerts: Alert[];
  /** Of a query: its tables, and the number of series that exceed the limit. */
  sheets?: Sheet[];
  omitted?: number;
}

export interface Data extends Plotted {
  source: Source;
}

/** Refreshes take at most a fifth of the time. */
const REST_FACTOR = 4;
/** Bars read every hour of their range, and change slowly. */
const BARS_REST_FACTOR = 30;
/** For so long after its start, the recorder may still be learning from the stored rows. */
const RESTORING_S = 300;

export const messageOf = (error: unknown): string =>
  error instanceof Error ? error.message : String(error);

const overlaps = (alert: Alert, from: number, to: number | null): boolean =>
  alert.start_ms < (to ?? Infinity) && (alert.end_ms ?? Infinity) >= from;

/** Recorded alerts, and other faults that were found with the estimates; newest first. */
export function alertsOf({ alerts, range }: Plotted, traces: Trace[]): Alert[] {
  const further = traces.flatMap(({ series, estimates }) =>
    (estimates?.faults ?? []).filter(({ kind, start_ms, end_ms }) =>
      alerts.every((a) => !(a.kind === kind && concerns(a, series) && overlaps(a, start_ms, end_ms))),
    ),
  );
  return [...alerts, ...further]
    .filter((alert) => overlaps(alert, range.from, range.to))
    .filter((alert) => traces.some(({ series }) => concerns(alert, series)))
    .sort((a, b) => b.start_ms - a.start_ms);
}

/** A range that follows the data also includes the forecasts. */
export function shownRange({ range, traces }: Plotted, view: View): Range {
  const ends = traces.flatMap(({ forecast }) => forecast?.points.at(-1)?.[0] ?? []);
  const follows = typeof view.range === "string" || view.range.to === "now";
  return follows && ends.length > 0 ? { from: range.from, to: Math.max(range.to, ...ends) } : range;
}

/** Widens a range to round times. */
export function rounded(range: Range, { axis }: Source, pixels: number): Range {
  return aligned(range, Math.min(axis.step(range, pixels), axis.title ? Infinity : HOUR));
}

/** Options that apply only to readings, such as a y range for them, turn automatic bars off. */
function barsFor(series: Series, unit: string, view: View, range: Range): Period | undefined {
  if (series.per) return series.per === "reading" ? undefined : series.per;
  const { field, stream } = series;
  const charts = view.split ? [labelOf(series), `${stream}:${labelOf(series)}`] : view.units ? [unit] : [field, `${field}.${unit || stream}`];
  return view.draw || view.estimates || view.forecast || charts.some((name) => view.scales.get(name)) ? undefined : periodFor(range);
}

/** Changes when the recorder stores rows, raises alerts, changes its rules or restarts. */
export function recorderVersion(): string {
  const { status, alerts, rules } = connection.said ?? {};
  return JSON.stringify([status?.pid, status?.streams.map((one) => one.rows_safe), alerts, rules?.map((one) => [one.expression, one.series])]);
}

export class Loader {
  data = $state.raw<Data>();
  error = $state("");
  /** A new view is loading; refreshes do not count. */
  isBusy = $state(false);
  #request: () => [Source, View, number];
  #version = "";
  #controller: AbortController | undefined;
  #nextRefresh = 0;
  #nextOverlays = 0;

  /** Follows a source, a view and a width in pixels, for the life of the calling component. */
  constructor(request: () => [Source, View, number]) {
    this.#request = request;
    const key = $derived.by(() => {
      const [, { series, query, range, estimates, forecast, rows, draw }, pixels] = request();
      return pixels > 0 && JSON.stringify([query ?? series, range, estimates, forecast, rows, draw, pixels, zone.name]);
    });
    $effect(() => {
      if (key) untrack(() => this.reload());
      return () => this.#controller?.abort();
    });
    $effect(() => {
      if (connection.said && key && !this.isBusy) untrack(() => this.#refresh());
    });
  }

  reload(): void {
    if (this.#request()[0] !== this.data?.source) this.data = undefined;
    this.#nextOverlays = 0;
    this.isBusy = true;
    void this.#run(...this.#request());
  }

  #refresh(): void {
    const awaitsModel = (connection.said!.status.process?.uptime_s ?? Infinity) < RESTORING_S && this.data?.traces.some((one) => one.lacksModel);
    const isOutdated = awaitsModel || isMoving(this.#request()[1]) || this.#version !== recorderVersion() || this.error;
    if (isOutdated && performance.now() >= this.#nextRefresh) void this.#run(...this.#request());
  }

  async #run(source: Source, view: View, pixels: number): Promise<void> {
    this.#controller?.abort();
    this.#version = recorderVersion();
    const { signal } = (this.#controller = new AbortController());
    const start = performance.now();
    let subject = "readings";
    let [error, rest] = ["", 0];
    this.#nextRefresh = Infinity;
    try {
      const data = await this.#loadReadings(source, view, pixels, signal);
      signal.throwIfAborted();
      this.data = data;
      rest = (data.traces.some(({ per }) => per) ? BARS_REST_FACTOR : REST_FACTOR) * (performance.now() - start);
      subject = "alerts";
      if (!data.sheets) {
        const alerts = await source.alerts(view.series, data.range, signal);
        signal.throwIfAborted();
        if (JSON.stringify(alerts) !== JSON.stringify(data.alerts)) this.data = { ...data, alerts };
        if (start >= this.#nextOverlays) await this.#loadOverlays(source, view, data.range, signal);
      }
    } catch (cause) {
      if (signal.aborted) return;
      error = `Cannot ${view.query ? "run the query" : `load the ${subject}`}: ${messageOf(cause)}`;
      // A query that failed is probably invalid, so it is rarely repeated.
      rest = REST_FACTOR * (performance.now() - start) + (view.query ? MINUTE : 0);
      // The previous view's readings must not pass for those of this one.
      if (this.isBusy && subject === "readings") this.data = undefined;
    }
    this.error = error;
    this.isBusy = false;
    this.#nextRefresh = performance.now() + rest;
  }

  async #loadReadings(source: Source, view: View, pixels: number, signal: AbortSignal): Promise<Data> {
    let range = resolveRange(view.range, source.axis);
    if (range && isMoving(view)) range = rounded(range, source, pixels);
    if (view.query !== undefined) return { source, ...(await loadAnswer(view.query, range, pixels, signal)) };
    range ??= rounded((await source.extent(view.series, signal)) ?? resolveRange("1h", source.axis)!, source, pixels);
    const step = source.axis.step(range, pixels);
    await source.naming?.load(view.series);
    const wanted = view.series.map((series) => ({ ...series, range, step, draw: view.draw, bars: barsFor(series, source.unit(series), view, range) }));
    const curves = await source.curves(wanted, signal);
    const traces = view.series.map((series, index) => {
      const old = this.data?.traces.find((trace) => idOf(trace.series) === idOf(series));
      // Thresholds and predictions refer to the readings.
      if (curves[index]!.per) return { series, unit: source.unit(series), ...curves[index]! };
      return {
        series,
        unit: source.unit(series),
        ...curves[index]!,
        limits: source.limits?.(series) ?? [],
        estimates: view.estimates ? old?.estimates : undefined,
        forecast: view.forecast ? old?.forecast : undefined,
      };
    });
    return { source, range, step, traces, alerts: this.data?.alerts ?? [] };
  }

  /** One request at a time, because the recorder runs only four queries at once. */
  async #loadOverlays(source: Source, view: View, range: Range, signal: AbortSignal) {
    for (const kind of ["estimates", "forecast"] as const) {
      for (const [index, series] of view[kind] ? view.series.entries() : []) {
        if (this.data!.traces[index]!.per) continue;
        const loading =
          kind === "forecast"
            ? source.forecast?.(series, signal)
            : source.estimates?.(series, range, signal);
        const overlay = await loading?.catch((cause: unknown) => ({
          points: [],
          note: `No ${kind}: ${messageOf(cause)}.`,
        }));
        signal.throwIfAborted();
        const traces = this.data!.traces.map((trace, i) =>
          i === index ? { ...trace, [kind]: overlay } : trace,
        );
        this.data = { ...this.data!, traces };
      }
    }
    this.#nextOverlays = performance.now() + MINUTE;
  }
}

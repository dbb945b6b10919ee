/* loader.svelte.ts: loads a view: the readings first, then alerts and predictions. */
import { concerns, idOf } from "./series";
import type { Alert, Bucket, Overlay, Range, Series, Source } from "./series";
import { aligned, HOUR, MINUTE, PRESETS, stepFor } from "./time";
import type { View } from "./view";

export interface Trace {
  series: Series;
  /** The position in the selection, which determines the colour. */
  index: number;
  unit: string;
  buckets: Bucket[];
  estimates?: Overlay | undefined;
  forecast?: Overlay | undefined;
}

export interface Data {
  source: Source;
  range: Range;
  step: number;
  traces: Trace[];
  alerts: Alert[];
}

/** Refreshes take at most a fifth of the time. */
const REST_FACTOR = 4;

export const messageOf = (error: unknown): string =>
  error instanceof Error ? error.message : String(error);

const overlaps = (alert: Alert, from: number, to: number | null): boolean =>
  alert.start_ms < (to ?? Infinity) && (alert.end_ms ?? Infinity) >= from;

/** Recorded alerts, and other faults that were found with the estimates; newest first. */
export function alertsOf({ alerts, traces, range }: Data): Alert[] {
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

async function resolve(source: Source, view: View, pixels: number, signal: AbortSignal) {
  if (typeof view.range !== "string") return view.range;
  const span = PRESETS.get(view.range)?.[1];
  const recent = { from: Date.now() - (span ?? HOUR), to: Date.now() };
  const range = span ? recent : ((await source.extent(view.series, signal)) ?? recent);
  return aligned(range, Math.min(stepFor(range, pixels), HOUR));
}

export class Loader {
  data = $state.raw<Data>();
  error = $state("");
  /** A new view is loading; refreshes do not count. */
  isBusy = $state(false);
  #request: [Source, View, number] | undefined;
  #controller: AbortController | undefined;
  #nextRefresh = 0;
  #nextOverlays = 0;

  show(source: Source, view: View, pixels: number): void {
    if (source !== this.data?.source) this.data = undefined;
    this.#request = [source, view, pixels];
    this.#nextOverlays = 0;
    this.isBusy = true;
    void this.#run(source, view, pixels);
  }

  /** Loads the same view again. Returns false if it is too early for that. */
  refresh(): boolean {
    if (!this.#request || performance.now() < this.#nextRefresh) return false;
    void this.#run(...this.#request);
    return true;
  }

  cancel(): void {
    this.#controller?.abort();
  }

  async #run(source: Source, view: View, pixels: number): Promise<void> {
    this.cancel();
    const { signal } = (this.#controller = new AbortController());
    const start = performance.now();
    let subject = "readings";
    let [error, rest] = ["", 0];
    this.#nextRefresh = Infinity;
    try {
      const range = await this.#loadReadings(source, view, pixels, signal);
      rest = REST_FACTOR * (performance.now() - start);
      subject = "alerts";
      const alerts = await source.alerts(view.series, range, signal);
      signal.throwIfAborted();
      if (JSON.stringify(alerts) !== JSON.stringify(this.data!.alerts)) {
        this.data = { ...this.data!, alerts };
      }
      if (start >= this.#nextOverlays) await this.#loadOverlays(source, view, range, signal);
    } catch (cause) {
      if (signal.aborted) return;
      error = `Cannot load the ${subject}: ${messageOf(cause)}`;
      rest = REST_FACTOR * (performance.now() - start);
      // The previous view's readings must not pass for those of this one.
      if (this.isBusy && subject === "readings") this.data = undefined;
    }
    this.error = error;
    this.isBusy = false;
    this.#nextRefresh = performance.now() + rest;
  }

  async #loadReadings(source: Source, view: View, pixels: number, signal: AbortSignal) {
    const range = await resolve(source, view, pixels, signal);
    const step = stepFor(range, pixels);
    const buckets = await source.buckets(view.series, range, step, signal);
    signal.throwIfAborted();
    const traces = view.series.map((series, index) => {
      const old = this.data?.traces.find((trace) => idOf(trace.series) === idOf(series));
      return {
        series,
        index,
        unit: source.unit(series),
        buckets: buckets[index]!,
        estimates: view.estimates ? old?.estimates : undefined,
        forecast: view.forecast ? old?.forecast : undefined,
      };
    });
    this.data = { source, range, step, traces, alerts: this.data?.alerts ?? [] };
    return range;
  }

  /** One request at a time, because the recorder runs only four queries at once. */
  async #loadOverlays(source: Source, view: View, range: Range, signal: AbortSignal) {
    for (const kind of ["estimates", "forecast"] as const) {
      for (const [index, series] of view[kind] ? view.series.entries() : []) {
        const loading =
          kind === "forecast"
            ? source.forecast?.(series, signal)
            : source.estimates?.(series, range, signal);
        const overlay = await loading?.catch((cause: unknown) => ({
          points: [],
          note: `No ${kind}: ${messageOf(cause)}.`,
        }));
        signal.throwIfAborted();
        const traces = this.data!.traces.map((trace) =>
          trace.index === index ? { ...trace, [kind]: overlay } : trace,
        );
        this.data = { ...this.data!, traces };
      }
    }
    this.#nextOverlays = performance.now() + MINUTE;
  }
}

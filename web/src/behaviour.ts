/* behaviour.ts: the recorder's model of how each series reports. */
import { request } from "./explore/influxql";
import { idOf, type Series } from "./explore/series";
import { splitSeries } from "./naming";

export interface Behaviour {
  /** null: too few rows. */
  reporting: "sampled" | "on_change" | null;
  kind: "measurement" | "counter" | "state";
  can_idle: boolean;
  interval_ms: number | null;
  /** A longer gap is an outage. null: none is. */
  hold_ms: number | null;
  seen_ms: number;
  is_overdue: boolean;
  /** Its entity has moved to the stream of another unit. */
  is_ended: boolean;
  /** By a setting. */
  is_kind_set: boolean;
}

interface Answer {
  now_ms: number;
  streams: { name: string; series: (Behaviour & { name: string })[] }[];
}

/** An answer is reused for this long per series, so a large site is asked less often. */
const REUSE_MS = 2;
const answers = new Map<string, { models: Map<string, Behaviour>; expires: number }>();
const latest = new Map<string, Behaviour>();
let clockOffset = 0;

/** By idOf; of one stream, or of all. */
export async function loadBehaviours(signal: AbortSignal, stream = ""): Promise<Map<string, Behaviour>> {
  const cached = answers.get(stream);
  if (cached && performance.now() < cached.expires) return cached.models;
  const { now_ms, streams } = await request<Answer>(`behaviour${stream && `?stream=${encodeURIComponent(stream)}`}`, { signal });
  const models = new Map<string, Behaviour>();
  for (const { name, series } of streams) {
    for (const model of series) {
      const [field, key] = splitSeries(model.name);
      for (const map of [models, latest]) map.set(idOf({ stream: stream || name, field, key }), model);
    }
  }
  clockOffset = now_ms - Date.now();
  answers.set(stream, { models, expires: performance.now() + REUSE_MS * models.size });
  return models;
}

/** As last loaded. */
export const behaviourOf = (series: Series): Behaviour | undefined => latest.get(idOf(series));

/** The browser's clock may differ. */
export const recorderNow = (): number => Date.now() + clockOffset;

/** Whether a value stands until the next one. That is assumed until the series proves to be sampled. */
export const isHeld = (model: Behaviour | undefined): boolean => model !== undefined && (model.reporting !== "sampled" || model.kind === "state");

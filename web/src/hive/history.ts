/* history.ts: the models that a recorder has kept, as a loss curve and as participation. */
import { numberAxis } from "../explore/axis";
import { request } from "../explore/influxql";
import type { Plotted } from "../explore/loader.svelte";
import { unique, type Bucket } from "../explore/series";

export interface Model {
  step: number;
  applied_steps: number;
  time: string;
  digest: string;
  contributors: number[];
  loss: number | null;
  /** null: unknown. */
  discarded: boolean | null;
}

const MODELS_MAX = 500;
const AXIS = { ...numberAxis("Applied steps", "steps"), label: (step: number) => `applied step ${step}` };

/** Oldest first. */
export async function loadHistory(signal: AbortSignal): Promise<Model[]> {
  return (await request<{ models: Model[] }>(`model/history?limit=${MODELS_MAX}`, { signal })).models;
}

/** Undefined if no model has a loss. */
export function lossCurve(models: Model[]): Plotted | undefined {
  const buckets = models.flatMap(({ applied_steps, loss }): Bucket[] =>
    loss === null ? [] : [[applied_steps, loss, loss, loss, 1]],
  );
  if (buckets.length === 0) return undefined;
  return {
    source: { axis: AXIS },
    range: { from: buckets[0]![0] - 0.5, to: buckets.at(-1)![0] + 0.5 },
    step: 1,
    traces: [{ series: { stream: "", field: "Loss", key: "" }, unit: "", buckets }],
    alerts: [],
  };
}

/** The positions of the models that list each member, least active member first. */
export function participation(models: Model[], members: number[]): { member: number; listed: number[] }[] {
  const sets = models.map(({ contributors }) => new Set(contributors));
  return unique([...members, ...models.flatMap(({ contributors }) => contributors)])
    .map((member) => ({ member, listed: [...sets.keys()].filter((i) => sets[i]!.has(member)) }))
    .sort((a, b) => a.listed.length - b.listed.length || a.member - b.member);
}

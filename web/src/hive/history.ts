/* history.ts: the models that a recorder has kept, as curves and as participation. */
import { numberAxis } from "../explore/axis";
import { request } from "../explore/influxql";
import type { Plotted } from "../explore/loader.svelte";
import { unique, type Bucket } from "../explore/series";

interface Report {
  loss: number | null;
  /** Absent, like `abstained` and `evaluation`, in release 0.6. */
  metrics?: Record<string, number>;
}

export interface Model extends Report {
  step: number;
  applied_steps: number;
  time: string;
  digest: string;
  contributors: number[];
  abstained?: number[];
  evaluation?: Report | null;
  /** null: unknown. */
  discarded: boolean | null;
}

const MODELS_MAX = 500;
const AXIS = { ...numberAxis("Applied steps", "steps"), label: (step: number) => `applied step ${step}` };

/** Oldest first. */
export async function loadHistory(signal: AbortSignal): Promise<Model[]> {
  return (await request<{ models: Model[] }>(`model/history?limit=${MODELS_MAX}`, { signal })).models;
}

export const KINDS = ["Training", "Evaluation"] as const;

/** The loss or a named metric. Its buckets are in the order of KINDS. */
export interface Figure {
  name: string;
  buckets: [Bucket[], Bucket[]];
}

/** In the order of their first appearance. A metric that is named `loss` stands in for a missing loss. */
export function figuresOf(models: Model[]): Figure[] {
  const figures = new Map<string, Figure>();
  for (const model of models) {
    for (const [kind, report] of [model, model.evaluation].entries()) {
      const values = new Map(Object.entries(report?.metrics ?? {}));
      const loss = report?.loss ?? values.get("loss");
      values.delete("loss");
      for (const [name, y] of loss === undefined ? values : [["loss", loss] as const, ...values]) {
        if (!figures.has(name)) figures.set(name, { name, buckets: [[], []] });
        figures.get(name)!.buckets[kind]!.push([model.applied_steps, y, y, y, 1]);
      }
    }
  }
  return [...figures.values()];
}

export function curveOf({ name, buckets }: Figure): Plotted {
  const steps = buckets.flat().map(([step]) => step);
  const traces = buckets.map((own, kind) => ({ series: { stream: "", field: `${KINDS[kind]} ${name}`, key: "" }, unit: "", buckets: own }));
  return {
    source: { axis: AXIS },
    range: { from: Math.min(...steps) - 0.5, to: Math.max(...steps) + 0.5 },
    step: 1,
    traces: traces.filter((trace) => trace.buckets.length > 0),
    alerts: [],
  };
}

/** The positions of the models that include each member, and in which it abstained; least active member first. */
export function participation(models: Model[], members: number[]): { member: number; listed: number[]; abstained: number[] }[] {
  const sets = models.map(({ contributors, abstained }) => [new Set(contributors), new Set(abstained)]);
  const positions = (member: number, kind: number) => [...sets.keys()].filter((i) => sets[i]![kind]!.has(member));
  return unique([...members, ...models.flatMap(({ contributors, abstained = [] }) => [...contributors, ...abstained])])
    .map((member) => ({ member, listed: positions(member, 0), abstained: positions(member, 1) }))
    .sort((a, b) => a.listed.length - b.listed.length || a.member - b.member);
}

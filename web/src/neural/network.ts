/* network.ts: the five stages of one prediction, as layers of nodes with links. */
import { quantity, type Field } from "../recording";
import type { Timeline } from "../replay/timeline";
import { change, decimal } from "../words";
import { LAST, NLMS, ONE, PREDICTORS, TREND, type Moment } from "./moment";

export const LAYERS = [
  { name: "Inputs", line: "recent changes" },
  { name: "Change predictors", line: "steps × weight" },
  { name: "Value predictors", line: "last value + changes" },
  { name: "Attention", line: "selects by recent error" },
  { name: "Output", line: "the selected prediction" },
] as const;

export interface Node {
  layer: number;
  /** The position in its layer: one of 10 in the first two layers, else one of 3. */
  slot: number;
  label: string;
  value: string;
  /** The strength of its signal, from 0 to 1. */
  level: number;
  isSelected?: boolean;
  /** The index in `Moment.taps`. */
  tap?: number;
}

export interface Link {
  from: Node;
  to: Node;
  /** From 0 to 1. A link without a signal carries no pulse. */
  level: number;
  isNegative: boolean;
}

/** Columns of unrounded floats have very many steps. */
const compact = (steps: number, places: number): string =>
  Math.abs(steps) < 1e4 ? decimal(steps, places) : steps.toExponential(1).replace("e+", "e");

export function graph(now: Moment, field: Field, timeline: Timeline): { nodes: Node[]; links: Link[] } {
  const nodes: Node[] = [];
  const links: Link[] = [];
  const add = (layer: number, slot: number, label: string, value: string, more?: Partial<Node>): Node => {
    nodes.push({ layer, slot, label, value: now.isPredicted ? value : "–", level: 0.3, ...more });
    return nodes.at(-1)!;
  };
  const link = (from: Node, to: Node, isNegative = false): void => {
    links.push({ from, to, level: now.isPredicted ? from.level : 0, isNegative });
  };
  const largest = Math.max(...now.taps.map(({ steps }) => Math.abs(steps)), 1);
  const level = (steps: number): number => Math.min(Math.abs(steps) / largest, 1);

  const output = add(4, 1, "Predicted", quantity(field, now.expected), { isSelected: now.isPredicted });
  const predictors = now.predictors.map(({ value, error, isSelected }, i) => {
    const predictor = add(2, i, PREDICTORS[i]!, quantity(field, value), { isSelected });
    const rejected = i === NLMS && !now.hasCredit ? "Not eligible" : "Not selected";
    const gate = add(3, i, isSelected ? "Selected" : rejected, `± ${compact(error, 1)} steps`, {
      isSelected,
      level: Number(isSelected),
    });
    link(predictor, gate);
    link(gate, output);
    return predictor;
  });

  link(add(0, 0, "Last", decimal(now.predictors[LAST]!.value, field.places)), predictors[LAST]!);
  const slope = now.predictors[TREND]!.steps;
  const trend = add(1, 1, `${compact(slope, 0)} × 1`, compact(slope, 2), { level: level(slope) });
  link(trend, predictors[TREND]!, slope < 0);
  now.taps.forEach(({ reading, steps, weight, change: difference }, tap) => {
    const time = reading === undefined ? "none" : timeline.short(reading);
    const input = add(0, tap + 2, time, change(difference, field.places), { tap, level: level(steps) });
    const product = (steps * weight) / ONE;
    const label = `${compact(steps, 0)} × ${decimal(weight / ONE, 2)}`;
    const term = add(1, tap + 2, label, compact(product, 2), { tap, level: level(product) });
    if (tap === 0) link(input, trend, steps < 0);
    link(input, term, steps < 0);
    link(term, predictors[NLMS]!, product < 0);
  });
  return { nodes, links };
}

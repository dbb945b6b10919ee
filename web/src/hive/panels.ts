/* panels.ts: what is shown over time, a value a step, the oldest first. */
import { count, decimal, exact } from "../words";
import { reach } from "./curve";
import { STEP, stepOf, type History } from "./history";
import type { Mark } from "./fleet";
import type { Total } from "./memory.svelte";
import { STATES, type State } from "./states";

export interface Panel {
  id: string;
  name: string;
  /** Its column name in the exported CSV file, if that is not `name`. */
  header?: string;
  note: string;
  /** NaN: not known. */
  values: number[];
  /** Of counts: each state from the bottom, above it how many are so. */
  parts?: [state: State, counts: number[]][];
  /** A scale from zero on, not from the least value. */
  isAmount: boolean;
  say: (value: number) => string;
}

export interface Recent {
  totals: Total[];
  time: number;
  /** Bytes to other nodes, else rows. */
  isSending: boolean;
  past: (id: string) => History | undefined;
}

const whole = (value: number): string => count(Math.round(value));
const CALM: State[] = ["calm", "heard", "new"];
/** Curves that are drawn: more than that nobody compares. */
const DRAWN = 60;

const SHORTEST = 12;

/** Steps that are shown, up to now. */
export function spanOf({ totals, time, past }: Recent, marks: Mark[]): number {
  const known = marks.map(({ id }) => past(id)).filter((one) => one?.hasValues);
  return Math.max(
    stepOf(time) - stepOf(totals[0]?.time ?? time),
    ...known.map((one) => reach(one!, time)),
    SHORTEST,
  );
}

export function summaries({ totals, time, isSending }: Recent, span: number): Panel[] {
  const end = stepOf(time);
  const series = (of: (one: Total, before: Total | undefined) => number | undefined): number[] => {
    const values = new Array<number>(span + 1).fill(NaN);
    totals.forEach((one, i) => {
      const at = span - end + stepOf(one.time);
      if (at >= 0) values[at] = of(one, totals[i - 1]) ?? NaN;
    });
    return values;
  };
  const odd = STATES.filter(
    (state) => !CALM.includes(state) && totals.some(({ states }) => states[state]),
  );
  const last = totals.at(-1);
  const panels: Panel[] = [
    {
      ...{ id: "odd", name: "Not calm", note: `of ${count(last?.all ?? 0)}` },
      ...{ isAmount: true, say: whole },
      values: series(({ states }) => odd.reduce((sum, state) => sum + (states[state] ?? 0), 0)),
      parts: odd.map((state) => [state, series(({ states }) => states[state] ?? 0)]),
    },
    {
      ...{ id: "sent", name: `${isSending ? "Bytes" : "Rows"} per second` },
      header: `${isSending ? "Bytes" : "Rows"} a second`,
      note: isSending ? "sent by this node" : "read by this recorder",
      ...{ isAmount: true, say: whole },
      // 0 again after a start
      values: series(
        (one, before) =>
          before && (Math.max(one.sent - before.sent, 0) * 1000) / (one.time - before.time),
      ),
    },
  ];
  if (totals.some(({ same }) => same !== undefined)) {
    panels.push({
      ...{ id: "same", name: "Nodes that agree", note: "bit-identical global model" },
      ...{ isAmount: true, say: whole, values: series(({ same }) => same) },
    });
  }
  if (totals.some(({ lost }) => lost !== undefined)) {
    panels.push({
      ...{ id: "lost", name: "Messages lost", note: "percent, on links to peers" },
      ...{ isAmount: true, say: (value) => decimal(value, 1) },
      values: series(({ lost }) => lost && 100 * lost),
    });
  }
  return panels;
}

export function readings({ time, past }: Recent, marks: Mark[], span: number): Panel[] {
  const end = stepOf(time);
  return marks
    .filter(({ value }) => value !== undefined)
    .slice(0, DRAWN)
    .map(({ id, name, column }) => ({
      ...{ id, name, note: column ? `last ${column}` : "last reading" },
      ...{ isAmount: false, say: exact },
      values: Array.from({ length: span + 1 }, (_, i) => past(id)?.value(end - span + i) ?? NaN),
    }));
}

/** The last value up to a step: what was so until the next one came. */
export function valueAt({ values }: Panel, at: number): number {
  for (let i = at; i >= 0; i--) if (!Number.isNaN(values[i]!)) return values[i]!;
  return NaN;
}

/** Round numbers below and above all values. */
export function scale({ values, isAmount }: Panel): [low: number, high: number] {
  const known = values.filter((value) => !Number.isNaN(value));
  const most = Math.max(...known, isAmount ? 2 : -Infinity);
  const least = isAmount ? 0 : Math.min(...known);
  if (!Number.isFinite(most - least)) return [0, 1];
  const range = most - least || Math.abs(most) || 1;
  const unit = 10 ** Math.floor(Math.log10(range));
  const step = [0.2, 0.25, 0.5, 1, 2, 2.5].map((one) => one * unit).find((one) => range / one <= 4)!;
  // An even number of steps has a round middle.
  const low = Math.floor(least / step) * step;
  const steps = Math.max(Math.ceil((most - low) / step - 1e-9), 1);
  return [low, low + (steps + (steps % 2)) * step];
}

/** As a table: what was at each step, the newest first. */
export function rows(panels: Panel[], time: number, span: number): [time: number, texts: string[]][] {
  return Array.from({ length: span + 1 }, (_, i): [number, string[]] => [
    (stepOf(time) - i) * STEP,
    panels.map((panel) => {
      const value = valueAt(panel, span - i);
      return Number.isNaN(value) ? "" : panel.say(value);
    }),
  ]);
}

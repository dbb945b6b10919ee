/* panels.ts: assigns series to charts, and to the entries of the legend. */
import { labelOf } from "../naming";
import type { Trace } from "./loader.svelte";
import { groupBy, unique, type Series } from "./series";
import type { View } from "./view";

export interface Line extends Trace {
  label: string;
  entry: string;
  /** The position of the entry, which determines the colour. */
  index: number;
}

export interface Panel {
  /** Identifies the chart in the URL. */
  name: string;
  title: string;
  lines: Line[];
}

/** Where devices are compared in several fields, each has one entry and so one colour. */
export function legendOf(all: Series[], view: View) {
  const varies = (part: keyof Series) => all.some((one) => one[part] !== all[0]![part]);
  const labelIn = (one: Series) => (varies("stream") ? `${one.stream}:` : "") + labelOf(one);
  const isByDevice = varies("key") && varies("field") && !view.units && !view.split;
  const own = all.map((one) => labelIn(isByDevice && one.key ? { ...one, field: "" } : one));
  const entries = unique(own);
  return { entries, looks: own.map((entry, i) => ({ label: labelIn(all[i]!), entry, index: entries.indexOf(entry) })) };
}

function titleOf(lines: Line[]): string {
  const { series, unit, label } = lines[0]!;
  const title = lines.length === 1 ? label : unique(lines.map((line) => line.series.field)).join(", ");
  return !unit || /[)\]]$/.test(series.field) ? title : `${title} (${unit})`;
}

export function arrange(traces: Trace[], view: View) {
  const { entries, looks } = legendOf(traces.map(({ series }) => series), view);
  const only = view.only.filter((entry) => entries.includes(entry));
  const lines = traces
    .map((trace, i): Line => ({ ...trace, ...looks[i]! }))
    .filter(({ entry }) => only.length === 0 || only.includes(entry));
  const groups = groupBy(lines, ({ series, unit, label }) => (view.split ? label : view.units ? unit : series.field));
  const panels = groups.map(([name, own]): Panel => ({ name, title: titleOf(own), lines: own }));
  return { entries, only, lines, panels };
}

/* panels.ts: assigns series to charts, and to the entries of the legend. */
import { labelOf } from "../naming";
import { kindLabel } from "./appearance";
import type { Plotted, Trace } from "./loader.svelte";
import { groupBy, unique, type Limit, type Naming, type Series } from "./series";
import type { View } from "./view";

export interface Line extends Trace {
  /** For display. The next two identify the series and its entry in the URL, whatever their names. */
  title: string;
  label: string;
  entry: string;
  /** The position of the entry, which determines the colour. */
  index: number;
}

export interface Panel {
  /** Identifies the chart in the URL. Charts that differ only in their unit share a `family`. */
  name: string;
  family: string;
  title: string;
  lines: Line[];
}

/** Where devices are compared in several fields, each has one entry and so one colour. */
export function legendOf(all: Series[], view: View, naming?: Naming) {
  const varies = (part: keyof Series) => all.some((one) => one[part] !== all[0]![part]);
  const labelIn = (one: Series) => (varies("stream") ? `${one.stream}:` : "") + labelOf(one);
  const titlesOf = (subjects: Series[]): Map<string, string> => {
    const names = new Map(subjects.map((one) => [labelIn(one), naming?.of(one).name ?? labelIn(one)]));
    const isShared = (name: string) => [...names.values()].filter((other) => other === name).length > 1;
    return new Map([...names].map(([label, name]) => [label, isShared(name) ? `${name} (${label})` : name]));
  };
  const isByDevice = varies("key") && varies("field") && !view.units && !view.split;
  const subjects = all.map((one) => (isByDevice && one.key ? { ...one, field: "" } : one));
  const [titles, entries] = [titlesOf(all), titlesOf(subjects)];
  const looks = all.map((one, i) => {
    const [label, entry] = [labelIn(one), labelIn(subjects[i]!)];
    return { title: titles.get(label)!, label, entry, index: [...entries.keys()].indexOf(entry) };
  });
  return { entries, looks };
}

function titleOf(lines: Line[], naming: Naming | undefined): string {
  const { unit, states, title: own } = lines[0]!;
  const quantities = lines.map(({ series, title }) => {
    const { field = series.field, deviceClass = "" } = naming?.of(series) ?? {};
    return field || kindLabel(deviceClass) || (unit ? "" : title);
  });
  const title = lines.length === 1 ? own : states ? "States" : unique(quantities).filter(Boolean).join(", ");
  return !unit || states || [`(${unit})`, `[${unit}]`].some((end) => title.endsWith(end)) ? title : title ? `${title} (${unit})` : unit;
}

/** The thresholds of a chart, the highest first. The name of a rule shows if it checks only some of the lines. */
export function limitsOf(lines: Line[]): Limit[] {
  const all = lines.flatMap(({ limits = [], states, title }) => (states ? [] : limits.map((limit) => ({ ...limit, title }))));
  const limits = groupBy(all, ({ rule }) => rule).map(([rule, same]) => {
    const scope = same.length === 1 ? same[0]!.title : `${same.length} of ${lines.length} series`;
    return { ...same[0]!, rule: same.length < lines.length ? `${rule} (${scope})` : rule };
  });
  return limits.sort((a, b) => b.value - a.value);
}

export function arrange({ traces, source, sheets }: Plotted, view: View) {
  const naming = sheets ? undefined : source.naming;
  const shown = sheets && view.table ? [] : traces;
  const { entries, looks } = legendOf(shown.map(({ series }) => series), view, naming);
  const only = view.only.filter((entry) => entries.has(entry));
  const all = shown.map((trace, i): Line => ({ ...trace, ...looks[i]! }));
  const lines = all.filter(({ entry }) => only.length === 0 || only.includes(entry));
  const familyOf = ({ series, unit, label, states, per }: Line) =>
    (view.split ? label : states ? ":states" : view.units ? unit : series.field) + (per ? `/${per}` : "");
  // The field `value` names no quantity; its stream does.
  const scaleOf = ({ series, unit, states }: Line) => (states || view.units ? "" : unit || (series.field === "value" ? series.stream : ""));
  const panels = groupBy(lines, familyOf).flatMap(([family, related]) =>
    groupBy(related, scaleOf).map(([scale, own], _, { length }): Panel => ({
      name: length > 1 ? `${family}.${scale}` : family,
      family,
      title: titleOf(own, naming),
      lines: own,
    })),
  );
  const legend = [...entries].map(([entry, title]) => ({ entry, title, hasLine: all.some((one) => one.entry === entry && !one.states) }));
  return { legend, only, lines, panels };
}

export const scaleIn = ({ scales }: View, { name, family }: Panel): string => scales.get(name) ?? scales.get(family) ?? "";

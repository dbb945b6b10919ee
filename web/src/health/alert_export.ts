/* alert_export.ts: the alerts of a period as the rows of a spreadsheet. */
import { recorderNow } from "../behaviour";
import { display } from "../display.svelte";
import { splitSeries } from "../naming";
import type { Alert, AlertHistory, Alerts, Incident, PastAlert } from "../recorder";
import { timeCells, timeHeadings, type Cell } from "../spreadsheet";
import { exact, some } from "../words";
import { access } from "../writer.svelte";
import { timestamp } from "../zone.svelte";
import { fromAlert, groupProblems, withDatabase, type Problem } from "./alerts";
import { alertLabel } from "./tables";

/** In ms. The end is exclusive. */
interface Period {
  from: number;
  to: number;
}

const SCOPE =
  "Alerts that overlap the period are listed in full. A rule covers only the time since it was added, and retention also deletes alerts. " +
  "Restarts and short stops of the recorder are not listed, nor any stop while it had neither rules nor notification targets.";

function alertOf({ stream = "", series, node, no_readings, acknowledged_ms, acknowledged_by, silenced_by, ...rest }: PastAlert): Alert {
  return {
    ...rest,
    stream,
    series: series ?? null,
    // That of the recorder's own alert identifies the recorder.
    node: node === undefined || rest.kind === "unprotected" ? null : Number(node),
    no_readings: no_readings !== undefined,
    acknowledged_ms: acknowledged_ms || null,
    acknowledged_by: acknowledged_by || null,
    silenced_by: silenced_by || null,
  };
}

function incidentOf(row: PastAlert): Incident {
  const split = (list?: string): string[] => (list ? list.split("\t") : []);
  return { ...alertOf(row), device: row.series ?? null, columns: split(row.columns), kinds: split(row.kinds), is_late: row.is_late ?? false };
}

/** Adds the history to the active and recent alerts, which must be the newer answer. */
export function withHistory(recent: Alerts, { rows, complete_from_ms, is_complete }: AlertHistory): Alerts {
  const stored = new Set(rows.map(({ id }) => id));
  const listed = new Set(recent.incidents?.map(({ id }) => id));
  return {
    ...recent,
    alerts: [...rows.filter(({ kind }) => kind !== "incident").map(alertOf), ...recent.alerts.filter(({ id = "", end_ms }) => end_ms === null || !stored.has(id))],
    // An incident can continue after its end.
    incidents: [...rows.filter(({ kind, id }) => kind === "incident" && !listed.has(id)).map(incidentOf), ...(recent.incidents ?? [])],
    complete_from_ms: Math.min(recent.complete_from_ms ?? recorderNow(), complete_from_ms ?? Infinity),
    writes: recent.writes && is_complete,
  };
}

/** As Health lists them, but with each device of a common outage. */
function listProblems({ alerts, incidents }: Alerts): Problem[] {
  const ungrouped = <Item>(item: Item): Item => ({ ...item, is_grouped: false });
  return groupProblems(alerts.map(ungrouped).map(fromAlert), incidents?.map(ungrouped)).sort((a, b) => a.start! - b.start!);
}

/** Nodes, connections and the recorder's own checks have none. */
function seriesOf({ noun, node, stream, series = "", worstField }: Problem) {
  const [field, key] = splitSeries(series);
  const isRecorded = node === undefined && noun !== "connection" && noun !== "recorder check";
  return isRecorded ? { stream, key, field: worstField ?? field } : undefined;
}

function toCells(problem: Problem, now: number): Cell[] {
  const { start, end, worst, otherWorst, text } = problem;
  const series = seriesOf(problem);
  const names = series && display.of(series);
  return [
    ...timeCells(start),
    ...timeCells(end),
    Math.round(Math.max((end ?? now) - start!, 0) / 600) / 100,
    end === undefined ? "yes" : "no",
    names ? withDatabase(names.device, series) : problem.subject,
    series && display.of({ ...series, field: "" }).group,
    names?.field,
    alertLabel(problem),
    worst,
    series?.field && names?.unit,
    problem.rule,
    otherWorst === undefined ? text : `${text}; it also reached ${exact(otherWorst)}`,
    ...timeCells(problem.acknowledged),
    problem.acknowledgedBy,
    problem.silencedBy,
  ];
}

/** Why alerts of the period may be missing. */
function findWarnings({ complete_from_ms: complete, dropped, writes }: Alerts, { from }: Period): string[] {
  return [
    complete !== undefined && complete > from && `Alerts before ${timestamp(complete)} may be missing: the recorder has discarded them, or was not yet in use.`,
    dropped > 0 && `${some(dropped, "change")} of alerts could not be saved.`,
    !writes && "The recorder cannot save or read its history of alerts at present.",
  ].filter((one) => one !== false);
}

export async function tabulateAlerts(answer: Alerts, period: Period): Promise<{ rows: Cell[][]; count: number; warnings: string[] }> {
  // The texts of alerts contain names, so they are built again once those are known.
  const all = [...answer.alerts.map(fromAlert), ...listProblems(answer)];
  await display.require(all.flatMap((one) => seriesOf(one) ?? []));
  const problems = listProblems(answer).filter(({ start, end = Infinity }) => start! < period.to && end >= period.from);
  const warnings = findWarnings(answer, period);
  const now = recorderNow();
  const rows = [
    [
      ...["Start", "End"].flatMap(timeHeadings),
      ...["Duration (min)", "Still active", "Device", "Group", "Field", "Alert", "Worst value", "Unit", "Rule", "Reason"],
      ...timeHeadings("Acknowledged"),
      ...["Acknowledged by", "Silenced by"],
    ],
    // They precede the alerts, so that nobody overlooks them.
    ...warnings.map((text) => [`Incomplete record. ${text}`]),
    ...problems.map((one) => toCells(one, now)),
    [],
    [`${some(problems.length, "alert")} from ${timestamp(period.from)} to ${timestamp(Math.min(period.to, now))}, exported ${timestamp(now)}.`],
    ...(answer.complete_from_ms === undefined ? [] : [[`The record is complete from ${timestamp(answer.complete_from_ms)}.`]]),
    [SCOPE],
    ...(access.readsAll ? [] : [["The token is limited, so other streams, recording gaps and the recorder's own alerts are not listed."]]),
  ];
  return { rows: rows.map((cells) => rows[0]!.map((_, i) => cells[i])), count: problems.length, warnings };
}

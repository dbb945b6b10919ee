/* alerts.ts: the recorder's stored alerts, and those that follow from its status. */
import { display } from "../display.svelte";
import { exploreLink } from "../explore/link";
import { nameLabel, SHORTENED, splitSeries, withLabels } from "../naming";
import type { Alert, Incident, Said, Standing } from "../recorder";
import { rank, stateOf, STATES, type State } from "../states";
import { count, some } from "../words";
import { withZone } from "../zone.svelte";
import { groupBy } from "./group";

/** What users have done about a stored alert. Times are in ms. */
export interface Handling {
  id?: string | undefined;
  acknowledged?: number | undefined;
  silencedUntil?: number | undefined;
  /** The names of tokens. The second stays when the silence has ended. */
  acknowledgedBy?: string | undefined;
  silencedBy?: string | undefined;
  /** The id of the silence. A planned one covers other alerts too, so only its own row offers to end it. */
  silence?: string | undefined;
}

/** `subject` and `text` are ready for display. */
export interface Problem extends Handling {
  state: State;
  noun: "sensor" | "device" | "stream" | "node" | "connection" | "recorder check";
  subject: string;
  /** Or swarm. */
  stream: string;
  text: string;
  /** Of a stored alert. */
  series?: string;
  isGrouped?: boolean | undefined;
  rule?: string | undefined;
  node?: number | undefined;
  href?: string | undefined;
  start?: number | undefined;
  end?: number | undefined;
  worst?: number | undefined;
  /** Of an incident: the extreme on the other side, and the field of both. */
  otherWorst?: number | undefined;
  worstField?: string | undefined;
}

/** A shortened name identifies no series, so its link opens the stream. */
export function seriesLink(stream: string, name: string, when?: Parameters<typeof exploreLink>[1]): string {
  const [field, key] = splitSeries(SHORTENED.test(name) ? "" : name);
  return exploreLink({ stream, field, key }, when);
}

const byUrgency = (a: Problem, b: Problem): number => rank(a.state) - rank(b.state) || (a.start ?? 0) - (b.start ?? 0);

export const nodeLink = (serial: number): string => `#hive?mark=node+${serial}`;

/** The subjects of the recorder's own failures, which have no chart. */
const SERVICES: Record<string, string> = { "broker-lost": "MQTT broker", "forward-failed": "Forwarding", stalled: "Training" };

/** By the cause of an `unprotected` alert, up to its colon. A name may follow. */
const CAUSES: Record<string, string> = {
  "clear-text": "Credentials",
  disk: "Disk space",
  gap: "Recording",
  heartbeat: "Heartbeat",
  limit: "Limit",
  reload: "Configuration",
  rule: "Rule",
  secret: "Secret in",
  target: "Notifications to",
  "token-file": "Token files",
  tokens: "Tokens",
  uplink: "Radio sensors",
};

function namesOf(stream: string, series: string) {
  const [field, key] = splitSeries(series);
  return display.of({ stream, field, key });
}

/** Two installations of Home Assistant can have equal entities. The recorder adds the database only to other names. */
export function withDatabase(name: string, { stream, key }: { stream: string; key: string }): string {
  const [, database] = /@([^@]+)@[^@]*$/.exec(stream) ?? [];
  return database && display.of({ stream, key, field: "" }).isEntity ? `${name} (${database})` : name;
}

export function subjectOf({ kind, stream, series, node }: Pick<Alert, "kind" | "stream" | "series" | "node">): string {
  if (kind === "unprotected") return (series ?? "").replace(/^(rule:[^:]*):.*/s, "$1").replace(/^([^:]*):?/, (_, cause: string) => `${CAUSES[cause] ?? cause} `).trim();
  if (node !== null) return `Node ${node}${series ? `: ${nameLabel(series)}` : ""}`;
  return SERVICES[kind] ?? withDatabase(namesOf(stream, series ?? "").name, { stream, key: splitSeries(series ?? "")[1] });
}

/** Replaces each FIELD{KEY} in a reason by its display name. */
const withNames = (stream: string, text: string): string =>
  withLabels(text.replace(/[^\s{(]*\{[^{}=]+=[^{}]*\}/g, (series) => namesOf(stream, series).name));

export function fromAlert(alert: Alert): Problem {
  const { stream, series, node, id, rule } = alert;
  const period = { start: alert.start_ms, end: alert.end_ms ?? undefined };
  const common = {
    ...period,
    id,
    rule,
    stream,
    state: stateOf(alert.no_readings ? "unread" : alert.kind),
    subject: subjectOf(alert),
    series: series ?? "",
    worst: alert.worst ?? undefined,
    isGrouped: alert.is_grouped,
    // A warning about a rule quotes its selector, which is no series.
    text: withZone(alert.kind === "unprotected" && series?.startsWith("rule:") ? withLabels(alert.text) : withNames(stream, alert.text)),
    acknowledged: alert.acknowledged_ms ?? undefined,
    silencedUntil: alert.silenced_until_ms ?? undefined,
    acknowledgedBy: alert.acknowledged_by ?? undefined,
    silencedBy: alert.silenced_by ?? undefined,
    silence: alert.is_silence_planned ? undefined : (alert.silence ?? undefined),
  };
  // Its stream is no recorded one, even if one has the same name.
  if (alert.kind === "unprotected") return { ...common, stream: "", noun: "recorder check" };
  if (SERVICES[alert.kind]) return { ...common, noun: "connection" };
  if (node !== null) return { ...common, noun: series ? "sensor" : "node", node, href: nodeLink(node) };
  const noun = series === null ? "stream" : splitSeries(series)[0] ? "sensor" : "device";
  return { ...common, noun, href: seriesLink(stream, series ?? "", period) };
}

export function fromIncident({ device, columns, kinds, is_alarm, is_late, text, other_worst, worst_column, ...rest }: Incident): Problem {
  const kind = is_alarm ? "alarm" : (STATES.find((state) => state !== "storm" && kinds.includes(state)) ?? "storm");
  const column = columns.length === 1 && text.startsWith(`${columns[0]}: `) ? columns[0]! : "";
  const notes = [
    column ? text.slice(column.length + 2) : text,
    columns.length > 1 && `affects ${columns.join(", ")}`,
    is_late && "from late rows, so no notification was sent",
  ];
  const problem = fromAlert({ ...rest, kind, series: column + (device ?? "") || null, text: notes.filter(Boolean).join("; ") });
  return { ...problem, otherWorst: other_worst ?? undefined, worstField: worst_column ?? undefined };
}

/** Replaces findings by their incidents, and omits those that were too weak for one. */
export function groupProblems(problems: Problem[], incidents: Incident[] | undefined): Problem[] {
  if (!incidents) return problems;
  const byDevice = groupBy(incidents, ({ stream, node, device }) => `${stream}\n${node ?? ""}\n${device ?? ""}`);
  const isShown = ({ state, stream, node, series, start = 0, end }: Problem): boolean => {
    if (series === undefined) return true;
    if (state === "alarm" || state === "anomaly" || state === "storm" || (state === "still" && end !== undefined)) return false;
    const [field] = splitSeries(series);
    return !byDevice.get(`${stream}\n${node ?? ""}\n${series.slice(field.length)}`)?.some(
      ({ kinds, columns, start_ms, end_ms }) =>
        kinds.includes(state) && (!field || columns.includes(field)) && start <= (end_ms ?? Infinity) && (end ?? Infinity) >= start_ms,
    );
  };
  return [...incidents.map(fromIncident), ...problems.filter(isShown)].filter(({ isGrouped }) => !isGrouped).sort(byUrgency);
}

export function describeStanding({ points, trusted, invalid_proofs }: Standing): string {
  const reason = invalid_proofs ? `; signed ${some(invalid_proofs, "invalid proof")}` : trusted ? "" : "; sent harmful updates";
  return `${trusted ? "trusted" : "distrusted"}, score ${Math.round(100 * points)} %${reason}`;
}

function nodeProblems({ status: { node, neighbourhood }, reputation, members = [] }: Said): Problem[] {
  const found: Problem[] = [];
  const add = (stream: string, serial: number, state: State, text: string, start?: number): void => {
    const subject = `Node ${serial}`;
    found.push({ state, noun: "node", subject, stream, text, start, node: serial, href: nodeLink(serial) });
  };
  for (const own of [node, neighbourhood]) {
    if (own?.trouble) add(own.swarm, own.serial, "trouble", own.trouble);
  }
  if (!node) return found;
  for (const standing of reputation) {
    if (!standing.trusted) add(standing.swarm, standing.author, "distrusted", describeStanding(standing));
  }
  for (const { serial, is_silent, is_overdue, regime, healed_by, trouble, since } of members) {
    if (is_silent || is_overdue) {
      add(node.swarm, serial, "overdue", "no response; check the node and its network connection", since);
      continue;
    }
    if (trouble && serial !== node.serial) add(node.swarm, serial, "trouble", trouble);
    if (regime === "storm" && healed_by === null) {
      add(node.swarm, serial, "storm", "readings changed unusually, and its predictor has not recovered", since);
    }
  }
  return found;
}

/** Covers faults that began before the recorder stored alerts. */
function neighbourProblems({ status: { neighbourhood }, alerts }: Said): Problem[] {
  const stream = neighbourhood?.swarm ?? "";
  return (neighbourhood?.places ?? []).flatMap(({ place, column, state, since_s }) => {
    const isStored = alerts.some(
      (one) => one.stream === stream && one.node === place && one.kind === state && one.series === null,
    );
    if (state === "new" || state === "healthy" || isStored) return [];
    const text = "found by comparison with its neighbours";
    return fromAlert({ kind: state, stream, series: column, node: place, start_ms: 1000 * since_s, end_ms: null, text });
  });
}

function linkProblems({ status: { streams, notifications }, alerts, alertsNote }: Said): Problem[] {
  const found: Problem[] = [];
  for (const { name: stream, uplinks } of streams) {
    for (const { name, frames_waiting } of uplinks?.devices ?? []) {
      if (frames_waiting === 0) continue;
      const text = `${some(frames_waiting, "frame")} cannot be decoded; add the schema of the device to the recorder`;
      found.push({ state: "undecoded", noun: "device", subject: name, stream, text });
    }
  }
  const delivery = { state: "unreachable", noun: "connection", stream: "" } as const;
  for (const { name, type, is_failing, problem, failing_since } of notifications?.targets ?? []) {
    const start = failing_since ? 1000 * failing_since : undefined;
    // Once a failure has lasted, the recorder stores one alert for it, which all recipients of e-mail can share.
    const isOwn = (cause: string): boolean => cause === `target:${name}` || (type === "email" && /^target:email(-\d+)?$/.test(cause));
    const isStored = alerts.some(({ kind, series }) => kind === "unprotected" && isOwn(series ?? ""));
    if (is_failing && !isStored) found.push({ ...delivery, subject: `Notifications to ${name}`, text: problem ?? "delivery fails", start });
  }
  if (notifications?.is_saved === false) {
    found.push({ ...delivery, subject: "Notification queue", text: "cannot be saved; check the free space and permissions of the state directory" });
  }
  if (alertsNote) {
    found.push({ state: "trouble", noun: "node", subject: "This recorder", stream: "Alerts", text: alertsNote });
  }
  return found;
}

/** The live check and the hourly one can both find an outage. Keeps the one alert that covers the most. */
function withoutRepeatedOutages(problems: Problem[]): Problem[] {
  const isOutage = ({ state, node }: Problem) => (state === "silent" || state === "missing") && node === undefined;
  const id = (stream: string, series = "") => `${stream}\n${series}`;
  const outages = new Map<string, Problem>();
  for (const one of problems.filter(isOutage)) {
    if (!outages.has(id(one.stream, one.series))) outages.set(id(one.stream, one.series), one);
  }
  const isCovered = ({ noun, stream, series = "" }: Problem) => noun === "sensor" && outages.has(id(stream, `{${splitSeries(series)[1]}}`));
  return problems.filter((one) => !isOutage(one) || (outages.get(id(one.stream, one.series)) === one && !isCovered(one)));
}

/** Display names alone are not unique. */
const subjectId = ({ stream, subject, series }: Problem): string => [stream, subject, series].join("\n");

/** The worst first, then the oldest. */
export function activeProblems(said: Said): Problem[] {
  const all = [
    ...nodeProblems(said),
    ...neighbourProblems(said),
    ...linkProblems(said),
    ...said.alerts.map(fromAlert),
    // No finding stays active with an alarm.
    ...(said.incidents ?? []).filter(({ is_alarm }) => is_alarm).map(fromIncident),
  ];
  const unique = new Map(all.map((one) => [[one.state, subjectId(one), one.rule].join("\n"), one]));
  return withoutRepeatedOutages([...unique.values()].sort(byUrgency));
}

/** The alerts that every page counts. */
export const activeAlerts = (said: Said): Problem[] => groupProblems(activeProblems(said), said.incidents);
/** Every device of a common outage is offline, although they have one alert together. */
export const groupedOutages = (said: Said): Problem[] => activeProblems(said).filter(({ isGrouped }) => isGrouped);
export const alertCount = ({ length }: Problem[]): string => (length > 0 ? some(length, "active alert") : "No active alerts");
export const isHandled = ({ acknowledged, silencedUntil }: Problem): boolean => (acknowledged ?? silencedUntil) !== undefined;

/** " by night". The marks of release 0.7 have no name. */
export const byToken = (name: string | undefined): string => (name ? ` by ${name}` : "");

/** Without the value at which a rule fired, which would seem to contradict the current one. */
export const briefReason = ({ text }: Problem): string => text.replace(/ \(value .*\)$/, "");

/** ["1 acknowledged", "2 silenced"] */
export function handledCounts(alerts: Problem[]): string[] {
  const lists = { acknowledged: alerts.filter((one) => one.acknowledged), silenced: alerts.filter((one) => one.silencedUntil) };
  return Object.entries(lists).flatMap(([word, { length }]) => (length > 0 ? `${count(length)} ${word}` : []));
}

/** The address, swarm or stream, unless that is only the unit or ID of an entity. */
export function originOf({ noun, stream, subject, series }: Problem): string {
  if (noun === "recorder check") return "";
  if (noun === "connection") return series || stream;
  return subject === stream || (series !== undefined && namesOf(stream, series).isEntity) ? "" : stream;
}

/** "2 sensors, 1 node" */
export function affected(problems: Problem[]): string {
  return [...groupBy(problems, ({ noun }) => noun)]
    .map(([noun, own]) => some(new Set(own.map(subjectId)).size, noun))
    .join(", ");
}

/* alerts.ts: the recorder's stored alerts, and those that follow from its status. */
import { exploreLink } from "../explore/link";
import { nameLabel, SHORTENED, splitSeries, withLabels } from "../naming";
import type { Alert, Incident, Said, Standing } from "../recorder";
import { rank, stateOf, STATES, type State } from "../states";
import { some } from "../words";
import { withZone } from "../zone.svelte";
import { groupBy } from "./group";

/** What users have done about a stored alert. Times are in ms. */
export interface Handling {
  id?: string | undefined;
  acknowledged?: number | undefined;
  silencedUntil?: number | undefined;
  /** The id of the silence. */
  silence?: string | undefined;
}

/** `subject` and `text` are ready for display. */
export interface Problem extends Handling {
  state: State;
  noun: "sensor" | "device" | "stream" | "node" | "connection";
  subject: string;
  /** Or swarm. */
  stream: string;
  text: string;
  /** Of a stored alert. */
  series?: string;
  rule?: string | undefined;
  node?: number | undefined;
  href?: string | undefined;
  start?: number | undefined;
  end?: number | undefined;
}

/** A shortened name identifies no series, so its link opens the stream. */
export function seriesLink(stream: string, name: string, when?: Parameters<typeof exploreLink>[1]): string {
  const [field, key] = splitSeries(SHORTENED.test(name) ? "" : name);
  return exploreLink({ stream, field, key }, when);
}

const byUrgency = (a: Problem, b: Problem): number => rank(a.state) - rank(b.state) || (a.start ?? 0) - (b.start ?? 0);

export const nodeLink = (serial: number): string => `#hive?mark=node+${serial}`;

export function subjectOf({ stream, series, node }: Pick<Alert, "stream" | "series" | "node">): string {
  return [node !== null && `Node ${node}`, series && nameLabel(series)].filter(Boolean).join(": ") || stream;
}

export function fromAlert(alert: Alert): Problem {
  const { stream, series, node, id, rule } = alert;
  const period = { start: alert.start_ms, end: alert.end_ms ?? undefined };
  const common = {
    ...period,
    id,
    rule,
    stream,
    state: stateOf(alert.kind),
    subject: subjectOf(alert),
    series: series ?? "",
    text: withZone(withLabels(alert.text)),
    acknowledged: alert.acknowledged_ms ?? undefined,
    silencedUntil: alert.silenced_until_ms ?? undefined,
    silence: alert.silence ?? undefined,
  };
  if (node !== null) return { ...common, noun: series ? "sensor" : "node", node, href: nodeLink(node) };
  const noun = series === null ? "stream" : splitSeries(series)[0] ? "sensor" : "device";
  return { ...common, noun, href: seriesLink(stream, series ?? "", period) };
}

function fromIncident({ device, columns, kinds, is_late, text, ...rest }: Incident): Problem {
  const kind = STATES.find((state) => state !== "storm" && kinds.includes(state)) ?? "storm";
  const column = columns.length === 1 && text.startsWith(`${columns[0]}: `) ? columns[0]! : "";
  const notes = [
    column ? text.slice(column.length + 2) : text,
    columns.length > 1 && `affects ${columns.join(", ")}`,
    is_late && "from late rows, so no notification was sent",
  ];
  return fromAlert({ ...rest, kind, series: column + (device ?? "") || null, text: notes.filter(Boolean).join("; ") });
}

/** Replaces findings by their incidents, and omits those that were too weak for one. */
export function groupProblems(problems: Problem[], incidents: Incident[] | undefined): Problem[] {
  if (!incidents) return problems;
  const byDevice = groupBy(incidents, ({ stream, node, device }) => `${stream}\n${node ?? ""}\n${device ?? ""}`);
  const isShown = ({ state, stream, node, series, start = 0, end }: Problem): boolean => {
    if (series === undefined) return true;
    if (state === "anomaly" || state === "storm" || (state === "still" && end !== undefined)) return false;
    const [field] = splitSeries(series);
    return !byDevice.get(`${stream}\n${node ?? ""}\n${series.slice(field.length)}`)?.some(
      ({ kinds, columns, start_ms, end_ms }) =>
        kinds.includes(state) && (!field || columns.includes(field)) && start <= (end_ms ?? Infinity) && (end ?? Infinity) >= start_ms,
    );
  };
  return [...incidents.map(fromIncident), ...problems.filter(isShown)].sort(byUrgency);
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

function linkProblems({ status: { streams, mqtt, forward }, alertsNote }: Said): Problem[] {
  const found: Problem[] = [];
  const fail = (stream: string, subject: string, text: string): void => {
    found.push({ state: "unreachable", noun: "connection", stream, subject, text });
  };
  for (const { name: stream, uplinks } of streams) {
    for (const { name, frames_waiting } of uplinks?.devices ?? []) {
      if (frames_waiting === 0) continue;
      const text = `${some(frames_waiting, "frame")} cannot be decoded; add the schema of the device to the recorder`;
      found.push({ state: "undecoded", noun: "device", subject: name, stream, text });
    }
  }
  if (mqtt && !mqtt.is_connected) fail("MQTT", mqtt.broker, mqtt.problem ?? "not connected");
  for (const { url, problem } of forward?.targets ?? []) if (problem) fail("Forwarding", url, problem);
  if (alertsNote) {
    found.push({ state: "trouble", noun: "node", subject: "This recorder", stream: "Alerts", text: alertsNote });
  }
  return found;
}

/** The live check and the hourly one can both find an outage. Keeps the one alert that covers the most. */
function withoutRepeatedOutages(problems: Problem[]): Problem[] {
  const isOutage = ({ state, node }: Problem) => (state === "silent" || state === "missing") && node === undefined;
  const id = (stream: string, subject: string) => `${stream}\n${subject}`;
  const outages = new Map<string, Problem>();
  for (const one of problems.filter(isOutage)) {
    if (!outages.has(id(one.stream, one.subject))) outages.set(id(one.stream, one.subject), one);
  }
  const isCovered = ({ noun, stream, subject }: Problem) =>
    noun === "sensor" && outages.has(id(stream, `{${splitSeries(subject)[1]}}`));
  return problems.filter((one) => !isOutage(one) || (outages.get(id(one.stream, one.subject)) === one && !isCovered(one)));
}

/** The worst first, then the oldest. */
export function activeProblems(said: Said): Problem[] {
  const all = [
    ...nodeProblems(said),
    ...neighbourProblems(said),
    ...linkProblems(said),
    ...said.alerts.map(fromAlert),
  ];
  const unique = new Map(all.map((one) => [[one.state, one.stream, one.subject, one.rule].join("\n"), one]));
  return withoutRepeatedOutages([...unique.values()].sort(byUrgency));
}

/** "2 sensors, 1 node" */
export function affected(problems: Problem[]): string {
  return [...groupBy(problems, ({ noun }) => noun)]
    .map(([noun, own]) => some(new Set(own.map((one) => `${one.stream}\n${one.subject}`)).size, noun))
    .join(", ");
}

/* tables.ts: the rows of the tables on the Health page. */
import { display, isAttribute, withUnit } from "../display.svelte";
import { keyOf, nameLabel, SHORTENED, splitSeries, withLabels } from "../naming";
import type { Changes, Heartbeat, Notifications, Said, SensorCheck, Stream } from "../recorder";
import { LOOKS, rank, stateOf, type State } from "../states";
import { ago, count, duration, exact, some } from "../words";
import { timestamp } from "../zone.svelte";
import { affected, byToken, nodeLink, originOf, seriesLink, subjectOf, type Handling, type Problem } from "./alerts";
import type { StoredSensor, StoredStream } from "./archive";
import { groupBy } from "./group";
import { valueText } from "./values";

export interface Row {
  name: string;
  /** A second line below the name. */
  detail?: string;
  href?: string | undefined;
  states: State[];
  /** Replaces the label of the state. */
  label?: string | undefined;
  /** A line break starts a note in small print. */
  cells: string[];
  handling?: Handling;
}

type SourceRow = Row & { stream: string };

const NOT_YET = "none since the start";
const WAITING: Pick<Row, "states" | "label"> = { states: ["waiting"] };
/** By the `source` or `input` of a stream. */
const INPUTS: Record<string, string> = {
  follow: "followed file",
  influx: "line protocol over HTTP",
  parts: "several sources",
  post: "HTTP POST",
  prometheus: "Prometheus remote write",
  receive: "another recorder",
  stdin: "standard input",
  topic: "MQTT",
  udp: "UDP",
};
const CHECKS = { neighbours: "against neighbours", related: "against related sensors", pattern: "large faults only", none: "none" };
export const RULE_STATES = { unmatched: "waiting", ok: "healthy", pending: "pending", firing: "rule", no_readings: "unread" } as const;

function statesOf(problems: Problem[], otherwise: State = "healthy"): State[] {
  // Several states share a label.
  const byLabel = new Map(problems.map(({ state }) => [LOOKS[state].label, state]));
  return problems.length > 0 ? [...byLabel.values()].sort((a, b) => rank(a) - rank(b)) : [otherwise];
}

const worstRank = ({ states }: Row): number => Math.min(...states.map(rank));
const worstFirst = <Kind extends Row>(rows: Kind[]): Kind[] => rows.sort((a, b) => worstRank(a) - worstRank(b));

/** "2 rows lost, 1 frame discarded", without the amounts that are zero. */
function amounts(...parts: [value: number | undefined, noun: string, fate: string][]): string {
  return parts.flatMap(([value, noun, fate]) => (value ? `${some(value, noun)} ${fate}` : [])).join(", ") || "none";
}

/** The label of a state is in the present tense, which is wrong once it has ended. */
export function alertLabel({ state, series, end }: Problem): string {
  if (end !== undefined && state === "rule") return "Rule fired";
  return end !== undefined && state === "unprotected" && series === "gap" ? "Interrupted" : LOOKS[state].label;
}

export function alertRow(problem: Problem): Row {
  const { subject, href, state, text, start, end, id } = problem;
  const { acknowledged, acknowledgedBy, silencedBy } = problem;
  const marks = [acknowledged && `\nAcknowledged ${timestamp(acknowledged)}${byToken(acknowledgedBy)}.`, silencedBy && `\nSilenced by ${silencedBy}.`];
  // An active alert shows its marks beside its buttons.
  const cells = [text + (end === undefined ? "" : marks.filter(Boolean).join("")), start ? timestamp(start) : "unknown"];
  if (end !== undefined) cells.push((state === "anomaly" || state === "alarm") && end === start ? "one reading" : duration((end - start!) / 1000));
  const label = alertLabel(problem);
  return { name: subject, detail: originOf(problem), href, states: [state], label, cells, ...(id && end === undefined && { handling: problem }) };
}

export function ruleRows({ rules }: Said): Row[] {
  return worstFirst(
    rules.map(({ name, expression, state, series, pending, firing, no_readings = 0, problem, warning, schedule }) => {
      const sizes = { matching: series, firing, pending, "without readings": no_readings };
      const counts = Object.entries(sizes).map(([word, size]) => size > 0 && `${count(size)} ${word}`);
      const pause = schedule?.is_open === false && `outside its schedule until ${timestamp(schedule.until_ms)} (its hours are in ${schedule.time_zone})`;
      const summary = [...counts, pause, problem && withLabels(problem), warning].filter(Boolean).join(", ");
      const shown = RULE_STATES[no_readings > 0 && firing === 0 ? "no_readings" : state] ?? "unknown";
      return { name, states: [shown], cells: [withLabels(expression), summary || "none matching"] };
    }),
  );
}

export function targetRows({ targets }: Notifications): Row[] {
  return targets.map(({ name, label, is_failing, problem, last_delivered, failed_attempts, dropped, queued }) => ({
    name,
    detail: label,
    states: [is_failing ? "unreachable" : last_delivered ? "healthy" : "waiting"],
    label: is_failing ? undefined : last_delivered ? "Working" : "Idle",
    cells: [
      last_delivered ? timestamp(1000 * last_delivered) : NOT_YET,
      amounts([failed_attempts, "attempt", "failed"], [dropped, "notification", "dropped"]) + (problem ? `\n${problem}` : ""),
      amounts([queued, "notification", "queued"]),
    ],
  }));
}

const HEARTBEATS: Record<Heartbeat["state"], Pick<Row, "states" | "label">> = {
  starting: { states: ["waiting"], label: "Starting" },
  ok: { states: ["healthy"], label: "Working" },
  failing: { states: ["unreachable"] },
  withheld: { states: ["unprotected"], label: "Withheld" },
};

export function heartbeatRows({ status: { heartbeat } }: Said): Row[] {
  if (!heartbeat) return [];
  const { label, state, interval_s, last_delivered, problem } = heartbeat;
  const cells = [last_delivered ? timestamp(1000 * last_delivered) : NOT_YET, duration(interval_s), problem ?? "none"];
  return [{ name: label, ...HEARTBEATS[state], cells }];
}

export function plannedSilenceRows({ plannedSilences }: Said): Row[] {
  return [...plannedSilences]
    .sort((a, b) => a.from_ms - b.from_ms)
    .map(({ id, selector, is_limited, comment, from_ms, until_ms, by }) => ({
      name: selector ?? (is_limited ? "All streams" : "The whole site"),
      detail: is_limited ? "within the limit of its token" : "",
      states: [],
      cells: [comment, timestamp(from_ms), timestamp(until_ms), by ?? "unknown"],
      handling: { silence: id },
    }));
}

export function silenceRows({ silences }: Said): Row[] {
  return silences.map((one) => {
    const scope = one.kind === "incident" ? "All except rules" : one.rule ? `Rule ${one.rule}` : LOOKS[stateOf(one.kind)].label;
    return { name: subjectOf(one), states: [], cells: [one.stream, scope, timestamp(one.until_ms), one.by ?? "unknown"], handling: { silence: one.id } };
  });
}

export function writerRows({ status: { writers = [] } }: Said): Row[] {
  return worstFirst(
    writers.map(({ name, last_contact_ms, address, series, max_series }): Row => {
      const isFull = max_series !== null && series >= max_series;
      const status: Pick<Row, "states" | "label"> = isFull ? { states: ["trouble"], label: "Quota reached" } : { states: ["healthy"], label: "Seen" };
      const cells = [
        last_contact_ms === null ? NOT_YET : timestamp(last_contact_ms),
        address ?? "unknown",
        max_series === null ? `${count(series)}, no quota` : `${count(series)} of ${count(max_series)}`,
      ];
      return { name, ...(last_contact_ms === null && !isFull ? WAITING : status), cells };
    }),
  );
}

/** The latest first. */
export function changeRows({ changes }: Changes): Row[] {
  return changes.map(({ time_ms, by, text }): Row => ({ name: by ?? "Command line", states: [], cells: [timestamp(time_ms), text] })).reverse();
}

function sourceRow(name: string, live: Stream | undefined, stored: StoredStream | undefined, problems: Problem[]): SourceRow {
  const own = problems.filter(({ noun }) => noun === "stream");
  const silent = live?.silent_s ?? null;
  const input = live?.source ?? live?.input ?? (live?.rows_read ? "import or query" : NOT_YET);
  const devices = [...(live?.uplinks?.devices ?? []), ...(live?.predictive?.devices ?? [])];
  const newest = stored?.newest === undefined ? NOT_YET : `newest row ${timestamp(stored.newest)}`;
  let status: Pick<Row, "states" | "label"> = { states: statesOf(own) };
  if (own.length === 0 && problems.length > 0) status = { states: ["trouble"], label: `Alerts on ${affected(problems)}` };
  else if (own.length === 0 && silent === null) status = WAITING;
  const cells = [
    INPUTS[input] ?? input,
    silent === null ? newest : ago(silent),
    stored
      ? `${some(stored.readings, "reading")} in ${some(stored.fieldCount, "field")}`
      : `${some(live?.rows_safe ?? 0, "row")} since the start`,
    amounts(
      [devices.reduce((sum, { rows_lost }) => sum + rows_lost, 0), "row", "lost"],
      [live?.rows_rejected, "row", "rejected"],
      [live?.datagrams_dropped, "datagram", "dropped"],
      [live?.text_lines_safe, "line", "unparsed"],
    ),
    amounts([live && Math.max(live.rows_read - live.rows_safe, 0), "row", "not synced"]),
  ];
  const { isEntity, device } = display.of({ stream: name, field: "", key: "" });
  return { stream: name, ...(isEntity ? { name: device, detail: name } : { name }), href: seriesLink(name, ""), ...status, cells };
}

export function sourceRows({ status }: Said, stored: Map<string, StoredStream> | undefined, problems: Problem[]): SourceRow[] {
  const live = new Map(status.streams.map((stream) => [stream.name, stream]));
  const byStream = groupBy(problems, ({ stream }) => stream);
  const names = [...new Set([...live.keys(), ...(stored?.keys() ?? [])])];
  return worstFirst(names.map((name) => sourceRow(name, live.get(name), stored?.get(name), byStream.get(name) ?? [])));
}

/** Finds the items of a series. The recorder escapes the names in them, and shortens long ones. */
export function finder<Item>(items: Item[], nameOf: (item: Item) => string): (name: string) => Item[] {
  const plain = (name: string): string => name.replace(/\\x[01][\da-f]|[\\\p{Cc}]/gu, "");
  const byName = groupBy(items, (one) => plain(nameOf(one)));
  const shortened = items.filter((one) => SHORTENED.test(nameOf(one)));
  return (name) => [
    ...(byName.get(plain(name)) ?? []),
    ...shortened.filter((one) => plain(name).startsWith(plain(nameOf(one).replace(SHORTENED, "")))),
  ];
}

/** The empty name finds the alerts of the whole stream. */
export function problemFinder(stream: string, problems: Problem[]): (name: string) => Problem[] {
  const own = problems.filter((one) => one.stream === stream && one.noun !== "connection" && one.node === undefined);
  return finder(own, ({ series, subject }) => series ?? subject);
}

/** Returns a function that gives the states of a sensor of this stream, the worst first. */
function sensorStates(stream: string, problems: Problem[]): (sensor: Pick<StoredSensor, "name" | "isOverdue">) => State[] {
  const find = problemFinder(stream, problems);
  // An alert requires a longer pause, and a grace period after a restart.
  return ({ name, isOverdue }) =>
    statesOf([...find(""), ...find(`{${splitSeries(name)[1]}}`), ...find(name)], isOverdue ? "stale" : "healthy");
}

export function sensorRows(stream: string, sensors: StoredSensor[], problems: Problem[], checks: SensorCheck[] = []): Row[] {
  const findStates = sensorStates(stream, problems);
  const findChecks = finder(checks, ({ name }) => name);
  const newest = sensors.reduce((most, { time }) => Math.max(most, time), -Infinity);
  const devices = groupBy(sensors, ({ key }) => key);
  const measured = sensors.filter((one) => typeof one.value === "number" || !isAttribute(one, devices.get(one.key)));
  const rows = measured.map((sensor): Row => {
    const { name, readings, time, isOverdue } = sensor;
    const names = display.of(sensor);
    const { check = "none", unchecked } = findChecks(name)[0] ?? {};
    return {
      name: sensor.key ? names.name : names.field,
      detail: sensor.key && nameLabel(name),
      href: seriesLink(stream, name),
      states: findStates({ name, isOverdue }).concat(unchecked ? "unchecked" : []),
      cells: [
        withUnit(valueText(sensor), names.unit),
        timestamp(time) + (newest - time >= 60000 ? `\n${duration((newest - time) / 1000)} before the newest row` : ""),
        count(readings),
        unchecked ? `none: ${unchecked}` : CHECKS[check],
      ],
    };
  });
  return worstFirst(rows);
}

export function deviceRows({ status, time }: Said, problems: Problem[]): Row[] {
  const start = time - 1000 * (status.process?.uptime_s ?? Infinity);
  const rows = status.streams.flatMap(({ name: stream, silent_s, uplinks, predictive }) => {
    if (!uplinks && !predictive) return [];
    const find = problemFinder(stream, problems);
    const row = (name: string, hasReported: boolean, ...cells: string[]): Row => {
      const own = [...find(""), ...find(`{device=${name}}`), ...find(name)];
      const look = own.length > 0 || (hasReported && silent_s !== null) ? { states: statesOf(own) } : WAITING;
      return { name, href: seriesLink(stream, `{${keyOf([["device", name]])}}`), ...look, cells: [stream, ...cells] };
    };
    return [
      ...(uplinks?.devices ?? []).map((one) =>
        row(
          one.name,
          Date.parse(one.last_frame) >= start - 1000,
          timestamp(Date.parse(one.last_frame)),
          amounts([one.rows_received, "row", "decoded"], [one.rows_repaired, "row", "repaired"]),
          amounts(
            [one.rows_lost, "row", "lost"],
            [one.rows_dropped, "row", "dropped by the sensor"],
            [one.frames_discarded, "frame", "discarded"],
          ),
          amounts([one.frames_waiting, "frame", "without a schema"], [one.frames_held, "frame", "held"]),
        ),
      ),
      ...(predictive?.devices ?? []).map((one) =>
        row(
          one.device,
          one.silent_s !== null,
          one.silent_s === null ? NOT_YET : ago(one.silent_s),
          amounts([one.rows_exact, "row", "exact"], [one.rows_confirmed, "row", "within the error bound"]),
          amounts([one.rows_lost, "row", "lost"]),
          amounts([one.rows_waiting, "row", "unconfirmed"]),
        ),
      ),
    ];
  });
  return worstFirst(rows);
}

export function connectionRows({ status: { forward, receive, mqtt } }: Said): Row[] {
  const rows = (forward?.targets ?? []).map((one): Row => ({
    name: one.url,
    states: [one.problem ? "unreachable" : one.is_up ? "healthy" : "unknown"],
    cells: [
      "forwarding target",
      one.last_contact === null ? NOT_YET : timestamp(1000 * one.last_contact),
      `${some(one.sent, "row")} sent`,
      amounts([one.rejected, "row", "rejected"], [one.dropped, "row", "dropped at most"]),
      amounts([one.backlog, "row", "unsent"]),
    ],
  }));
  for (const { site, rows: received, last_batch } of receive?.sites ?? []) {
    const contact = last_batch ? timestamp(1000 * last_batch) : NOT_YET;
    const cells = ["sending recorder", contact, `${some(received, "row")} received`, "not reported", "not reported"];
    rows.push({ name: site, states: ["unknown"], cells });
  }
  if (mqtt) {
    const cells = [
      "MQTT broker",
      mqtt.is_connected ? "connected" : "not connected",
      `${some(mqtt.received, "message")} received`,
      amounts([mqtt.events_dropped, "notification", "dropped"]),
      amounts([mqtt.unacknowledged, "message", "unacknowledged"]),
    ];
    rows.push({ name: mqtt.broker, states: [mqtt.is_connected ? "healthy" : "unreachable"], cells });
  }
  return worstFirst(rows);
}

export function neighbourRows({ status }: Said): Row[] {
  return worstFirst(
    (status.neighbourhood?.places ?? []).map(({ place, column, state, value, expected, bound }) => ({
      name: `Node ${place}: ${nameLabel(column)}`,
      href: nodeLink(place),
      states: [state === "new" ? "unknown" : state],
      cells: [value === null ? "none" : exact(value), expected === null ? "none yet" : `${exact(expected)} ± ${bound}`],
    })),
  );
}

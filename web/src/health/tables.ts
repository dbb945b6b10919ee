/* tables.ts: the rows of the tables on the Health page. */
import { splitSeries } from "../naming";
import type { Said, Stream } from "../recorder";
import { ago, count, duration, exact, some } from "../words";
import { timestamp } from "../zone.svelte";
import { affected, exploreLink, nodeLink, type Problem } from "./alerts";
import type { StoredSensor, StoredStream } from "./archive";
import { groupBy } from "./group";
import { LOOKS, rank, type State } from "../states";

export interface Row {
  name: string;
  href?: string | undefined;
  states: State[];
  /** Replaces the label of the state. */
  label?: string | undefined;
  cells: string[];
}

const NOT_YET = "none since the start";
const WAITING: Pick<Row, "states" | "label"> = { states: ["unknown"], label: "Waiting for data" };

function statesOf(problems: Problem[], otherwise: State = "healthy"): State[] {
  // Several states share a label.
  const byLabel = new Map(problems.map(({ state }) => [LOOKS[state].label, state]));
  return problems.length > 0 ? [...byLabel.values()] : [otherwise];
}

const worstFirst = (rows: Row[]): Row[] => rows.sort((a, b) => rank(a.states[0]!) - rank(b.states[0]!));

/** "2 rows lost, 1 frame discarded", without the amounts that are zero. */
function amounts(...parts: [value: number | undefined, noun: string, fate: string][]): string {
  return parts.flatMap(([value, noun, fate]) => (value ? `${some(value, noun)} ${fate}` : [])).join(", ") || "none";
}

export function alertRow({ subject, href, state, stream, text, start, end }: Problem): Row {
  const cells = [stream, text, start ? timestamp(start) : "unknown"];
  if (end !== undefined) cells.push(state === "anomaly" && end === start ? "one reading" : duration((end - start!) / 1000));
  return { name: subject, href, states: [state], cells };
}

function sourceRow(name: string, live: Stream | undefined, stored: StoredStream | undefined, problems: Problem[]): Row {
  const own = problems.filter(({ noun }) => noun === "stream");
  const silent = live?.silent_s ?? null;
  const devices = [...(live?.uplinks?.devices ?? []), ...(live?.predictive?.devices ?? [])];
  const newest = stored?.newest === undefined ? NOT_YET : `newest row ${timestamp(stored.newest)}`;
  let status: Pick<Row, "states" | "label"> = { states: statesOf(own) };
  if (own.length === 0 && problems.length > 0) status = { states: ["trouble"], label: `Alerts on ${affected(problems)}` };
  else if (own.length === 0 && silent === null) status = WAITING;
  const cells = [
    live?.source ?? (live ? "routed" : "archive"),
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
  return { name, href: exploreLink(name), ...status, cells };
}

export function sourceRows({ status }: Said, stored: Map<string, StoredStream> | undefined, problems: Problem[]): Row[] {
  const live = new Map(status.streams.map((stream) => [stream.name, stream]));
  const byStream = groupBy(problems, ({ stream }) => stream);
  const names = [...new Set([...live.keys(), ...(stored?.keys() ?? [])])];
  return worstFirst(names.map((name) => sourceRow(name, live.get(name), stored?.get(name), byStream.get(name) ?? [])));
}

/** The recorder escapes the names in alerts, and shortens long ones. */
function problemFinder(stream: string, problems: Problem[]): (name: string) => Problem[] {
  const plain = (name: string): string => name.replace(/\\x[01][\da-f]|[\\\p{Cc}]/gu, "");
  const own = problems.filter((one) => one.stream === stream && one.noun !== "stream");
  const byName = groupBy(own, ({ subject }) => plain(subject));
  const shortened = own.filter(({ subject }) => /\.{3}[\da-f]{8}$/.test(subject));
  return (name) => [
    ...(byName.get(plain(name)) ?? []),
    ...shortened.filter(({ subject }) => plain(name).startsWith(plain(subject.slice(0, -11)))),
  ];
}

export function sensorRows(stream: string, sensors: StoredSensor[], problems: Problem[]): Row[] {
  const find = problemFinder(stream, problems);
  const common = problems.filter((one) => one.stream === stream && one.noun === "stream");
  const newest = sensors.reduce((most, { time }) => Math.max(most, time), -Infinity);
  return worstFirst(
    sensors.map(({ name, readings, value, time, isOverdue }) => ({
      name,
      href: exploreLink(stream, name),
      // An alert requires a longer pause, and a grace period after a restart.
      states: statesOf([...common, ...find(`{${splitSeries(name)[1]}}`), ...find(name)], isOverdue ? "stale" : "healthy"),
      cells: [
        typeof value === "number" ? exact(value) : String(value),
        timestamp(time) + (newest - time >= 60000 ? `, ${duration((newest - time) / 1000)} before the newest row` : ""),
        count(readings),
      ],
    })),
  );
}

export function deviceRows({ status, time }: Said, problems: Problem[]): Row[] {
  const start = time - 1000 * status.process.uptime_s;
  const rows = status.streams.flatMap(({ name: stream, silent_s, uplinks, predictive }) => {
    if (!uplinks && !predictive) return [];
    const find = problemFinder(stream, problems);
    const common = problems.filter((one) => one.stream === stream && one.noun === "stream");
    const row = (name: string, hasReported: boolean, ...cells: string[]): Row => {
      const own = [...common, ...find(`{device=${name}}`), ...find(name)];
      const look = own.length > 0 || (hasReported && silent_s !== null) ? { states: statesOf(own) } : WAITING;
      return { name, href: exploreLink(stream, `{device=${name}}`), ...look, cells: [stream, ...cells] };
    };
    return [
      ...(uplinks?.devices ?? []).map((one) =>
        row(
          one.name,
          Date.parse(one.last_frame) >= start - 1000,
          timestamp(Date.parse(one.last_frame)),
          amounts([one.rows_received, "row", "decoded"], [one.rows_repaired, "row", "repaired"]),
          amounts([one.rows_lost, "row", "lost"], [one.frames_discarded, "frame", "discarded"]),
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
      amounts([mqtt.events_dropped, "event", "dropped"]),
      amounts([mqtt.unacknowledged, "message", "unacknowledged"]),
    ];
    rows.push({ name: mqtt.broker, states: [mqtt.is_connected ? "healthy" : "unreachable"], cells });
  }
  return worstFirst(rows);
}

export function neighbourRows({ status }: Said): Row[] {
  return worstFirst(
    (status.neighbourhood?.places ?? []).map(({ place, column, state, value, expected, bound }) => ({
      name: `Node ${place}: ${column}`,
      href: nodeLink(place),
      states: [state === "healthy" ? "healthy" : state === "new" ? "unknown" : state],
      cells: [value === null ? "none" : exact(value), expected === null ? "none yet" : `${exact(expected)} ± ${bound}`],
    })),
  );
}

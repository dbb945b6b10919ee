/* recorder.ts: what a recorder answers, as docs/openapi.json describes it. */
import type { Known } from "./members";
import type { REGIMES } from "./regimes";

export type Regime = (typeof REGIMES)[number];

export interface UplinkDevice {
  name: string;
  rows_received: number;
  rows_repaired: number;
  rows_lost: number;
  /** Older recorders have none. */
  rows_dropped?: number;
  frames: number;
  frames_duplicate: number;
  frames_discarded: number;
  frames_waiting: number;
  frames_held: number;
  boots: number;
  last_frame: string;
}

export interface PredictiveDevice {
  device: string;
  rows_exact: number;
  rows_confirmed: number;
  rows_lost: number;
  rows_waiting: number;
  silent_s: number | null;
}

export interface ForwardTarget {
  url: string;
  is_up: boolean;
  problem: string | null;
  /** Unix seconds. */
  last_contact: number | null;
  backlog: number;
  sent: number;
  rejected: number;
  dropped: number;
}

export interface Broker {
  broker: string;
  is_connected: boolean;
  problem: string | null;
  received: number;
  unacknowledged: number;
  events_dropped: number;
}

export interface NotificationTarget {
  type: string;
  name: string;
  label: string;
  queued: number;
  failed_attempts: number;
  dropped: number;
  is_failing: boolean;
  problem: string | null;
  /** Unix seconds. */
  failing_since: number | null;
  last_delivered: number | null;
}

export interface Notifications {
  overflowed: number;
  is_saved: boolean;
  targets: NotificationTarget[];
}

export interface Heartbeat {
  label: string;
  interval_s: number;
  state: "starting" | "ok" | "failing" | "withheld";
  problem: string | null;
  last_delivered: number | null;
}

export interface Process {
  uptime_s: number;
  load: number;
  resident_bytes: number;
}

export interface Alert {
  kind: string;
  stream: string;
  series: string | null;
  node: number | null;
  start_ms: number;
  end_ms: number | null;
  text: string;
  /** Older recorders have none of the following. */
  id?: string;
  rule?: string;
  no_readings?: boolean;
  worst?: number | null;
  /** Part of an outage that another alert reports. */
  is_grouped?: boolean;
  acknowledged_ms?: number | null;
  acknowledged_by?: string | null;
  silenced_until_ms?: number | null;
  silenced_by?: string | null;
  silence?: string | null;
  is_silence_planned?: boolean;
}

export interface Silence extends Pick<Alert, "kind" | "stream" | "series" | "node" | "rule"> {
  id: string;
  until_ms: number;
  by?: string | null;
}

export interface PlannedSilence extends Pick<Silence, "id" | "until_ms" | "by"> {
  /** Null for the whole site. */
  selector: string | null;
  /** It covers only the streams of the token that planned it. */
  is_limited: boolean;
  comment: string;
  from_ms: number;
}

/** A token. Empty lists mean no limit. */
export interface Identity {
  name: string;
  role: "write" | "read" | "operate" | "full";
  databases: string[];
  streams: string[];
  /** The setting `http-read-only`. */
  is_read_only: boolean;
}

export interface Writer {
  name: string;
  last_contact_ms: number | null;
  address: string | null;
  series: number;
  max_series: number | null;
}

export interface Changes {
  /** The oldest first. A command has no token. */
  changes: { time_ms: number; by: string | null; text: string }[];
  problem: string | null;
}

/** The state of a rule for one series. */
export interface RuleCheck {
  stream: string;
  series: string | null;
  state: "ok" | "pending" | "firing" | "no_readings";
  since_ms: number | null;
}

export interface Rule {
  schedule?: { is_open: boolean; until_ms: number; time_zone: string };
  name: string;
  expression: string;
  operator?: string;
  threshold?: number | string | null;
  for_ms?: number;
  state: "unmatched" | "ok" | "pending" | "firing";
  /** Numbers of series. */
  series: number;
  pending: number;
  firing: number;
  no_readings?: number;
  warning?: string;
  checks?: RuleCheck[];
  problem: string | null;
}

/** How a sensor was last checked for offset and drift. */
export interface SensorCheck {
  name: string;
  check: "neighbours" | "related" | "pattern" | "none";
  unchecked?: string;
}

/** The findings of one cause on one device. */
export interface Incident extends Omit<Alert, "kind" | "series"> {
  device: string | null;
  columns: string[];
  kinds: string[];
  is_alarm?: boolean;
  is_late: boolean;
  other_worst?: number | null;
  worst_column?: string | null;
}

export interface Alerts {
  /** Older recorders have none. */
  incidents?: Incident[];
  rules?: Rule[];
  silences?: Silence[];
  planned_silences?: PlannedSilence[];
  alerts: Alert[];
  /** Not in the list of active alerts. */
  complete_from_ms?: number;
  dropped: number;
  writes: boolean;
}

/** A row of the stream of past alerts. It omits the tags and fields that it lacks. */
export interface PastAlert extends Pick<Incident, "start_ms" | "end_ms" | "text" | "is_alarm" | "worst" | "other_worst" | "worst_column"> {
  id: string;
  kind: string;
  stream?: string;
  series?: string;
  node?: string;
  rule?: string;
  no_readings?: string;
  /** Delimited by tabs. */
  columns?: string;
  kinds?: string;
  is_late?: boolean;
  acknowledged_ms: number;
  acknowledged_by: string;
  silenced_by: string;
}

export interface AlertHistory {
  rows: PastAlert[];
  complete_from_ms: number | null;
  is_complete: boolean;
}

export interface Stream {
  name: string;
  columns: number;
  rows_read: number;
  rows_safe: number;
  text_lines_safe: number;
  silent_s: number | null;
  is_silent: boolean;
  is_storm: boolean;
  writes: boolean;
  events: { kind: "suspect" | "frozen" | "missing"; text: string }[];
  uplinks?: { devices: UplinkDevice[] };
  predictive?: { devices: PredictiveDevice[] };
  source: string | null;
  input?: string;
  rows_rejected: number;
  datagrams_dropped: number;
}

export interface Peer {
  serial: number;
  address: string;
  linked: boolean;
  loss: number;
  ahead_s: number;
  regime: Regime | null;
}

/** A column of a neighbour, as the others see it. */
export interface Place {
  place: number;
  column: string;
  state: "new" | "healthy" | "missing" | "frozen" | "suspect";
  value: number | null;
  expected: number | null;
  bound: number | null;
  since_s: number;
}

/** Of a swarm: all of them, linked with this one or not. */
export interface Member {
  serial: number;
  address: string | null;
  regime: Regime | null;
  since_s: number | null;
  heard_s: number | null;
  is_silent: boolean;
  sent_bytes: number | null;
  healed_by: number | null;
  storm_s: number | null;
  is_overdue: boolean;
  detail?: { age_s: number; load: number; resident_bytes: number | null; uptime_s: number; links: number[] };
  trouble: string | null;
}

/** How all are; `/api/status?since=STAMP` has the members that changed since. */
export interface Fleet extends Record<Regime, number> {
  members: number;
  unknown: number;
  silent: number;
  stamp: number;
  left: number;
  /** More will have answered in two seconds. */
  is_gathering?: boolean;
}

export interface Node {
  serial: number;
  address: string | null;
  swarm: string;
  round: number;
  model: string | null;
  authors: number;
  shown: number;
  same: number;
  trouble: string | null;
  peers: Peer[];
  speakers: { serial: number; round: number }[];
  regime: Regime;
  sent_bytes: number;
  revoked: number[];
  fleet?: Fleet;
  members?: Member[];
  hours_to_verdicts?: number;
  places?: Place[];
  learning?: { step: number; members: number; error: number | null; converged: boolean };
  /** In a vector swarm; `model` above is then only the digest of the window. */
  vector?: { length: number; model: { step: number; members: number; digest: string } | null };
  /** In a committee swarm, where `shown` and `same` are always 0. */
  committee?: {
    weights: number;
    applied_steps?: number;
    loss?: number | null;
    group?: { members: number[]; warnings: string[] } | null;
    stall?: { cause: string; text: string; members: number[]; unreachable: number[] } | null;
  };
}

/** A limited token gets only `pid` and `streams`. */
export interface Status {
  pid: number;
  process?: Process;
  writers?: Writer[];
  mqtt?: Broker;
  notifications?: Notifications;
  heartbeat?: Heartbeat;
  forward?: { targets: ForwardTarget[] };
  receive?: { sites: { site: string; rows: number; last_batch: number }[] };
  node?: Node;
  neighbourhood?: Node;
  streams: Stream[];
}

export interface Standing {
  swarm: string;
  author: number;
  points: number;
  words: number;
  trusted: boolean;
  trusted_in_windows: number;
  invalid_proofs?: number;
}

export interface Reputation {
  reputation: Standing[];
}

/** All answers of one moment. */
export interface Said {
  /** Of this browser, in ms. */
  time: number;
  status: Status;
  /** The active ones. */
  alerts: Alert[];
  incidents: Incident[] | undefined;
  rules: Rule[];
  silences: Silence[];
  plannedSilences: PlannedSilence[];
  /** Why alerts may be lost; otherwise empty. */
  alertsNote: string;
  reputation: Standing[];
  /** All of the swarm; older recorders know their neighbours only. */
  members?: Known[];
}

export interface Event {
  time: string;
  kind: string;
  stream: string;
  text: string;
}

const NODE = {
  serial: 0,
  swarm: "",
  peers: [{ serial: 0, address: "" }],
  speakers: [{ serial: 0 }],
  revoked: [0],
  sent_bytes: 0,
  fleet: { members: 0, stamp: 0, left: 0 },
  members: [{ serial: 0, detail: { links: [0] } }],
  places: [{ column: "" }],
};

/** The recorder lists the reading that raised an alarm as an anomaly. This gives it the kind `alarm`. */
export function markAlarms({ alerts, incidents = [] }: Pick<Alerts, "alerts" | "incidents">): Alert[] {
  const alarms = new Set(incidents.flatMap(({ is_alarm, stream, device, columns, start_ms }) => (is_alarm ? `${stream}\n${columns[0]}${device ?? ""}\n${start_ms}` : [])));
  return alerts.map((one) => (one.kind === "anomaly" && alarms.has(`${one.stream}\n${one.series}\n${one.start_ms}`) ? { ...one, kind: "alarm" } : one));
}

/** What pages rely on, of any answer; a recorder may say more, or less. */
const ANSWER = {
  process: {},
  streams: [{ name: "", events: [{ kind: "", text: "" }] }],
  node: NODE,
  neighbourhood: NODE,
  reputation: [{}],
  alerts: [{ kind: "", stream: "", start_ms: 0, text: "" }],
  incidents: [{ stream: "", start_ms: 0, text: "", columns: [""], kinds: [""] }],
  rules: [{ name: "", expression: "", checks: [{ stream: "" }] }],
  silences: [{ id: "", stream: "", until_ms: 0 }],
  planned_silences: [{ id: "", comment: "", from_ms: 0, until_ms: 0 }],
  writers: [{ name: "", series: 0 }],
  changes: [{ time_ms: 0, text: "" }],
  notifications: { targets: [{ name: "" }] },
  forward: { targets: [{ url: "" }] },
};

/** Its `streams` are only names. */
const IDENTITY = { name: "", role: "", databases: [""], streams: [""] };

/** Whether what is there has the types of an example, whose lists have one item. */
function isLike(value: unknown, example: unknown): boolean {
  if (Array.isArray(example)) {
    return Array.isArray(value) && value.every((one) => isLike(one, example[0]));
  }
  if (typeof value !== typeof example || value === null) return false;
  if (typeof example !== "object") return true;
  return Object.entries(example!).every(([key, like]) => {
    const own = (value as Record<string, unknown>)[key];
    return own === undefined || isLike(own, like);
  });
}

/** An answer with these keys, if the text is one. */
export function parse(text: string, keys: string[]): object | undefined {
  try {
    const found: unknown = JSON.parse(text);
    if (!isLike(found, keys.includes("role") ? IDENTITY : ANSWER)) return undefined;
    return keys.every((key) => key in (found as object)) ? (found as object) : undefined;
  } catch {
    return undefined;
  }
}

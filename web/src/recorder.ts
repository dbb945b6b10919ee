/* recorder.ts: what a recorder answers, as docs/openapi.json describes it. */
import type { Known } from "./members";
import type { REGIMES } from "./regimes";

export type Regime = (typeof REGIMES)[number];

export interface UplinkDevice {
  name: string;
  rows_received: number;
  rows_repaired: number;
  rows_lost: number;
  frames: number;
  frames_duplicate: number;
  frames_waiting: number;
  frames_held: number;
  boots: number;
  last_frame: string;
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
}

export interface Peer {
  serial: number;
  address: string;
  linked: boolean;
  loss: number;
  ahead_s: number;
  regime: Regime;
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
  /** In a vector swarm; `model` above is then only the digest of the window. */
  vector?: { length: number; model: { step: number; members: number; digest: string } | null };
}

export interface Status {
  pid: number;
  process: { uptime_s: number; load: number; resident_bytes: number };
  node?: Node;
  neighbourhood?: Node;
  streams: Stream[];
}

export interface Column {
  name: string;
  regime: Regime;
  is_still: boolean;
  value: number;
  expected: number;
}

export interface Model {
  name: string;
  columns: Column[];
}

export interface Analytics {
  streams: Model[];
}

export interface Standing {
  swarm: string;
  author: number;
  points: number;
  words: number;
  trusted: boolean;
  trusted_in_windows: number;
}

export interface Reputation {
  reputation: Standing[];
}

/** All answers of one moment. */
export interface Said {
  /** Of this browser, in ms. */
  time: number;
  status: Status;
  models: Model[];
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
  members: [{ serial: 0 }],
  places: [{ column: "" }],
};

/** What pages rely on, of any answer; a recorder may say more, or less. */
const ANSWER = {
  process: {},
  streams: [{ name: "", events: [{ kind: "", text: "" }] }],
  node: NODE,
  neighbourhood: NODE,
  reputation: [{}],
};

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
    if (!isLike(found, ANSWER)) return undefined;
    return keys.every((key) => key in (found as object)) ? (found as object) : undefined;
  } catch {
    return undefined;
  }
}

/*
 * states.ts: the name, severity, colour and symbol of every state, worst first.
 * The keys of alerts and regimes are their kinds in the API. The table in
 * docs/guides/dashboard.md must agree; tests/web/test_vocabulary.mjs compares them.
 */
const COLOURS = { fault: "--fault", warning: "--prestorm", notice: "--adapting", neutral: "--calm", ok: "--ok" };
export type Severity = keyof typeof COLOURS;

export interface Look {
  label: string;
  severity: Severity;
  /** A variable of look.css. */
  colour: string;
  /** Centred on 0,0 and 10 px wide. */
  path: string;
  isHollow: boolean;
}

const BARS = "M-4-4.5H-1V4.5H-4ZM1-4.5H4V4.5H1Z";
const CIRCLE = "M3.5 0A3.5 3.5 0 1 1-3.5 0A3.5 3.5 0 1 1 3.5 0Z";
const CROSS = "M-4-4L4 4M4-4L-4 4";
const DASH = "M-3.5 0H3.5";
const DIAMOND = "M0-5.5L5.5 0L0 5.5L-5.5 0Z";
const DOT = "M2 0A2 2 0 1 1-2 0A2 2 0 1 1 2 0Z";
const EXCLAMATION = "M-2-5.5H2L1.2 1.5H-1.2ZM-1.5 2.8H1.5V5.5H-1.5Z";
const SQUARE = "M-4-4H4V4H-4Z";
const TRIANGLE = "M0-4.5L5 4.5H-5Z";
const WEDGE = "M0 4.5L5-4.5H-5Z";

function solid(label: string, severity: Severity, path: string): Look {
  return { label, severity, colour: COLOURS[severity], path, isHollow: false };
}
const hollow: typeof solid = (...look) => ({ ...solid(...look), isHollow: true });

const OFFLINE = solid("Offline", "fault", SQUARE);
const FAILING = hollow("Failing", "fault", CROSS);
const STUCK = solid("Stuck", "fault", BARS);

export const LOOKS = {
  alarm: solid("Alarm", "fault", TRIANGLE),
  unwritten: hollow("Cannot write", "fault", CROSS),
  rule: solid("Rule firing", "fault", EXCLAMATION),
  unread: hollow("No readings", "fault", SQUARE),
  overdue: hollow("Overdue", "fault", CROSS),
  unreachable: FAILING,
  "broker-lost": FAILING,
  "forward-failed": FAILING,
  stalled: FAILING,
  "left-out": FAILING,
  "over-budget": FAILING,
  distrusted: solid("Distrusted", "fault", WEDGE),
  missing: OFFLINE,
  silent: OFFLINE,
  frozen: STUCK,
  still: STUCK,
  suspect: solid("Faulty", "fault", WEDGE),
  unprotected: hollow("Not protected", "fault", TRIANGLE),
  // Timelines show a storm beside a prestorm, so it needs a colour of its own.
  storm: { ...solid("Storm", "warning", DIAMOND), colour: "--storm" },
  trouble: hollow("Degraded", "warning", WEDGE),
  undecoded: hollow("Schema required", "warning", SQUARE),
  anomaly: hollow("Anomaly", "warning", DIAMOND),
  pending: solid("Rule pending", "warning", EXCLAMATION),
  prestorm: solid("Prestorm", "warning", TRIANGLE),
  healed: hollow("Recovering", "notice", DIAMOND),
  adapting: hollow("Adapting", "notice", CIRCLE),
  stale: hollow("No recent data", "neutral", SQUARE),
  waiting: hollow("Waiting for data", "neutral", DASH),
  unchecked: hollow("Unchecked", "neutral", CIRCLE),
  calm: solid("Calm", "neutral", DOT),
  healthy: solid("No alerts", "ok", CIRCLE),
  online: solid("Online", "ok", CIRCLE),
  unknown: hollow("Not reported", "neutral", DASH),
} satisfies Record<string, Look>;

export type State = keyof typeof LOOKS;
export const STATES = Object.keys(LOOKS) as State[];

/** 0 is the worst. */
export const rank = (state: State): number => STATES.indexOf(state);

/** The state of an alert. A later recorder may have more kinds. */
export const stateOf = (kind: string): State => (Object.hasOwn(LOOKS, kind) ? (kind as State) : "trouble");

/*
 * connection.svelte.ts: the recorder that serves these pages, if one does, asked
 * every two seconds while somebody looks. What it said last is `said`; after a
 * loss it is asked ever more rarely, and nothing old is called live.
 */
import { address } from "./address.svelte";
import { query } from "./explore/influxql";
import { Members, responding } from "./members";
import { parse, type Alerts, type Identity, type Reputation, type Said, type Status } from "./recorder";
import { some } from "./words";
import { access } from "./writer.svelte";
import { wallClock } from "./zone.svelte";

type State = "off" | "asking" | "live" | "lost" | "error";
const PERIOD = 2000;
const LONGEST = 32000;
const PATIENCE = 5000;
/** Characters; what is longer is no answer. */
const LARGEST = 8e6;

let state = $state<State>("off");
let said = $state.raw<Said>();
/** Answers and events that made no sense. */
let dropped = $state(0);
let members = new Members();
/** The status lists only the streams that this run receives or expects. */
let archived = $state.raw<string[]>([]);
let archivedPid: number | undefined;
let identifiedPid: number | undefined;
let isGreeting = false;
let wasAsked = false;
let wait = PERIOD;
let timer: ReturnType<typeof setTimeout> | undefined;
let question: AbortController | undefined;

/** Only these pages poll often enough to know which nodes respond. */
const isWatching = (): boolean => ["health", "hive"].includes(address.page);

async function read(answer: Response): Promise<string> {
  const reader = answer.body!.pipeThrough(new TextDecoderStream()).getReader();
  let text = "";
  for (;;) {
    const { done, value } = await reader.read();
    if (done) return text;
    text += value;
    if (text.length <= LARGEST) continue;
    void reader.cancel();
    return "";
  }
}

/** Throws unless the response is a JSON object with these keys. */
export async function fetchJson<Answer>(path: string, keys: string[], options: RequestInit): Promise<Answer> {
  const answer = await fetch(path, options);
  if (!answer.ok) throw new Error(answer.statusText);
  const found = parse(await read(answer), keys);
  if (found) return found as Answer;
  dropped++;
  throw new Error(`invalid response from ${path}`);
}

/** `isThere` is called with each answer: large fleets take several. */
async function hear(signal: AbortSignal, isThere: () => void): Promise<Said> {
  let status: Status;
  let time: number;
  do {
    status = await fetchJson<Status>(members.path(isWatching()), ["pid", "streams"], { signal });
    time = Date.now();
    isThere();
  } while (members.take(status, time));
  // A restart can change the settings. Pages must know the token's limits before their first request.
  if (status.pid !== identifiedPid || state !== "live") {
    access.reader = await fetchJson<Identity>("api/v1/token", ["name", "role", "databases", "streams"], { signal });
    identifiedPid = status.pid;
  }
  void access.refresh();
  const { reputation } = status.node
    ? await fetchJson<Reputation>("api/v1/reputation", ["reputation"], { signal })
    : { reputation: [] };
  const { alerts, incidents, rules = [], silences = [], planned_silences: plannedSilences = [], dropped: omitted, writes } =
    await fetchJson<Alerts>("api/v1/alerts?active=yes", ["alerts"], { signal });
  const alertsNote = [
    omitted > 0 && `${some(omitted, "alert")} exceeded the recorder's limit`,
    !writes && "alerts cannot be saved; check the free space and permissions of the state directory",
  ].filter(Boolean).join("; ");
  const all = status.node?.members && members.list();
  return { time, status, reputation, alerts, incidents, rules, silences, plannedSilences, alertsNote, ...(all && { members: all }) };
}

/** Once for each run of the recorder, unless it fails. */
async function listArchived({ pid }: Status): Promise<void> {
  if (pid === archivedPid) return;
  archivedPid = pid;
  try {
    const [found] = await query<[string]>(["SHOW MEASUREMENTS"], AbortSignal.timeout(LONGEST));
    archived = found?.[0]?.values.map(([name]) => name) ?? [];
  } catch {
    archivedPid = undefined;
  }
}

async function ask(): Promise<void> {
  clearTimeout(timer);
  const mine = (question = new AbortController());
  let limit: ReturnType<typeof setTimeout> | undefined;
  const hope = (): void => {
    clearTimeout(limit);
    limit = setTimeout(() => mine.abort(), PATIENCE);
  };
  hope();
  try {
    const answer = await hear(mine.signal, hope);
    if (mine !== question) return;
    said = answer;
    state = "live";
    wait = PERIOD;
    void listArchived(answer.status);
  } catch {
    if (mine !== question) return;
    wait = Math.min(wait * 2, LONGEST);
    // Files are answered at once; who takes long is a recorder, and busy.
    const isBusy = isGreeting && mine.signal.aborted;
    if (!isBusy) state = said ? "lost" : isGreeting ? "off" : "error";
  } finally {
    clearTimeout(limit);
  }
  isGreeting &&= state === "asking";
  if ((said || isGreeting) && !document.hidden) timer = setTimeout(() => void ask(), wait);
}

function begin(): void {
  wasAsked = true;
  wait = PERIOD;
  state = "asking";
  void ask();
}

function stop(): void {
  clearTimeout(timer);
  const asked = question;
  question = undefined;
  asked?.abort();
  state = "off";
  isGreeting = false;
  said = undefined;
  members = new Members();
}

// Nobody looks: nothing is asked. Whoever comes back has the news at once.
document.addEventListener("visibilitychange", () => {
  clearTimeout(timer);
  if ((said || isGreeting) && !document.hidden) void ask();
});

/** "6 of 7 nodes responding", or what else there is. */
function heard({ status, members: all }: Said): string {
  const { host } = location;
  if (isWatching() && all && all.length > 1) return `${responding(all)} responding`;
  const streams = new Set([...status.streams.map(({ name }) => name), ...archived]).size;
  return `${streams} ${streams === 1 ? "stream" : "streams"} recorded at ${host}`;
}

export const connection = {
  get state(): State {
    return state;
  },
  get said(): Said | undefined {
    return said;
  },
  get dropped(): number {
    return dropped;
  },
  /** Something came that makes no sense. */
  drop(): void {
    dropped++;
  },
  /** What the header says of it; nothing while nobody asked. */
  get news(): { kind: string; status: string } | undefined {
    const host = location.host;
    switch (state) {
      case "off":
        return undefined;
      case "asking":
        return { kind: `Connecting to ${host}`, status: "" };
      case "live":
        return { kind: "Live", status: heard(said!) };
      case "lost":
        return {
          kind: `No response since ${wallClock(said!.time)}`,
          status: "retrying",
        };
      case "error":
        return { kind: "Not connected", status: `no recorder found at ${host}` };
    }
  },
  get action(): string {
    if (state === "asking") return "Cancel connecting";
    return state === "live" || state === "lost" ? "Disconnect" : "Connect";
  },
  /** Shows the effect of a change without waiting for the next poll. */
  async refresh(): Promise<void> {
    if (!said) return;
    question?.abort();
    await ask();
  },
  toggle(): void {
    const isIdle = state === "off" || state === "error";
    stop();
    if (isIdle) begin();
  },
  /** Asks once, unasked: pages may come from a recorder, or from files. */
  greet(): void {
    if (wasAsked) return;
    isGreeting = true;
    begin();
  },
};

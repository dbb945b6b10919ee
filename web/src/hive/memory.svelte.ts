/*
 * memory.svelte.ts: what this page has heard of each mark, at most a quarter of
 * an hour, and what happened meanwhile.
 */
import { connection } from "../connection.svelte";
import { parse, type Event, type Said } from "../recorder";
import { counted, fleet, type Group, type Mark } from "./fleet";
import { History, SPAN, STEP, stepOf } from "./history";
import { recorded } from "./recorded";
import { LOOKS, type State } from "./states";

export interface Happening {
  time: number;
  state: State;
  text: string;
  /** Of a node that was healed by another: the marks of both. */
  healing?: [by: string, node: string];
}

/** Of a step. */
export interface Total {
  time: number;
  all: number;
  /** How many are in each state. */
  states: Partial<Record<State, number>>;
  /** Bytes to other nodes; or rows, where there are none. */
  sent: number;
  /** Nodes with the same model as this one, and the share of messages lost. */
  same: number | undefined;
  lost: number | undefined;
}

/** Of one mark. */
interface Past {
  history: History;
  mark: Mark;
  /** When it became what it is, if that was seen. */
  since: number | undefined;
  /** When another one helped it last. */
  cured?: number;
}

const HAPPENINGS = 50;
/** Streams whose past is asked for: each takes the recorder a moment. */
const FILLED = 24;
/** Without an answer for so long, the recorder is asked for what was missed. */
const GAP = 3 * STEP;

const QUIET: State[] = ["calm", "heard", "new"];

/** Kinds of events that are no state. */
const STATE_OF: Record<string, State> = {
  still: "frozen",
  silent: "missing",
  "new-file": "unwritten",
  banned: "missing",
};

export function tally(marks: Mark[]): Total["states"] {
  const states: Total["states"] = {};
  for (const { state } of marks) states[state] = (states[state] ?? 0) + 1;
  return states;
}

class Memory {
  groups = $state.raw<Group[]>([]);
  happened = $state.raw<Happening[]>([]);
  totals = $state.raw<Total[]>([]);
  isSending = $state(false);
  /** What is shown: the last answer, or that of when it was paused. */
  said = $state.raw<Said>();
  isPaused = $state(false);
  /** Of the last answer. */
  time = $state(0);
  #past = new Map<string, Past>();
  #socket: WebSocket | undefined;

  take(said: Said): void {
    const groups = fleet(said);
    const news: Happening[] = [];
    for (const { marks } of groups) {
      for (const mark of marks) this.#remember(mark, said.time, news);
    }
    this.#forget(said.time);
    if (news.length > 0) this.#tell(news);
    this.#count(said, groups);
    if (said.time - this.time > GAP) void this.#fill(said);
    this.time = said.time;
    this.said = said;
    this.groups = groups;
  }

  #count({ time, status }: Said, groups: Group[]): void {
    const nodes = [status.node, status.neighbourhood].filter((one) => one !== undefined);
    const isSending = nodes.length > 0;
    const marks = counted(groups);
    const sent = isSending
      ? nodes.reduce((sum, node) => sum + node.sent_bytes, 0)
      : status.streams.reduce((sum, stream) => sum + stream.rows_read, 0);
    const { shown = 0, same = 0, peers = [] } = status.node ?? {};
    const linked = peers.filter((peer) => peer.linked);
    const before = isSending === this.isSending ? this.totals : [];
    this.isSending = isSending;
    this.totals = [
      ...before.filter((one) => one.time > time - SPAN && stepOf(one.time) !== stepOf(time)),
      {
        ...{ time, all: marks.length, states: tally(marks), sent },
        same: shown > 0 ? same : undefined,
        lost:
          linked.length > 0
            ? linked.reduce((sum, { loss }) => sum + loss, 0) / linked.length
            : undefined,
      },
    ];
  }

  /** Puts what the recorder has of the last minutes before what is heard. */
  async #fill(said: Said): Promise<void> {
    for (const model of said.models.slice(0, FILLED)) {
      const past = this.#past.get(`stream ${model.name}`);
      if (!past) continue;
      for (const { time, value } of await recorded(model, said, SPAN)) {
        const step = stepOf(time);
        const isNew = Number.isNaN(past.history.value(step));
        if (isNew && step < past.history.end) past.history.put(step, undefined, value);
      }
    }
  }

  #remember(mark: Mark, time: number, news: Happening[]): void {
    let past = this.#past.get(mark.id);
    const last = past?.mark;
    if (!past) {
      past = { history: new History(), mark, since: undefined };
      this.#past.set(mark.id, past);
      const from = Math.max(mark.since ?? time, time - SPAN);
      for (let step = stepOf(from); step < stepOf(time); step++) {
        past.history.put(step, mark.state);
      }
    }
    past.history.put(stepOf(time), mark.state, mark.value);
    past.mark = mark;
    if (last === mark) return;
    const isOther = last && last.state !== mark.state;
    if (isOther) past.since = mark.since ?? time;
    // Of all else the recorder tells itself, and does not miss what is short.
    if (!mark.id.startsWith("node ") && this.#socket) return;
    const since = mark.since ?? time;
    const isFresh = !last && mark.since !== undefined && since > time - SPAN;
    if (mark.healer !== undefined && (isFresh || (last && last.healer !== mark.healer))) {
      past.cured = last ? time : since;
      news.push({
        time: last ? time : since,
        state: "healed",
        text: `${mark.name} recovered with a gene from node ${mark.healer}`,
        healing: [`node ${mark.healer}`, mark.id],
      });
    } else if (isOther ? isNews(last.state, mark.state) : isFresh && !QUIET.includes(mark.state)) {
      news.push({ time: since, state: mark.state, text: became(mark) });
    }
  }

  /** Drops marks that nobody told of for as long as is shown. */
  #forget(time: number): void {
    for (const [id, { history }] of this.#past) {
      if (history.end * STEP < time - SPAN) this.#past.delete(id);
    }
  }

  #tell(news: Happening[]): void {
    this.happened = [...news, ...this.happened]
      .sort((a, b) => b.time - a.time)
      .slice(0, HAPPENINGS);
  }

  past = (id: string): History | undefined =>
    this.time > 0 ? this.#past.get(id)?.history : undefined;

  /** In ms; nothing if it was so before this page was there. */
  since(mark: Mark): number | undefined {
    return mark.since ?? this.#past.get(mark.id)?.since;
  }

  /** For how long it was well after it was healed; nothing if it was not. */
  relapse(mark: Mark): number | undefined {
    const cured = this.#past.get(mark.id)?.cured;
    const isBack = mark.state === "storm" && mark.since !== undefined;
    return isBack && cured !== undefined && cured < mark.since! ? mark.since! - cured : undefined;
  }

  /** Hears events until what it returns is called. */
  listen(): () => void {
    const address = new URL("api/v1/events", location.href);
    address.protocol = address.protocol === "https:" ? "wss:" : "ws:";
    address.hash = "";
    const socket = new WebSocket(address);
    socket.onopen = () => (this.#socket = socket);
    socket.onclose = () => (this.#socket = undefined);
    socket.onmessage = ({ data }) => {
      const event = read(data);
      if (!event) return connection.drop();
      const { kind, stream, text } = event;
      if (kind === "healed") return; // a change of that member, too
      const state = STATE_OF[kind] ?? (kind in LOOKS ? (kind as State) : "calm");
      this.#tell([{ time: Date.now(), state, text: `${stream}: ${text}` }]);
    };
    return () => {
      socket.onclose = null;
      this.#socket = undefined;
      socket.close();
    };
  }
}

/** Who is linked changes often, and only links tell a regime. */
function isNews(before: State, now: State): boolean {
  return !QUIET.includes(now) || (now === "calm" && !QUIET.includes(before));
}

function became({ name, state, reason }: Mark): string {
  if (state === "storm") return `${name}: storm started`;
  return reason ? `${name}: ${reason}` : `${name} is ${LOOKS[state].legend}`;
}

/** Characters; events are sentences. */
const LONGEST = 4096;

function read(data: unknown): Event | undefined {
  if (typeof data !== "string" || data.length > LONGEST) return undefined;
  const event = parse(data, ["kind", "stream", "text"]) as Event | undefined;
  return event && Object.values(event).every((one) => typeof one === "string")
    ? event
    : undefined;
}

export const memory = new Memory();

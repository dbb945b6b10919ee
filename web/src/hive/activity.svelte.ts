/* activity.svelte.ts: the measurements and events that arrive while Hive Mind is open. */
import { connection } from "../connection.svelte";
import { LOOKS } from "../states";
import { parse, type Event, type Said } from "../recorder";
import { changedVertices, type Graph } from "./graph";

/** NaN: unknown. */
export interface Sample {
  time: number;
  /** Bytes sent per second, or without a swarm rows read. */
  rate: number;
  error: number;
  agreeing: number;
  alerts: number;
}

const SPAN_MS = 15 * 60000;
const EVENTS_MAX = 30;
const EVENT_LENGTH_MAX = 4096;

function totalOf({ status: { node, neighbourhood, streams } }: Said): number {
  return (node ?? neighbourhood)?.sent_bytes ?? streams.reduce((sum, { rows_read }) => sum + rows_read, 0);
}

export class Activity {
  samples = $state.raw<Sample[]>([]);
  /** Newest first. */
  events = $state.raw<{ time: number; text: string }[]>([]);
  #last: { said: Said; graph: Graph } | undefined;

  add(said: Said, graph: Graph, alerts: number): void {
    const { time, status } = said;
    const last = this.#last;
    if (last?.said === said) return;
    const rate = last ? (1000 * (totalOf(said) - totalOf(last.said))) / (time - last.said.time) : NaN;
    const error = status.node?.learning?.error ?? NaN;
    const sample = { time, rate: rate >= 0 ? rate : NaN, error, agreeing: status.node?.same ?? NaN, alerts };
    this.samples = [...this.samples.filter((one) => one.time > time - SPAN_MS), sample];
    for (const { name, state } of last ? changedVertices(last.graph, graph) : []) {
      this.#log(`${name}: ${LOOKS[state].label.toLowerCase()}`);
    }
    this.#last = { said, graph };
  }

  #log(text: string): void {
    this.events = [{ time: Date.now(), text }, ...this.events].slice(0, EVENTS_MAX);
  }

  /** Receives the recorder's events until the returned function is called. */
  listen(): () => void {
    const base = location.origin.replace(/^http/, "ws") + location.pathname.replace(/[^/]*$/, "");
    const socket = new WebSocket(`${base}api/v1/events`);
    socket.onmessage = ({ data }) => {
      const isText = typeof data === "string" && data.length <= EVENT_LENGTH_MAX;
      const event = isText ? (parse(data, ["stream", "text"]) as Event | undefined) : undefined;
      if (typeof event?.text === "string") this.#log(`${event.stream}: ${event.text}`);
      else connection.drop();
    };
    return () => {
      // Closing during the handshake would log an error.
      if (socket.readyState === WebSocket.CONNECTING) socket.onopen = () => socket.close();
      else socket.close();
    };
  }
}

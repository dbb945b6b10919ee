/* stream.ts: reads the newest rows of one series through the recorder's query engine. */
import { behaviourOf, loadBehaviours } from "../behaviour";
import { display } from "../display.svelte";
import { keyOf, labelOf, tagsOf, unescaped } from "../naming";
import { describe, type Field } from "../recording";
import { Timeline } from "./timeline";

/**
 * The predictor starts at the oldest row that is kept. Rows are therefore dropped
 * only when there are twice this many, and not with each update.
 */
const ROW_COUNT = 1000;
const SERIES_MAX = 2000;
const TIMEOUT_MS = 30000;

interface Series {
  tags?: Record<string, string>;
  columns: string[];
  values: [string, ...unknown[]][];
}

interface Reply {
  error?: string;
  message?: string;
  results?: { error?: string; series?: Series[] }[];
}

async function query(q: string): Promise<Series[]> {
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  const reply = await fetch(`api/v1/query?names=streams&${new URLSearchParams({ q })}`, { signal })
    .then((response) => response.json() as Promise<Reply>)
    .catch((): Reply => ({}));
  const result = reply.results?.[0];
  if (result && !result.error) return result.series ?? [];
  throw new Error(
    result?.error ?? reply.error ?? reply.message ?? `No recorder responds at ${location.host}`,
  );
}

/** Returns series keys, such as "air,device=north". */
export async function listSeries(): Promise<string[]> {
  const [found] = await query(`SHOW SERIES LIMIT ${SERIES_MAX}`);
  return found?.values.map(([key]) => key) ?? [];
}

function deviceOf(text: string) {
  const [, stream = "", key = ""] = /^((?:\\.|[^,])*),?(.*)/s.exec(text)!;
  return { stream: unescaped(stream), key: keyOf(tagsOf(key)) };
}

/** "air,device=north" -> "air{device=north}" */
export function keyLabel(text: string): string {
  const { stream, key } = deviceOf(text);
  const { isEntity, device } = display.of({ stream, field: "", key });
  return isEntity ? device : labelOf({ field: stream, key });
}

/** Removes the escapes of line protocol. */
const unescapeKey = (key: string): string => key.replace(/\\([ ,=])/g, "$1");

const quote = (text: string, mark: string): string =>
  mark + text.replaceAll("\\", "\\\\").replaceAll(mark, `\\${mark}`) + mark;

export class LiveSeries {
  /** Oldest first. Times stay text, which preserves nanoseconds. */
  #rows: { time: string; cells: Map<string, number> }[] = [];
  #names = new Set<string>();
  #previous = "";
  /** The number of rows that were dropped from the front so far. */
  dropped = 0;

  constructor(readonly key: string) {}

  /** Fetches new rows, and returns whether there were any. */
  async update(): Promise<boolean> {
    const since = this.#rows.at(-1)?.time;
    const series = await this.#select(since);
    if (!series) return false;
    const rows = series.values.reverse().map((row) => {
      const cells = new Map<string, number>();
      row.forEach((cell, i) => typeof cell === "number" && cells.set(series.columns[i]!, cell));
      for (const name of cells.keys()) this.#names.add(name);
      return { time: row[0], cells };
    });
    if (since === undefined) {
      await Promise.all([loadBehaviours(AbortSignal.timeout(TIMEOUT_MS), deviceOf(this.key).stream), display.load(this.#series())]);
    }
    // An overlapping call has already applied these rows.
    if (since !== this.#rows.at(-1)?.time) return true;
    const kept = this.#rows.filter(({ time }) => time !== since);
    const all = [...kept, ...rows];
    // A full response may have skipped rows, so the older ones no longer adjoin.
    const isFull = rows.length === ROW_COUNT || all.length > 2 * ROW_COUNT;
    this.#rows = isFull ? all.slice(-ROW_COUNT) : all;
    this.dropped += all.length - this.#rows.length;
    const previous = this.#previous;
    this.#previous = JSON.stringify([this.#rows.length, series.values.at(-1)]);
    return this.#previous !== previous;
  }

  timeline(): Timeline {
    const changes = this.#series().map(behaviourOf).filter((model) => model?.reporting === "on_change");
    const hold = changes.length > 0 ? Math.min(...changes.map((model) => model!.hold_ms ?? Infinity)) / 1000 : undefined;
    return new Timeline(Float64Array.from(this.#rows, ({ time }) => Date.parse(time) / 1000), true, hold);
  }

  fields(): Field[] {
    return this.#series()
      .map((one) => describe(one.field, display.of(one).unit, Float64Array.from(this.#rows, ({ cells }) => cells.get(one.field) ?? NaN)))
      .filter(({ values }) => values.some(Number.isFinite));
  }

  #series() {
    return [...this.#names].map((field) => ({ ...deviceOf(this.key), field }));
  }

  /** Includes the row at `since`, which may have gained fields. */
  async #select(since: string | undefined): Promise<Series | undefined> {
    const [measurement = "", ...tags] = this.key.split(/(?<!\\),/);
    const conditions = tags.map((tag) => {
      const [name = "", value = ""] = tag.split(/(?<!\\)=/).map(unescapeKey);
      return `${quote(name, '"')}::tag = ${quote(value, "'")}`;
    });
    if (since) conditions.push(`time >= ${quote(since, "'")}`);
    const where = conditions.length > 0 ? `WHERE ${conditions.join(" AND ")}` : "";
    const from = quote(unescapeKey(measurement), '"');
    const found = await query(
      `SELECT * FROM ${from} ${where} GROUP BY * ORDER BY time DESC LIMIT ${ROW_COUNT}`,
    );
    // Series with additional tags match the conditions too.
    return found.find((one) => Object.values(one.tags ?? {}).filter(Boolean).length === tags.length);
  }
}

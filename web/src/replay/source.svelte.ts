/*
 * source.svelte.ts: the data source that Weather Replay and Neural Graph share:
 * the sample, a file or a live stream. After an error, the previous data stays.
 */
import { address } from "../address.svelte";
import { frame } from "../frame.svelte";
import { Playback } from "../playback.svelte";
import { suppress, type Field, type Recording } from "../recording";
import { count } from "../words";
import { openFile, openSample } from "./files";
import { listSeries, LiveSeries, keyLabel } from "./stream";

const POLL_MS = 1000;
/** A stream's default error bounds stay fixed once they rest on this many rows. */
const SETTLED_ROWS = 100;

const messageOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));

class Source {
  recording = $state.raw<Recording>();
  /** The series to follow, and the keys of all that the recorder has. */
  live = $state.raw<LiveSeries>();
  keys = $state.raw<string[]>([]);
  /** Why the last action failed, and why the stream is not being updated. */
  error = $state("");
  streamError = $state("");
  #sample: Promise<Recording> | undefined;
  /** The series that `recording` shows, and its dropped rows at that time. */
  #shown: { series: LiveSeries; dropped: number } | undefined;
  #bounds: Pick<Field, "name" | "allowed">[] = [];

  /** Loads the module and the sample, once. */
  async start(): Promise<Recording> {
    const sample = await (this.#sample ??= openSample());
    this.recording ??= sample;
    return sample;
  }

  useSample(): Promise<void> {
    return this.#attempt(async () => this.#use(await this.start()));
  }

  useFile(file: File): Promise<void> {
    return this.#attempt(async () => {
      const recording = await openFile((await this.start()).qres, file);
      recording.playback.show(recording.timeline.length - 1);
      this.#use(recording);
    });
  }

  /** Follows a series, by default the current or the first one. */
  useStream(key = this.live?.key): Promise<void> {
    if (key !== undefined && key !== this.live?.key) this.live = new LiveSeries(key);
    if (this.recording?.kind === "stream") this.recording.playback.show(Infinity);
    return this.#attempt(async () => {
      this.keys = await listSeries();
      if (key !== undefined) return;
      if (!this.keys[0]) throw new Error("The recorder has no stored rows yet");
      this.live = new LiveSeries(this.keys[0]);
    });
  }

  setBound(name: string, allowed: number): Promise<void> {
    return this.#attempt(() => {
      const recording = this.recording!;
      if (!(allowed >= 0)) throw new Error(`Invalid error bound for ${name}: expected 0 or more`);
      const fields = recording.fields.map((one) => (one.name === name ? { ...one, allowed } : one));
      // Throws if the module rejects the bound.
      suppress(recording.qres, fields.find((one) => one.name === name)!);
      this.#bounds.unshift({ name, allowed });
      this.recording = { ...recording, fields };
    });
  }

  /** Polls a series while the page is visible. Returns a function that stops. */
  follow(series: LiveSeries): () => void {
    let timer: ReturnType<typeof setTimeout>;
    let isStopped = false;
    let isStale = true;
    const poll = async (): Promise<void> => {
      try {
        if (document.hidden) return;
        const { qres } = await this.start();
        isStale = (await series.update()) || isStale;
        if (isStopped) return;
        if (isStale) this.#show(qres, series);
        isStale = false;
        this.streamError = "";
      } catch (error) {
        if (!isStopped) this.streamError = `${messageOf(error)}; retrying`;
      } finally {
        if (!isStopped) timer = setTimeout(() => void poll(), POLL_MS);
      }
    };
    void poll();
    return () => {
      isStopped = true;
      clearTimeout(timer);
    };
  }

  /** Sets the header and the footer. Only a stream's newest reading is "Live". */
  announce({ kind, name, origin, playback, timeline }: Recording): void {
    const state = playback.isAtEnd ? "Live" : "Stream history";
    const stream = this.streamError ? "Not updating" : state;
    frame.kind = { sample: "Sample data", file: "File", stream }[kind];
    frame.status = `${name}, ${timeline.full(playback.reading)}`;
    frame.facts = [origin, `reading ${count(playback.reading + 1)} of ${count(timeline.length)}`];
  }

  #show(qres: Recording["qres"], series: LiveSeries): void {
    const [name, timeline, fields] = [keyLabel(series.key), series.timeline(), series.fields()];
    if (timeline.length < 2 || fields.length === 0) {
      throw new Error(`${name} has fewer than two rows with numeric values`);
    }
    let playback = this.recording!.playback;
    if (this.#shown?.series === series) {
      playback.resize(timeline.length, series.dropped - this.#shown.dropped);
    } else {
      playback = new Playback(timeline.length);
      playback.show(Infinity);
      this.#bounds = [];
    }
    for (const field of fields) {
      const fixed = this.#bounds.find((one) => one.name === field.name);
      if (fixed) field.allowed = fixed.allowed;
      else if (timeline.length >= SETTLED_ROWS) this.#bounds.push(field);
    }
    this.#shown = { series, dropped: series.dropped };
    const origin = "newest rows of the stream";
    this.recording = { qres, kind: "stream", name, origin, timeline, fields, playback };
  }

  #use(recording: Recording): void {
    for (const key of ["stream", "reading", "sensor"]) address.note(key, null);
    this.live = this.#shown = undefined;
    this.streamError = "";
    this.recording = recording;
  }

  async #attempt(action: () => unknown): Promise<void> {
    this.error = "";
    try {
      await action();
    } catch (error) {
      this.error = messageOf(error);
    }
  }
}

export const source = new Source();

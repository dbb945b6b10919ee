/* timeline.ts: labels for readings, which may have irregular times or none. */
import { offsetAt, offsetLabel } from "../calendar";
import { findGaps } from "../marks/gaps";
import { count, shortDay } from "../words";
import { timestamp, zone } from "../zone.svelte";

const DAY = 86400;
/** Candidate distances between axis labels, in seconds. */
const INTERVALS = [1, 2, 5, 10, 30, 60, 120, 300, 600, 1800, 3600, 7200, 10800, 21600, 43200];
const LABEL_WIDTH = 76;

export class Timeline {
  /** The median distance between readings, in seconds; 0 without timestamps. */
  readonly step: number;
  /** Whether rows are missing before each reading. */
  readonly gaps: boolean[];
  /** Axes need the offset of every reading in each frame, and a lookup is slow. */
  #offsets = { zone: "", known: [] as number[] };

  /** `times` are seconds since 1970, or row numbers unless `isTimed`. Changes of a value have a `hold` in seconds. */
  constructor(
    readonly times: Float64Array,
    readonly isTimed: boolean,
    hold?: number,
  ) {
    const steps = times.slice(1).map((time, i) => Math.abs(time - times[i]!));
    this.step = isTimed ? (steps.sort()[steps.length >> 1] ?? 0) : 0;
    // Times of arrival vary by up to a second.
    if (hold === undefined) this.gaps = isTimed ? findGaps([...times], 1) : [];
    else this.gaps = Array.from(times, (time, i) => time - (times[i - 1] ?? time) > hold);
  }

  get length(): number {
    return this.times.length;
  }

  /** "08:10", for labels of a chart that states the zone once. */
  short(reading: number): string {
    if (!this.isTimed) return `row ${count(this.times[reading]!)}`;
    const wall = 1000 * this.#wall(reading);
    return this.step >= DAY ? shortDay(wall) : new Date(wall).toISOString().slice(-13, this.step < 60 ? -5 : -8);
  }

  /** "UTC+01:00" */
  zoneAt(reading: number): string {
    return this.isTimed ? offsetLabel(this.#offset(reading)) : "";
  }

  /** "08:10 UTC" */
  zoned(reading: number): string {
    return `${this.short(reading)} ${this.zoneAt(reading)}`.trim();
  }

  /** "2016-01-28 08:10 UTC" */
  full(reading: number): string {
    return this.isTimed ? timestamp(1000 * this.times[reading]!) : this.short(reading);
  }

  /** Labels the first reading after each round time, for an axis of `width` pixels. */
  ticks(first: number, span: number, width: number): { x: number; text: string }[] {
    const least = (span * (this.step || 1) * LABEL_WIDTH) / width;
    const interval = INTERVALS.find((one) => one >= least) ?? Math.ceil(least / DAY) * DAY;
    const ticks = [];
    let free = 24;
    for (let i = first + 1; i < Math.min(first + span, this.length); i++) {
      const time = this.#wall(i);
      const starts = (period: number): boolean =>
        Math.floor(time / period) !== Math.floor(this.#wall(i - 1) / period);
      const x = ((i - first) / span) * width;
      if (x < free || x > width - 24 || !starts(interval)) continue;
      ticks.push({ x, text: this.isTimed && starts(DAY) ? shortDay(1000 * time) : this.short(i) });
      free = x + 0.8 * LABEL_WIDTH;
    }
    return ticks;
  }

  #offset(reading: number): number {
    if (this.#offsets.zone !== zone.name) this.#offsets = { zone: zone.name, known: [] };
    return (this.#offsets.known[reading] ??= offsetAt(1000 * this.times[reading]!, zone.name));
  }

  /** In seconds, as a clock in the chosen zone shows it. */
  #wall(reading: number): number {
    return this.times[reading]! + (this.isTimed ? this.#offset(reading) / 1000 : 0);
  }
}

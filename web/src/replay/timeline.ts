/* timeline.ts: labels for readings, which may have irregular times or none. */
import { findGaps } from "../marks/gaps";
import { count, shortDay, year } from "../words";

const DAY = 86400;
/** Candidate distances between axis labels, in seconds. */
const INTERVALS = [1, 2, 5, 10, 30, 60, 120, 300, 600, 1800, 3600, 7200, 10800, 21600, 43200];
const LABEL_WIDTH = 76;

export class Timeline {
  /** The median distance between readings, in seconds; 0 without timestamps. */
  readonly step: number;
  /** Whether rows are missing before each reading. */
  readonly gaps: boolean[];

  /** `times` are seconds since 1970, or row numbers if `zone` is empty. */
  constructor(
    readonly times: Float64Array,
    readonly zone: string,
  ) {
    const steps = times.slice(1).map((time, i) => Math.abs(time - times[i]!));
    this.step = zone ? (steps.sort()[steps.length >> 1] ?? 0) : 0;
    // Times of arrival vary by up to a second.
    this.gaps = zone ? findGaps([...times], 1) : [];
  }

  get length(): number {
    return this.times.length;
  }

  /** "08:10", for labels of a chart that states the zone once. */
  short(reading: number): string {
    const time = this.times[reading]!;
    if (!this.zone) return `row ${count(time)}`;
    return this.step >= DAY ? shortDay(time) : this.#clock(time);
  }

  /** "08:10 UTC" */
  zoned(reading: number): string {
    return `${this.short(reading)} ${this.zone}`.trim();
  }

  /** "28 Jan 2016 08:10 UTC" */
  full(reading: number): string {
    const time = this.times[reading]!;
    if (!this.zone) return this.short(reading);
    return `${shortDay(time)} ${year(time)} ${this.#clock(time)} ${this.zone}`;
  }

  /** Labels the first reading after each round time, for an axis of `width` pixels. */
  ticks(first: number, span: number, width: number): { x: number; text: string }[] {
    const least = (span * (this.step || 1) * LABEL_WIDTH) / width;
    const interval = INTERVALS.find((one) => one >= least) ?? Math.ceil(least / DAY) * DAY;
    const ticks = [];
    let free = 24;
    for (let i = first + 1; i < Math.min(first + span, this.length); i++) {
      const time = this.times[i]!;
      const starts = (period: number): boolean =>
        Math.floor(time / period) !== Math.floor(this.times[i - 1]! / period);
      const x = ((i - first) / span) * width;
      if (x < free || x > width - 24 || !starts(interval)) continue;
      ticks.push({ x, text: this.zone && starts(DAY) ? shortDay(time) : this.short(i) });
      free = x + 0.8 * LABEL_WIDTH;
    }
    return ticks;
  }

  #clock(time: number): string {
    return new Date(time * 1000).toISOString().slice(-13, this.step < 60 ? -5 : -8);
  }
}

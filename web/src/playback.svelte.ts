/*
 * playback.svelte.ts: the place in a recording, shared by all its pages.
 *
 * What a page shows depends on `reading` alone, never on the way there.
 */
export interface Speed {
  /** A second. */
  readings: number;
  name: string;
}

const SPEEDS: Speed[] = [1, 6, 36, 144].map((readings) => ({
  readings,
  name: `${readings} ${readings === 1 ? "reading" : "readings"} per second`,
}));

export class Playback {
  /** With its fraction while it plays, so that curves glide. */
  position = $state(0);
  playing = $state(false);
  speed = $state(0);
  loop = $state(false);
  /** Until somebody goes elsewhere, each page shows where it has most to say. */
  untouched = $state(true);
  reading = $derived(Math.floor(this.position));
  count = $state(0);
  isAtEnd = $derived(this.reading === this.count - 1);
  /** The last reading that is there; who plays waits for more. */
  known = $state(0);
  /** `position`, also where curves must not glide. */
  #exact = 0;
  #still = matchMedia("(prefers-reduced-motion: reduce)");
  #frame = 0;
  #before = 0;

  constructor(
    count: number,
    readonly speeds = SPEEDS,
    known = count - 1,
  ) {
    this.speed = speeds[1]!.readings;
    this.count = count;
    this.known = known;
  }

  /** Follows a growing stream: stays at its end, or else on the same reading. */
  resize(count: number, dropped: number): void {
    const reading = this.isAtEnd ? count - 1 : this.position - dropped;
    this.count = count;
    this.known = count - 1;
    this.show(reading);
  }

  seek(reading: number): void {
    this.untouched = false;
    this.show(reading);
  }

  show(reading: number): void {
    this.#exact = Math.min(Math.max(Math.round(reading), 0), this.count - 1);
    this.position = this.#exact;
  }

  step(by: number): void {
    this.pause();
    this.seek(this.reading + by);
  }

  toggle(): void {
    if (this.playing) this.pause();
    else this.play();
  }

  play(): void {
    if (this.playing) return;
    if (this.isAtEnd) this.position = 0;
    this.#exact = this.position;
    this.playing = true;
    this.untouched = false;
    this.#before = performance.now();
    this.#frame = requestAnimationFrame(this.#advance);
  }

  pause(): void {
    cancelAnimationFrame(this.#frame);
    this.playing = false;
    this.position = this.reading;
  }

  #advance = (now: number): void => {
    // A hidden page gets no frames; it goes on from where it was.
    const passed = Math.min(Math.max(now - this.#before, 0), 250) / 1000;
    const end = this.count - 1;
    this.#before = now;
    this.#exact = Math.min(this.#exact + passed * this.speed, this.known);
    if (this.#exact === end && this.loop) this.#exact = 0;
    this.position = this.#still.matches ? Math.floor(this.#exact) : this.#exact;
    if (this.#exact === end) return this.pause();
    this.#frame = requestAnimationFrame(this.#advance);
  };
}

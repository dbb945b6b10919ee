/* polled.svelte.ts: a value that is reloaded while its page is visible. */
const PERIOD_MS = 5000;
/** A slow query runs less often, so that it occupies at most 5 % of a core. */
const IDLE_FACTOR = 20;
const HURRIED_FACTOR = 4;

export class Polled<Value> {
  value = $state.raw<Value>();
  error = $state("");
  /** Shortens the next wait, because the value is known to be outdated. */
  hurry = (): void => {};

  /** Returns the function that stops it. */
  start(load: (signal: AbortSignal) => Promise<Value>, periodMs = PERIOD_MS): () => void {
    const control = new AbortController();
    let timer: ReturnType<typeof setTimeout>;
    const run = async (): Promise<void> => {
      const start = performance.now();
      let isHurried = false;
      this.hurry = () => void (isHurried = true);
      try {
        if (!document.hidden) {
          const value = await load(control.signal);
          control.signal.throwIfAborted();
          this.value = value;
          this.error = "";
        }
      } catch (error) {
        if (control.signal.aborted) return;
        this.error = (error as Error).message;
      }
      const end = performance.now();
      const runAfter = (waitMs: number): void => {
        clearTimeout(timer);
        if (!control.signal.aborted) timer = setTimeout(() => void run(), end + waitMs - performance.now());
      };
      this.hurry = () => runAfter(HURRIED_FACTOR * (end - start));
      if (isHurried) this.hurry();
      else runAfter(Math.max(document.hidden ? PERIOD_MS : periodMs, IDLE_FACTOR * (end - start)));
    };
    void run();
    return () => {
      control.abort();
      clearTimeout(timer);
    };
  }
}

/* polled.svelte.ts: a value that is reloaded while its page is visible. */
const PERIOD_MS = 5000;
/** A slow query runs less often, so that it occupies at most 5 % of a core. */
const IDLE_FACTOR = 20;

export class Polled<Value> {
  value = $state.raw<Value>();
  error = $state("");

  /** Returns the function that stops it. */
  start(load: (signal: AbortSignal) => Promise<Value>, periodMs = PERIOD_MS): () => void {
    const control = new AbortController();
    let timer: ReturnType<typeof setTimeout>;
    const run = async (): Promise<void> => {
      const start = performance.now();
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
      timer = setTimeout(() => void run(), Math.max(document.hidden ? PERIOD_MS : periodMs, IDLE_FACTOR * (performance.now() - start)));
    };
    void run();
    return () => {
      control.abort();
      clearTimeout(timer);
    };
  }
}

/*
 * remote_simulation.ts: a page's side of simulated swarms in a worker.
 *
 * Bindings: wasm. One call a frame moves a world on and brings all that a page
 * draws. Worlds of one worker take turns; two workers use two processors.
 */
import { Line } from "./remote.js";
import type { Finding, Happening, Picture, Wish } from "./simulation.js";

export interface Moment {
  /** False at the end of the run. */
  more: boolean;
  picture: Picture;
  /** Since the moment before, oldest first. */
  happenings: Happening[];
}

/** See Simulation; what it computes comes later. */
export interface RemoteSimulation {
  readonly nodes: number;
  readonly duration: number;
  readonly x: Int32Array;
  readonly y: Int32Array;
  /**
   * Moves on to a time of the world or, with `patience`, as far as it gets in so
   * many milliseconds: `picture.time` says how far. The run is the same.
   */
  step(until: number, patience?: number): Promise<Moment>;
  /**
   * Calls are obeyed in their order, so the `until` of the last step is a time
   * for a deed that is never over.
   */
  act(deed: string): Promise<void>;
  deeds(): Promise<string>;
  digest(): Promise<string>;
  findings(): Promise<Finding[]>;
  measurements(): Promise<string[]>;
  close(): Promise<void>;
}

export interface RemoteSimulator {
  simulate(wish: Wish): Promise<RemoteSimulation>;
  /** Ends the worker, and with it all of its worlds. */
  end(): void;
}

/**
 * Loads qres-sim.wasm in a worker that runs simulation_worker.js: from the URL
 * `source`, or by default from the package.
 */
export async function connectSimulator(
  worker: Worker,
  source?: string | URL,
): Promise<RemoteSimulator> {
  const line = new Line(worker);

  source ??= new URL("./qres-sim.wasm", import.meta.url);
  await line.call("load", [new URL(source, location.href).href])[1];
  return {
    async simulate(wish) {
      const [id, answer] = line.call("simulate", [wish]);
      const about: Pick<RemoteSimulation, "nodes" | "duration" | "x" | "y"> =
        await answer;
      const ask = (name: string, ...args: unknown[]) =>
        line.call(name, args, id)[1];

      return {
        ...about,
        step: (until, patience) => ask("step", until, patience),
        act: (deed) => ask("act", deed),
        deeds: () => ask("deeds"),
        digest: () => ask("digest"),
        findings: () => ask("findings"),
        measurements: () => ask("measurements"),
        close: () => ask("close"),
      };
    },
    end() {
      line.end();
    },
  };
}

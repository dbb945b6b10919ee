/*
 * simulation_worker.ts: the simulator in a worker.
 *
 * Bindings: wasm. The page's side is remote_simulation.ts.
 */
import { serve } from "./serve.js";
import { loadSimulator, type Simulation, type Wish } from "./simulation.js";
import type { Moment } from "./remote_simulation.js";

/** World time between two looks at the clock: a few milliseconds, at most. */
const PIECE = 0.05;

function advance(run: Simulation, until: number, patience = Infinity): Moment {
  const end = performance.now() + patience;
  const piece = patience === Infinity ? Infinity : PIECE;
  let more: boolean;

  do {
    more = run.step(Math.min(until, run.time + piece));
  } while (more && run.time < until && performance.now() < end);
  return { more, picture: run.look(), happenings: run.happenings() };
}

async function load(source: string) {
  const simulator = await loadSimulator(source);

  return {
    simulate(wish: Wish) {
      const run = simulator.simulate(wish);

      return {
        about: { nodes: run.nodes, duration: run.duration, x: run.x, y: run.y },
        step: (until: number, patience?: number) =>
          advance(run, until, patience),
        act: (deed: string) => {
          run.act(deed);
        },
        deeds: () => run.deeds(),
        digest: () => run.digest(),
        findings: () => run.findings(),
        measurements: () => run.measurements(),
        close: () => {
          run.close();
        },
      };
    },
  };
}

serve(load, "simulate", ({ about }: { about: object }) => about);

/*
 * simulation_worker.ts: the simulator in a worker.
 *
 * Bindings: wasm. The page's side is remote_simulation.ts.
 */
import { serve } from "./serve.js";
import { loadSimulator } from "./simulation.js";
/** World time between two looks at the clock: a few milliseconds, at most. */
const PIECE = 0.05;
function advance(run, until, patience = Infinity) {
    const end = performance.now() + patience;
    const piece = patience === Infinity ? Infinity : PIECE;
    let more;
    do {
        more = run.step(Math.min(until, run.time + piece));
    } while (more && run.time < until && performance.now() < end);
    return { more, picture: run.look(), happenings: run.happenings() };
}
async function load(source) {
    const simulator = await loadSimulator(source);
    return {
        simulate(wish) {
            const run = simulator.simulate(wish);
            return {
                about: { nodes: run.nodes, duration: run.duration, x: run.x, y: run.y },
                step: (until, patience) => advance(run, until, patience),
                act: (deed) => {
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
serve(load, "simulate", ({ about }) => about);

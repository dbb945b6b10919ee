/*
 * remote_simulation.ts: a page's side of simulated swarms in a worker.
 *
 * Bindings: wasm. One call a frame moves a world on and brings all that a page
 * draws. Worlds of one worker take turns; two workers use two processors.
 */
import { Line } from "./remote.js";
/**
 * Loads qres-sim.wasm in a worker that runs simulation_worker.js: from the URL
 * `source`, or by default from the package.
 */
export async function connectSimulator(worker, source) {
    const line = new Line(worker);
    source ??= new URL("./qres-sim.wasm", import.meta.url);
    await line.call("load", [new URL(source, location.href).href])[1];
    return {
        async simulate(wish) {
            const [id, answer] = line.call("simulate", [wish]);
            const about = await answer;
            const ask = (name, ...args) => line.call(name, args, id)[1];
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

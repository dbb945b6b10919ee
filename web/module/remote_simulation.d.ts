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
export declare function connectSimulator(worker: Worker, source?: string | URL): Promise<RemoteSimulator>;

import { type Source } from "./bytes_of.js";
/** Selects a scenario and overrides its settings. */
export interface Wish {
    /** A name from `qres-sim list`, or the text of a scenario. */
    scenario: string;
    /** The name of one of the scenario's runs. Default: the first. */
    run?: string;
    /** The random seed; overrides `world.seed`. */
    seed?: number;
    /** The number of nodes; overrides `world.nodes`. */
    nodes?: number;
    /** Overrides any scenario keys, such as { "links.loss": "30 %" }. */
    set?: Record<string, string>;
    /** CSV data for scenarios whose nodes replay recorded measurements. */
    data?: {
        jena?: Uint8Array;
        stations?: Uint8Array;
    };
}
/** The names of the values in `Picture.power`. */
export declare const POWER: readonly ["off", "asleep", "on"];
/** The names of the values in `Picture.regime`. */
export declare const REGIMES: readonly ["calm", "prestorm", "storm", "adapting"];
/** A snapshot of the swarm. Each array has one element per node. */
export interface Picture {
    /** The simulated time, in seconds. */
    time: number;
    /** An index into POWER. */
    power: Uint8Array;
    /** An index into REGIMES. */
    regime: Uint8Array;
    /** The source of the node's latest gene transfer since power-on, or -1. */
    healedBy: Int32Array;
    /** Bits per sample, in fixed point with 8 fractional bits. */
    cost: Uint32Array;
    /** The cumulative number of bytes sent. */
    sent: Uint32Array;
    /** A combination of the flags in MARKS. */
    marks: Uint8Array;
    /** The number of honest nodes that have evidence against it and ignore it. */
    bans: Uint32Array;
    /** The storm's circle, in coordinates 0..65535. Radius 0: no storm. */
    storm: {
        x: number;
        y: number;
        radius: number;
    };
}
/** The flags in `Picture.marks`. */
export declare const MARKS: {
    /** The node has joined the swarm. */
    readonly joined: 1;
    /** The node uses a gene that it evolved or received from a neighbour. */
    readonly gene: 2;
    /** The node is Byzantine. */
    readonly liar: 4;
    /** The node is inside the storm. */
    readonly inStorm: 8;
    /** The node has the most common version of the global model. */
    readonly agrees: 16;
    /** The node needs over 10% more bits per sample than in calm conditions. */
    readonly costly: 32;
};
/** An event at one node. */
export interface Happening {
    /** The simulated time, in seconds. */
    time: number;
    /** The index of the node. */
    node: number;
    /**
     * "caught a liar": it detected a Byzantine node. "healed": it adopted a
     * transferred gene. The name of a regime: it entered that regime.
     */
    what: "joined" | "caught a liar" | "uses a gene" | "healed" | "refused a gene" | (typeof REGIMES)[number];
    /** The node that supplied the gene or was detected, or -1. */
    by: number;
}
/** One of the scenario's expectations, and whether the run met it. */
export interface Finding {
    text: string;
    holds: boolean;
}
/**
 * A run, which holds WebAssembly memory until it is closed. Returned arrays are
 * copies. Methods throw an Error on failure.
 */
export interface Simulation {
    /** The number of nodes. */
    readonly nodes: number;
    /** The length of the run, in simulated seconds. */
    readonly duration: number;
    /** The horizontal position of each node, 0..65535. */
    readonly x: Int32Array;
    /** The vertical position of each node, 0..65535. */
    readonly y: Int32Array;
    /** The elapsed simulated time, in seconds. */
    readonly time: number;
    /** Advances to `until` simulated seconds. Returns false at the run's end. */
    step(until: number): boolean;
    /**
     * Schedules scripted faults, separated by `;`. Each includes its time, which
     * must not be in the past. Positions and radii are percentages of the side of
     * the square area, with the origin at the top left.
     *
     *     cut 62.5 s 40 % 30 % 15 %  cuts power in the circle x, y, radius, for
     *                                up to `faults.down`; or add `for 20 s`
     *     split 70 s                 partitions the network into left and right
     *                                halves; `split 70 s 30 %` splits at x
     *     join 80 s                  ends the partition
     *     move 75 s 20 % 80 %        moves the storm's centre and holds it there
     *     liars 66 s 10 %            makes that share of honest nodes attack as
     *                                in `attack.kind`, by default `bad-cures`
     *
     * If any fault is invalid, throws an Error and schedules none.
     */
    act(deed: string): void;
    /**
     * Returns all scripted faults so far. To reproduce the run, use the text as
     * the key `world.deeds`, here or with `qres-sim run NAME --set`.
     */
    deeds(): string;
    /** Returns a snapshot of all nodes at the current time. */
    look(): Picture;
    /** Returns the events since the previous call, oldest first. */
    happenings(): Happening[];
    /**
     * Returns a digest of the run so far. `qres-sim run` prints the same digest
     * if `world.stop` is the current time.
     */
    digest(): string;
    /** Returns the results of the expectations; empty until the run ends. */
    findings(): Finding[];
    /** Returns the figures that have no requirement; empty until the run ends. */
    measurements(): string[];
    /** Frees the simulation. Arrays that it returned remain valid. */
    close(): void;
}
/** The loaded simulator. */
export interface Simulator {
    /**
     * Starts a run, which the caller must close. Throws an Error if the scenario
     * or a setting is invalid.
     */
    simulate(wish: Wish): Simulation;
}
/** Loads qres-sim.wasm from a path, a URL or its bytes; by default, from the package. */
export declare function loadSimulator(source?: Source): Promise<Simulator>;

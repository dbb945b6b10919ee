/*
 * simulation.ts: a swarm of nodes, simulated by the shipped code.
 *
 * Bindings: wasm. The same scenario and seed are the same run in every browser
 * and in `qres-sim`. The module is qres-sim.wasm. It computes in the thread that
 * calls; remote_simulation.ts has it in a worker.
 */
import { instantiate } from "./bytes_of.js";
import { Memory, Opened } from "./memory.js";
/** The names of the values in `Picture.power`. */
export const POWER = ["off", "asleep", "on"];
/** The names of the values in `Picture.regime`. */
export const REGIMES = ["calm", "prestorm", "storm", "adapting"];
/** The flags in `Picture.marks`. */
export const MARKS = {
    /** The node has joined the swarm. */
    joined: 1,
    /** The node uses a gene that it evolved or received from a neighbour. */
    gene: 2,
    /** The node is Byzantine. */
    liar: 4,
    /** The node is inside the storm. */
    inStorm: 8,
    /** The node has the most common version of the global model. */
    agrees: 16,
    /** The node needs over 10% more bits per sample than in calm conditions. */
    costly: 32,
};
/** enum qres_note */
const NOTES = {
    4: "joined",
    8: "caught a liar",
    16: "uses a gene",
    128: "healed",
    0x80000000: "refused a gene",
};
const HAPPENING_SIZE = 24;
class OpenSimulation extends Opened {
    nodes;
    duration;
    x;
    y;
    #memory;
    constructor(memory, at) {
        super(memory, at, "simulation");
        this.#memory = memory;
        this.nodes = memory.call.nodes(at);
        this.duration = memory.call.duration(at);
        const [places] = memory.seven(memory.call.look(at));
        this.x = memory.int32(places, this.nodes);
        this.y = memory.int32(places + 4 * this.nodes, this.nodes);
    }
    get time() {
        return this.#memory.call.now(this.at);
    }
    step(until) {
        const more = this.#memory.call.step(this.at, until);
        if (more < 0) {
            throw this.#memory.error();
        }
        return more !== 0;
    }
    act(deed) {
        const memory = this.#memory;
        const at = this.at;
        if (memory.withStrings([deed], ([text]) => memory.call.act(at, text)) === 0) {
            throw memory.error();
        }
    }
    deeds() {
        return this.#memory.string(this.#memory.call.deeds(this.at));
    }
    look() {
        const memory = this.#memory;
        const [, healedBy, cost, sent, power, regime, marks] = memory.seven(memory.call.look(this.at));
        const [x = 0, y = 0, radius = 0] = memory.int32(memory.call.storm(this.at), 3);
        return {
            time: memory.call.now(this.at),
            power: memory.uint8(power, this.nodes),
            regime: memory.uint8(regime, this.nodes),
            healedBy: memory.int32(healedBy, this.nodes),
            cost: new Uint32Array(memory.int32(cost, this.nodes).buffer),
            sent: new Uint32Array(memory.int32(sent, this.nodes).buffer),
            marks: memory.uint8(marks, this.nodes),
            bans: new Uint32Array(memory.int32(memory.call.bans(this.at), this.nodes).buffer),
            storm: { x, y, radius },
        };
    }
    happenings() {
        const call = this.#memory.call;
        const count = call.take_happenings(this.at);
        const from = call.happenings(this.at);
        const view = new DataView(call.memory.buffer, from, count * HAPPENING_SIZE);
        return Array.from({ length: count }, (_, i) => {
            const at = i * HAPPENING_SIZE;
            const what = NOTES[view.getUint32(at + 12, true)];
            return {
                time: view.getFloat64(at, true),
                node: view.getUint32(at + 8, true),
                what: what ?? REGIMES[view.getUint32(at + 16, true)] ?? "calm",
                by: view.getInt32(at + 20, true),
            };
        });
    }
    digest() {
        return this.#memory.string(this.#memory.call.digest(this.at));
    }
    findings() {
        const { call } = this.#memory;
        const at = this.at;
        return Array.from({ length: call.findings(at) }, (_, i) => ({
            text: this.#memory.string(call.finding(at, i)),
            holds: call.is_broken(at, i) === 0,
        }));
    }
    measurements() {
        const { call } = this.#memory;
        const at = this.at;
        return Array.from({ length: call.measurements(at) }, (_, i) => this.#memory.string(call.measurement(at, i)));
    }
}
class SimulatorModule {
    #memory;
    constructor(exports) {
        this.#memory = new Memory(exports);
    }
    simulate({ scenario, run, seed, nodes, set, data }) {
        const memory = this.#memory;
        const changes = Object.entries({
            ...(nodes === undefined ? {} : { "world.nodes": String(nodes) }),
            ...(seed === undefined ? {} : { "world.seed": String(seed) }),
            ...set,
        }).map(([key, value]) => `${key}=${value}`);
        [data?.jena, data?.stations].forEach((table, which) => {
            this.#measure(which, table);
        });
        const at = memory.withStrings([scenario, run ?? "", changes.join("\n")], (texts) => memory.call.open(...texts));
        if (at === 0) {
            throw memory.error();
        }
        return new OpenSimulation(memory, at);
    }
    #measure(which, table) {
        const { call } = this.#memory;
        if (table === undefined) {
            return;
        }
        if (table.length >= call.data_size(which)) {
            throw new RangeError(`data of ${String(table.length)} bytes exceeds the limit of ${String(call.data_size(which) - 1)}`);
        }
        const room = new Uint8Array(call.memory.buffer, call.data(which), call.data_size(which));
        room.fill(0);
        room.set(table);
    }
}
/** Loads qres-sim.wasm from a path, a URL or its bytes; by default, from the package. */
export async function loadSimulator(source) {
    source ??= new URL("./qres-sim.wasm", import.meta.url);
    return new SimulatorModule(await instantiate(source));
}

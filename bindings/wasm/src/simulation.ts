/*
 * simulation.ts: a swarm of nodes, simulated by the shipped code.
 *
 * Bindings: wasm. The same scenario and seed are the same run in every browser
 * and in `qres-sim`. The module is qres-sim.wasm. It computes in the thread that
 * calls; remote_simulation.ts has it in a worker.
 */
import { instantiate, type Source } from "./bytes_of.js";
import { type Basics, Memory, Opened } from "./memory.js";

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
  data?: { jena?: Uint8Array; stations?: Uint8Array };
}

/** The names of the values in `Picture.power`. */
export const POWER = ["off", "asleep", "on"] as const;
/** The names of the values in `Picture.regime`. */
export const REGIMES = ["calm", "prestorm", "storm", "adapting"] as const;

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
  storm: { x: number; y: number; radius: number };
}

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
} as const;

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
  what:
    | "joined"
    | "caught a liar"
    | "uses a gene"
    | "healed"
    | "refused a gene"
    | (typeof REGIMES)[number];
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

/** See simulation.c. */
interface Exports extends Basics {
  data(which: number): number;
  data_size(which: number): number;
  open(name: number, run: number, changes: number): number;
  close(run: number): void;
  nodes(run: number): number;
  duration(run: number): number;
  now(run: number): number;
  step(run: number, until: number): number;
  act(run: number, deed: number): number;
  deeds(run: number): number;
  storm(run: number): number;
  bans(run: number): number;
  look(run: number): number;
  happenings(run: number): number;
  take_happenings(run: number): number;
  digest(run: number): number;
  findings(run: number): number;
  finding(run: number, index: number): number;
  is_broken(run: number, index: number): number;
  measurements(run: number): number;
  measurement(run: number, index: number): number;
}

/** enum qres_note */
const NOTES: Record<number, Happening["what"]> = {
  4: "joined",
  8: "caught a liar",
  16: "uses a gene",
  128: "healed",
  0x80000000: "refused a gene",
};
const HAPPENING_SIZE = 24;

class OpenSimulation extends Opened<Exports> implements Simulation {
  readonly nodes: number;
  readonly duration: number;
  readonly x: Int32Array;
  readonly y: Int32Array;
  #memory: Memory<Exports>;

  constructor(memory: Memory<Exports>, at: number) {
    super(memory, at, "simulation");
    this.#memory = memory;
    this.nodes = memory.call.nodes(at);
    this.duration = memory.call.duration(at);
    const [places] = memory.seven(memory.call.look(at));
    this.x = memory.int32(places, this.nodes);
    this.y = memory.int32(places + 4 * this.nodes, this.nodes);
  }

  get time(): number {
    return this.#memory.call.now(this.at);
  }

  step(until: number): boolean {
    const more = this.#memory.call.step(this.at, until);

    if (more < 0) {
      throw this.#memory.error();
    }
    return more !== 0;
  }

  act(deed: string): void {
    const memory = this.#memory;
    const at = this.at;

    if (memory.withStrings([deed], ([text]) => memory.call.act(at, text)) === 0) {
      throw memory.error();
    }
  }

  deeds(): string {
    return this.#memory.string(this.#memory.call.deeds(this.at));
  }

  look(): Picture {
    const memory = this.#memory;
    const [, healedBy, cost, sent, power, regime, marks] = memory.seven(
      memory.call.look(this.at),
    );
    const [x = 0, y = 0, radius = 0] = memory.int32(
      memory.call.storm(this.at),
      3,
    );

    return {
      time: memory.call.now(this.at),
      power: memory.uint8(power, this.nodes),
      regime: memory.uint8(regime, this.nodes),
      healedBy: memory.int32(healedBy, this.nodes),
      cost: new Uint32Array(memory.int32(cost, this.nodes).buffer),
      sent: new Uint32Array(memory.int32(sent, this.nodes).buffer),
      marks: memory.uint8(marks, this.nodes),
      bans: new Uint32Array(
        memory.int32(memory.call.bans(this.at), this.nodes).buffer,
      ),
      storm: { x, y, radius },
    };
  }

  happenings(): Happening[] {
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

  digest(): string {
    return this.#memory.string(this.#memory.call.digest(this.at));
  }

  findings(): Finding[] {
    const { call } = this.#memory;
    const at = this.at;

    return Array.from({ length: call.findings(at) }, (_, i) => ({
      text: this.#memory.string(call.finding(at, i)),
      holds: call.is_broken(at, i) === 0,
    }));
  }

  measurements(): string[] {
    const { call } = this.#memory;
    const at = this.at;

    return Array.from({ length: call.measurements(at) }, (_, i) =>
      this.#memory.string(call.measurement(at, i)),
    );
  }
}

class SimulatorModule implements Simulator {
  #memory: Memory<Exports>;

  constructor(exports: Exports) {
    this.#memory = new Memory(exports);
  }

  simulate({ scenario, run, seed, nodes, set, data }: Wish): Simulation {
    const memory = this.#memory;
    const changes = Object.entries({
      ...(nodes === undefined ? {} : { "world.nodes": String(nodes) }),
      ...(seed === undefined ? {} : { "world.seed": String(seed) }),
      ...set,
    }).map(([key, value]) => `${key}=${value}`);

    [data?.jena, data?.stations].forEach((table, which) => {
      this.#measure(which, table);
    });
    const at = memory.withStrings(
      [scenario, run ?? "", changes.join("\n")],
      (texts) => memory.call.open(...texts),
    );

    if (at === 0) {
      throw memory.error();
    }
    return new OpenSimulation(memory, at);
  }

  #measure(which: number, table: Uint8Array | undefined): void {
    const { call } = this.#memory;

    if (table === undefined) {
      return;
    }
    if (table.length >= call.data_size(which)) {
      throw new RangeError(
        `data of ${String(table.length)} bytes exceeds the limit of ${String(call.data_size(which) - 1)}`,
      );
    }
    const room = new Uint8Array(
      call.memory.buffer,
      call.data(which),
      call.data_size(which),
    );

    room.fill(0);
    room.set(table);
  }
}

/** Loads qres-sim.wasm from a path, a URL or its bytes; by default, from the package. */
export async function loadSimulator(source?: Source): Promise<Simulator> {
  source ??= new URL("./qres-sim.wasm", import.meta.url);
  return new SimulatorModule(await instantiate<Exports>(source));
}

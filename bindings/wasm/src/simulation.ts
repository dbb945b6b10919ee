/*
 * simulation.ts: a swarm of nodes, simulated by the shipped code.
 *
 * Bindings: wasm. The same scenario and seed are the same run in every browser
 * and in `qres-sim`. The module is qres-sim.wasm. It computes in the thread that
 * calls; remote_simulation.ts has it in a worker.
 */
import { instantiate, type Source } from "./bytes_of.js";
import { type Basics, Memory, Opened } from "./memory.js";

export interface Wish {
  /** A name that `qres-sim list` gives, or the text of a scenario. */
  scenario: string;
  /** One run of a scenario that has several; the first, if none is named. */
  run?: string;
  seed?: number;
  nodes?: number;
  /** Any key of the scenario: { "links.loss": "30 %" }. */
  set?: Record<string, string>;
  /** Tables for scenarios whose nodes measure them, as CSV. */
  data?: { jena?: Uint8Array; stations?: Uint8Array };
}

export const POWER = ["off", "asleep", "on"] as const;
export const REGIMES = ["calm", "prestorm", "storm", "adapting"] as const;

/** All nodes at one time; an element a node in each array. */
export interface Picture {
  /** Seconds of the simulated world. */
  time: number;
  /** See POWER and REGIMES. */
  power: Uint8Array;
  regime: Uint8Array;
  /** The node whose cure it took last, since its power came; -1: none. */
  healedBy: Int32Array;
  /** Bits that a sample costs, Q24.8. */
  cost: Uint32Array;
  /** Bytes sent so far. */
  sent: Uint32Array;
  /** Bits of MARKS. */
  marks: Uint8Array;
  /** How many honest nodes have proof that it lies, and hear it no more. */
  bans: Uint32Array;
  /** The circle that the storm covers, 0..65535; radius 0: there is none. */
  storm: { x: number; y: number; radius: number };
}

export const MARKS = {
  joined: 1,
  /** It uses a gene: its own find, or a neighbour's. */
  gene: 2,
  liar: 4,
  /** The storm is over it. */
  inStorm: 8,
  /** It has the shared model that most have. */
  agrees: 16,
  /** A sample costs it over a tenth more than in calm: it is not healed. */
  costly: 32,
} as const;

export interface Happening {
  time: number;
  node: number;
  what:
    | "joined"
    | "caught a liar"
    | "uses a gene"
    | "healed"
    | "refused a gene"
    | (typeof REGIMES)[number];
  /** Who healed it, was caught, or gave the gene; -1: nobody is named. */
  by: number;
}

export interface Finding {
  text: string;
  holds: boolean;
}

export interface Simulation {
  readonly nodes: number;
  /** Seconds that the run takes in its world. */
  readonly duration: number;
  /** Places of the nodes, 0..65535. */
  readonly x: Int32Array;
  readonly y: Int32Array;
  /** Seconds of the world that are over. */
  readonly time: number;
  /** Moves on to a time of the world; false at the end. */
  step(until: number): boolean;
  /**
   * Does something to the world, now or later. Each deed has its time in it;
   * places and radii are shares of the square's side, from its upper left corner:
   *
   *     cut 62.5 s 40 % 30 % 15 %    power fails in the circle x, y, radius; it is
   *                                  back within `faults.down`, or `for 20 s`
   *     split 70 s                   left and right half do not hear each other;
   *                                  `split 70 s 30 %`: left and right of x
   *     join 80 s                    they do again
   *     move 75 s 20 % 80 %          the storm's centre goes there, and stays
   *     liars 66 s 10 %              so many honest nodes begin to attack, as
   *                                  `attack.kind` says, or else `bad-cures`
   *
   * Several have `;` between them. One that cannot be throws an Error that says
   * why, and nothing of the text is done.
   */
  act(deed: string): void;
  /**
   * All deeds so far. This text as the scenario's `world.deeds` repeats the run,
   * here and with `qres-sim run NAME --set 'world.deeds=...'`.
   */
  deeds(): string;
  look(): Picture;
  /** What happened since the last call, oldest first. */
  happenings(): Happening[];
  /** Of all that happened so far; `qres-sim run` prints it if `world.stop` is now. */
  digest(): string;
  /** What was asked of the run; empty before its end. */
  findings(): Finding[];
  close(): void;
}

export interface Simulator {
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

/** The simulator, from the file, address or bytes of qres-sim.wasm. */
export async function loadSimulator(source: Source): Promise<Simulator> {
  return new SimulatorModule(await instantiate<Exports>(source));
}

/*
 * qres.ts: the wasm module as objects, for pages, workers and Node.
 *
 * Bindings: wasm. Bytes and arrays that are handed out are copies of their own.
 */
import { instantiate, type Source } from "./bytes_of.js";
import {
  cellText,
  type Logical,
  LOGICALS,
  TIME_UNITS,
  type TimeUnit,
} from "./logical.js";
import { columnOf, type Exports, Memory, Opened } from "./memory.js";

export type { Logical, TimeUnit };

/** How text is compressed; what is left out is as `qres compress` has it. */
export interface CompressOptions {
  /** The file, as errors say it. */
  name?: string;
  level?: "fast" | "edge" | "best" | "archive";
  /** The largest error allowed: "0.05", or "temp_c=0.05,rain_mm=0.1". */
  maxError?: string;
}

/** "integer" and "real" are numbers; "text" has none. */
export type Kind = "integer" | "real" | "text" | "time";

export interface Column {
  name: string;
  kind: Kind;
  /** "hPa"; or "". */
  unit: string;
  /** How its cells are spelled, for people: "2 decimals"; or "". */
  spelled: string;
  /** Of times: "+02:00", "Europe/Berlin"; or "". */
  zone: string;
  logical: Logical;
  timeUnit: TimeUnit;
  /** Of a decimal: digits in all and after the point; otherwise 0. */
  precision: number;
  scale: number;
  /** The categories in their order, as text; null if it is not categorical. */
  categories: string[] | null;
  /** Whether the order of the categories is a ranking. */
  ordered: boolean;
}

/** Silent telemetry of one column; an element a row in each array. */
export interface Replay {
  /** What the receiver believed before the sample came; NaN before the first. */
  expected: Float64Array;
  /** Between them the sender may stay silent. */
  low: Float64Array;
  high: Float64Array;
  /** What the receiver has in the end. */
  received: Float64Array;
  /** 1: something was sent. */
  sent: Uint8Array;
  /** Bytes sent up to here. */
  bytes: Uint32Array;
  /** 0 calm, 1 a storm may come, 2 storm, 3 adapting. */
  regime: Uint8Array;
}

/** What `chosen` says where nothing was expected: there was no sample. */
export const NOTHING_CHOSEN = 255;

/** The model of one column before each sample, stage by stage. */
export interface Guesses {
  /** Last changes that the model looks at. */
  taps: number;
  /** [rows][taps] Q16.16, newest first; 1.0 is 2^shift steps of the column. */
  changes: Int32Array;
  /** [rows][taps] Q16.16. */
  weights: Int32Array;
  /** [rows][3] changes expected, in steps: as before, straight on, learned. */
  candidates: Int32Array;
  /** Which of the three is heard; NOTHING_CHOSEN without a sample. */
  chosen: Uint8Array;
  /** The change that is expected, in steps: that of the chosen candidate. */
  expected: Int32Array;
  /** Bits that the sample was worth, Q24.8. */
  surprise: Int32Array;
  shift: number;
  /** [rows] the value that is expected, as a number of the column. */
  expectedValue: Float64Array;
  /** [rows][3] the same of each candidate. */
  candidateValues: Float64Array;
}

/** Something odd about one sensor, as `qres watch` tells it. */
export interface Suspicion {
  column: number;
  what: "silent" | "stands still" | "suspect";
  /** ms since 1970; `to` is Infinity while it lasts. */
  from: number;
  to: number;
  /** "reads 2.60 hPa too high"; "" where nobody can say by how much. */
  words: string;
}

/** What watching a table came to. */
export interface Verdict {
  /** Sensors that were long enough there; the others may lie unnoticed. */
  judged: number;
  suspicions: Suspicion[];
}

/** A table. It holds memory of the module until it is closed. */
export interface Table {
  readonly rows: number;
  readonly columns: Column[];
  /** Bytes as a .qres file. */
  readonly size: number;
  /** Bytes as text. */
  readonly textSize: number;
  /** When each row was, in ms since 1970, UTC; null if no column says it. */
  times(): Float64Array | null;
  /** NaN where a number is missing; times in ms since 1970. */
  column(index: number): Float64Array;
  /** The cells of any column as text, with every digit; null for nulls. */
  texts(index: number): (string | null)[];
  /** The table as a .qres file. */
  file(): Uint8Array;
  /** The text that it was made from, byte for byte; a typed table as CSV. */
  text(): Uint8Array;
  replay(index: number, allowedError: number): Replay;
  guesses(index: number): Guesses;
  /** Which sensors lie, by their neighbours; it takes days of several. */
  watch(): Suspicion[];
  /** The same, and of how many it can be told. */
  judge(): Verdict;
  close(): void;
}

export interface Qres {
  /** Of what the module computes; a native build prints the same. */
  digest(): string;
  /** Opens a .qres file or text; an Error says why it cannot be. */
  open(bytes: Uint8Array, name?: string): Table;
  compress(text: Uint8Array, options?: CompressOptions): Uint8Array;
  /** The text that a .qres file was made from. */
  text(file: Uint8Array, name?: string): Uint8Array;
}

const KINDS: readonly Kind[] = [
  ...["real", "real"],
  ...Array<Kind>(8).fill("integer"),
  ...["text", "time", "time"],
] as Kind[];

/** enum watch_kind, and the size of struct suspicion */
const SUSPICIONS = ["silent", "stands still", "suspect"] as const;
const SUSPICION_SIZE = 536;

/** What a call left to be taken, unless its result says that it failed. */
function taken(memory: Memory, result: number): Uint8Array {
  if (result !== 0) {
    throw memory.error();
  }
  const bytes = memory.uint8(memory.call.bytes(), memory.call.bytes_size());

  memory.call.bytes_free();
  return bytes;
}

/** Copies and frees a struct module_strings. */
function takeStrings(
  memory: Memory,
  at: number,
  logical: Logical | undefined,
): (string | null)[] {
  if (at === 0) {
    throw memory.error();
  }
  const { buffer } = memory.call.memory;
  const [bytes, offsets, marks, count] = memory.seven(at);
  // The low halves of int64 offsets.
  const ends = new Uint32Array(buffer, offsets, 2 * (count + 1));
  const heap = new Uint8Array(buffer, bytes);
  const strings = Array.from(memory.uint8(marks, count), (mark, row) =>
    mark === 0
      ? null
      : cellText(heap.subarray(ends[2 * row], ends[2 * row + 2]), logical),
  );

  memory.call.strings_free();
  return strings;
}

function describeColumn(memory: Memory, table: number, index: number): Column {
  const call = memory.call;
  const [name, unit, spelled, zone] = [0, 1, 2, 3].map((what) =>
    memory.string(call.words(table, index, what)),
  ) as [string, string, string, string];
  const part = (what: number) => call.logical(table, index, what);
  const logical = LOGICALS[part(0)] ?? "plain";
  const scale = part(3);
  const categories =
    part(4) === 0
      ? null
      : takeStrings(memory, call.categories(table, index), logical);

  return {
    name,
    kind: scale !== 0 ? "real" : (KINDS[call.kind(table, index)] ?? "text"),
    unit,
    spelled,
    zone,
    logical,
    timeUnit: TIME_UNITS[part(1)] ?? "",
    precision: part(2),
    scale,
    categories: categories?.map(String) ?? null,
    ordered: part(4) === 2,
  };
}

class OpenTable extends Opened<Exports> implements Table {
  readonly rows: number;
  readonly columns: Column[] = [];
  readonly size: number;
  #memory: Memory;

  constructor(memory: Memory, at: number) {
    super(memory, at, "table");
    const call = memory.call;

    this.#memory = memory;
    this.rows = call.rows(at);
    this.size = call.size(at);
    for (let i = 0; i < call.columns(at); i++) {
      this.columns.push(describeColumn(memory, at, i));
    }
  }

  get textSize(): number {
    const size = this.#memory.call.text_size(this.at);

    if (size < 0) {
      throw this.#memory.error();
    }
    return size;
  }

  times(): Float64Array | null {
    const index = this.columns.findIndex(({ kind }) => kind === "time");

    return index < 0 ? null : this.column(index);
  }

  column(index: number): Float64Array {
    const memory = this.#memory;
    const at = memory.call.numbers(this.at, columnOf(this.columns, index));

    if (at === 0) {
      throw memory.error();
    }
    const numbers = memory.float64(at, this.rows);
    memory.call.release(at);
    return numbers;
  }

  texts(index: number): (string | null)[] {
    const memory = this.#memory;
    const at = memory.call.texts(this.at, columnOf(this.columns, index));

    return takeStrings(memory, at, this.columns[index]?.logical);
  }

  file(): Uint8Array {
    return this.#memory.uint8(this.#memory.call.file(this.at), this.size);
  }

  text(): Uint8Array {
    return taken(this.#memory, this.#memory.call.text(this.at));
  }

  replay(index: number, allowedError: number): Replay {
    const memory = this.#memory;
    const at = memory.call.replay(
      this.at,
      columnOf(this.columns, index),
      allowedError,
    );
    const rows = this.rows;

    if (at === 0) {
      throw memory.error();
    }
    const [expected, low, high, received, bytes, sent, regime] =
      memory.seven(at);
    const replay = {
      expected: memory.float64(expected, rows),
      low: memory.float64(low, rows),
      high: memory.float64(high, rows),
      received: memory.float64(received, rows),
      bytes: new Uint32Array(memory.int32(bytes, rows).buffer),
      sent: memory.uint8(sent, rows),
      regime: memory.uint8(regime, rows),
    };
    memory.call.replay_free(at);
    return replay;
  }

  guesses(index: number): Guesses {
    const memory = this.#memory;
    const at = memory.call.guesses(this.at, columnOf(this.columns, index));
    const rows = this.rows;
    const taps = 8;

    if (at === 0) {
      throw memory.error();
    }
    const [values, changes, weights, steps, surprise, chosen, shift] =
      memory.seven(at);
    const guesses = {
      taps,
      changes: memory.int32(changes, rows * taps),
      weights: memory.int32(weights, rows * taps),
      expected: memory.int32(steps, rows),
      candidates: memory.int32(steps + 4 * rows, 3 * rows),
      chosen: memory.uint8(chosen, rows),
      surprise: memory.int32(surprise, rows),
      shift,
      expectedValue: memory.float64(values, rows),
      candidateValues: memory.float64(values + 8 * rows, 3 * rows),
    };
    memory.call.guesses_free(at);
    return guesses;
  }

  watch(): Suspicion[] {
    return this.judge().suspicions;
  }

  judge(): Verdict {
    const memory = this.#memory;
    const at = memory.call.watch(this.at);

    if (at === 0) {
      throw memory.error();
    }
    const [list, count, judged] = memory.seven(at);
    const view = new DataView(memory.call.memory.buffer);
    const suspicions = Array.from({ length: count }, (_, i): Suspicion => {
      const from = list + i * SUSPICION_SIZE;

      return {
        column: view.getUint32(from + 16, true),
        what: SUSPICIONS[view.getUint32(from + 20, true)] ?? "suspect",
        from: view.getFloat64(from, true),
        to: view.getFloat64(from + 8, true),
        words: memory.string(from + 24),
      };
    });

    memory.call.watch_free(at);
    return { judged, suspicions };
  }
}

class Module implements Qres {
  #memory: Memory;

  constructor(exports: Exports) {
    this.#memory = new Memory(exports);
  }

  digest(): string {
    const digest = this.#memory.string(this.#memory.call.digest());

    if (digest === "") {
      throw this.#memory.error();
    }
    return digest;
  }

  open(bytes: Uint8Array, name = "file"): Table {
    const memory = this.#memory;
    const copy = memory.put(bytes); // which the module takes over
    const at = memory.withStrings([name], ([names]) =>
      memory.call.open(names, copy, bytes.length),
    );

    if (at === 0) {
      throw memory.error();
    }
    return new OpenTable(memory, at);
  }

  compress(text: Uint8Array, options: CompressOptions = {}): Uint8Array {
    const memory = this.#memory;
    const copy = memory.put(text);
    const { name = "file", level, maxError } = options;

    try {
      return memory.withStrings(
        [name, level, maxError],
        ([names, levels, errors]) =>
          taken(
            memory,
            memory.call.compress(names, copy, text.length, levels, errors),
          ),
      );
    } finally {
      memory.call.release(copy);
    }
  }

  text(file: Uint8Array, name = "file"): Uint8Array {
    const table = this.open(file, name);

    try {
      return table.text();
    } finally {
      table.close();
    }
  }
}

/** The module, from its file, its address or its bytes. */
export async function load(source: Source): Promise<Qres> {
  return new Module(await instantiate<Exports>(source));
}

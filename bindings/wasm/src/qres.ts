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

/** Compression settings. The defaults are those of `qres compress`. */
export interface CompressOptions {
  /** The file name to show in error messages. Default: "file". */
  name?: string;
  /** Default: "archive". `CompressSettings` also accepts "quick". */
  level?: "fast" | "edge" | "best" | "archive";
  /**
   * Absolute error bound for all columns ("0.05") or for each column
   * ("temp_c=0.05,rain_mm=0.1"). Default: lossless.
   */
  maxError?: string;
}

/**
 * For files: "quick" (the fastest), "archive" (the default) or "best" (the
 * smallest). For devices: "edge" or "fast". Levels may be added.
 */
export type Level = "fast" | "edge" | "best" | "archive" | "quick";

/** `CompressOptions` with every level. */
export type CompressSettings = Omit<CompressOptions, "level"> & {
  level?: Level;
};

/** The type of a column's values: numbers, strings or timestamps. */
export type Kind = "integer" | "real" | "text" | "time";

/** Describes a column of a table. */
export interface Column {
  name: string;
  kind: Kind;
  /** The unit, such as "hPa", or "" if unknown. */
  unit: string;
  /** The cell format for display, such as "2 decimals", or "". */
  spelled: string;
  /**
   * The time zone of timestamps, such as "+02:00" or "Europe/Berlin", or "".
   */
  zone: string;
  /** The logical type; "plain" if the column has none. */
  logical: Logical;
  /** The resolution of timestamps, durations and times of day, or "". */
  timeUnit: TimeUnit;
  /** The total digits of a decimal; otherwise 0. */
  precision: number;
  /** The fractional digits of a decimal; otherwise 0. */
  scale: number;
  /** The categories in order, or null if the column is not categorical. */
  categories: string[] | null;
  /** Whether the order of the categories is a ranking. */
  ordered: boolean;
}

/**
 * Simulated predictive suppression of one column, in which the sender omits
 * samples that the receiver can predict. Each array has one element per row.
 */
export interface Replay {
  /** The receiver's prediction of the sample; NaN before the first sample. */
  expected: Float64Array;
  /** The lower limit of the range in which a sample can be suppressed. */
  low: Float64Array;
  /** The upper limit of that range. */
  high: Float64Array;
  /** The value that the receiver reconstructs. */
  received: Float64Array;
  /** 1 if data was sent for this row, otherwise 0. */
  sent: Uint8Array;
  /** The cumulative number of bytes sent. */
  bytes: Uint32Array;
  /** The sender's regime: 0 calm, 1 prestorm, 2 storm, 3 adapting. */
  regime: Uint8Array;
}

/** The value of `Guesses.chosen` for a row without a sample. */
export const NOTHING_CHOSEN = 255;

/**
 * The state of one column's predictor before each sample. Arrays are flat and
 * row-major. A step is one unit of the column's integer representation. Qm.n is
 * fixed point with n fractional bits.
 */
export interface Guesses {
  /** The number of recent differences that the predictor uses as inputs. */
  taps: number;
  /** [rows][taps] The inputs, newest first, in Q16.16; see `shift`. */
  changes: Int32Array;
  /**
   * [rows][taps] The weights of the NLMS predictor, in Q16.16. Updates take
   * effect one sample later, so a prediction uses the previous sample's weights.
   */
  weights: Int32Array;
  /**
   * [rows][3] The differences, in steps, of three candidate predictions: the
   * previous value, linear extrapolation and the NLMS predictor.
   */
  candidates: Int32Array;
  /** [rows] The index of the selected candidate, or NOTHING_CHOSEN. */
  chosen: Uint8Array;
  /** [rows] The selected candidate's difference, in steps. */
  expected: Int32Array;
  /** [rows] The anomaly score: the cost of the sample in bits, in Q24.8. */
  surprise: Int32Array;
  /** An input of 1.0 represents 2^shift steps. */
  shift: number;
  /** [rows] The predicted value, in the column's unit. */
  expectedValue: Float64Array;
  /** [rows][3] Each candidate's predicted value, in the column's unit. */
  candidateValues: Float64Array;
  /**
   * [rows][3] Each candidate's exponentially weighted mean absolute error, in
   * steps. The selection compares these errors.
   */
  errors: Float64Array;
  /**
   * [rows] The estimated bits that the NLMS predictor recently saved. It can be
   * selected only while this is positive.
   */
  credit: Float64Array;
}

/** A period during which a sensor was faulty, as reported by `qres watch`. */
export interface Suspicion {
  /** The index in `Table.columns`. */
  column: number;
  /** The sensor is offline, is stuck, or deviates from its estimate. */
  what: "silent" | "stands still" | "suspect";
  /** The start, in milliseconds since 1970 UTC. */
  from: number;
  /** The end, or Infinity if the fault continues to the end of the data. */
  to: number;
  /** A description of the deviation for display, or "" if it is unknown. */
  words: string;
}

/** The result of faulty-sensor detection. */
export interface Verdict {
  /** The number of sensors with enough data; faults in others may be missed. */
  judged: number;
  suspicions: Suspicion[];
  /** The sensors that could not be checked for offsets and drifts, and why. */
  unchecked: { column: number; reason: string }[];
}

/**
 * An open table, which holds WebAssembly memory until it is closed. Returned
 * arrays are copies. Methods throw an Error on failure.
 */
export interface Table {
  /** The number of rows. */
  readonly rows: number;
  readonly columns: Column[];
  /** The size as a .qres file, in bytes. */
  readonly size: number;
  /** The size as text, in bytes. */
  readonly textSize: number;
  /**
   * Returns the time of each row in milliseconds since 1970 UTC, also from
   * separate date and time columns, or null if the table has none.
   */
  times(): Float64Array | null;
  /**
   * Returns a column as numbers, with NaN for nulls. Timestamps are in
   * milliseconds since 1970 UTC.
   */
  column(index: number): Float64Array;
  /** Returns any column as strings with all digits, and null for nulls. */
  texts(index: number): (string | null)[];
  /** Returns the table as a .qres file. */
  file(): Uint8Array;
  /**
   * Returns the original text, byte for byte if it was compressed losslessly,
   * or CSV for a typed table.
   */
  text(): Uint8Array;
  /**
   * Simulates predictive suppression of a column. `allowedError` is the error
   * bound, in the column's unit.
   */
  replay(index: number, allowedError: number): Replay;
  /** Runs the predictor over a column and returns its state at each row. */
  guesses(index: number): Guesses;
  /**
   * Detects faulty sensors by comparing each column with correlated columns.
   * Requires timestamps and about ten days of readings from several sensors.
   */
  watch(): Suspicion[];
  /** Like `watch`, but also counts the sensors that have enough data. */
  judge(): Verdict;
  /** Frees the table. Arrays that it returned remain valid. */
  close(): void;
}

/** The loaded library. Methods throw an Error on failure. */
export interface Qres {
  /** Returns the conformance digest, which equals that of a native build. */
  digest(): string;
  /**
   * Opens a copy of a .qres file or text table; the caller must close it.
   * `name` appears in error messages.
   */
  open(bytes: Uint8Array, name?: string): Table;
  /** Compresses a text table and returns the .qres file. */
  compress(text: Uint8Array, options?: CompressOptions): Uint8Array;
  // eslint-disable-next-line @typescript-eslint/unified-signatures -- the first is released
  compress(text: Uint8Array, options?: CompressSettings): Uint8Array;
  /** Decompresses a .qres file; see `Table.text`. */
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
    const call = this.#memory.call;
    const index = call.time_column(this.at, 0);

    if (index < 0) {
      return null;
    }
    const isAlone = call.time_column(this.at, 1) < 0;

    return isAlone && this.columns[index]?.kind === "time"
      ? this.column(index)
      : this.#takeNumbers(call.times(this.at));
  }

  column(index: number): Float64Array {
    return this.#takeNumbers(
      this.#memory.call.numbers(this.at, columnOf(this.columns, index)),
    );
  }

  #takeNumbers(at: number): Float64Array {
    const memory = this.#memory;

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
      errors: memory.float64(values + 32 * rows, 3 * rows),
      credit: memory.float64(values + 56 * rows, rows),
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
    const [list, count, judged, uncheckedCount] = memory.seven(at);
    const length = count + uncheckedCount;
    const view = new DataView(memory.call.memory.buffer);
    const suspicions = Array.from({ length }, (_, i): Suspicion => {
      const from = list + i * SUSPICION_SIZE;

      return {
        column: view.getUint32(from + 16, true),
        what: SUSPICIONS[view.getUint32(from + 20, true)] ?? "suspect",
        from: view.getFloat64(from, true),
        to: view.getFloat64(from + 8, true),
        words: memory.string(from + 24),
      };
    });
    const unchecked = suspicions
      .splice(count)
      .map(({ column, words }) => ({ column, reason: words }));

    memory.call.watch_free(at);
    return { judged, suspicions, unchecked };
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

  compress(text: Uint8Array, options: CompressSettings = {}): Uint8Array {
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

/** Loads qres.wasm from a path, a URL or its bytes; by default, from the package. */
export async function load(source?: Source): Promise<Qres> {
  source ??= new URL("./qres.wasm", import.meta.url);
  return new Module(await instantiate<Exports>(source));
}

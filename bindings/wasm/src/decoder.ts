/*
 * decoder.ts: reads .qres files alone, by a module a quarter as large.
 *
 * Bindings: wasm. Names and values are those of qres.ts; what is left out here
 * throws an Error that names qres.wasm.
 */
import { instantiate, type Source } from "./bytes_of.js";
import {
  cellText,
  type Logical,
  LOGICALS,
  TIME_UNITS,
  type TimeUnit,
} from "./logical.js";
import { type Basics, columnOf, Memory, Opened } from "./memory.js";

export type { Logical, TimeUnit };

/** See decoder_columns.c. */
interface Exports extends Basics {
  open(bytes: number, size: number): number;
  close(table: number): void;
  rows(table: number): number;
  columns(table: number): number;
  kind(table: number, column: number): number;
  logical(table: number, column: number): number;
  name(table: number, column: number): number;
  numbers(table: number, column: number): number;
  time_column(table: number): number;
  texts(table: number, column: number): number;
  text(table: number): number;
  bytes(): number;
  bytes_size(): number;
  bytes_free(): void;
  ends(): number;
}

/** "other" is text, or a type that only qres.wasm can distinguish from text. */
export type Kind = "number" | "time" | "other";

/** Describes a column of a table. */
export interface Column {
  /** Unique: a second "a" becomes "a_2". */
  name: string;
  kind: Kind;
  /** The logical type; "plain" if the column has none. */
  logical: Logical;
  /** The resolution of timestamps, durations and times of day, or "". */
  timeUnit: TimeUnit;
}

/**
 * An open table, which holds WebAssembly memory until it is closed. Returned
 * arrays are copies. Methods throw an Error on failure.
 */
export interface Table {
  /** The number of rows. */
  readonly rows: number;
  readonly columns: Column[];
  /**
   * Returns the timestamps in milliseconds since 1970 UTC, or null if the table
   * has none. Unless the file names its timestamp column, a text table uses the
   * first column that is not numeric. Throws if the column cannot be read as
   * timestamps, or if the file names several.
   */
  times(): Float64Array | null;
  /**
   * Returns a column as numbers, with NaN for nulls. Timestamps are in
   * milliseconds since 1970 UTC.
   */
  column(index: number): Float64Array;
  /** Returns any column as unquoted strings. Nulls of a typed table are "". */
  texts(index: number): string[];
  /**
   * Returns the original text, byte for byte if it was compressed losslessly,
   * or CSV for a typed table. Throws for JSON Lines and arrays.
   */
  text(): Uint8Array;
  /** Frees the table. Arrays that it returned remain valid. */
  close(): void;
}

/** The read-only library. Features that it lacks require qres.wasm. */
export interface Decoder {
  /**
   * Opens a copy of a .qres file, or throws an Error whose message begins with
   * `name`. The caller must close the table.
   */
  open(bytes: Uint8Array, name?: string): Table;
}

const KINDS: readonly Kind[] = ["number", "time", "other"];

class OpenTable extends Opened<Exports> implements Table {
  readonly rows: number;
  readonly columns: Column[] = [];
  #memory: Memory<Exports>;
  #name: string;
  #isTyped: boolean;

  constructor(memory: Memory<Exports>, at: number, name: string) {
    super(memory, at, "table");
    const call = memory.call;

    this.#memory = memory;
    this.#name = name;
    this.#isTyped = call.logical(at, 0) >= 0;
    this.rows = call.rows(at);
    for (let i = 0; i < call.columns(at); i++) {
      const name = memory.string(call.name(at, i));
      const type = this.#isTyped ? call.logical(at, i) : 0;

      this.columns.push({
        name: this.#freeName(name),
        kind: KINDS[call.kind(at, i)] ?? "other",
        logical: LOGICALS[type & 15] ?? "plain",
        timeUnit: TIME_UNITS[type >> 4] ?? "",
      });
    }
  }

  /** "a_2" for a second a. */
  #freeName(name: string): string {
    let free = name;

    for (let i = 2; this.columns.some((column) => column.name === free); i++) {
      free = `${name}_${String(i)}`;
    }
    return free;
  }

  /** In text, an earlier "other" column may be the times: column() throws. */
  times(): Float64Array | null {
    const stored = this.#memory.call.time_column(this.at);
    const index = this.columns.findIndex(({ kind }) =>
      this.#isTyped ? kind === "time" : kind !== "number",
    );

    if (index < 0) {
      return null;
    }
    if (stored !== 0 && this.columns[stored - 1]?.kind !== "time") {
      throw new Error(
        `${this.#name}: the timestamps must be combined or parsed; use the full module, qres.wasm`,
      );
    }
    return this.column(stored === 0 ? index : stored - 1);
  }

  column(index: number): Float64Array {
    const memory = this.#memory;
    const at = memory.call.numbers(this.at, columnOf(this.columns, index));

    if (at === 0) {
      throw failure(memory, this.#name);
    }
    const numbers = memory.float64(at, this.rows);
    memory.call.release(at);
    return numbers;
  }

  texts(index: number): string[] {
    const { call } = this.#memory;
    const count = call.texts(this.at, columnOf(this.columns, index));
    const bytes = this.#taken(count);
    const ends = new Uint32Array(call.memory.buffer, call.ends(), count);
    const logical = this.columns[index]?.logical;
    // Lines that are no rows of the table are left out.
    const texts = Array<string>(this.rows).fill("");
    let from = 0;

    ends.forEach((end, row) => {
      const text = end > from ? cellText(bytes.subarray(from, end), logical) : "";

      texts[row] = this.#isTyped ? text : unquote(text);
      from = end;
    });
    call.bytes_free();
    return texts;
  }

  text(): Uint8Array {
    const { call } = this.#memory;
    const text = this.#taken(call.text(this.at));

    call.bytes_free();
    return text;
  }

  /** What a call left to be taken, unless its result says that it failed. */
  #taken(result: number): Uint8Array {
    if (result < 0) {
      throw failure(this.#memory, this.#name);
    }
    return this.#memory.uint8(
      this.#memory.call.bytes(),
      this.#memory.call.bytes_size(),
    );
  }
}

/** Two quotes inside are one. */
function unquote(cell: string): string {
  return cell.length > 1 && cell.startsWith('"') && cell.endsWith('"')
    ? cell.slice(1, -1).replaceAll('""', '"')
    : cell;
}

function failure(memory: Memory<Exports>, name: string): Error {
  return new Error(`${name}: ${memory.error().message}`);
}

/** Loads qres-decoder.wasm from a path, a URL or its bytes; by default, from the package. */
export async function load(source?: Source): Promise<Decoder> {
  source ??= new URL("./qres-decoder.wasm", import.meta.url);
  const memory = new Memory(await instantiate<Exports>(source));

  return {
    open(bytes, name = "file") {
      const copy = memory.put(bytes); // which the module takes over
      const at = memory.call.open(copy, bytes.length);

      if (at === 0) {
        throw failure(memory, name);
      }
      return new OpenTable(memory, at, name);
    },
  };
}

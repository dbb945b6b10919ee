/*
 * decoder.ts: the read-only interface, for pages that only show .qres files.
 *
 * Bindings: wasm. It loads the same module as qres.ts. A module without the
 * encoder's exports would be little smaller, because the reader compresses a
 * sample of a typed table to infer its time.
 */
import { instantiate, type Source } from "./bytes_of.js";
import type { Logical, TimeUnit } from "./logical.js";
import { type Exports, Memory } from "./memory.js";
import { type OpenOptions, type OpenTable, openTable } from "./table.js";

export type { Logical, OpenOptions, TimeUnit };

/** The type of a column's values; "other" is text. */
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
  /** The number of rows. Like a read, it throws if some cannot be read. */
  readonly rows: number;
  readonly columns: Column[];
  /**
   * Returns the time of each row in milliseconds since 1970 UTC, also from
   * separate date and time columns, or null if the table has none.
   */
  times(): Float64Array | null;
  /**
   * Returns a column as numbers, with NaN for nulls. Timestamps are in
   * milliseconds since 1970 UTC. Throws if the column's kind is "other".
   */
  column(index: number): Float64Array;
  /**
   * Returns any column as unquoted strings. Nulls keep their original text,
   * such as "NA"; those of a typed table are "".
   */
  texts(index: number): string[];
  /**
   * Returns the original text, byte for byte if it was compressed losslessly,
   * or CSV for a typed table.
   */
  text(): Uint8Array;
  /** Frees the table. Arrays that it returned remain valid. */
  close(): void;
}

/** The read-only library. */
export interface Decoder {
  /**
   * Opens a copy of a .qres file, which the caller must close. For other
   * input, or a damaged file, throws an Error whose message begins with `name`.
   */
  open(bytes: Uint8Array, name?: string, options?: OpenOptions): Table;
}

const KINDS = { integer: "number", real: "number", time: "time", text: "other" } as const;

function readOnlyView(table: OpenTable, fileName: string): Table {
  return {
    get rows() {
      return table.rows;
    },
    columns: table.columns.map(({ name, kind, logical, timeUnit }) => ({
      name,
      kind: KINDS[kind],
      logical,
      timeUnit,
    })),
    times: () => table.times(),
    column(index) {
      const column = table.columns[index];

      if (column?.kind === "text") {
        throw new Error(`${fileName}: column '${column.name}' contains text; read it with texts()`);
      }
      return table.column(index);
    },
    texts: (index) => table.strings(index, (text) => text),
    text: () => table.text(),
    close() {
      table.close();
    },
  };
}

/** Loads qres.wasm from a path, a URL or its bytes; by default, from the package. */
export async function load(source?: Source): Promise<Decoder> {
  source ??= new URL("./qres.wasm", import.meta.url);
  const memory = new Memory(await instantiate<Exports>(source));

  return {
    open: (bytes, name = "file", options = {}) =>
      readOnlyView(openTable(memory, bytes, name, true, options), name),
  };
}

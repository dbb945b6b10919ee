/*
 * memory.ts: values between JavaScript and the memory of the module.
 *
 * Bindings: wasm. A call may grow the memory, which detaches all views of it:
 * so views are made anew each time, and what is handed out is a copy.
 */

/** What each module has. Addresses and sizes are numbers; 0 is NULL. */
export interface Basics {
  memory: WebAssembly.Memory;
  allocate(size: number): number;
  release(at: number): void;
  /** Why the last call failed. */
  error(): number;
}

/** See module_*.c. */
export interface Exports extends Basics {
  digest(): number;
  /** Compression uses it to choose the century of two-digit years. */
  set_clock(nowMs: number): void;
  bytes(): number;
  bytes_size(): number;
  bytes_free(): void;
  compress(
    name: number,
    text: number,
    size: number,
    level: number,
    maxError: number,
  ): number;
  open(name: number, bytes: number, size: number, isStrict: boolean, isPartial: boolean): number;
  close(table: number): void;
  rows(table: number): number;
  columns(table: number): number;
  size(table: number): number;
  file(table: number): number;
  kind(table: number, column: number): number;
  words(table: number, column: number, what: number): number;
  logical(table: number, column: number, what: number): number;
  categories(table: number, column: number): number;
  texts(table: number, column: number): number;
  strings_free(): void;
  text(table: number): number;
  text_size(table: number): number;
  numbers(table: number, column: number): number;
  time_column(table: number, index: number): number;
  times(table: number): number;
  replay(table: number, column: number, allowed: number): number;
  replay_free(replay: number): void;
  guesses(table: number, column: number): number;
  guesses_free(guesses: number): void;
  watch(table: number): number;
  watch_free(suspicions: number): void;
}

type Seven = [number, number, number, number, number, number, number];

export class Memory<Calls extends Basics = Exports> {
  constructor(readonly call: Calls) {}

  put(bytes: Uint8Array): number {
    const at = this.call.allocate(bytes.length);

    if (at === 0) {
      throw new Error("out of memory");
    }
    new Uint8Array(this.call.memory.buffer).set(bytes, at);
    return at;
  }

  /** Lends strings to a call; those that are undefined are NULL. */
  withStrings<const S extends readonly (string | undefined)[], T>(
    strings: S,
    use: (places: { [K in keyof S]: number }) => T,
  ): T {
    const places = strings.map((text) =>
      text === undefined ? 0 : this.put(new TextEncoder().encode(`${text}\0`)),
    );

    try {
      return use(places as { [K in keyof S]: number });
    } finally {
      places.forEach((at) => {
        this.call.release(at);
      });
    }
  }

  /** The bytes of a string, until the next call. */
  view(at: number): Uint8Array {
    const bytes = new Uint8Array(this.call.memory.buffer);

    return bytes.subarray(at, bytes.indexOf(0, at));
  }

  string(at: number): string {
    return new TextDecoder().decode(this.view(at));
  }

  uint8(at: number, count: number): Uint8Array {
    return new Uint8Array(this.call.memory.buffer, at, count).slice();
  }

  int32(at: number, count: number): Int32Array {
    return new Int32Array(this.call.memory.buffer, at, count).slice();
  }

  /** The seven words of a struct that is handed out. */
  seven(at: number): Seven {
    return [...new Uint32Array(this.call.memory.buffer, at, 7)] as Seven;
  }

  float64(at: number, count: number): Float64Array {
    return new Float64Array(this.call.memory.buffer, at, count).slice();
  }

  error(): Error {
    return new Error(this.string(this.call.error()));
  }
}

/** What a module has open for a page, until the page closes it. */
export class Opened<Calls extends Basics & { close(at: number): void }> {
  readonly #memory: Memory<Calls>;
  readonly #what: string;
  #at: number;

  constructor(memory: Memory<Calls>, at: number, what: string) {
    this.#memory = memory;
    this.#at = at;
    this.#what = what;
  }

  protected get at(): number {
    if (this.#at === 0) {
      throw new Error(`the ${this.#what} is closed`);
    }
    return this.#at;
  }

  close(): void {
    if (this.#at !== 0) {
      this.#memory.call.close(this.#at);
      this.#at = 0;
    }
  }
}

/** The index of a column that is there. */
export function columnOf(columns: readonly unknown[], index: number): number {
  if (!Number.isInteger(index) || !(index in columns)) {
    throw new RangeError(
      `invalid column index ${String(index)}: the table has ${String(columns.length)} columns`,
    );
  }
  return index;
}

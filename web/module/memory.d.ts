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
    compress(name: number, text: number, size: number, level: number, maxError: number): number;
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
export declare class Memory<Calls extends Basics = Exports> {
    readonly call: Calls;
    constructor(call: Calls);
    put(bytes: Uint8Array): number;
    /** Lends strings to a call; those that are undefined are NULL. */
    withStrings<const S extends readonly (string | undefined)[], T>(strings: S, use: (places: {
        [K in keyof S]: number;
    }) => T): T;
    /** The bytes of a string, until the next call. */
    view(at: number): Uint8Array;
    string(at: number): string;
    uint8(at: number, count: number): Uint8Array;
    int32(at: number, count: number): Int32Array;
    /** The seven words of a struct that is handed out. */
    seven(at: number): Seven;
    float64(at: number, count: number): Float64Array;
    error(): Error;
}
/** What a module has open for a page, until the page closes it. */
export declare class Opened<Calls extends Basics & {
    close(at: number): void;
}> {
    #private;
    constructor(memory: Memory<Calls>, at: number, what: string);
    protected get at(): number;
    close(): void;
}
/** The index of a column that is there. */
export declare function columnOf(columns: readonly unknown[], index: number): number;
export {};

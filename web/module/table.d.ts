import { type Exports, type Memory, Opened } from "./memory.js";
import type { Column, Guesses, Replay, Suspicion, Table, Verdict } from "./qres.js";
/** How a table is read. */
export interface OpenOptions {
    /**
     * Skips malformed rows and damaged or missing row groups. By default, a read
     * that needs them throws.
     */
    partial?: boolean;
}
/** What a call left to be taken, unless its result says that it failed. */
export declare function taken(memory: Memory, result: number): Uint8Array;
export declare class OpenTable extends Opened<Exports> implements Table {
    #private;
    readonly columns: Column[];
    readonly size: number;
    constructor(memory: Memory, at: number);
    /** The module sizes most arrays by this count, so it precedes their calls. */
    get rows(): number;
    get textSize(): number;
    times(): Float64Array | null;
    column(index: number): Float64Array;
    texts(index: number): (string | null)[];
    /**
     * Returns a column as strings. A null becomes the result of `nullOf`, which
     * receives its original text, such as "NA".
     */
    strings<Null>(index: number, nullOf: (text: string) => Null): (string | Null)[];
    file(): Uint8Array;
    text(): Uint8Array;
    replay(index: number, allowedError: number): Replay;
    guesses(index: number): Guesses;
    watch(): Suspicion[];
    judge(): Verdict;
}
/** Opens a copy of a file. `isStrict` refuses all but intact .qres files. */
export declare function openTable(memory: Memory, bytes: Uint8Array, name: string, isStrict: boolean, { partial }: OpenOptions): OpenTable;

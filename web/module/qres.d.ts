import { type Source } from "./bytes_of.js";
import { type Logical, type TimeUnit } from "./logical.js";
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
export declare const NOTHING_CHOSEN = 255;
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
/** The module, from its file, its address or its bytes. */
export declare function load(source: Source): Promise<Qres>;

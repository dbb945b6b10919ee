import { type Source } from "./bytes_of.js";
import type { Logical, TimeUnit } from "./logical.js";
import { type OpenOptions } from "./table.js";
export type { Logical, OpenOptions, TimeUnit };
/** Compression settings. The defaults are those of `qres compress`. */
export interface CompressOptions {
    /** The file name to show in error messages. Default: "file". */
    name?: string;
    /** Default: "standard". `CompressSettings` accepts it, and "quick". */
    level?: "fast" | "edge" | "best" | "archive";
    /**
     * Absolute error bound for all columns ("0.05") or for each column
     * ("temp_c=0.05,rain_mm=0.1"). Default: lossless.
     */
    maxError?: string;
}
/**
 * For files: "quick" (the fastest), "standard" (the default), "archive"
 * (smaller, and slower to write) or "best" (the smallest). For devices: "edge"
 * or "fast". Levels may be added.
 */
export type Level = "fast" | "edge" | "best" | "archive" | "quick" | "standard";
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
export declare const NOTHING_CHOSEN = 255;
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
    unchecked: {
        column: number;
        reason: string;
    }[];
}
/**
 * An open table, which holds WebAssembly memory until it is closed. Returned
 * arrays are copies. Methods throw an Error on failure.
 */
export interface Table {
    /** The number of rows. Like a read, it throws if some cannot be read. */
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
    open(bytes: Uint8Array, name?: string, options?: OpenOptions): Table;
    /** Compresses a text table and returns the .qres file. */
    compress(text: Uint8Array, options?: CompressOptions): Uint8Array;
    compress(text: Uint8Array, options?: CompressSettings): Uint8Array;
    /** Decompresses a .qres file; see `Table.text`. */
    text(file: Uint8Array, name?: string): Uint8Array;
}
/** Loads qres.wasm from a path, a URL or its bytes; by default, from the package. */
export declare function load(source?: Source): Promise<Qres>;

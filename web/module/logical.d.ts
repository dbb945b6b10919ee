/**
 * What the values of a column mean. `column()` returns 0 and 1 for "boolean",
 * ms since 1970 for "date", and a count of the time unit for "duration" and
 * "clock" (time of day). Columns of text files and arrays are "plain".
 */
export type Logical = (typeof LOGICALS)[number];
/** Of durations and times of day, and the resolution of timestamps; or "". */
export type TimeUnit = (typeof TIME_UNITS)[number];
export declare const LOGICALS: readonly ["plain", "boolean", "date", "duration", "clock", "decimal", "binary", "float16"];
export declare const TIME_UNITS: readonly ["", "s", "ms", "us", "ns"];
export type Decode = (bytes: Uint8Array) => string;
/** Throws for an encoding that TextDecoder lacks, and for invalid text. */
export declare function decoderOf(encoding: string): Decode;
/** A cell as a string; binary values in hexadecimal, as `qres cat` prints them. */
export declare function cellText(bytes: Uint8Array, decode: Decode, logical?: Logical): string;

/*
 * logical.ts: logical types of columns.
 *
 * Bindings: wasm. The lists follow the enums of qres-schema.h.
 */

/**
 * What the values of a column mean. `column()` returns 0 and 1 for "boolean",
 * ms since 1970 for "date", and a count of the time unit for "duration" and
 * "clock" (time of day). Columns of text files and arrays are "plain".
 */
export type Logical = (typeof LOGICALS)[number];

/** Of durations and times of day, and the resolution of timestamps; or "". */
export type TimeUnit = (typeof TIME_UNITS)[number];

export const LOGICALS = [
  "plain",
  "boolean",
  "date",
  "duration",
  "clock",
  "decimal",
  "binary",
  "float16",
] as const;

export const TIME_UNITS = ["", "s", "ms", "us", "ns"] as const;

const utf8 = new TextDecoder("utf-8", { ignoreBOM: true });

/** A cell as a string; binary values in hexadecimal, as `qres cat` prints them. */
export function cellText(bytes: Uint8Array, logical?: Logical): string {
  const hex = (byte: number) => byte.toString(16).padStart(2, "0");

  return logical === "binary"
    ? `0x${Array.from(bytes, hex).join("")}`
    : utf8.decode(bytes);
}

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

export type Decode = (bytes: Uint8Array) => string;

const utf8 = new TextDecoder("utf-8", { ignoreBOM: true });

/** Code pages that TextDecoder knows only by another name. */
const LABELS: Record<string, string> = { cp936: "gbk", cp949: "euc-kr", cp950: "big5" };

/** Throws for an encoding that TextDecoder lacks, and for invalid text. */
export function decoderOf(encoding: string): Decode {
  if (encoding === "") {
    return (bytes) => utf8.decode(bytes);
  }
  let legacy: InstanceType<typeof TextDecoder> | undefined;

  return (bytes) => {
    // A log in Shift-JIS may continue in UTF-8; see is_evidently_utf8 in C.
    if (encoding === "Shift-JIS" && bytes.some((byte) => byte >= 0xe2 && byte <= 0xe9)) {
      const text = utf8.decode(bytes);

      if (!text.includes("\ufffd")) return text;
    }
    try {
      legacy ??= new TextDecoder(LABELS[encoding.toLowerCase()] ?? encoding, { fatal: true });
      return legacy.decode(bytes);
    } catch (cause) {
      throw new Error(`cannot decode the text as ${encoding}; convert it with \`qres cat\``, { cause });
    }
  };
}

/** A cell as a string; binary values in hexadecimal, as `qres cat` prints them. */
export function cellText(bytes: Uint8Array, decode: Decode, logical?: Logical): string {
  const hex = (byte: number) => byte.toString(16).padStart(2, "0");

  return logical === "binary"
    ? `0x${Array.from(bytes, hex).join("")}`
    : decode(bytes);
}

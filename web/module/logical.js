/*
 * logical.ts: logical types of columns.
 *
 * Bindings: wasm. The lists follow the enums of qres-schema.h.
 */
export const LOGICALS = [
    "plain",
    "boolean",
    "date",
    "duration",
    "clock",
    "decimal",
    "binary",
    "float16",
];
export const TIME_UNITS = ["", "s", "ms", "us", "ns"];
const utf8 = new TextDecoder("utf-8", { ignoreBOM: true });
/** A cell as a string; binary values in hexadecimal, as `qres cat` prints them. */
export function cellText(bytes, logical) {
    const hex = (byte) => byte.toString(16).padStart(2, "0");
    return logical === "binary"
        ? `0x${Array.from(bytes, hex).join("")}`
        : utf8.decode(bytes);
}

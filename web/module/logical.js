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
/** Code pages that TextDecoder knows only by another name. */
const LABELS = { cp936: "gbk", cp949: "euc-kr", cp950: "big5" };
/** Throws for an encoding that TextDecoder lacks, and for invalid text. */
export function decoderOf(encoding) {
    if (encoding === "") {
        return (bytes) => utf8.decode(bytes);
    }
    let legacy;
    return (bytes) => {
        // A log in Shift-JIS may continue in UTF-8; see is_evidently_utf8 in C.
        if (encoding === "Shift-JIS" && bytes.some((byte) => byte >= 0xe2 && byte <= 0xe9)) {
            const text = utf8.decode(bytes);
            if (!text.includes("\ufffd"))
                return text;
        }
        try {
            legacy ??= new TextDecoder(LABELS[encoding.toLowerCase()] ?? encoding, { fatal: true });
            return legacy.decode(bytes);
        }
        catch (cause) {
            throw new Error(`cannot decode the text as ${encoding}; convert it with \`qres cat\``, { cause });
        }
    };
}
/** A cell as a string; binary values in hexadecimal, as `qres cat` prints them. */
export function cellText(bytes, decode, logical) {
    const hex = (byte) => byte.toString(16).padStart(2, "0");
    return logical === "binary"
        ? `0x${Array.from(bytes, hex).join("")}`
        : decode(bytes);
}

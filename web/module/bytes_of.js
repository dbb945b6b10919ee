/*
 * bytes_of.ts: a module's bytes from wherever they are.
 *
 * Bindings: wasm.
 */
async function bytesOf(source) {
    if (typeof source !== "string" && !(source instanceof URL)) {
        return source;
    }
    const address = String(source);
    if (typeof process === "object" && !/^(https?|data|blob):/.test(address)) {
        const { readFile } = await import("node:fs/promises");
        return new Uint8Array(await readFile(address.startsWith("file:") ? new URL(source) : address));
    }
    const response = await fetch(source);
    if (!response.ok) {
        throw new Error(`cannot fetch ${address}: HTTP status ${String(response.status)}`);
    }
    return response.arrayBuffer();
}
/** What a module exports; it needs nothing from here. */
export async function instantiate(source) {
    const { instance } = await WebAssembly.instantiate(await bytesOf(source), {});
    return instance.exports;
}

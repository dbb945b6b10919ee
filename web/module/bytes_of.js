/*
 * bytes_of.ts: a module's bytes from wherever they are.
 *
 * Bindings: wasm.
 */
const EMBEDDED = "data:application/wasm;base64,";
/** Pages may define a `process` too, usually for `process.env`. */
function hasFileSystem() {
    const scope = globalThis;
    return scope.process?.versions?.node !== undefined;
}
/** Bundlers resolve literal specifiers, and fail on those of Node.js. */
function importAtRunTime(specifier) {
    return import(/* webpackIgnore: true */ /* @vite-ignore */ specifier);
}
/** A content security policy may forbid fetching a data: URL. */
function decodeBase64(text) {
    const characters = atob(decodeURIComponent(text));
    return new Uint8Array(characters.length).map((_, i) => characters.charCodeAt(i));
}
async function bytesOf(source) {
    if (typeof source !== "string" && !(source instanceof URL)) {
        return source;
    }
    const address = String(source);
    if (address.startsWith(EMBEDDED)) {
        return decodeBase64(address.slice(EMBEDDED.length));
    }
    if (hasFileSystem() && !/^(https?|data|blob):/.test(address)) {
        const { readFile } = (await importAtRunTime("node:fs/promises"));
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

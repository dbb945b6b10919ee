/*
 * qres.ts: the wasm module as objects, for pages, workers and Node.
 *
 * Bindings: wasm. Bytes and arrays that are handed out are copies of their own.
 */
import { instantiate } from "./bytes_of.js";
import { Memory } from "./memory.js";
import { openTable, taken } from "./table.js";
/** The value of `Guesses.chosen` for a row without a sample. */
export const NOTHING_CHOSEN = 255;
class Module {
    #memory;
    constructor(exports) {
        this.#memory = new Memory(exports);
    }
    digest() {
        const digest = this.#memory.string(this.#memory.call.digest());
        if (digest === "") {
            throw this.#memory.error();
        }
        return digest;
    }
    open(bytes, name = "file", options = {}) {
        return openTable(this.#memory, bytes, name, false, options);
    }
    compress(text, options = {}) {
        const memory = this.#memory;
        const copy = memory.put(text);
        const { name = "file", level, maxError } = options;
        memory.call.set_clock(Date.now());
        try {
            return memory.withStrings([name, level, maxError], ([names, levels, errors]) => taken(memory, memory.call.compress(names, copy, text.length, levels, errors)));
        }
        finally {
            memory.call.release(copy);
        }
    }
    text(file, name = "file") {
        const table = this.open(file, name);
        try {
            return table.text();
        }
        finally {
            table.close();
        }
    }
}
/** Loads qres.wasm from a path, a URL or its bytes; by default, from the package. */
export async function load(source) {
    source ??= new URL("./qres.wasm", import.meta.url);
    return new Module(await instantiate(source));
}

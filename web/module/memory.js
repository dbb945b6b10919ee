/*
 * memory.ts: values between JavaScript and the memory of the module.
 *
 * Bindings: wasm. A call may grow the memory, which detaches all views of it:
 * so views are made anew each time, and what is handed out is a copy.
 */
export class Memory {
    call;
    constructor(call) {
        this.call = call;
    }
    put(bytes) {
        const at = this.call.allocate(bytes.length);
        if (at === 0) {
            throw new Error("out of memory");
        }
        new Uint8Array(this.call.memory.buffer).set(bytes, at);
        return at;
    }
    /** Lends strings to a call; those that are undefined are NULL. */
    withStrings(strings, use) {
        const places = strings.map((text) => text === undefined ? 0 : this.put(new TextEncoder().encode(`${text}\0`)));
        try {
            return use(places);
        }
        finally {
            places.forEach((at) => {
                this.call.release(at);
            });
        }
    }
    /** The bytes of a string, until the next call. */
    view(at) {
        const bytes = new Uint8Array(this.call.memory.buffer);
        return bytes.subarray(at, bytes.indexOf(0, at));
    }
    string(at) {
        return new TextDecoder().decode(this.view(at));
    }
    uint8(at, count) {
        return new Uint8Array(this.call.memory.buffer, at, count).slice();
    }
    int32(at, count) {
        return new Int32Array(this.call.memory.buffer, at, count).slice();
    }
    /** The seven words of a struct that is handed out. */
    seven(at) {
        return [...new Uint32Array(this.call.memory.buffer, at, 7)];
    }
    float64(at, count) {
        return new Float64Array(this.call.memory.buffer, at, count).slice();
    }
    error() {
        return new Error(this.string(this.call.error()));
    }
}
/** What a module has open for a page, until the page closes it. */
export class Opened {
    #memory;
    #what;
    #at;
    constructor(memory, at, what) {
        this.#memory = memory;
        this.#at = at;
        this.#what = what;
    }
    get at() {
        if (this.#at === 0) {
            throw new Error(`the ${this.#what} is closed`);
        }
        return this.#at;
    }
    close() {
        if (this.#at !== 0) {
            this.#memory.call.close(this.#at);
            this.#at = 0;
        }
    }
}
/** The index of a column that is there. */
export function columnOf(columns, index) {
    if (!Number.isInteger(index) || !(index in columns)) {
        throw new RangeError(`invalid column index ${String(index)}: the table has ${String(columns.length)} columns`);
    }
    return index;
}

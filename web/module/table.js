/*
 * table.ts: a table that is open in the module.
 *
 * Bindings: wasm. qres.ts documents its interface.
 */
import { cellText, decoderOf, LOGICALS, TIME_UNITS } from "./logical.js";
import { columnOf, Opened } from "./memory.js";
const KINDS = [
    ...["real", "real"],
    ...Array(8).fill("integer"),
    ...["text", "time", "time"],
];
/** enum watch_kind, and the size of struct suspicion */
const SUSPICIONS = ["silent", "stands still", "suspect"];
const SUSPICION_SIZE = 536;
/** What a call left to be taken, unless its result says that it failed. */
export function taken(memory, result) {
    if (result !== 0) {
        throw memory.error();
    }
    const bytes = memory.uint8(memory.call.bytes(), memory.call.bytes_size());
    memory.call.bytes_free();
    return bytes;
}
/** Decodes the strings that the module has returned so far. */
function decoderOfTable(memory, table) {
    return decoderOf(memory.string(memory.call.words(table, 0, 4)));
}
/** Lends a struct module_strings to `use`, and frees it. */
function takeStrings(memory, table, at, use) {
    if (at === 0) {
        throw memory.error();
    }
    const decode = decoderOfTable(memory, table);
    const { buffer } = memory.call.memory;
    const [bytes, offsets, count, codes, rows] = memory.seven(at);
    // The low halves of int64 offsets.
    const ends = new Uint32Array(buffer, offsets, 2 * (count + 1));
    const heap = new Uint8Array(buffer, bytes);
    try {
        return use({
            count,
            codes: new Uint32Array(buffer, codes, rows),
            decode: (index, logical) => cellText(heap.subarray(ends[2 * index], ends[2 * index + 2]), decode, logical),
        });
    }
    finally {
        memory.call.strings_free();
    }
}
function describeColumn(memory, table, index) {
    const call = memory.call;
    const decode = decoderOfTable(memory, table);
    const [name, unit, spelled, zone] = [0, 1, 2, 3].map((what) => decode(memory.view(call.words(table, index, what))));
    const part = (what) => call.logical(table, index, what);
    const logical = LOGICALS[part(0)] ?? "plain";
    const scale = part(3);
    const categories = part(4) === 0
        ? null
        : takeStrings(memory, table, call.categories(table, index), (strings) => Array.from({ length: strings.count }, (_, i) => strings.decode(i, logical)));
    return {
        name,
        kind: scale !== 0 ? "real" : (KINDS[call.kind(table, index)] ?? "text"),
        unit,
        spelled,
        zone,
        logical,
        timeUnit: TIME_UNITS[part(1)] ?? "",
        precision: part(2),
        scale,
        categories,
        ordered: part(4) === 2,
    };
}
export class OpenTable extends Opened {
    columns = [];
    size;
    #memory;
    #rows;
    constructor(memory, at) {
        super(memory, at, "table");
        const call = memory.call;
        this.#memory = memory;
        this.size = call.size(at);
        for (let i = 0; i < call.columns(at); i++) {
            this.columns.push(describeColumn(memory, at, i));
        }
    }
    /** The module sizes most arrays by this count, so it precedes their calls. */
    get rows() {
        const count = this.#rows ?? this.#memory.call.rows(this.at);
        if (count < 0) {
            throw this.#memory.error();
        }
        return (this.#rows = count);
    }
    get textSize() {
        const size = this.#memory.call.text_size(this.at);
        if (size < 0) {
            throw this.#memory.error();
        }
        return size;
    }
    times() {
        const call = this.#memory.call;
        const index = call.time_column(this.at, 0);
        if (index < 0) {
            return null;
        }
        const isAlone = call.time_column(this.at, 1) < 0;
        if (isAlone && this.columns[index]?.kind === "time") {
            return this.column(index);
        }
        const rows = this.rows;
        return this.#takeNumbers(call.times(this.at), rows);
    }
    column(index) {
        return this.#takeNumbers(this.#memory.call.numbers(this.at, columnOf(this.columns, index)));
    }
    /** Reading a column usually counts the rows, which saves a pass over the file. */
    #takeNumbers(at, rows) {
        const memory = this.#memory;
        if (at === 0) {
            throw memory.error();
        }
        try {
            return memory.float64(at, rows ?? this.rows);
        }
        finally {
            memory.call.release(at);
        }
    }
    texts(index) {
        return this.strings(index, () => null);
    }
    /**
     * Returns a column as strings. A null becomes the result of `nullOf`, which
     * receives its original text, such as "NA".
     */
    strings(index, nullOf) {
        const memory = this.#memory;
        const at = memory.call.texts(this.at, columnOf(this.columns, index));
        return takeStrings(memory, this.at, at, (strings) => {
            const { codes } = strings;
            const logical = this.columns[index]?.logical;
            const known = new Array(2 * strings.count);
            const cells = new Array(codes.length);
            for (let row = 0; row < codes.length; row++) {
                const code = codes[row] ?? 0;
                let cell = known[code];
                if (cell === undefined) {
                    const word = code >>> 1;
                    cell = known[code] = code % 2 === 1 ? strings.decode(word, logical) : nullOf(strings.decode(word));
                }
                cells[row] = cell;
            }
            return cells;
        });
    }
    file() {
        return this.#memory.uint8(this.#memory.call.file(this.at), this.size);
    }
    text() {
        return taken(this.#memory, this.#memory.call.text(this.at));
    }
    replay(index, allowedError) {
        const memory = this.#memory;
        const rows = this.rows;
        const at = memory.call.replay(this.at, columnOf(this.columns, index), allowedError);
        if (at === 0) {
            throw memory.error();
        }
        const [expected, low, high, received, bytes, sent, regime] = memory.seven(at);
        const replay = {
            expected: memory.float64(expected, rows),
            low: memory.float64(low, rows),
            high: memory.float64(high, rows),
            received: memory.float64(received, rows),
            bytes: new Uint32Array(memory.int32(bytes, rows).buffer),
            sent: memory.uint8(sent, rows),
            regime: memory.uint8(regime, rows),
        };
        memory.call.replay_free(at);
        return replay;
    }
    guesses(index) {
        const memory = this.#memory;
        const rows = this.rows;
        const at = memory.call.guesses(this.at, columnOf(this.columns, index));
        const taps = 8;
        if (at === 0) {
            throw memory.error();
        }
        const [values, changes, weights, steps, surprise, chosen, shift] = memory.seven(at);
        const guesses = {
            taps,
            changes: memory.int32(changes, rows * taps),
            weights: memory.int32(weights, rows * taps),
            expected: memory.int32(steps, rows),
            candidates: memory.int32(steps + 4 * rows, 3 * rows),
            chosen: memory.uint8(chosen, rows),
            surprise: memory.int32(surprise, rows),
            shift,
            expectedValue: memory.float64(values, rows),
            candidateValues: memory.float64(values + 8 * rows, 3 * rows),
            errors: memory.float64(values + 32 * rows, 3 * rows),
            credit: memory.float64(values + 56 * rows, rows),
        };
        memory.call.guesses_free(at);
        return guesses;
    }
    watch() {
        return this.judge().suspicions;
    }
    judge() {
        const memory = this.#memory;
        const at = memory.call.watch(this.at);
        if (at === 0) {
            throw memory.error();
        }
        const [list, count, judged, uncheckedCount] = memory.seven(at);
        const length = count + uncheckedCount;
        const view = new DataView(memory.call.memory.buffer);
        const suspicions = Array.from({ length }, (_, i) => {
            const from = list + i * SUSPICION_SIZE;
            return {
                column: view.getUint32(from + 16, true),
                what: SUSPICIONS[view.getUint32(from + 20, true)] ?? "suspect",
                from: view.getFloat64(from, true),
                to: view.getFloat64(from + 8, true),
                words: memory.string(from + 24),
            };
        });
        const unchecked = suspicions
            .splice(count)
            .map(({ column, words }) => ({ column, reason: words }));
        memory.call.watch_free(at);
        return { judged, suspicions, unchecked };
    }
}
/** Opens a copy of a file. `isStrict` refuses all but intact .qres files. */
export function openTable(memory, bytes, name, isStrict, { partial = false }) {
    memory.call.set_clock(Date.now());
    const copy = memory.put(bytes); // which the module takes over
    const at = memory.withStrings([name], ([names]) => memory.call.open(names, copy, bytes.length, isStrict, partial));
    if (at === 0) {
        throw memory.error();
    }
    return new OpenTable(memory, at);
}

/** Calls to a worker that serve.ts runs in, and their answers. */
export class Line {
    #worker;
    #waiting = new Map();
    #last = 0;
    constructor(worker) {
        this.#worker = worker;
        worker.addEventListener("message", ({ data }) => {
            const waiting = this.#waiting.get(data.id);
            this.#waiting.delete(data.id);
            if ("error" in data) {
                waiting?.reject(new Error(data.error));
            }
            else {
                waiting?.resolve(data.result);
            }
        });
        worker.addEventListener("error", ({ message }) => {
            this.#fail(message || "cannot start the worker");
        });
    }
    /** The id of the call, and what comes of it. */
    call(name, args, target) {
        const id = ++this.#last;
        const answer = new Promise((resolve, reject) => {
            this.#waiting.set(id, { resolve, reject });
        });
        this.#worker.postMessage({
            id,
            name,
            args,
            ...(target === undefined ? {} : { target }),
        });
        return [id, answer];
    }
    end() {
        this.#worker.terminate();
        this.#fail("the worker was terminated");
    }
    #fail(reason) {
        for (const { reject } of this.#waiting.values()) {
            reject(new Error(reason));
        }
        this.#waiting.clear();
    }
}
const TABLE_CALLS = [
    "times",
    "column",
    "texts",
    "file",
    "text",
    "replay",
    "guesses",
    "watch",
    "judge",
    "close",
];
/**
 * Loads qres.wasm in a worker that runs worker.js: from the URL `source`, or by
 * default from the package.
 */
export async function connect(worker, source) {
    const line = new Line(worker);
    const ask = (name, table) => (...args) => line.call(name, args, table)[1];
    source ??= new URL("./qres.wasm", import.meta.url);
    await line.call("load", [new URL(source, location.href).href])[1];
    return {
        digest: ask("digest"),
        compress: ask("compress"),
        text: ask("text"),
        async open(bytes, name, options) {
            const [id, answer] = line.call("open", [bytes, name, options]);
            const about = await answer;
            const calls = TABLE_CALLS.map((call) => [call, ask(call, id)]);
            return { ...about, ...Object.fromEntries(calls) };
        },
        end() {
            line.end();
        },
    };
}

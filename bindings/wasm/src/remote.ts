/*
 * remote.ts: a page's side of the module in a worker.
 *
 * Bindings: wasm. Calls are those of qres.ts, and give promises.
 */
import type { OpenOptions, Qres, Table } from "./qres.js";

/** `target` is the id of the call that opened it; without: the module itself. */
export interface Call {
  id: number;
  target?: number;
  name: string;
  args: unknown[];
}

export type Answer =
  { id: number; result: unknown } | { id: number; error: string };

/** The methods of T, with promises of what they return. */
type Later<T> = {
  [
    K in keyof T as T[K] extends (...args: never[]) => unknown ? K : never
  ]: T[K] extends (...args: infer A) => infer R
    ? (...args: A) => Promise<R>
    : never;
};

export type RemoteTable = Later<Table> &
  Pick<Table, "rows" | "columns" | "size" | "textSize">;

export type RemoteQres = Omit<Later<Qres>, "open"> & {
  open(bytes: Uint8Array, name?: string, options?: OpenOptions): Promise<RemoteTable>;
  /** Ends the worker, and with it all that is under way. */
  end(): void;
};

interface Waiting {
  resolve: (result: never) => void;
  reject: (error: Error) => void;
}

/** Calls to a worker that serve.ts runs in, and their answers. */
export class Line {
  #worker: Worker;
  #waiting = new Map<number, Waiting>();
  #last = 0;

  constructor(worker: Worker) {
    this.#worker = worker;
    worker.addEventListener("message", ({ data }: MessageEvent<Answer>) => {
      const waiting = this.#waiting.get(data.id);

      this.#waiting.delete(data.id);
      if ("error" in data) {
        waiting?.reject(new Error(data.error));
      } else {
        waiting?.resolve(data.result as never);
      }
    });
    worker.addEventListener("error", ({ message }) => {
      this.#fail(message || "cannot start the worker");
    });
  }

  /** The id of the call, and what comes of it. */
  call(
    name: string,
    args: unknown[],
    target?: number,
  ): [number, Promise<never>] {
    const id = ++this.#last;
    const answer = new Promise<never>((resolve, reject) => {
      this.#waiting.set(id, { resolve, reject });
    });

    this.#worker.postMessage({
      id,
      name,
      args,
      ...(target === undefined ? {} : { target }),
    } satisfies Call);
    return [id, answer];
  }

  end(): void {
    this.#worker.terminate();
    this.#fail("the worker was terminated");
  }

  #fail(reason: string): void {
    for (const { reject } of this.#waiting.values()) {
      reject(new Error(reason));
    }
    this.#waiting.clear();
  }
}

const TABLE_CALLS: (keyof Later<Table>)[] = [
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
export async function connect(
  worker: Worker,
  source?: string | URL,
): Promise<RemoteQres> {
  const line = new Line(worker);
  const ask =
    (name: string, table?: number) =>
    (...args: unknown[]) =>
      line.call(name, args, table)[1];

  source ??= new URL("./qres.wasm", import.meta.url);
  await line.call("load", [new URL(source, location.href).href])[1];
  return {
    digest: ask("digest"),
    compress: ask("compress"),
    text: ask("text"),
    async open(bytes, name, options) {
      const [id, answer] = line.call("open", [bytes, name, options]);
      const about: object = await answer;
      const calls = TABLE_CALLS.map((call) => [call, ask(call, id)]);

      return { ...about, ...Object.fromEntries(calls) } as RemoteTable;
    },
    end() {
      line.end();
    },
  };
}

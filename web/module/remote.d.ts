import type { OpenOptions, Qres, Table } from "./qres.js";
/** `target` is the id of the call that opened it; without: the module itself. */
export interface Call {
    id: number;
    target?: number;
    name: string;
    args: unknown[];
}
export type Answer = {
    id: number;
    result: unknown;
} | {
    id: number;
    error: string;
};
/** The methods of T, with promises of what they return. */
type Later<T> = {
    [K in keyof T as T[K] extends (...args: never[]) => unknown ? K : never]: T[K] extends (...args: infer A) => infer R ? (...args: A) => Promise<R> : never;
};
export type RemoteTable = Later<Table> & Pick<Table, "rows" | "columns" | "size" | "textSize">;
export type RemoteQres = Omit<Later<Qres>, "open"> & {
    open(bytes: Uint8Array, name?: string, options?: OpenOptions): Promise<RemoteTable>;
    /** Ends the worker, and with it all that is under way. */
    end(): void;
};
/** Calls to a worker that serve.ts runs in, and their answers. */
export declare class Line {
    #private;
    constructor(worker: Worker);
    /** The id of the call, and what comes of it. */
    call(name: string, args: unknown[], target?: number): [number, Promise<never>];
    end(): void;
}
/**
 * Loads qres.wasm in a worker that runs worker.js: from the URL `source`, or by
 * default from the package.
 */
export declare function connect(worker: Worker, source?: string | URL): Promise<RemoteQres>;
export {};

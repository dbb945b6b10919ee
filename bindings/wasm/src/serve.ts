/*
 * serve.ts: a module in a worker obeys the calls of a page.
 *
 * Bindings: wasm. The page's side is remote.ts. What a call opens stays here
 * under the id of that call; the page is told what it is like.
 */
import type { Answer, Call } from "./remote.js";

const scope = self as unknown as {
  postMessage(answer: Answer, transfer: Transferable[]): void;
  addEventListener(
    type: "message",
    listener: (event: { data: Call }) => void,
  ): void;
};

/** Arrays are handed over, not copied again. */
function buffersOf(result: unknown): Transferable[] {
  if (ArrayBuffer.isView(result)) {
    return [result.buffer as ArrayBuffer];
  }
  return typeof result !== "object" || result === null || Array.isArray(result)
    ? []
    : Object.values(result).flatMap(buffersOf);
}

/**
 * `load` makes the module from its address. What its method `opener` returns
 * has methods of its own, `close` among them; `describe` has the rest of it.
 */
export function serve(
  load: (source: string) => Promise<object>,
  opener: string,
  describe: (opened: never) => object,
): void {
  const opened = new Map<number, unknown>();
  let loaded: Promise<object> | undefined;

  const obey = (module: object, { id, target, name, args }: Call): unknown => {
    const object = target === undefined ? module : opened.get(target);
    const method = (object as Record<string, unknown> | undefined)?.[name];

    if (typeof method !== "function") {
      throw new Error(`cannot call ${name}: unknown method, or the object is closed`);
    }
    const result: unknown = method.apply(object, args);

    if (name === "close" && target !== undefined) {
      opened.delete(target);
    }
    if (name !== opener || target !== undefined) {
      return result;
    }
    try {
      const about = describe(result as never);

      opened.set(id, result);
      return about;
    } catch (error) {
      (result as { close(): void }).close();
      throw error;
    }
  };

  scope.addEventListener("message", ({ data }) => {
    loaded ??= load(String(data.args[0]));
    loaded
      .then((module) => {
        const result = data.name === "load" ? null : obey(module, data);

        scope.postMessage({ id: data.id, result }, buffersOf(result));
      })
      .catch((error: unknown) => {
        const text = error instanceof Error ? error.message : String(error);

        scope.postMessage({ id: data.id, error: text }, []);
      });
  });
}

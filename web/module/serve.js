const scope = self;
/** Arrays are handed over, not copied again. */
function buffersOf(result) {
    if (ArrayBuffer.isView(result)) {
        return [result.buffer];
    }
    return typeof result !== "object" || result === null || Array.isArray(result)
        ? []
        : Object.values(result).flatMap(buffersOf);
}
/**
 * `load` makes the module from its address. What its method `opener` returns
 * has methods of its own, `close` among them; `describe` has the rest of it.
 */
export function serve(load, opener, describe) {
    const opened = new Map();
    let loaded;
    const obey = (module, { id, target, name, args }) => {
        const object = target === undefined ? module : opened.get(target);
        const method = object?.[name];
        if (typeof method !== "function") {
            throw new Error(`cannot call ${name}: unknown method, or the object is closed`);
        }
        const result = method.apply(object, args);
        if (name === "close" && target !== undefined) {
            opened.delete(target);
        }
        if (name !== opener || target !== undefined) {
            return result;
        }
        try {
            const about = describe(result);
            opened.set(id, result);
            return about;
        }
        catch (error) {
            result.close();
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
            .catch((error) => {
            const text = error instanceof Error ? error.message : String(error);
            scope.postMessage({ id: data.id, error: text }, []);
        });
    });
}

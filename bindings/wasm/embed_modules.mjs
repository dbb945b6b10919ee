/*
 * embed_modules.mjs: writes entry points that contain their WebAssembly module.
 *
 * Bindings: wasm. Usage: node embed_modules.mjs DIST. esbuild does not copy the
 * file of a `new URL(..., import.meta.url)`, so the conditions in package.json
 * direct it to DIST/embedded. The import is dynamic so that it can be split off.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/* Entry point, its loading function, the parameters before `source`, module. */
const ENTRIES = [
  ["qres", "load", "", "qres"],
  ["decoder", "load", "", "qres"],
  ["simulation", "loadSimulator", "", "qres-sim"],
  ["remote", "connect", "worker, ", "qres"],
  ["remote_simulation", "connectSimulator", "worker, ", "qres-sim"],
];
const dist = process.argv[2];

/* A worker that fails while the chunk is loading would never answer. */
const unlessWorkerFails = (promise) => `new Promise((resolve, reject) => {
    worker.addEventListener("error", ({ message }) =>
      reject(new Error(message || "cannot start the worker")));
    ${promise}.then(resolve, reject);
  })`;

mkdirSync(join(dist, "embedded"), { recursive: true });
for (const [entry, loader, leading, module] of ENTRIES) {
  const path = join(dist, `${module}.wasm`);
  const chunk = `import("./${module}-base64.js")`;

  if (!existsSync(path)) continue; // the simulator is optional
  writeFileSync(
    join(dist, "embedded", `${module}-base64.js`),
    `export default "data:application/wasm;base64,${readFileSync(path, "base64")}";\n`,
  );
  writeFileSync(
    join(dist, "embedded", `${entry}.js`),
    `import { ${loader} as loadFrom } from "../${entry}.js";
export * from "../${entry}.js";
export async function ${loader}(${leading}source) {
  source ??= (await ${leading ? unlessWorkerFails(chunk) : chunk}).default;
  return loadFrom(${leading}source);
}
`,
  );
}

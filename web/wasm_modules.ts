/*
 * wasm_modules.ts: provides module/*.wasm, which the sources import.
 *
 * The only committed copy of each module is the one in dist/assets. A build
 * empties dist/, so this plugin first copies the modules to module/, where Git
 * ignores them. QRES_MODULES names a directory with new modules to use instead.
 */
import { copyFileSync, existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import type { Plugin } from "vite";

const NAMES = ["qres", "qres-sim"];

/* Returns the path of NAME-HASH.wasm in a directory. */
function findBuilt(assets: string, name: string): string {
  const pattern = new RegExp(`^${name}-[\\w-]{8}\\.wasm$`);
  const files = existsSync(assets) ? readdirSync(assets) : [];
  const [file, ...others] = files.filter((each) => pattern.test(each));
  if (file === undefined || others.length > 0) {
    throw new Error(
      `expected exactly one ${name}-HASH.wasm in ${assets}; ` +
        "run `git restore dist`, or `npm run inputs` to use new modules",
    );
  }
  return join(assets, file);
}

export function wasmModules(root: string): Plugin {
  return {
    name: "qres-wasm-modules",
    buildStart() {
      const fresh = process.env.QRES_MODULES;
      for (const name of NAMES) {
        const source = fresh
          ? join(fresh, `${name}.wasm`)
          : findBuilt(join(root, "dist/assets"), name);
        copyFileSync(source, join(root, "module", `${name}.wasm`));
      }
    },
  };
}

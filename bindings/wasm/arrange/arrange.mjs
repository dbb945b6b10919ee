/*
 * arrange.mjs: rewrites a module into an equivalent one that compresses better.
 *
 * Bindings: wasm, build step. Usage: node arrange.mjs INPUT OUTPUT. The output
 * performs the same operations and depends only on the input.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { readModule, writeModule } from "./binary.mjs";
import { removeBlocks } from "./blocks.mjs";
import { CostModel } from "./cost.mjs";
import { assignLocals, improveLocals } from "./locals.mjs";
import { improveOperands } from "./operands.mjs";
import { orderFunctions } from "./order.mjs";

// The first rounds accept slightly worse changes, to leave local minima.
const TOLERANCES = [0.2, 0.1, 0.05, 0, 0];
const [input, output] = process.argv.slice(2);
const module = readModule(readFileSync(input));

function improve(tolerance) {
  const model = new CostModel(module.functions, tolerance);

  for (const func of module.functions) {
    model.advanceTo(func);
    improveLocals(func, model);
    improveOperands(func, model);
  }
}

module.functions.forEach(removeBlocks);
module.functions.forEach(assignLocals);
improve(0);
orderFunctions(module);
TOLERANCES.forEach(improve);

const bytes = writeModule(module);

new WebAssembly.Module(bytes); // throws if the module is invalid
writeFileSync(output, bytes);

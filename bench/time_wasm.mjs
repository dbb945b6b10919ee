/*
 * time_wasm.mjs: the CPU time of a WebAssembly module in Node.
 *
 * Usage: node time_wasm.mjs QRES.WASM FILE.qres... Prints the best time per
 * cell for opening each file and reading all its columns as numbers.
 */
import { readFileSync } from "node:fs";

const RUN_SECONDS = 2; // long enough for the optimising compiler to finish
const [modulePath, ...paths] = process.argv.slice(2);
const qres = new WebAssembly.Instance(new WebAssembly.Module(readFileSync(modulePath))).exports;

function put(bytes) {
  const at = qres.allocate(bytes.length);

  new Uint8Array(qres.memory.buffer).set(bytes, at);
  return at;
}

function bestSeconds(run) {
  let best = Infinity;

  for (let total = 0; total < RUN_SECONDS; ) {
    const start = process.cpuUsage();

    run();
    const { user, system } = process.cpuUsage(start);

    best = Math.min(best, (user + system) / 1e6);
    total += (user + system) / 1e6;
  }
  return best;
}

for (const path of paths) {
  const file = readFileSync(path);
  let cells;
  const seconds = bestSeconds(() => {
    const table = qres.open(put(Buffer.from("file\0")), put(file), file.length);

    if (table === 0) throw new Error(`cannot open ${path}`);
    for (let i = 0; i < qres.columns(table); i++) qres.numbers(table, i);
    cells = qres.columns(table) * qres.rows(table);
    qres.close(table);
  });

  console.log(`${path}: ${((seconds * 1e9) / cells).toFixed(0)} ns per cell`);
}

/*
 * test_arrange.mjs: bindings/wasm/arrange does not change what a module does.
 *
 * Tests: wasm. Usage: node test_arrange.mjs DIRECTORY, where the modules are.
 * The same calls must leave the same memory, including the stack and freed blocks.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";

const LINE_COUNT = 600;
let count = 0;

function put(module, bytes) {
  const at = module.allocate(bytes.length);

  new Uint8Array(module.memory.buffer).set(bytes, at);
  return at;
}
const putString = (module, text) => put(module, Buffer.from(`${text}\0`));

/** Calls `use` with the module before and after the step, and returns its result. */
function compare(name, title, use) {
  const [before, after] = [".wasm.optimised", ".wasm"].map((suffix) => {
    const bytes = readFileSync(join(process.argv[2], name + suffix));
    const { exports } = new WebAssembly.Instance(new WebAssembly.Module(bytes));

    return { result: use(exports), memory: Buffer.from(exports.memory.buffer) };
  });
  const isSame = before.memory.equals(after.memory);

  console.log(`${isSame ? "ok" : "not ok"} ${++count} - ${name}: ${title}`);
  if (!isSame) process.exitCode = 1;
  return after.result;
}

function readTable(module, table) {
  if (table === 0 || module.text(table) !== 0) throw new Error("cannot restore the table");
  for (let i = 0; i < module.columns(table); i++) module.numbers(table, i);
}

for (const [sample, level] of [["jena", "edge"], ["ozone", "best"], ["stations", "fast"]]) {
  const lines = readFileSync(`samples/${sample}.csv`, "utf8").split("\n", LINE_COUNT);
  const text = Buffer.from(`${lines.join("\n")}\n`);
  const file = compare("qres", sample, (qres) => {
    qres.compress(putString(qres, sample), put(qres, text), text.length, putString(qres, level), 0);
    const bytes = new Uint8Array(qres.memory.buffer, qres.bytes(), qres.bytes_size()).slice();
    const table = qres.open(putString(qres, sample), put(qres, bytes), bytes.length);

    readTable(qres, table);
    qres.watch(table);
    qres.guesses(table, 2);
    qres.replay(table, 2, 0.1);
    return bytes;
  });

  compare("qres-decoder", sample, (decoder) => {
    readTable(decoder, decoder.open(put(decoder, file), file.length));
  });
}
console.log(`1..${count}`);

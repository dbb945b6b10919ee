/*
 * test_module.mjs: the wasm modules compute what native programs compute.
 *
 * Tests: wasm. Usage: node test_module.mjs FOLDER, where the modules are. Plain
 * JavaScript on their exports: test_package.mjs has the typed wrapper.
 */
import { execFileSync, spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";

const folder = process.argv[2];
const released = "tests/compat/released";
const pipelines = "tests/golden/1.5";
let count = 0;
let failed = 0;

function check(name, holds, found = "") {
  count++;
  failed += holds ? 0 : 1;
  console.log(`${holds ? "ok" : "not ok"} ${count} - ${name}${holds ? "" : `: ${found}`}`);
}

async function instantiate(name) {
  return (await WebAssembly.instantiate(readFileSync(join(folder, `${name}.wasm`)))).instance.exports;
}

/** Its exports, and the bytes that it takes on a page: gzip -9. */
async function open(name, sizeMax) {
  const bytes = readFileSync(join(folder, `${name}.wasm`));
  const size = gzipSync(bytes, { level: 9 }).length;
  const module = new WebAssembly.Module(bytes);

  check(`${name}: at most ${sizeMax} bytes`, size <= sizeMax, size);
  check(`${name}: imports nothing`, WebAssembly.Module.imports(module).length === 0);
  return instantiate(name);
}

const put = (module, bytes) => {
  const at = module.allocate(bytes.length);

  new Uint8Array(module.memory.buffer).set(bytes, at);
  return at;
};
const string = (module, at) => {
  const bytes = Buffer.from(module.memory.buffer);

  return bytes.toString("utf8", at, bytes.indexOf(0, at));
};
const sha256 = (bytes) => createHash("sha256").update(bytes).digest("hex");

/** Files that released versions wrote, and golden pipeline pages, come back byte for byte. */
function readReleased(name, text) {
  for (const version of readdirSync(released)) {
    const rows = readFileSync(join(released, version, "rows.txt"), "utf8");
    const listed = (pattern, suffix) =>
      [...rows.matchAll(pattern)].map(([, digest, path]) => [suffix, digest, path]);
    // Digests of the second form cover the exit status after the text.
    const files = [
      ...listed(/^(\w{64}) qres decompress (\S+) -o -$/gm, ""),
      ...listed(/^(\w{64}) qres decompress -q (\S+) -o -; echo \$\?$/gm, "0\n"),
    ];
    const wrong = files.filter(
      ([suffix, digest, path]) =>
        text(readFileSync(join(released, version, path)), suffix) !== digest,
    );

    check(
      `${name}: ${files.length} files of ${version}`,
      files.length > 0 && wrong.length === 0,
      wrong.map(([, , path]) => path).join(" "),
    );
  }
  // The name of a golden file contains the start of its source's digest.
  for (const file of readdirSync(pipelines).filter((each) => each.startsWith("pipeline_"))) {
    const found = text(readFileSync(join(pipelines, file)), "");

    check(`${name}: ${file}`, file.includes(`_${found.slice(0, 12)}_`), found);
  }
}

const qres = await open("qres", 346500);
const native = execFileSync(join(folder, "wasm_digest"), { encoding: "utf8" }).trim();
const digest = string(qres, qres.digest());

check("qres: the digest of a native build", digest.length === 16 && digest === native, digest);
readReleased("qres", (bytes, suffix) => {
  const name = put(qres, Buffer.from("file\0"));
  const table = qres.open(name, put(qres, bytes), bytes.length);

  if (table === 0 || qres.text(table) !== 0) {
    return string(qres, qres.error());
  }
  const restored = new Uint8Array(qres.memory.buffer, qres.bytes(), qres.bytes_size());
  const text = sha256(Buffer.concat([restored, Buffer.from(suffix)]));

  qres.close(table);
  return text;
});

const openTable = (bytes) =>
  qres.open(put(qres, Buffer.from("file\0")), put(qres, bytes), bytes.length);

/** A column of a text table, or the error. */
function readColumn(cells) {
  const table = openTable(Buffer.from(`n,value\n${cells.map((cell, i) => `${i},${cell}\n`).join("")}`));
  const at = table && qres.numbers(table, 1);
  const values = at === 0 ? [string(qres, qres.error())] : [...new Float64Array(qres.memory.buffer, at, cells.length)];

  qres.close(table);
  return values;
}

/* JavaScript rounds decimals correctly, as the module and its C library must. */
const random = (i) => Math.sin(i + 1) * 10 ** ((i % 600) - 300);
const NUMBERS = {
  "17 digits": Array.from({ length: 1200 }, (_, i) => random(i).toPrecision(17)),
  "25 digits": Array.from({ length: 1200 }, (_, i) => random(i).toPrecision(25)),
  "varying decimals": Array.from({ length: 1200 }, (_, i) => Math.sin(i).toFixed(i % 21)),
  "float32 values": Array.from({ length: 1200 }, (_, i) => Math.fround(Math.sin(i)).toPrecision(9)),
  "extreme values": ["4.9e-324", "2.2250738585072011e-308", "1.7976931348623157e308", "1e23", "-0.0", "9007199254740993.0"],
};

for (const [name, cells] of Object.entries(NUMBERS)) {
  const values = readColumn(cells);
  const wrong = cells.findIndex((cell, i) => !Object.is(values[i], Number(cell)));

  check(`qres: rounds ${name} correctly`, wrong < 0, `${cells[wrong]} became ${values[wrong]}`);
}

const jena = readFileSync("web/sample/jena.qres");

/** Opens, reads and closes a table, and releases all that the calls returned. */
function readOnce(module, name, bytes) {
  const table = module.open(name, bytes, jena.length);
  const values = table && module.numbers(table, 1);

  module.release(values);
  module.close(table);
  return values !== 0;
}

{
  const module = await instantiate("qres");
  const name = put(module, Buffer.from("file\0"));
  const isRead = () => readOnce(module, name, put(module, jena));
  const isWarm = isRead() && isRead();
  const size = module.memory.buffer.byteLength;

  check(
    "qres: the memory of a closed table is reused",
    isWarm && Array.from({ length: 100 }, isRead).every(Boolean) && module.memory.buffer.byteLength === size,
    `${size} bytes grew to ${module.memory.buffer.byteLength}`,
  );
  check(
    "qres: an impossible allocation fails, and the memory does not grow",
    module.allocate(2 ** 32 - 16) === 0 && module.memory.buffer.byteLength === size,
  );

  // The pages are never touched, so the 4 GB cost only address space.
  const bytes = put(module, jena);
  const blocks = [];

  for (let wanted = 2 ** 30; wanted >= 4096; wanted /= 2) {
    for (let at; (at = module.allocate(wanted)) !== 0; ) blocks.push(at);
  }
  check(
    "qres: reports exhausted memory",
    !readOnce(module, name, bytes) && /memory/.test(string(module, module.error())),
    string(module, module.error()),
  );
  blocks.forEach((at) => module.release(at));
  check("qres: works again after memory is released", isRead(), string(module, module.error()));
}

const sim = await open("qres-sim", 149200);
const lend = (text) => put(sim, Buffer.from(`${text}\0`));
const changes = { "world.nodes": "25", "world.time": "24 s", "zone.from": "14 s" };
const deeds = [
  "liars 0 s 10 %",
  "cut 14.5 s 40 % 30 % 25 % for 2 s",
  "split 17.25 s 50 %",
  "move 18 s 20 % 80 %",
  "join 20 s",
];

{
  const keys = ["world.nodes=12", "world.time=14 rounds", "faults.until=14 rounds"];
  const attack = ["attack.kind=extreme", "attack.share=25 %", "attack.exact=yes"];
  const run = sim.open(lend("agree"), lend("loss-0"), lend([...keys, ...attack].join("\n")));
  const has = (count, text) =>
    Array.from({ length: count(run) }, (_, i) => string(sim, text(run, i))).some((line) =>
      line.startsWith("attackers move the global model"),
    );

  while (sim.step(run, 1e9) > 0);
  check(
    "qres-sim: a figure without a requirement is a measurement",
    has(sim.measurements, sim.measurement) && !has(sim.findings, sim.finding),
  );
  sim.close(run);
}

/** A page acts on a world while it runs; the command has it all from the start. */
for (const gossips of ["yes", "no"]) {
  const keys = Object.entries({ ...changes, "swarm.gossips": gossips }).map((pair) => pair.join("="));
  const run = sim.open(lend("storm-cure"), lend("one-evolved"), lend(keys.join("\n")));
  const acted = deeds.map((deed) => {
    sim.step(run, parseFloat(deed.split(" ")[1]));
    sim.look(run);
    return sim.act(run, lend(deed));
  });

  while (sim.step(run, 1e9) > 0);
  const text = string(sim, sim.deeds(run));
  /* Its exit code says that nobody was healed in so short a time. */
  const { stdout } = spawnSync(
    join(folder, "../../qres-sim"),
    ["run", "storm-cure", "--only", "one-evolved", "--json", "-", "-q"].concat(
      [...keys, `world.deeds=${text}`].flatMap((key) => ["--set", key]),
    ),
    { encoding: "utf8" },
  );
  check(
    `qres-sim: the digest of the command, gossip: ${gossips}`,
    acted.every((done) => done === 1) &&
      text === deeds.join("; ") &&
      stdout.includes(`"digest": "${string(sim, sim.digest(run))}"`),
    `${text}: ${string(sim, sim.error())}`,
  );
  check(
    "qres-sim: what is over cannot be done",
    sim.act(run, lend("join 20 s")) === 0 && string(sim, sim.error()).includes("in the past"),
  );
  sim.close(run);
}

console.log(`1..${count}`);
process.exitCode = failed === 0 ? 0 : 1;

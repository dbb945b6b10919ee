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
let count = 0;
let failed = 0;

function check(name, holds, found = "") {
  count++;
  failed += holds ? 0 : 1;
  console.log(`${holds ? "ok" : "not ok"} ${count} - ${name}${holds ? "" : `: ${found}`}`);
}

/** Its exports, and the bytes that it takes on a page: gzip -9. */
async function open(name, sizeMax) {
  const bytes = readFileSync(join(folder, `${name}.wasm`));
  const size = gzipSync(bytes, { level: 9 }).length;
  const module = new WebAssembly.Module(bytes);

  check(`${name}: at most ${sizeMax} bytes`, size <= sizeMax, size);
  check(`${name}: imports nothing`, WebAssembly.Module.imports(module).length === 0);
  return (await WebAssembly.instantiate(module, {})).exports;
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

/** Files that released versions wrote come back byte for byte. */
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

/** What the decoder reads of a file, column by column, beside the whole module. */
function compareColumns(decoder, bytes, found) {
  const small = decoder.open(put(decoder, bytes), bytes.length);
  const whole = qres.open(put(qres, Buffer.from("file\0")), put(qres, bytes), bytes.length);
  const columns = qres.columns(whole);

  if (small === 0 || decoder.columns(small) !== columns) {
    found.differs += columns;
    return;
  }
  for (let i = 0; i < columns; i++) {
    found[compareColumn(decoder, small, whole, i)]++;
  }
  found[compareText(decoder, small, whole)]++;
  decoder.close(small);
  qres.close(whole);
}

const refuses = (decoder) =>
  string(decoder, decoder.error()).endsWith("use the full module, qres.wasm");

function compareText(decoder, small, whole) {
  if (decoder.text(small) !== 0) {
    return refuses(decoder) ? "noText" : "differs";
  }
  qres.text(whole);
  const text = Buffer.from(decoder.memory.buffer, decoder.bytes(), decoder.bytes_size());
  const there = Buffer.from(qres.memory.buffer, qres.bytes(), qres.bytes_size());

  return text.equals(there) ? "text" : "differs";
}

/** KINDS of qres.ts as those of decoder.ts. */
const kindOf = (kind) => (kind < 10 ? 0 : kind === 10 ? 2 : 1);

function compareColumn(decoder, small, whole, index) {
  const at = decoder.numbers(small, index);
  const size = 8 * decoder.rows(small);

  if (at === 0) {
    return refuses(decoder) ? "refused" : "differs";
  }
  const there = qres.numbers(whole, index);
  const numbers = Buffer.from(decoder.memory.buffer, at, size);
  const isSame =
    numbers.equals(Buffer.from(qres.memory.buffer, there, size)) &&
    decoder.kind(small, index) === kindOf(qres.kind(whole, index)) &&
    string(decoder, decoder.name(small, index)) === string(qres, qres.words(whole, index, 0));

  decoder.release(at);
  qres.release(there);
  return isSame ? "same" : "differs";
}

function checkColumns(name, decoder, files, expected) {
  const found = { same: 0, refused: 0, text: 0, noText: 0, differs: 0 };

  files.forEach((bytes) => {
    compareColumns(decoder, bytes, found);
  });
  check(`qres-decoder: ${name}`, JSON.stringify(found) === expected, JSON.stringify(found));
}

/** Columns that are spelled in many ways, and a row that is cut otherwise. */
function makeTable() {
  const day = (i) => new Date(1.7e12 + 6e7 * i).toISOString();
  const columns = {
    far: (i) => `${1500 + i}-01-01 00:00:00`,
    iso: day,
    epoch: (i) => 1766300000 + 60 * i,
    date: (i) => day(i).slice(0, 10).replaceAll("-", ""),
    gaps: (i) => (i % 5 ? (i / 10).toFixed(1) : "NA"),
    zero: (i) => (i % 3 ? (1 + i / 10).toFixed(1) : "0"),
    nine: (i) => Math.fround(Math.cos(i) * 50).toPrecision(9),
    double: (i) => Math.sin(i) * 1e3,
    energy: (i) => `${(i * 7) % 90} kWh`,
    label: (i) => String(i).padStart(4, "0"),
    zone: (i) => day(i).replace(".000Z", i < 390 ? "+01:00" : "+02:00"),
    quoted: (i) => `"${day(i).slice(0, 19)}"`,
    slashes: (i) => day(90 * i).replace(/(....)-(..)-(..)T(.....).*/, "$3/$2/$1 $4"),
    words: (i) => ["on", "off", '"a ""b"""'][i % 3],
  };
  const rows = Array.from({ length: 400 }, (_, i) =>
    Object.values(columns).map((cell) => cell(i)).join(","),
  );
  rows[50] = `${rows[50]}\r`;
  rows[60] = "# the logger was moved";
  return compress(`${Object.keys(columns).join(",")}\n${rows.join("\n")}\n`);
}

function compress(table) {
  const text = Buffer.from(table);

  qres.compress(put(qres, Buffer.from("made\0")), put(qres, text), text.length, 0, 0);
  return Buffer.from(new Uint8Array(qres.memory.buffer, qres.bytes(), qres.bytes_size()));
}

const decoder = await open("qres-decoder", 86000);
const frozen = readdirSync(released).flatMap((version) =>
  [
    ...readFileSync(join(released, version, "rows.txt"), "utf8").matchAll(
      /^\w{64} qres decompress (\S+) -o -$/gm,
    ),
  ].map(([, path]) => readFileSync(join(released, version, path))),
);

checkColumns(
  "columns of released files",
  decoder,
  frozen,
  '{"same":264,"refused":31,"text":30,"noText":69,"differs":0}',
);
checkColumns(
  "columns of many spellings",
  decoder,
  [makeTable()],
  '{"same":10,"refused":4,"text":1,"noText":0,"differs":0}',
);
checkColumns(
  "a mixed text page and an abbreviated schema",
  decoder,
  [readFileSync(join(released, "../../golden/1.2/mixed.qres"))],
  '{"same":40,"refused":0,"text":1,"noText":0,"differs":0}',
);
checkColumns(
  "refuses JSON objects that are stored verbatim",
  decoder,
  [compress(`${'{"a": 1, "b": 2}\n'.repeat(300)}{ "a" :3,"b" :4 }\n`)],
  '{"same":0,"refused":2,"text":0,"noText":1,"differs":0}',
);
checkColumns(
  "skips a truncated JSON object",
  decoder,
  [compress(`${'{"a": 1, "b": 2}\n'.repeat(300)}{"a": 3,`)],
  '{"same":2,"refused":0,"text":0,"noText":1,"differs":0}',
);
const damaged = makeTable();
damaged[damaged.length >> 1] ^= 1;
check(
  "qres-decoder: reports damage",
  decoder.open(put(decoder, damaged), damaged.length) === 0 &&
    string(decoder, decoder.error()).startsWith("a checksum does not match"),
  string(decoder, decoder.error()),
);
const cut = readFileSync(join(released, readdirSync(released)[0], "rows.txt"));
check(
  "qres-decoder: says what is no .qres file",
  decoder.open(put(decoder, cut), cut.length) === 0 &&
    string(decoder, decoder.error()) === "not a .qres file",
  string(decoder, decoder.error()),
);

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

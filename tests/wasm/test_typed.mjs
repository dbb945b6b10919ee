/*
 * test_typed.mjs: the module reads typed tables as `qres cat` does.
 *
 * Tests: wasm. Usage: node test_typed.mjs BUILD, the build directory.
 */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { assertSameBytes, describeError } from "../web/failures.mjs";

const build = resolve(process.argv[2]);
const directory = mkdtempSync(join(tmpdir(), "qres-typed-"));
const run = (program, ...words) =>
  execFileSync(join(build, program), words, { cwd: directory, maxBuffer: 1 << 26 });
const write = (...words) => run("tests/wasm/write_typed_tables", ...words);
const load = async (name) =>
  (await WebAssembly.instantiate(readFileSync(join(build, "bindings/wasm", name)))).instance
    .exports;
const whole = await load("qres.wasm");
let count = 0;

process.on("exit", () => rmSync(directory, { recursive: true }));

function test(name, check) {
  try {
    check();
    console.log(`ok ${++count} - ${name}`);
  } catch (error) {
    console.log(`not ok ${++count} - ${name}\n${describeError(error)}`);
    process.exitCode = 1;
  }
}

const heap = (module, at, size) => Buffer.from(module.memory.buffer, at, size);
const words = (module, at, size) => new Uint32Array(module.memory.buffer, at, size);
const string = (module, at) => heap(module, at, heap(module, at).indexOf(0)).toString();

function put(module, bytes) {
  const at = module.allocate(bytes.length);

  heap(module, at).set(bytes);
  return at;
}

/** An address that a call returned, unless the call failed. */
function found(module, at) {
  assert.notEqual(at, 0, string(module, module.error()));
  return at;
}

function open(module, name) {
  const bytes = readFileSync(join(directory, name));
  const label = put(module, Buffer.from(`${name}\0`));

  return found(module, module.open(label, put(module, bytes), bytes.length));
}

function numbers(module, table, column) {
  const at = found(module, module.numbers(table, column));

  return [...new Float64Array(module.memory.buffer, at, module.rows(table))];
}

function text(module, table) {
  assert.equal(module.text(table), 0, string(module, module.error()));
  return heap(module, module.bytes(), module.bytes_size()).toString();
}

/** A struct module_strings. */
function strings(at) {
  const [bytes, offsets, count, codes, rows] = words(whole, found(whole, at), 5);
  const ends = words(whole, offsets, 2 * count + 2);
  const list = Array.from({ length: count }, (_, i) =>
    heap(whole, bytes).toString("utf8", ends[2 * i], ends[2 * i + 2]),
  );

  return { list, cells: Array.from(words(whole, codes, rows), (code) => (code % 2 ? list[code >> 1] : null)) };
}

/** The rows of `qres cat`; an empty cell without quotes is null. */
function cat(name) {
  const rows = [[]];
  const csv = run("qres", "cat", name).toString();

  for (const [, quoted, bare, end] of csv.matchAll(/(?:"((?:[^"]|"")*)"|([^,\n]*))([,\n])/g)) {
    rows.at(-1).push(quoted?.replaceAll('""', '"') ?? (/^(NA)?$/.test(bare) ? null : bare));
    if (end === "\n") rows.push([]);
  }
  return rows.slice(0, -1);
}

const [F32, TEXT, TIME] = [1, 10, 11]; // enum qres_kind
const [BOOLEAN, CLOCK, BINARY] = [1, 4, 6]; // enum qres_logical_type

/** The number that a cell of `qres cat` stands for; timestamps in whole ms. */
function numberOf(cell, kind, logical) {
  if (cell === null) return NaN;
  if (kind >= TIME) return Date.parse(/T[^Z+]*$/.test(cell) ? `${cell}Z` : cell);
  if (logical === BOOLEAN) return Number(cell === "true");
  if (logical === CLOCK) {
    return Math.round(cell.split(":").reduce((sum, part) => 60 * sum + Number(part), 0) * 1e6);
  }
  const number = Number(cell.replace("inf", "Infinity"));

  return kind === F32 ? Math.fround(number) : number;
}

/** Zeros at the end of a second depend on the other rows of a batch. */
const trimmed = (cell) => cell?.replace(/(:\d\d)\.(\d*?)0*(?=$|[Z+])/, "$1.$2").replace(/\.(?=$|[Z+])/, "");

function compareColumn(table, column, cells) {
  const kind = whole.kind(table, column);
  const logical = whole.logical(table, column, 0);
  const texts = strings(whole.texts(table, column)).cells;
  // A null that is alone in its row is printed as "", because readers skip empty lines.
  const missing = kind === TEXT && whole.columns(table) === 1 ? "" : null;
  const printed = (cell) =>
    logical === BINARY && cell !== null ? `0x${Buffer.from(cell).toString("hex")}` : (cell ?? missing);

  assert.deepEqual(texts.map(printed).map(trimmed), cells.map(trimmed));
  if (kind !== TEXT) {
    const values = numbers(whole, table, column);

    assert.deepEqual(
      kind >= TIME ? values.map((ms) => Math.floor(ms + 0.0005)) : values,
      cells.map((cell) => numberOf(cell, kind, logical)),
    );
  }
}

write();
for (const name of readdirSync(directory)) {
  test(`${name} is read as by the command`, () => {
    const table = open(whole, name);
    const lines = cat(name);
    const rows = lines.slice(lines.length - whole.rows(table));
    const csv = run("qres", "decompress", "-q", name, "-o", "-").toString();

    assert.ok([1, 2].includes(lines.length - rows.length), "names, and perhaps units");
    assert.equal(whole.columns(table), lines[0].length);
    assertSameBytes(text(whole, table), csv);
    lines[0].forEach((title, column) => {
      assert.equal(string(whole, whole.words(table, column, 0)), title);
      compareColumn(table, column, rows.map((row) => row[column]));
    });
    assertSameBytes(text(whole, table), csv); // again, after single columns
    whole.close(table);
  });
}

test("zones, time units, decimals and categories are reported", () => {
  const table = open(whole, "archive.qres");
  const column = (name) => cat("empty.qres")[0].indexOf(name);
  const logical = (name) => [0, 1, 2, 3, 4].map((what) => whole.logical(table, column(name), what));

  assert.equal(string(whole, whole.words(table, column("time"), 3)), "Europe/Berlin");
  assert.deepEqual(logical("wait"), [3, 2, 0, 0, 0]);
  assert.deepEqual(logical("price"), [5, 0, 9, 2, 0]);
  assert.deepEqual([logical("grade")[4], logical("size")[4]], [2, 1]);
  assert.deepEqual(strings(whole.categories(table, column("grade"))).list, ["low", "mid", "high"]);
  assert.deepEqual(strings(whole.categories(table, column("size"))).list, ["30", "-10"]);
  whole.close(table);
});

test("watch finds the same faulty sensor as in the text", () => {
  const lines = readFileSync("samples/stations.csv", "utf8").split("\n");
  const shift = (line) =>
    line.replace(/^([^,]*,[^,]*,)([^,]+)/, (_, before, cell) => before + (+cell + 6).toFixed(1));

  writeFileSync(
    join(directory, "moved.csv"),
    lines.map((line, i) => (i < 1500 ? line : shift(line))).join("\n"),
  );
  write("moved.csv", "moved.qres");
  const [expected, typed] = ["moved.csv", "moved.qres"].map((name) => {
    const [list, events] = words(whole, found(whole, whole.watch(open(whole, name))), 2);

    assert.equal(events, 1);
    return [heap(whole, list, 24).toString("hex"), string(whole, list + 24)];
  });

  assert.deepEqual(typed, expected);
  assert.match(typed[1], /too high/);
});

console.log(`1..${count}`);

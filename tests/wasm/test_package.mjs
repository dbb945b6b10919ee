/*
 * test_package.mjs: the typed wrapper, as a program in Node uses it.
 *
 * Tests: wasm. Usage: node test_package.mjs PACKAGE WRITER: the directory with
 * dist/, and the program write_typed_tables.
 */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { Worker } from "node:worker_threads";
import { assertSameBytes, describeError } from "../web/failures.mjs";

const dist = join(resolve(process.argv[2]), "dist");
const bring = (name) => import(pathToFileURL(join(dist, name)).href);
const { load } = await bring("qres.js");
const decoder = await (await bring("decoder.js")).load();
const { loadSimulator } = await bring("simulation.js");
const qres = await load(join(dist, "qres.wasm"));
const stations = readFileSync("samples/stations.csv");
const lines = stations.toString().trimEnd().split("\n");
let count = 0;

function test(name, run) {
  try {
    run();
    console.log(`ok ${++count} - ${name}`);
  } catch (error) {
    console.log(`not ok ${++count} - ${name}\n${describeError(error)}`);
    process.exitCode = 1;
  }
}

test("text comes back, also from a level by name", () => {
  const file = qres.compress(stations, { level: "edge" });

  assert.ok(file.length < stations.length / 8);
  assertSameBytes(qres.text(file), stations);
});

test("level quick writes format 1.4, which the decoder reads", () => {
  const file = qres.compress(stations, { level: "quick" });
  const [table, source] = [decoder.open(file), qres.open(stations)];

  assert.deepEqual([...file.subarray(6, 8)], [1, 4]);
  assertSameBytes(qres.text(file), stations);
  assert.deepEqual(table.column(2), source.column(2));
});

test("the default level is standard, which writes format 1.5", () => {
  const file = qres.compress(stations, { level: "standard" });

  assertSameBytes(qres.compress(stations), file);
  assert.deepEqual([...file.subarray(6, 8)], [1, 5]);
  assertSameBytes(qres.text(file), stations);
  assert.deepEqual(decoder.open(file).column(2), qres.open(stations).column(2));
});

test("a table has names, times and numbers", () => {
  const table = qres.open(stations, "stations.csv");

  assert.equal(table.rows, lines.length - 1);
  assert.equal(table.textSize, stations.length);
  assert.equal(table.columns[1].name, "Changping");
  assert.equal(table.times()[0], Date.UTC(2016, 2, 1));
  assert.equal(table.column(1)[0], Number(lines[1].split(",")[1]));
  table.close();
  assert.throws(() => table.column(1), /closed/);
});

test("telemetry stays within the allowed error, and is silent", () => {
  const table = qres.open(stations);
  const sensor = table.column(1);
  const { received, sent, bytes } = table.replay(1, 0.5);

  sensor.forEach((value, i) => {
    assert.ok(isNaN(value) || Math.abs(received[i] - value) < 0.5 + 1e-9, i);
  });
  assert.ok(sent.includes(0) && bytes.at(-1) > 0);
  table.close();
});

test("guesses are those of the model: the chosen one is expected", () => {
  const table = qres.open(stations);
  const { chosen, expected, candidates, taps } = table.guesses(1);

  assert.equal(taps, 8);
  for (let i = 1; i < table.rows; i++) {
    if (chosen[i] < 3) {
      assert.equal(candidates[3 * i + chosen[i]], expected[i]);
    }
  }
  table.close();
});

test("the errors and the credit explain each selection", () => {
  const table = qres.open(stations);
  const { chosen, expected, candidates, errors, credit } = table.guesses(1);

  for (let i = 1; i < table.rows; i++) {
    if (chosen[i] < 3) {
      // The rule of spec/arithmetic.md 5.3, on the model's integer sums.
      const [last, line, error] = errors
        .slice(3 * i, 3 * i + 3)
        .map((mean) => Math.round(mean * 240));
      const nlms = credit[i] > 0 ? error : Infinity;
      const best = line < last >> 1 && line < nlms ? 1 : nlms < last ? 2 : 0;

      assert.equal(candidates[3 * i + best], expected[i]);
    }
  }
  table.close();
});

test("a sensor that lies from one day on is found", () => {
  const moved = lines.map((line, i) =>
    line.replace(/^([^,]*,[^,]*,)([^,]+)/, (all, before, cell) =>
      i < 1500 ? all : before + (Number(cell) + 6).toFixed(1),
    ),
  );
  const table = qres.open(Buffer.from(`${moved.join("\n")}\n`));
  const [found, ...others] = table.watch();

  assert.equal(others.length, 0);
  assert.equal(table.columns[found.column].name, "Dongsi");
  assert.match(found.words, /too high/);
  assert.deepEqual(table.judge().unchecked, []);
  const young = qres.open(Buffer.from(`${moved.slice(0, 99).join("\n")}\n`));

  assert.deepEqual(young.watch(), []);
  assert.deepEqual(
    young.judge().unchecked,
    [1, 2, 3, 4, 5, 6].map((column) => ({ column, reason: "too few complete days" })),
  );
  young.close();
  table.close();
});

test("what cannot be opened says why", () => {
  const file = qres.compress(stations);

  assert.throws(() => qres.text(file.subarray(0, 5000), "a.qres"), /^Error: a\.qres: truncated file/);
  assert.throws(() => qres.open(Buffer.from([1, 0, 2]), "b"), /^Error: b: unrecognised input format/);
  assert.throws(() => qres.compress(stations, { level: "x" }), /invalid level 'x'/);
});

test("the decoder reads the same columns", () => {
  const file = qres.compress(stations);
  const whole = qres.open(file);
  const table = decoder.open(file, "stations.qres");

  assert.equal(table.rows, whole.rows);
  assert.deepEqual(table.times(), whole.times());
  whole.columns.forEach(({ name }, i) => {
    assert.equal(table.columns[i].name, name);
    assert.deepEqual(table.column(i), whole.column(i));
  });
  whole.close();
  table.close();
  assert.throws(() => table.column(1), /closed/);
  assert.throws(() => decoder.open(stations, "a.csv"), /^Error: a\.csv: not a \.qres file/);
});

test("times are those of the rows, not of the first date column", () => {
  const hours = [0, 1, 2, 3];
  for (const [header, row] of [
    ["Date,Time", (hour) => `2025-06-13,0${hour}:00:00`],
    ["built,time", (hour) => `2025-01-01,2025-06-13 0${hour}:00:00`],
  ]) {
    const table = qres.open(Buffer.from([header, ...hours.map(row), ""].join("\n")));

    assert.deepEqual([...table.times()], hours.map((hour) => Date.UTC(2025, 5, 13, hour)));
    table.close();
  }
});

test("the decoder has the cells of texts, and the original", () => {
  const text = Buffer.from('day,day\n3/4/2026,Süd\n4/4/2026,"a ""b"""\n');
  const table = decoder.open(qres.compress(text));

  assert.deepEqual(table.columns.map(({ name }) => name), ["day", "day_2"]);
  assert.deepEqual(table.texts(1), ["Süd", 'a "b"']);
  assert.deepEqual(Buffer.from(table.text()), text);
  assert.throws(() => table.column(1), /^Error: file: column 'day_2' contains text/);
  table.close();
});

test("the decoder keeps the text of nulls", () => {
  const rows = Array.from({ length: 60 }, (_, i) => `${i},${i === 1 ? "NA" : `${i}.5`}`);
  const table = decoder.open(qres.compress(Buffer.from(["n,level", ...rows, ""].join("\n"))));
  const cells = table.texts(1);

  assert.deepEqual(table.columns[1], { name: "level", kind: "number", logical: "plain", timeUnit: "" });
  assert.deepEqual([table.rows, cells.length], [60, 60]);
  assert.deepEqual(cells.slice(0, 3), ["0.5", "NA", "2.5"]);
  assert.equal(table.times(), null);
  table.close();
});

test("a malformed row fails a read, unless it is partial", () => {
  const rows = Array.from({ length: 60 }, (_, i) => `${i},${i}.5`);
  const text = Buffer.from(["n,level", ...rows.slice(0, 30), "", "30,1,2,3", ...rows.slice(30), ""].join("\n"));
  const file = qres.compress(text);

  for (const library of [qres, decoder]) {
    const [table, partial] = [library.open(file), library.open(file, "a.qres", { partial: true })];

    for (const read of [() => table.rows, () => table.column(1), () => table.texts(1)]) {
      assert.throws(read, /^Error: file: line 33 is malformed, with 4 cells instead of 2.*partial/);
    }
    assertSameBytes(table.text(), text);
    assert.equal(partial.rows, 60);
    assert.deepEqual([...partial.column(0)], rows.map((_, i) => i));
    assert.deepEqual(partial.texts(1), rows.map((_, i) => `${i}.5`));
    table.close();
    partial.close();
  }
});

test("a truncated file yields its intact rows only if it is partial", () => {
  const file = qres.compress(stations).subarray(0, -1);
  const table = qres.open(file);

  assert.throws(() => table.column(1), /^Error: file: truncated file.*partial/);
  table.close();
  for (const library of [qres, decoder]) {
    const partial = library.open(file, "a.qres", { partial: true });

    assert.equal(partial.column(1).length, lines.length - 1);
    partial.close();
  }
});

const csvOf = (header, count, row) =>
  Buffer.from([header, ...Array.from({ length: count }, (_, i) => row(i)), ""].join("\n"));

test("a value never becomes null", () => {
  const text = csvOf("region,power", 3000, (i) => [["EU", "NA"][i % 2], i === 2900 ? "1.02 kW" : i]);

  for (const table of [qres.open(text), qres.open(qres.compress(text))]) {
    assert.deepEqual(table.columns.map(({ kind }) => kind), ["text", "text"]);
    assert.deepEqual(table.texts(0).slice(0, 2), ["EU", "NA"]);
    assert.equal(table.texts(1)[2900], "1.02 kW");
    table.close();
  }
});

test("dates with two readings are text", () => {
  const dates = ["01/02/2025", "01/02/2025", "01/02/2025"];
  const table = qres.open(csvOf("day,level", dates.length, (i) => [dates[i], i]));

  assert.equal(table.columns[0].kind, "text");
  assert.deepEqual(table.texts(0), dates);
  table.close();
});

test("two-digit years are 1950 to 2049", () => {
  for (const year of [1950, 2049]) {
    const text = csvOf("day,level", 15, (i) => [`${13 + i}/03/${year % 100}`, i]);

    for (const table of [qres.open(text), decoder.open(qres.compress(text))]) {
      assert.equal(table.times()[0], Date.UTC(year, 2, 13));
      table.close();
    }
  }
});

test("text in Shift-JIS is decoded", () => {
  const [name, ...states] = ["8FF391D4", "90B38FED", "88D98FED82C582B7"].map((hex) => Buffer.from(hex, "hex"));
  const cells = Array.from({ length: 40 }, (_, i) => [`${i},`, states[i % 2], "\n"]);
  const table = qres.open(Buffer.concat(["n,", name, "\n", ...cells.flat()].map((part) => Buffer.from(part))));

  assert.equal(table.columns[1].name, "状態");
  assert.deepEqual(table.texts(1).slice(0, 2), ["正常", "異常です"]);
  table.close();
});

test("the decoder does not open a damaged or truncated file", () => {
  const file = qres.compress(stations);
  const damaged = file.slice();

  damaged[file.length >> 1] ^= 1;
  assert.throws(() => decoder.open(damaged, "a.qres"), /^Error: a\.qres: .*a checksum does not match/);
  for (const size of [5000, file.length - 1]) {
    assert.throws(() => decoder.open(file.subarray(0, size), "a.qres"), /^Error: a\.qres: truncated file/);
  }
});

/** Compresses a text or an array, and opens the file with the decoder. */
const decode = (input) => decoder.open(qres.compress(Buffer.from(input)));
const HOURS = Array.from({ length: 24 }, (_, hour) => hour);
const twoDigits = (number) => String(number).padStart(2, "0");
const hourly = (header, row) => [header, ...HOURS.map(row), ""].join("\n");
const JUNE_13 = HOURS.map((hour) => Date.UTC(2025, 5, 13, hour));

test("the decoder reads times with AM and PM, or with a named zone", () => {
  const clock = (hour) => `${twoDigits(hour % 12 || 12)}:00:00 ${hour < 12 ? "AM" : "PM"}`;
  const twelve = decode(hourly("time,level", (hour) => `06/13/2025 ${clock(hour)},${hour}.5`));
  const zoned = decode(hourly("time,level", (hour) => `2025-06-13 ${twoDigits(hour)}:00:00 CEST,${hour}.5`));

  assert.equal(twelve.columns[0].kind, "time");
  assert.deepEqual([...twelve.times()], JUNE_13);
  assert.deepEqual([...twelve.column(0)], JUNE_13);
  assert.deepEqual([...zoned.times()], JUNE_13.map((time) => time - 2 * 3600000));
});

test("the decoder reads times from several columns, from numbers and from strings", () => {
  const split = decode(hourly("Date,Time,level", (hour) => `2025-06-13,${twoDigits(hour)}:00:00,${hour}.5`));
  const numbers = decode(hourly("year,month,day,hour,level", (hour) => `2025,6,13,${hour},${hour}.5`));
  const strings = decoder.open(readFileSync("tests/golden/1.2/strings.qres"));

  assert.deepEqual([...split.times()], JUNE_13);
  assert.deepEqual([...numbers.times()], JUNE_13);
  assert.ok(strings.columns.every(({ kind }) => kind !== "time"));
  assert.deepEqual([...strings.times().subarray(0, 2)], [0, 1].map((minute) => Date.UTC(2025, 5, 1, 10, minute)));
});

test("the decoder reads dates in which no number exceeds 12", () => {
  const days = [3, 4, 5, 6, 7];
  const table = decode(`day,level\n${days.map((day) => `${day}/4/2026,${day}.5\n`).join("")}`);

  // Consecutive days in April, rather than one day in each of five months.
  assert.deepEqual([...table.times()], days.map((day) => Date.UTC(2026, 3, day)));
});

test("the decoder reads JSON objects that are stored verbatim", () => {
  const table = decode(`${'{"a": 1, "b": 2}\n'.repeat(300)}{ "a" :3,"b" :4 }\n`);

  assert.deepEqual([...table.column(0)], [...Array(300).fill(1), 3]);
  assert.deepEqual([...table.column(1)], [...Array(300).fill(2), 4]);
});

test("the decoder restores JSON, UTF-16, arrays, repeated header rows and short rows", () => {
  const table = hourly("n,place,level", (hour) => `${hour},Süd,${hour}.5`);
  const header = "{'descr': '<f8', 'fortran_order': False, 'shape': (24,), }".padEnd(117);
  const inputs = [
    HOURS.map((hour) => `{"n": ${hour}, "level": ${hour}.5}\n`).join(""),
    Buffer.from(`\ufeff${table}`, "utf16le"),
    Buffer.concat([Buffer.from(`\x93NUMPY\x01\0v\0${header}\n`, "latin1"), Buffer.from(Float64Array.from(HOURS).buffer)]),
    table.repeat(20),
    hourly("n,place,level", (hour) => (hour % 3 ? `${hour},Süd,${hour}.5` : `${hour},Süd`)),
  ];

  for (const input of inputs) {
    assertSameBytes(decode(input).text(), Buffer.from(input));
  }
  assert.equal(decode(inputs[1]).texts(1)[0], "Süd");
});

test("the decoder reads every typed table as the full interface does", () => {
  const directory = mkdtempSync(join(tmpdir(), "qres-package-"));

  execFileSync(process.argv[3], { cwd: directory });
  const files = readdirSync(directory).map((name) => readFileSync(join(directory, name)));

  rmSync(directory, { recursive: true });
  assert.ok(files.length > 0);
  for (const file of files) {
    const [whole, table] = [qres.open(file), decoder.open(file)];

    whole.columns.forEach(({ name, kind, logical, timeUnit }, i) => {
      const simple = { time: "time", text: "other" }[kind] ?? "number";

      assert.deepEqual(table.columns[i], { name, kind: simple, logical, timeUnit });
      assert.deepEqual(table.texts(i), whole.texts(i).map((cell) => cell ?? ""));
    });
    whole.close();
    table.close();
  }
});

test("a typed table has its logical types in both interfaces", () => {
  const directory = mkdtempSync(join(tmpdir(), "qres-package-"));

  execFileSync(process.argv[3], { cwd: directory });
  const file = readFileSync(join(directory, "archive.qres"));
  const [whole, small] = [qres.open(file), decoder.open(file)];
  const index = (name) => whole.columns.findIndex((column) => column.name === name);
  const has = (name, wanted) => {
    const column = whole.columns[index(name)];

    assert.deepEqual(column, { ...column, ...wanted });
  };

  rmSync(directory, { recursive: true });
  has("time", { kind: "time", zone: "Europe/Berlin", timeUnit: "ns", categories: null });
  has("on", { kind: "integer", logical: "boolean" });
  has("wait", { logical: "duration", timeUnit: "ms" });
  has("price", { kind: "real", logical: "decimal", precision: 9, scale: 2 });
  has("grade", { kind: "text", categories: ["low", "mid", "high"], ordered: true });
  has("size", { kind: "integer", categories: ["30", "-10"], ordered: false });
  assert.deepEqual(whole.texts(0).slice(0, 7), ["Süd", "", 'a "b"', '"x"', "NA", " 1,\n2", null]);
  assert.deepEqual(small.texts(0), whole.texts(0).map((cell) => cell ?? ""));
  for (const table of [whole, small]) {
    assert.equal(table.columns[index("wait")].timeUnit, "ms");
    assert.equal(table.columns[index("day")].logical, "date");
    assert.equal(Math.floor(table.times()[0]), Date.UTC(2026, 0, 1));
    assert.equal(table.column(index("price"))[0], -1.05);
    assert.equal(table.texts(index("u64"))[0], "18446744073709551615");
    assert.equal(table.texts(index("blob"))[4], "0x4e41");
    table.close();
  }
});

test("repeated, distinct and null strings keep their rows across row groups", () => {
  const cells = Array.from({ length: 9000 }, (_, i) => ["pump", `a long name with ${i} inside it`, "ß", null][i % 4]);
  const text = `n,word\n${cells.map((cell, i) => `${i % 7},${cell ?? ""}\n`).join("")}`;
  const table = qres.open(qres.compress(Buffer.from(text), { level: "quick" }));

  assert.deepEqual(table.texts(0), cells.map((_, i) => `${i % 7}`));
  assert.deepEqual(table.texts(1), cells);
  table.close();
});

test("the cells of a text table are strings in the full interface too", () => {
  const table = qres.open(Buffer.from('n,word\n1.50,"a ""b"""\n,x\n2.25,y\n'));

  assert.equal(table.columns[0].logical, "plain");
  assert.deepEqual(table.texts(0), ["1.50", null, "2.25"]);
  assert.deepEqual(table.texts(1), ['a "b"', "x", "y"]);
  table.close();
});

const simulator = await loadSimulator(join(dist, "qres-sim.wasm"));

test("a seed is a run", () => {
  const digests = [7, 7, 8].map((seed) => {
    const run = simulator.simulate({ scenario: "agree", nodes: 9, seed });

    run.step(60);
    const digest = run.digest();

    run.close();
    return digest;
  });

  assert.equal(digests[0], digests[1]);
  assert.notEqual(digests[0], digests[2]);
  assert.throws(() => simulator.simulate({ scenario: "nothing" }), /unknown scenario 'nothing'/);
});

/** A thread of Node that looks like a worker of a page, on both sides. */
function startWorker(name) {
  const script = `
    const { parentPort } = require("node:worker_threads");
    globalThis.self = {
      postMessage: (answer, transfer) => parentPort.postMessage(answer, transfer),
      addEventListener: (type, listen) => parentPort.on(type, (data) => listen({ data })),
    };
    import(${JSON.stringify(pathToFileURL(join(dist, name)).href)});`;
  const thread = new Worker(script, { eval: true });

  return {
    postMessage: (call) => thread.postMessage(call),
    terminate: () => thread.terminate(),
    addEventListener: (type, listen) =>
      thread.on(type, (data) => listen(type === "message" ? { data } : data)),
  };
}

globalThis.location = pathToFileURL(dist + "/");
const { connectSimulator } = await bring("remote_simulation.js");
const remote = await connectSimulator(startWorker("simulation_worker.js"), "qres-sim.wasm");
const wish = { scenario: "storm-cure", run: "one-evolved", nodes: 25, set: { "zone.from": "14 s" } };
const far = await remote.simulate(wish);
const near = simulator.simulate(wish);
const first = await far.step(10, 1);
let last = first;

while (last.picture.time < 18) {
  last = await far.step(18, 5);
}
await far.act("cut 18 s 50 % 50 % 30 %");
last = await far.step(20);
near.step(18);
near.act(await far.deeds());
near.step(20);
const digest = await far.digest();
const refusal = await far.act("cut 18 s 50 % 50 % 30 %").catch(String);
remote.end();

test("a world in a worker is the same, however far a step gets", () => {
  assert.ok(first.picture.time < 10 && first.more);
  assert.equal(digest, near.digest());
  assert.deepEqual(last.picture, near.look());
  assert.match(refusal, /^Error: world\.deeds: "cut 18 s.*is in the past/);
});

test("a picture names who healed whom", () => {
  near.step(40);
  const { marks, healedBy } = near.look();
  const healed = [...marks.keys()].filter((i) => (marks[i] & 40) === 8 && healedBy[i] >= 0);
  const named = new Set(near.happenings().map(({ what, by }) => (what === "healed" ? by : -1)));

  assert.ok(healed.length > 5, healed.length);
  assert.ok(healed.every((i) => named.has(healedBy[i])));
  near.close();
});
console.log(`1..${count}`);

/*
 * test_example.mjs: the page of examples/web, with the package as its sources
 * have it: what is dropped is shown, and saved as the native command writes it.
 */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { isAccessible, open, require, root, shows, withBrowser } from "./browser.mjs";
import { assertSameBytes } from "./failures.mjs";

const typescript = require("typescript");
const folder = mkdtempSync(join(tmpdir(), "web_example_"));
after(() => rmSync(folder, { recursive: true }));

/** Scripts of the package are translated here, which needs none of its tools. */
function find(path) {
  const [, name] = /^\/qres\/(\w+)\.js$/.exec(path) ?? [];
  if (name) {
    const source = readFileSync(join(root, "bindings/wasm/src", `${name}.ts`), "utf8");
    const { ESNext } = typescript.ModuleKind;
    return typescript.transpileModule(source, {
      compilerOptions: { module: ESNext, target: typescript.ScriptTarget.ES2022 },
    }).outputText;
  }
  return path === "/qres/qres.wasm"
    ? readFileSync(join(process.env.QRES_BUILD, "bindings/wasm/qres.wasm"))
    : readFileSync(join(root, "examples/web", path));
}
withBrowser(find);

/** As `qres compress` has it. */
function packed(text) {
  const path = join(folder, "native.csv");
  writeFileSync(path, text);
  const command = join(process.env.QRES_BUILD, "qres");
  return execFileSync(command, ["compress", "-q", path, "-o", "-"], { maxBuffer: 1 << 26 });
}

/** As from a folder beside the browser. */
async function drop(page, name, bytes) {
  const content = Buffer.from(bytes).toString("base64");
  const data = await page.evaluateHandle(
    async ([name, content]) => {
      const all = new DataTransfer();
      const bytes = Uint8Array.from(atob(content), (one) => one.charCodeAt(0));
      all.items.add(new File([bytes], name));
      return all;
    },
    [name, content],
  );
  await page.dispatchEvent("main", "drop", { dataTransfer: data });
}

async function assertSaves(page, button, name, content) {
  const [download] = await Promise.all([
    page.waitForEvent("download"),
    page.getByRole("link", { name: button }).click(),
  ]);
  const path = join(folder, "saved");
  await download.saveAs(path);
  assert.equal(download.suggestedFilename(), name);
  assertSameBytes(readFileSync(path), content);
}

/** With the addresses that it asks for. */
function visit(use) {
  const asked = new Set();
  return open(
    "",
    async (page) => {
      await use(page);
      const own = /^\/(index\.html|page\.\w+|qres\/\w+\.(js|wasm))?$/;
      for (const address of asked) {
        const { origin, pathname, search, protocol } = new URL(address);
        if (["blob:", "data:"].includes(protocol)) continue;
        assert.equal(origin, new URL(page.url()).origin);
        assert.match(pathname + search, own);
      }
    },
    {
      ready: "h1",
      route: (page) => page.context().on("request", (request) => {
        assert.equal(request.method(), "GET");
        asked.add(request.url());
      }),
    },
  );
}

const stations = readFileSync(join(root, "samples/stations.csv"));

test("a table is shown, and saved as the command writes it", () =>
  visit(async (page) => {
    await drop(page, "stations.csv", stations);
    const file = packed(stations);
    const size = (file.length / 1000).toLocaleString("en", { maximumFractionDigits: 1 });
    await shows(page.locator("#status"), `2,928 rows, 7 columns. ${size} KB as .qres`);
    assert.equal(await page.locator("figure").count(), 7);
    assert.equal(await page.locator("figure svg").count(), 6);
    await shows(page.locator("#odd"), "No faulty sensors detected.");
    await assertSaves(page, "Save as .qres", "stations.qres", file);
    await assertSaves(page, "Save as text", "stations.csv", stations);
    // And that file again, from which the text comes.
    await drop(page, "Süd Ölpumpe.qres", file);
    await shows(page.locator("#status"), "Süd Ölpumpe.qres: 2,928 rows");
    await assertSaves(page, "Save as text", "Süd Ölpumpe.csv", stations);
    await isAccessible(page);
  }));

test("a typed table is shown, and saved as CSV", () =>
  visit(async (page) => {
    const run = (program, ...words) =>
      execFileSync(join(process.env.QRES_BUILD, program), words, { cwd: folder });
    run("tests/wasm/write_typed_tables");
    await drop(page, "typed.qres", readFileSync(join(folder, "archive.qres")));
    await shows(page.locator("#status"), "typed.qres: 250 rows, 18 columns");
    assert.equal(await page.locator("figure svg").count(), 11);
    const csv = run("qres", "decompress", "-q", "archive.qres", "-o", "-");
    await assertSaves(page, "Save as text", "typed.csv", csv);
  }));

test("a sensor that lies from one day on is named", () =>
  visit(async (page) => {
    const moved = stations.toString().split("\n").map((line, i) =>
      line.replace(/^([^,]*,[^,]*,)([^,]+)/, (all, before, cell) =>
        i < 1500 ? all : before + (Number(cell) + 6).toFixed(1),
      ),
    );
    await drop(page, "moved.csv", moved.join("\n"));
    await shows(page.locator("#odd strong"), /^Dongsi .* too high$/);
  }));

test("what cannot be read says why, and leaves nothing of the file before", () =>
  visit(async (page) => {
    const status = page.locator("#status");
    await drop(page, "two.csv", "Zeit;Größe;Ort\n2026-01-01 00:00;1,5;Süd\n2026-01-01 00:10;1,7;\n");
    await shows(status, "two.csv: 2 rows, 3 columns");
    await shows(page.locator("figcaption"), "Größe");
    await shows(page.locator("#odd"), "requires at least 10 days of readings");
    const faults = {
      "cut.qres": [packed(stations).subarray(0, 5000), "truncated file"],
      "empty.csv": ["", "is empty"],
      "picture.png": [Buffer.from([137, 80, 78, 71, 0, 1, 2, 3]), "unrecognised input format"],
    };
    for (const [name, [bytes, reason]] of Object.entries(faults)) {
      await drop(page, name, bytes);
      await shows(status, new RegExp(`^${name}:? ${reason}`));
      assert.equal(await page.locator("figure, .tools a:visible").count(), 0);
    }
  }));

test("of a large file and a small one behind it, the last is shown", () =>
  visit(async (page) => {
    const rows = Array.from({ length: 100000 }, (_, i) => `${i},${(i * 7919) % 1000}\n`);
    const large = `number,value\n${rows.join("")}`;
    await drop(page, "large.csv", large);
    await shows(page.locator("#status"), "large.csv: 100,000 rows, 2 columns");
    await assertSaves(page, "Save as text", "large.csv", large);
    await drop(page, "large.csv", large);
    await drop(page, "small.csv", "a\n1\n2\n");
    await shows(page.locator("#status"), "small.csv: 2 rows");
    await shows(page.locator("#odd"), "10 days");
    assert.equal(await page.locator("figure").count(), 1);
  }));

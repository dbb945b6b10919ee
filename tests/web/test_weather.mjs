/* test_weather.mjs: Weather Replay says what the native command says. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync, readdirSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { answers, dist, open, root, shows, withBrowser } from "./browser.mjs";
import { assertSameBytes } from "./failures.mjs";

const SENSORS = [
  { column: 1, allowed: 0.3 },
  { column: 2, allowed: 0.5 },
  { column: 5, allowed: 2 },
];
const qres = join(process.env.QRES_BUILD, "qres");
const sample = join(root, "samples", "jena.csv");
const rows = readFileSync(sample, "utf8")
  .trim()
  .split("\n")
  .map((line) => line.split(","));
withBrowser();

const count = (value) => value.toLocaleString("en-US");

/** One column, replayed by the native command. */
function replayed({ column, allowed }) {
  const file = join(tmpdir(), `web_column_${column}.csv`);
  writeFileSync(file, rows.map((row) => `${row[column]}\n`).join(""));
  const said = execFileSync(
    qres,
    ["stream", "simulate", "--json", "--bound", String(allowed), file],
    { encoding: "utf8" },
  );
  return JSON.parse(said);
}

test("the answers and the debug panel agree with `qres stream`", () =>
  open("weather", async (page) => {
    const bytes = SENSORS.reduce((sum, one) => sum + replayed(one).bytes, 0);
    const all = 3 * (rows.length - 1);
    await page.keyboard.press("End");
    const [sent, much] = await answers(page);
    assert.equal(much, `${(bytes / 1000).toFixed(1)} KB`);
    const entry = (name) => page.locator(`dt:text-is("${name}") + dd`).textContent();
    assert.equal(await entry("Frame"), "2,736 of 2,736");
    assert.equal(await entry("Pressure"), `${Number(rows.at(-1)[1]).toFixed(2)} mbar`);
    assert.equal(await entry("Size as sent"), `${count(bytes)} bytes`);
    assert.equal(await entry("Compression ratio"), `${((4 * all) / bytes).toFixed(2)}:1`);
    assert.match(sent, new RegExp(`^[\\d,]+ of ${count(all)}$`));
  }));

test("the shipped recording is the sample, to the byte", () => {
  const assets = join(dist, "assets");
  const file = readdirSync(assets).find((name) => name.endsWith(".qres"));
  const out = join(tmpdir(), "web_sample.csv");
  execFileSync(qres, ["decompress", "-f", "-o", out, join(assets, file)]);
  assertSameBytes(readFileSync(out), readFileSync(sample));
});

test("going to a reading shows what playing to it shows", () =>
  open(`weather?reading=${rows.length - 8}`, async (page) => {
    const state = () => page.locator("main").innerHTML();
    await page.getByRole("button", { name: "Play" }).click();
    await shows(page.locator("footer"), `reading ${count(rows.length - 1)} of`);
    await page.getByRole("button", { name: "Play" }).waitFor(); // it has stopped
    const played = await state();
    await page.keyboard.press("Home");
    assert.notEqual(await state(), played);
    await page.keyboard.press("End");
    assertSameBytes(await state(), played);
  }));

test("keys play, step and leap", () =>
  open("weather?reading=100", async (page) => {
    const footer = page.locator("footer");
    const at = async (reading) => shows(footer, `reading ${count(reading + 1)} of 2,736`);
    await at(100);
    await page.keyboard.press("ArrowRight");
    await at(101);
    await page.keyboard.press("Shift+ArrowLeft");
    await at(95);
    await page.keyboard.press("End");
    await at(2735);
    await page.keyboard.press("Home");
    await at(0);
    await page.keyboard.press(" ");
    await page.getByRole("button", { name: "Pause" }).waitFor();
    await page.keyboard.press(" ");
    await page.getByRole("button", { name: "Play" }).waitFor();
    await page.waitForFunction(() => /reading=\d+/.test(location.hash));
  }));

test("a planted front: prestorm, four readings later storm, then LEARNING", () => {
  // Pressure falls ever faster for five hours, and stays low.
  const [begin, length] = [1900, 30];
  const planted = rows.map((row, i) => {
    const fallen = Math.min(Math.max(i - 1 - begin, 0), length) ** 2 * 0.05;
    const pressure = i === 0 ? row[1] : (Number(row[1]) - fallen).toFixed(2);
    return [row[0], pressure, ...row.slice(2)].join(",");
  });
  const text = join(tmpdir(), "web_planted.csv");
  const file = join(tmpdir(), "web_planted.qres");
  writeFileSync(text, `${planted.join("\n")}\n`);
  execFileSync(qres, ["compress", "-f", "-o", file, text]);
  return open(
    `weather?reading=${begin}`,
    async (page) => {
      const pressure = page.getByRole("img", { name: /^Pressure/ });
      const first = {};
      for (let i = 0; i < 80; i++) {
        const [, state] = /, (\w+) since/.exec(await pressure.getAttribute("aria-label"));
        first[state] ??= i;
        await page.keyboard.press("ArrowRight");
      }
      assert.deepEqual(Object.keys(first), ["calm", "prestorm", "storm", "LEARNING"]);
      assert.ok(first.storm - first.prestorm >= 4, JSON.stringify(first));
      await shows(page.locator(".answer"), "Pressure: LEARNING");
    },
    { route: (page) => page.route("**/*.qres", (route) => route.fulfill({ path: file })) },
  );
});

test("as a machine, the module replays its vibration", () =>
  open("weather", async (page) => {
    await page.getByRole("button", { name: "Show as vibration" }).click();
    await page.getByRole("img", { name: /^Vibration at .* mm\/s, storm since/ }).waitFor();
    await page.getByRole("button", { name: "Step" }).click();
    await shows(page.locator(".reason"), "Vibration: LEARNING");
    await page.getByRole("img", { name: /^Vibration .* LEARNING since 12:30 UTC/ }).waitFor();
    await page.getByRole("button", { name: "Show pressure" }).click();
    await page.getByRole("img", { name: /^Pressure/ }).waitFor();
  }));

test("the page has the digest of a native build", () =>
  open("weather", async (page) => {
    const program = join(process.env.QRES_BUILD, "bindings/wasm/wasm_digest");
    const digest = execFileSync(program, { encoding: "utf8" }).slice(0, 8);
    // If not: the module in web/dist is older than core; web/README.md says how to update it.
    await shows(page.locator("footer"), `digest ${digest}, identical on every node`);
  }));

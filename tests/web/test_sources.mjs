/* test_sources.mjs: Neural Graph and Weather Replay on the user's files and live streams. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { answers, fits, isAccessible, open, root, shows, withBrowser } from "./browser.mjs";
import { Recorder } from "./recorder.mjs";

const recorder = new Recorder();
withBrowser();
before(() => recorder.start("--influx", "yes"));
after(() => recorder.end());

const pressures = readFileSync(join(root, "samples", "jena.csv"), "utf8")
  .split("\n")
  .slice(1, 303)
  .map((line) => Number(line.split(",")[1]));
const entry = (page, name) => page.locator(`dt:text-is("${name}") + dd`);
const visit = (page, name) => page.locator("nav").getByRole("link", { name }).click();
const upload = (page, name, text) =>
  page.locator("input[type=file]").setInputFiles({ name, mimeType: "text/csv", buffer: Buffer.from(text) });

/** Runs the native command on the first `count` pressures. */
function native(count, ...command) {
  const file = join(tmpdir(), "web_sources.csv");
  writeFileSync(file, `pressure\n${pressures.slice(0, count).join("\n")}\n`);
  return execFileSync(join(process.env.QRES_BUILD, "qres"), [...command, file], { encoding: "utf8" });
}

async function showsPrediction(page, count) {
  const { prediction, value } = JSON.parse(native(count, "neuron", "--json").trim().split("\n").at(-1));
  await shows(page.locator("footer"), `reading ${count} of ${count}`);
  assert.deepEqual((await answers(page)).slice(0, 2), [prediction.toFixed(2), value.toFixed(2)]);
}

async function showsRatio(page, count) {
  const { bytes } = JSON.parse(native(count, "stream", "simulate", "--json", "--bound", "0.25"));
  await page.getByLabel("Error bound of pressure").fill("0.25");
  await page.keyboard.press("Tab");
  await shows(entry(page, "Compression ratio"), `${((4 * count) / bytes).toFixed(2)}:1`);
  await shows(entry(page, "pressure"), pressures[count - 1].toFixed(2));
}

/** Writes pressures for a device with markup and quotes in its name, and a second device. */
async function write(from, to) {
  const lines = pressures.slice(from, to).map((value, i) => {
    const time = 1700000000 + from + i;
    return `air,device=<b>it's\\ a\\,b</b> pressure=${value} ${time}\nair,device=z pressure=7 ${time}\n`;
  });
  const response = await fetch(`${recorder.address}write?precision=s`, { method: "POST", body: lines.join("") });
  assert.ok(response.ok, await response.text());
}

test("a live stream drives both pages, also after the recorder restarts", async () => {
  await write(0, 300);
  const use = async (page) => {
    const header = page.locator("header");
    await page.getByRole("button", { name: "Live stream" }).click();
    await shows(header, `Live, air{device="<b>it's a,b</b>"}, 2023-11-14 22:18:19 UTC`);
    await showsPrediction(page, 300);
    await fits(page);
    await isAccessible(page);

    // Without new rows the graph rests. One row flashes the inputs and crosses all layers.
    await page.waitForFunction(() => document.getAnimations().length === 0);
    await page.evaluate(() => {
      window.started = new Set();
      addEventListener("animationstart", ({ target }) =>
        window.started.add(target.classList[0] + target.style.getPropertyValue("--layer")),
      );
    });
    await write(300, 301);
    await showsPrediction(page, 301);
    await page.waitForFunction(() => [...window.started].sort().join() === "flash,pulse0,pulse1,pulse2,pulse3");

    await page.setViewportSize({ width: 1440, height: 900 });
    await visit(page, "Weather Replay");
    await showsRatio(page, 301);
    await page.getByRole("button", { name: "Back" }).click();
    await recorder.kill();
    await shows(header, "Not updating");
    await recorder.start("--influx", "yes");
    await write(301, 302);
    await shows(entry(page, "Frame"), "300 of 302");
    await shows(header, "Stream history");

    await page.getByLabel("Stream", { exact: true }).selectOption("air,device=z");
    await shows(entry(page, "pressure"), /^7$/);
    await page.reload();
    await shows(header, "Live, air{device=z}");
    await page.getByRole("button", { name: "Sample" }).click();
    await shows(header, "Sample data");
    assert.doesNotMatch(await page.evaluate(() => location.href), /stream=/);
  };
  await open("neural", use, { at: recorder.address, losing: true });
});

test("a dropped .qres file gives the results of the native commands", () =>
  open("neural", async (page) => {
    const file = join(tmpdir(), "web_sources.qres");
    native(200, "compress", "-f", "-o", file);
    await page.evaluate((bytes) => {
      const dataTransfer = new DataTransfer();
      dataTransfer.items.add(new File([new Uint8Array(bytes)], "own.qres"));
      dispatchEvent(new DragEvent("drop", { dataTransfer }));
    }, [...readFileSync(file)]);
    await shows(page.locator("header"), "File, own.qres, row 200");
    await showsPrediction(page, 200);
    await visit(page, "Weather Replay");
    await showsRatio(page, 200);
  }));

test("nulls are gaps, and unusable input is reported", () =>
  open("weather", async (page) => {
    const rows = ["", 1, 2, "", 4, 5, ""].map((cell, i) => `2026-01-01T00:0${i}:00Z,${cell},3,${Math.sin(i) / 1e7}\n`);
    await upload(page, "gaps.csv", `time,level,constant,tiny\n${rows.join("")}`);
    await shows(entry(page, "level"), "No data");
    await shows(page.locator(".answer"), / of 18$/);
    assert.equal((await page.locator(".track .curve").first().getAttribute("d")).match(/M/g).length, 2);
    await isAccessible(page);
    await page.getByLabel("Error bound of level").fill("-1");
    await page.keyboard.press("Tab");
    await shows(page.getByRole("alert"), "Invalid error bound for level");
    await upload(page, "names.csv", "name\nnorth\nsouth\n");
    await shows(page.getByRole("alert"), "names.csv: expected a table with a numeric column");
    await page.getByRole("button", { name: "Live stream" }).click();
    await shows(page.getByRole("alert"), "No recorder responds");
    await visit(page, "Neural Graph");
    await shows(page.locator(".answer"), "No prediction");
    for (let i = 0; i < rows.length; i++) {
      assert.doesNotMatch(await page.locator("main").innerHTML(), /NaN|undefined/);
      await page.keyboard.press("ArrowLeft");
    }
  }));

test("sample, simulated and stored data are not called live on a recorder", () =>
  open(
    "hive",
    async (page) => {
      const header = page.locator("header");
      await shows(header, "Live");
      for (const [hash, kind] of [
        ["weather", "Sample data"],
        ["evidence", "Stored results"],
        ["neural", "Sample data"],
        ["god?nodes=36", "Simulated fleet"],
      ]) {
        await page.evaluate((hash) => (location.hash = hash), hash);
        await shows(header, kind);
        assert.doesNotMatch(await header.textContent(), /Live/);
      }
    },
    { at: recorder.address },
  ));

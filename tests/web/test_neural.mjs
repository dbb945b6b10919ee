/* test_neural.mjs: Neural Graph shows what `qres neuron` says of a reading. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { test } from "node:test";
import { answers, open, root, shows, withBrowser } from "./browser.mjs";

const TAPS = 8; // QRES_LAG_COUNT
const rows = execFileSync(
  join(process.env.QRES_BUILD, "qres"),
  ["neuron", "--json", "--column", "T (degC)", join(root, "samples", "jena.csv")],
  { encoding: "utf8", maxBuffer: 1 << 24 },
)
  .trim()
  .split("\n")
  .map((line) => JSON.parse(line));
withBrowser();

const count = (value) => value.toLocaleString("en-US");
const say = (value) => value.toFixed(2).replace("-", "−");

test("it opens where the calm of the temperature ends", () =>
  open("neural", async (page) => {
    const first = rows.findIndex((row) => row.error_regime !== "calm");
    await shows(page.locator("footer"), `reading ${first + 1} of 2,736`);
  }));

test("expectation, measurement and surprise of readings all over", () =>
  open("neural", async (page) => {
    for (let reading = 1; reading < rows.length; reading += 211) {
      const { value, prediction, surprise } = rows[reading];
      await page.evaluate((hash) => (location.hash = hash), `neural?reading=${reading}`);
      await shows(page.locator("footer"), `reading ${count(reading + 1)} of`);
      const [expected, came] = await answers(page);
      assert.equal(expected, `${say(prediction)} °C`);
      assert.equal(came, `${say(value)} °C`);
      const reason = await page.locator(".reason").nth(1).textContent();
      const off = Math.abs(value - prediction).toFixed(2);
      assert.equal(reason, `residual ${off}, anomaly score ${surprise.toFixed(1)} bits`);
    }
  }));

test("each weight is drawn, and said as the whole number that it is", () =>
  open("neural?reading=938", async (page) => {
    const taps = page.locator(".tap");
    assert.equal(await taps.count(), TAPS);
    for (let i = 0; i < TAPS; i++) {
      const weight = Number(await taps.nth(i).getAttribute("data-weight"));
      const line = taps.nth(i).locator(".line");
      const width = Math.min(Math.max((Math.abs(weight) / 65536) * 50, 1), 14);
      assert.equal(Number(await line.getAttribute("stroke-width")), width);
      await taps.nth(i).locator("text").first().hover();
      const said = await page.locator(".exact b").allTextContents();
      assert.deepEqual(said, [
        (weight / 65536).toFixed(6).replace("-", "−"),
        String(weight),
      ]);
    }
    // The same by keyboard.
    await page.mouse.move(0, 0);
    await page.keyboard.press("ArrowDown");
    const first = await taps.first().getAttribute("data-weight");
    await shows(page.locator(".exact b"), first);
  }));

test("a jump is the newest input of the next reading", () =>
  open("neural?reading=938", async (page) => {
    const jump = rows[938].value - rows[937].value;
    await page.getByRole("button", { name: "Step" }).click();
    const texts = page.locator(".tap").first().locator("text");
    await shows(texts, say(jump));
  }));

test("another sensor has an address", () =>
  open("neural?reading=938", async (page) => {
    await page.getByRole("button", { name: "Pressure" }).click();
    await shows(page.locator("header"), "Jena, pressure, 28 January 08:20");
    assert.match(page.url(), /sensor=pressure/);
  }));

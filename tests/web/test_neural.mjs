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
const parse = (text) => parseFloat(text.replace("−", "-"));
const layer = (page, index) => page.locator(".layer").nth(index);
const values = (page, index) => layer(page, index).locator("li b").allTextContents();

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
      const off = `${say(value - prediction)} °C`;
      assert.equal(reason, `residual ${off}, anomaly score ${surprise.toFixed(1)} bits`);
      assert.deepEqual(await values(page, 4), [expected]);
      const selected = await layer(page, 2).locator(".strong b").allTextContents();
      assert.deepEqual([...new Set(selected)], [expected]);
      // The NLMS prediction is the last value plus the terms, rounded to a step of 0.01 °C.
      const sum = (await values(page, 1)).slice(1).reduce((all, term) => all + parse(term), 0);
      const [last, , nlms] = (await values(page, 2)).map(parse);
      assert.equal(last, rows[reading - 1].value);
      assert.ok(Math.abs((nlms - last) * 100 - sum) <= 0.5 + TAPS * 0.005, `reading ${reading}`);
    }
  }));

test("there are five layers, and each weight is available exactly", () =>
  open("neural?reading=938", async (page) => {
    await layer(page, 4).locator("li").waitFor();
    assert.deepEqual(await page.locator(".layer h3 b").allTextContents(), [
      "Inputs",
      "Change predictors",
      "Value predictors",
      "Attention",
      "Output",
    ]);
    const terms = (await values(page, 1)).slice(1).map(parse);
    assert.equal(terms.length, TAPS);
    const weights = [];
    for (let i = 0; i < TAPS; i++) {
      await page.keyboard.press("ArrowDown");
      const [fraction, weight] = (await page.locator(".exact b").allTextContents()).map(parse);
      const steps = Math.round(100 * (rows[937 - i].value - rows[936 - i].value));
      assert.equal(fraction, Number((weight / 65536).toFixed(6)));
      assert.ok(Math.abs(terms[i] - (steps * weight) / 65536) <= 0.005);
      weights.push(weight);
    }
    await layer(page, 1).locator("li").nth(1).hover();
    await shows(page.locator(".exact b"), String(weights[0]));
  }));

test("a jump is the newest input of the next reading", () =>
  open("neural?reading=938", async (page) => {
    const jump = rows[938].value - rows[937].value;
    await page.getByRole("button", { name: "Step" }).click();
    const texts = layer(page, 0).locator("li").nth(1);
    await shows(texts, say(jump));
  }));

test("another sensor has an address", () =>
  open("neural?reading=938", async (page) => {
    await page.getByLabel("Field").selectOption("Pressure");
    await shows(page.locator("header"), "Sample data, Jena, 2016-01-28 07:20 UTC");
    await shows(page.locator(".answer"), "mbar");
    await page.waitForURL(/sensor=Pressure/);
    await page.evaluate(() => (location.hash = "neural?sensor=humidity"));
    await shows(page.locator(".answer"), "%");
  }));

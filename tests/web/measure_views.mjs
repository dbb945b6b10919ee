/*
 * measure_views.mjs: processor time per frame of the animated views, in Chromium.
 *
 * Usage: QRES_BUILD=build/dev QRES_WEB=$PWD/web QRES_CHROMIUM=/usr/bin/chromium \
 *        node tests/web/measure_views.mjs
 * The target is 8 ms of script. This reports times and does not fail on them.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { open, root, shows, withBrowser } from "./browser.mjs";
import { Recorder } from "./recorder.mjs";

const FRAME_COUNT = 240;
const VIEWS = [
  ["god?nodes=100&reading=20", "real time", "at 16.00 s"],
  ["weather?reading=300", "1 day per second", "reading 301"],
  ["neural?reading=300", "1 day per second", "reading 301"],
];
withBrowser();

async function measure(t, page) {
  const session = await page.context().newCDPSession(page);
  await session.send("Performance.enable", { timeDomain: "threadTicks" });
  await page.evaluate(async (count) => {
    for (let i = 0; i < count; i++) await new Promise(requestAnimationFrame);
  }, FRAME_COUNT);
  const { metrics } = await session.send("Performance.getMetrics");
  const mean = (name) => ((1000 * metrics.find((one) => one.name === name).value) / FRAME_COUNT).toFixed(1);
  // The second figure includes style, layout and painting.
  t.diagnostic(`${mean("ScriptDuration")} ms of script, ${mean("TaskDuration")} ms on the main thread`);
}

for (const [hash, label, ready] of VIEWS) {
  test(`${hash}, ${label}`, (t) =>
    open(hash, async (page) => {
      await shows(page.locator("footer"), ready);
      await page.getByLabel("Speed").selectOption({ label });
      await page.getByRole("button", { name: "Loop" }).click();
      await page.getByRole("button", { name: "Play" }).click();
      await measure(t, page);
    }));
}

for (const name of ["weather", "neural"]) {
  test(`${name}, live stream of 14 fields`, async (t) => {
    const [header, ...rows] = readFileSync(join(root, "samples", "jena.csv"), "utf8").split("\n");
    const recorder = new Recorder();
    const post = (count) => recorder.post([header, ...rows.splice(0, count), ""].join("\n"));
    await recorder.start();
    t.after(() => recorder.end());
    await post(1000);
    const use = async (page) => {
      await shows(page.locator("header"), "Live, box");
      const timer = setInterval(() => void post(1), 500);
      await measure(t, page).finally(() => clearInterval(timer));
    };
    await open(`${name}?stream=box`, use, { at: recorder.address });
  });
}

/*
 * bench_explore.mjs: measures how long Explore takes to draw a year of one-minute
 * data for ten series. The data are seeded random walks. See web/README.md.
 */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { cpus, loadavg } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { open, withBrowser } from "./browser.mjs";
import { HOUR, iso, READY } from "./explore.mjs";
import { Recorder } from "./recorder.mjs";

const MINUTES = 365 * 1440;
const END = Math.floor(Date.now() / HOUR) * HOUR;
const START = END - MINUTES * 60000;
const NAMES = [..."abcdefghij"];
const RUNS = 9;
const LAYOUTS = {
  "columns of a table": {
    header: `time,${NAMES}\n`,
    row: (time, values) => `${iso(time)},${values}\n`,
    series: NAMES.map((name) => `field=${name}`),
  },
  "tagged devices": {
    header: "",
    row: (time, values) => values.map((v, i) => `box,id=${NAMES[i]} t=${v} ${time / 1000}\n`).join(""),
    series: NAMES.map((name) => `field=t&key=id%3D${name}`),
  },
};

function record(state, { header, row }) {
  let seed = 1;
  const random = () => (seed = (seed * 48271) % 2147483647) / 2147483647 - 0.5;
  const levels = NAMES.map(() => 0);
  const rows = Array.from({ length: MINUTES }, (_, minute) => {
    const values = levels.map((old, i) => (i + (levels[i] = 0.999 * old + random() / 5)).toFixed(2));
    return row(START + minute * 60000, values);
  });
  const qresd = join(process.env.QRES_BUILD, "qresd");
  const words = ["--state", state, "--stdin", header ? "box" : "lines", "--anomaly-sensitivity", "off"];
  execFileSync(qresd, words, { input: header + rows.join(""), stdio: ["pipe", "ignore", "ignore"] });
  execFileSync(qresd, [...words, "--tend"], { stdio: "ignore" });
}

/** Milliseconds from the change of the URL until the frame with the chart is painted. */
async function measure(page, hash) {
  await page.evaluate(() => (location.hash = "explore?stream="));
  await page.getByText("Select series from the list").waitFor();
  const time = await page.evaluate(async (hash) => {
    const start = performance.now();
    location.hash = hash;
    while (!document.querySelector(".chart")?.plot?.data[0].length) {
      await new Promise(requestAnimationFrame);
    }
    await new Promise((done) => setTimeout(done));
    return performance.now() - start;
  }, hash);
  await page.waitForSelector(READY);
  const counts = await page.locator(".statistics td:last-child").allTextContents();
  assert.deepEqual(counts, NAMES.map(() => "525,600"));
  return Math.round(time);
}

withBrowser();
for (const [name, layout] of Object.entries(LAYOUTS)) {
  test(name, async (t) => {
    const recorder = new Recorder();
    record(recorder.state, layout);
    await recorder.start();
    t.after(() => recorder.end());
    const ranges = { "one year": `&from=${START}&to=${END}`, "all data": "" };
    const run = async (page) => {
      for (const [label, range] of Object.entries(ranges)) {
        const hash = `explore?stream=box&${layout.series.join("&")}${range}`;
        const times = [];
        for (let i = 0; i < RUNS; i++) times.push(await measure(page, hash));
        const median = [...times].sort((a, b) => a - b)[RUNS >> 1];
        t.diagnostic(`${label}: median ${median} ms of ${times.join(", ")}`);
      }
    };
    await open("explore?stream=", run, { at: recorder.address });
    t.diagnostic(`${cpus().length} x ${cpus()[0].model}, load ${loadavg()[0]}`);
  });
}

/* test_outages.mjs: charts leave an outage empty, and Health never shows it in green. */
import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { open, shows, withBrowser } from "./browser.mjs";
import { drop, HOUR, iso, plotted, READY } from "./explore.mjs";
import { Recorder } from "./recorder.mjs";

const MINUTE = 60000;
const END = Math.floor(Date.now() / HOUR) * HOUR;
const T0 = Date.parse("2016-01-01T00:00Z");
const PHONE = { viewport: { width: 390, height: 844 } };
const recorder = new Recorder();
const range = (from, to) => `from=${iso(from)}&to=${iso(to)}`;
const numbers = (count) => Array.from({ length: count }, (_, i) => i);
const visit = (hash, use, options) => open(hash, use, { at: recorder.address, ...options });
const explore = (query, use, options) => visit(`explore?${query}`, use, { ready: READY, ...options });

/** Device b is at 10 before its outage and at 90 after it. No reading is between 20 and 80. */
const at = (i) => T0 + i * 10 * MINUTE;
const gapRows = numbers(600).flatMap((i) => [
  [at(i), "a", (3 * i) % 7],
  ...(i < 100 || i >= 500 ? [[at(i), "b", i < 100 ? 10 : 90]] : []),
]);
/** Most of these readings lie between two outages of different lengths. */
const LONE = [110, 125, 170, 195, 255, 290, 360, 385, 440];

/** Four similar thermometers. All but the first pause for two days, so it has no estimates then. */
function thermometers() {
  return numbers(720).flatMap((i) =>
    (i >= 600 && i < 648 ? [0] : [0, 1, 2, 3]).map((device) => {
      const value = 20 + 5 * Math.sin(i / 3.82) + Math.sin(i * i * (device + 1)) / 5;
      return `air,device=${device} t=${value.toFixed(1)} ${END - (720 - i) * HOUR}`;
    }),
  );
}

withBrowser();
before(async () => {
  const now = Date.now();
  const room = (device, interval, end) => numbers(40).map((i) => `room,device=${device} v=${i % 5} ${end - i * interval}`);
  const lines = [
    ...gapRows.map(([time, device, value]) => `gap,device=${device} v=${value} ${time}`),
    ...numbers(100).map((i) => `flaky v=10 ${at(i)}`),
    ...LONE.map((i, j) => `flaky v=${j % 2 ? 10 : 90} ${at(i)}`),
    ...numbers(120).map((i) => `slower v=${i < 100 || i % 2 ? 10 : 90} ${at(i < 100 ? i : 100 + 12 * (i - 100))}`),
    ...thermometers(),
    ...room("hourly", HOUR, now - 72 * HOUR),
    ...room("fast", MINUTE, now - 72 * HOUR),
    ...room("weekly", 7 * 24 * HOUR, now - 72 * HOUR),
  ];
  await recorder.start("--influx", "yes", "--watch-days", "0");
  const response = await fetch(`${recorder.address}write?precision=ms`, { method: "POST", body: lines.join("\n") });
  assert.equal(response.status, 204);
  await recorder.kill();
  const alert = (kind, series) => [kind, 0, Math.floor(now / 1000), "-", Math.floor(now / 1000), "gap", series, "text"].join("\t");
  mkdirSync(join(recorder.state, "alerts"), { recursive: true });
  const alerts = [alert("silent", "{device=b}"), alert("missing", "{device=b}"), alert("missing", "v{device=b}")];
  writeFileSync(join(recorder.state, "alerts/journal"), `${alerts.join("\n")}\n`);
  await recorder.start("--influx", "yes", "--watch-days", "0");
});
after(() => recorder.end());

/** The number of coloured pixels between two times and two values. */
const inkIn = (page, [from, to], [low, high]) =>
  page.locator(".chart").first().evaluate(
    async ({ plot }, [from, to, low, high]) => {
      await new Promise(requestAnimationFrame);
      const [left, right] = [from, to].map((time) => Math.round(plot.valToPos(time, "x", true)));
      const [top, bottom] = [high, low].map((value) => Math.round(plot.valToPos(value, "y", true)));
      const copy = new OffscreenCanvas(right - left, bottom - top).getContext("2d");
      copy.drawImage(plot.ctx.canvas, -left, -top);
      const { data } = copy.getImageData(0, 0, right - left, bottom - top);
      const spread = (i) => Math.max(...data.slice(i - 3, i)) - Math.min(...data.slice(i - 3, i));
      return data.filter((alpha, i) => i % 4 === 3 && alpha > 8 && spread(i) > 40).length;
    },
    [from, to, low, high],
  );

async function assertGapIsEmpty(page) {
  await plotted(page, "readings v{device=b}");
  assert.equal(await inkIn(page, [at(80), at(520)], [20, 80]), 0);
  assert.ok((await inkIn(page, [at(495), at(520)], [85, 95])) > 0, "the readings after it");
}

for (const [name, from, to, options] of [
  ["the whole range", at(0), at(600)],
  ["zoomed in", at(80), at(520)],
  ["zoomed out", at(-5000), at(5000)],
  ["on a phone", at(0), at(600), PHONE],
]) {
  test(`a gap stays empty beside another series: ${name}`, () =>
    explore(`stream=gap&${range(from, to)}`, assertGapIsEmpty, options));
}

test("a gap stays empty in a dropped file", () =>
  open("explore", async (page) => {
    const rows = gapRows.map(([time, device, value]) => `${iso(time)},${device},${value}\n`);
    await drop(page, "long.csv", `time,device,v\n${rows.join("")}`);
    await assertGapIsEmpty(page);
  }));

test("readings between outages are not joined, but those at a slower rate are", () =>
  explore(`stream=flaky&${range(at(0), at(600))}`, async (page) => {
    assert.equal(await inkIn(page, [at(0), at(600)], [20, 80]), 0);
    await page.goto(page.url().replace("flaky", "slower"));
    await shows(page.locator(".statistics"), "slower");
    await page.waitForSelector(READY);
    const line = await plotted(page, "readings v");
    assert.equal(line.filter(([, mean]) => mean === null).length, 0);
  }));

test("a gap in the estimates has neither a line nor a band", () =>
  explore(`stream=air&field=t&key=device%3D0&${range(END - 150 * HOUR, END - 40 * HOUR)}`, async (page) => {
    const gap = [END - 118 * HOUR, END - 75 * HOUR];
    const hideReadings = () =>
      page.locator(".chart").evaluate(({ plot }) => {
        // The readings keep their times in the data, but are not drawn.
        plot.series.forEach(({ label }, i) => label?.startsWith("readings") && plot.setSeries(i, { show: false }));
        plot.hooks.drawAxes = [];
        plot.redraw();
      });
    await page.getByLabel("Neighbour estimates").check();
    await shows(page.locator(".statistics"), "Estimated from");
    await page.waitForSelector(READY);
    await hideReadings();
    assert.equal(await inkIn(page, gap, [15, 25]), 0);
    assert.ok((await inkIn(page, [END - 70 * HOUR, END - 50 * HOUR], [15, 25])) > 0, "the estimates after it");
  }));

test("Weather Replay interrupts its curves where rows are missing", () =>
  open(
    "weather",
    async (page) => {
      const rows = numbers(40).map((i) => `${iso(at(i < 20 ? i : i + 400))},${(i < 20 ? 10 : 90) + (i % 3)}\n`);
      const file = { name: "outage.csv", mimeType: "text/csv", buffer: Buffer.from(`time,level\n${rows.join("")}`) };
      await page.locator("input[type=file]").setInputFiles(file);
      await shows(page.locator("h3"), "level");
      for (const chart of [".track", ".strip"]) {
        assert.equal((await page.locator(`${chart} .curve`).getAttribute("d")).match(/M/g).length, 2, chart);
      }
    },
    { ready: ".track" },
  ));

test("the table shows the time under the pointer after the range has changed", () =>
  explore(`stream=gap&${range(at(0), at(100))}`, async (page) => {
    const { x, y, width } = await page.locator(".u-over").boundingBox();
    await page.mouse.move(x + width / 2, y + 50);
    await shows(page.locator("caption"), "from 2016-01-01 08:20 UTC");
    await page.evaluate((hash) => (location.hash = hash), `explore?stream=gap&${range(at(500), at(600))}`);
    await shows(page.locator("caption"), "from 2016-01-04 19:40 UTC");
  }));

const rowsOf = (page, name, hasText) => page.getByRole("region", { name, exact: true }).locator("tbody tr").filter({ hasText });

test("after a restart, overdue sensors are not green, whatever the browser's clock shows", () =>
  visit(
    "health?stream=room",
    async (page) => {
      for (const device of ["hourly", "fast"]) await shows(rowsOf(page, "Sensors", device), /No (recent )?data/);
      await shows(rowsOf(page, "Sensors", "weekly"), "No alerts");
    },
    { route: (page) => page.clock.setSystemTime(Date.now() - 72 * HOUR) },
  ));

test("the header counts the stored streams, and an outage is listed once", () =>
  visit("health?stream=gap", async (page) => {
    await shows(page.locator(".answer"), "6 streams");
    await shows(page.locator("header"), "6 streams recorded");
    await shows(rowsOf(page, "Sensors", "device=b"), "Offline");
    assert.equal((await rowsOf(page, "Sensors", "device=b").textContent()).match(/Offline/g).length, 1);
    assert.equal(await rowsOf(page, "Active alerts", /^b /).count(), 1);
  }));
